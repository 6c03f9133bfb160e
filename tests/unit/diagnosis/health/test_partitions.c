/* The rules about topics, and the minimum that the lists and `safe_to_stop` use. */
#include <errno.h>
#include "controller/admin/moves/reconciler.h"
#include "tests/unit/diagnosis/health/problems.h"

#define LIST "/.state/partitions/"

static void test_a_partition_loses_one_replica_after_another(void **state)
{
    struct fake_partition *p = fake_partition("t", 0);
    fake_set_config("topics/t", MIN_ISR, "2");
    assert_healthy();
    p->isr = fake_partition("t", 1)->isr = "12";
    assert_problems("warning partition-under-replicated t", "all lack broker 3\n");
    p->isr = "1";
    assert_problems("critical partition-under-min-isr t, warning partition-under-replicated t", "all lack broker 3\n");
    p->leader = -1;
    assert_contains(fs_read(PROBLEMS), "critical partition-offline t ");
}

static void test_one_replica_of_the_offsets_is_a_note(void **state)
{
    fake_add_topic(FAKE_OFFSETS_TOPIC, 3, "1", 0);
    assert_problems("note offsets-topic-one-replica " FAKE_OFFSETS_TOPIC, "broker 1");
    assert_contains(fs_read(STATUS), "Healthy:");
}

/* ---- min.insync.replicas ---- */

static void test_the_lists_use_the_minimum_of_the_leader(void **state)
{
    fake_partition("t", 1)->isr = "12";
    fake_set_config("files/1", MIN_ISR, "3");
    assert_string_equal(fs_read(LIST "under_min_isr"), "");
    assert_problems("warning partition-under-replicated t", "");
    fake_set_config("files/1", MIN_ISR, NULL);
    fake_set_config("files/2", MIN_ISR, "2");
    assert_string_equal(fs_read(LIST "at_min_isr"), "t-1\n");
    fake_set_config("files/2", MIN_ISR, "3");
    assert_string_equal(fs_read(LIST "under_min_isr"), "t-1\n");
    assert_problems("critical partition-under-min-isr t, warning partition-under-replicated t", "t-1");
}

static void lose_configs_of_broker_2(struct fake_call *c)
{
    if (c->request == &DescribeConfigsRequest_message && c->broker == 2)
        c->err = ETIMEDOUT;
}

static void test_safe_to_stop_uses_the_highest_remaining_minimum(void **state)
{
    const char *file = "/.state/brokers/4/safe_to_stop";
    fake_add_topic("u", 1, "4123", 0)->partitions.items->isr = "412";
    fake_set_config("files/4", MIN_ISR, "3");
    fake_set_config("files/3", MIN_ISR, "3");
    assert_string_equal(fs_read(file), "yes\n");
    for (int broker = 1; broker <= 2; broker++) {
        fake_set_config(fake_format("files/%d", broker), MIN_ISR, "3");
        assert_string_equal(fs_read(file), "no: u-0 would have 2 in-sync replicas, and " MIN_ISR " is 3\n");
        fake_set_config(fake_format("files/%d", broker), MIN_ISR, "2");
    }
    assert_string_equal(fs_read(file), "yes\n");
    fake.before = lose_configs_of_broker_2;
    assert_contains(fs_read(file), "no: DescribeConfigs");
}

static void give_broker_4_kafka_3_6(struct fake_call *c)
{
    if (c->request == &ApiVersionsRequest_message)
        WIRE_FOREACH (api, ((struct ApiVersionsResponse *)c->response)->ApiKeys)
            if (api->ApiKey == OffsetFetchRequest_message.number)
                api->MaxVersion = c->broker == 4 ? 8 : 9;
}

static void test_a_leader_caps_the_minimum_since_kafka_3_7(void **state)
{
    struct fake_partition *p = fake_add_topic("u", 1, "34", 0)->partitions.items;
    fake.after = give_broker_4_kafka_3_6;
    fake_set_config("topics/u", MIN_ISR, "3");
    assert_problems("note partition-under-min-isr u", "caps");
    assert_string_equal(fs_read(LIST "under_min_isr"), "u-0\n");
    p->leader = 4;
    assert_problems("critical partition-under-min-isr u", "");
    p->leader = 3;
    fake_move(p, "341");
    assert_problems("critical partition-under-min-isr u", "");
}

static void lose_versions(struct fake_call *c)
{
    if (c->request == &ApiVersionsRequest_message && c->broker == 4)
        c->err = ETIMEDOUT;
}

static void test_the_cap_is_unknown_without_the_version_of_the_leader(void **state)
{
    fake_add_topic("u", 1, "4", 0);
    fake_set_config("topics/u", MIN_ISR, "2");
    fake.before = lose_versions;
    assert_contains(fs_read(PROBLEMS), "unknown partition-under-min-isr u ");
    assert_contains(fs_read(STATUS), "UNKNOWN:");
}

/* ---- hidden topics ---- */

static void test_a_hidden_topic_is_found_by_its_logs(void **state)
{
    struct fake_topic *t = fake_add_topic("secret", 1, "4", 100);
    t->hidden = true;
    assert_problems("unknown partition-offline secret, unknown partition-under-min-isr secret, "
                    "unknown partition-under-replicated secret",
            "");
    commit_in_one("g", 0, 100);
    fake_commit("g", "secret", 0, 10);
    assert_contains(fs_read(STATUS), "UNKNOWN: brokers are not fully checked; consumers are not fully checked");
    t->hidden = false;
    assert_problems("warning group-stopped g", "secret-0");
}

static void test_a_broker_that_is_down_may_have_hidden_topics(void **state)
{
    fake_add_topic("secret", 1, "4", 100)->hidden = true;
    fake_commit("g", "secret", 0, 10);
    fake_stop_broker(4);
    const char *table = fs_read(PROBLEMS);
    assert_contains(table, "unknown partition-offline - topics may be hidden");
    assert_contains(table, "unknown group-stopped - ");
}

/* ---- changes between two responses ---- */

static void end_moves(struct fake_call *c)
{
    if (c->request != &ListPartitionReassignmentsRequest_message)
        return;
    ((struct ListPartitionReassignmentsResponse *)c->response)->Topics.n = 0;
}

/* The controller knows of the end at once, and the brokers only when they are asked for the topic by name. */
static void learn_of_ended_moves(struct fake_call *c)
{
    struct fake_partition *p = fake_partition("t", 0);
    if (c->request != &MetadataRequest_message || ((const struct MetadataRequest *)c->body)->Topics.n <= 0)
        return;
    p->elections += *p->removing != '\0';
    fake_finish_move(p);
}

static void test_a_move_ends_between_two_responses(void **state)
{
    fake.before = learn_of_ended_moves;
    fake.after = end_moves;
    fake_move(fake_partition("t", 0), "124");
    assert_healthy();
    fake_move(fake_partition("t", 0), "1234");
    assert_healthy();
    fake_partition("t", 1)->isr = "12";
    assert_problems("warning partition-under-replicated t", "t-1");
}

static void delete_after_metadata(struct fake_call *c)
{
    if (c->request == &DescribeLogDirsRequest_message && fake_topic("t"))
        fake_topic("t")->deleted = true;
}

static void test_a_topic_is_deleted_between_two_responses(void **state)
{
    fake_add_topic("u", 1, "12", 0)->partitions.items->isr = "1";
    fake_commit("g", "t", 0, 100);
    fake.before = delete_after_metadata;
    assert_problems("warning partition-under-replicated u", "");
    assert_null(fake_topic("t"));
}

/* In ZooKeeper mode, the start of a move raises the leader epoch. */
static void begin_move_after_list(struct fake_call *c)
{
    struct fake_partition *p = fake_partition("t", 0);
    if (c->request == &ListPartitionReassignmentsRequest_message && !*p->adding) {
        fake_move(p, "124");
        p->elections++;
    }
}

static void test_a_move_begins_between_two_responses(void **state)
{
    fake.after = begin_move_after_list;
    assert_healthy();
}

/* ---- moves and throttles ---- */

static void test_a_move_is_stuck_if_its_target_is_down(void **state)
{
    fake_move(fake_partition("t", 0), "124");
    assert_healthy();
    fake_stop_broker(4);
    assert_problems("warning broker-down 4, warning move-stuck t", "t-0");
}

static void test_an_unused_throttle_has_a_list_and_a_rate_but_no_move(void **state)
{
    fake_set_config("topics/t", THROTTLED_REPLICAS, "*");
    assert_healthy();
    fake_set_config("brokers/3", THROTTLED_RATE, "1000");
    assert_problems("warning throttle-unused t", "");
    fake_move(fake_partition("t", 0), "124");
    assert_healthy();
}

static void test_a_throttle_that_this_mount_will_remove_is_no_problem(void **state)
{
    assert_int_equal(fs_append(THROTTLE_FILE, "1K\n"), 0);
    assert_int_equal(fs_write(REASSIGN_PARTITIONS,
                             "{'version':1,'partitions':[{'topic':'t','partition':0,'replicas':[1,2,4]}]}"),
            0);
    fake_finish_move(fake_partition("t", 0));
    assert_non_null(fake_config("topics/t", THROTTLED_REPLICAS));
    assert_healthy();
    fake_add_topic("u", 1, "1", 0);
    fake_set_config("topics/u", THROTTLED_REPLICAS, "*");
    assert_problems("warning throttle-unused u", "");
    fake.refusal = (struct fake_refusal){
            &IncrementalAlterConfigsRequest_message, NULL, KERR_CLUSTER_AUTHORIZATION_FAILED, 1000};
    fake_run_for(10000);
    assert_problems("warning throttle-unused t, warning throttle-unused u", "");
    fake.refusal.times = 0;
    fake_stop_mount();
    fake_take_writes();
}

/* The brokers lag when the topic is described again, by its name. */
static void omit_named_topic(struct fake_call *c)
{
    const struct MetadataRequest *request = c->body;
    const struct MetadataResponse *response = c->response;
    if (c->request != &MetadataRequest_message || request->Topics.n <= 0)
        return;
    WIRE_FOREACH (t, response->Topics) {
        if (strcmp(t->Name, "t") == 0) {
            t->ErrorCode = KERR_UNKNOWN_TOPIC_OR_PARTITION;
            t->Partitions.n = 0;
        }
    }
}

static void test_a_fault_stays_if_the_second_description_omits_its_topic(void **state)
{
    fake_partition("t", 0)->isr = "12";
    fake.after = omit_named_topic;
    assert_problems("warning partition-under-replicated t", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_fault_stays_if_the_second_description_omits_its_topic),
            FAKE_TEST(test_a_partition_loses_one_replica_after_another),
            FAKE_TEST(test_one_replica_of_the_offsets_is_a_note),
            FAKE_TEST(test_the_lists_use_the_minimum_of_the_leader),
            FAKE_TEST(test_safe_to_stop_uses_the_highest_remaining_minimum),
            FAKE_TEST(test_a_leader_caps_the_minimum_since_kafka_3_7),
            FAKE_TEST(test_the_cap_is_unknown_without_the_version_of_the_leader),
            FAKE_TEST(test_a_hidden_topic_is_found_by_its_logs),
            FAKE_TEST(test_a_broker_that_is_down_may_have_hidden_topics),
            FAKE_TEST(test_a_move_ends_between_two_responses),
            FAKE_TEST(test_a_topic_is_deleted_between_two_responses),
            FAKE_TEST(test_a_move_begins_between_two_responses),
            FAKE_TEST(test_a_move_is_stuck_if_its_target_is_down),
            FAKE_TEST(test_an_unused_throttle_has_a_list_and_a_rate_but_no_move),
            FAKE_TEST(test_a_throttle_that_this_mount_will_remove_is_no_problem),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
