/* Deleting topics. A request names each topic by its id alone. */
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/policy.h"
#include "tests/fixture/fake/mount.h"

#define MARKERS "/admin/delete_topics"
#define DELETE_ORDERS "DeleteTopics [null #2]\n"
#define DELETE_UNUSED "DeleteTopics [null #3]\n"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 2, "12", 100);
    fake_add_topic("unused", 2, "12", 0);
    return 0;
}

static void test_only_the_named_topics_are_deleted(void **state)
{
    fake_add_topic("orders2", 1, "12", 100);
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_write(MARKERS, "{'version':1,'topics':['orders','unused']}"), "DeleteTopics [null #2, null #3]\n");
    assert_contains(fs_events(), "orders, unused");
}

static void test_an_internal_topic_is_guarded(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_write(MARKERS, "{'version':1,'topics':['orders','" FAKE_OFFSETS_TOPIC "']}"), EPERM, "internal");
}

static void test_a_topic_that_was_replaced_since_the_poll_stays(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake_add_topic("orders", 2, "12", 100);
    assert_refused(fs_mkdir(MARKERS "/orders"), EBUSY, "it is a new topic");
}

static void test_a_topic_that_was_replaced_while_held_stays(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(MARKERS "/orders"), "deletes orders");
    fake_add_topic("orders", 2, "12", 100);
    assert_refused(fs_confirm(), EBUSY, "the id of topic orders");
}

static void test_only_a_used_topic_is_held(void **state)
{
    fake_commit("billing", "orders", 0, 40);
    fake_mount(MOUNT_CONFIRM);
    assert_sends(fs_mkdir(MARKERS "/unused"), DELETE_UNUSED);
    assert_held(fs_mkdir(MARKERS "/orders"), "up to 200 messages, 40000 bytes");
    assert_contains(fs_held(), "read by billing");
    assert_sends(fs_confirm(), DELETE_ORDERS);
}

static void test_an_empty_topic_with_a_consumer_is_held(void **state)
{
    fake_add_group("billing")->subscription = "unused";
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(MARKERS "/unused"), "read by billing (active)");
    fake_partition("unused", 1)->end = 1;
    assert_refused(fs_confirm(), EBUSY, "whether topic unused has messages");
}

static void test_an_empty_topic_with_unknown_groups_is_held(void **state)
{
    fake.hides_groups = true;
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(MARKERS "/unused"), "groups unknown");
}

/* Some servers do not tell the end of the leader's log. */
static void refuse_log_end(struct fake_call *c)
{
    if (c->request == &ListOffsetsRequest_message && ((const struct ListOffsetsRequest *)c->body)->ReplicaId != -1)
        c->err = EOPNOTSUPP;
}

static void test_an_under_replicated_topic_is_empty_only_if_its_log_is(void **state)
{
    struct fake_partition *p = fake_partition("unused", 1);
    p->isr = "2";
    p->uncommitted = 10;
    fake.before = refuse_log_end;
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(MARKERS "/unused"), "unused-1");
    p->uncommitted = 0;
    assert_sends(fs_mkdir(MARKERS "/unused"), DELETE_UNUSED);
}

static void test_a_topic_with_an_offline_partition_is_held(void **state)
{
    fake_partition("unused", 1)->leader = -1;
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(MARKERS "/unused"), "an unknown number of messages");
}

static void delete_without_broker_2(int metadata_version)
{
    fake.metadata_version = metadata_version;
    fake_mount(MOUNT_WRITE);
    fake_stop_broker(2);
    assert_sends(fs_mkdir(MARKERS "/orders"), DELETE_ORDERS);
}

static void test_a_stopped_broker_of_kafka_3_6_deletes_the_data(void **state)
{
    delete_without_broker_2(14);
    assert_contains(fs_errors(), "is down: before Kafka 3.7, it deletes their data");
}

static void test_a_stopped_broker_of_kafka_3_7_keeps_the_data(void **state)
{
    delete_without_broker_2(15);
    assert_contains(fs_errors(), "is down: it will keep their data in -stray");
}

/* Deletes a topic as --apply does, if it has the id of the topic `owner`. */
static int delete_with_id(const char *topic, const char *owner)
{
    __attribute__((cleanup(write_end))) struct write_context write;
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    const struct admin a = write_begin_step(kafka_policy_admin(fake_policy()), &write);
    g_autoptr(TopicAssignment) t = topic_assignment_read(a.mirror, owner, NULL);
    admin_delete_topics(&a, &(struct delete_topics){.names = &topic, .n = 1, .topic_id = t->topic_id}, &plan);
    return plan.type == PLAN_REFUSE ? plan.err : 0;
}

/* A poll can replace the topic in the tree after --apply has compared its id. */
static void test_a_topic_with_another_id_than_the_given_one_stays(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_result(delete_with_id("orders", "unused"), EBUSY, "");
    assert_sends(delete_with_id("orders", "orders"), DELETE_ORDERS);
}

static void test_an_unknown_id_fails_if_the_topic_is_still_listed(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.refusal = (struct fake_refusal){&DeleteTopicsRequest_message, "unused", KERR_UNKNOWN_TOPIC_ID, 2};
    assert_result(fs_write(MARKERS, "{'topics':['orders','unused']}"), EIO, "DeleteTopics [null #2, null #3]\n");
    assert_contains(fs_errors(), "unused: Kafka answered UNKNOWN_TOPIC_ID, but still lists the topic");
    assert_contains(fs_events(), "orders");
    assert_result(delete_with_id("unused", "unused"), EIO, DELETE_UNUSED);
}

/* The first delivery has deleted the topics, and the response is that of a second one. */
static void answer_as_if_repeated(struct fake_call *c)
{
    if (c->request == &DeleteTopicsRequest_message)
        WIRE_FOREACH (result, ((struct DeleteTopicsResponse *)c->response)->Responses)
            result->ErrorCode = KERR_UNKNOWN_TOPIC_ID;
}

static void test_an_unknown_id_succeeds_if_the_topic_is_gone(void **state)
{
    fake.after = answer_as_if_repeated;
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_mkdir(MARKERS "/orders"), DELETE_ORDERS);
    assert_contains(fs_events(), "orders");
    assert_sends(delete_with_id("unused", "unused"), DELETE_UNUSED);
}

static void fall_silent_after_the_deletion(struct fake_call *c)
{
    answer_as_if_repeated(c);
    if (c->request == &MetadataRequest_message && !fake_topic("orders"))
        c->err = ETIMEDOUT;
}

static void test_an_unknown_id_is_an_unknown_outcome_without_a_listing(void **state)
{
    fake.after = fall_silent_after_the_deletion;
    fake_mount(MOUNT_WRITE);
    assert_result(fs_mkdir(MARKERS "/orders"), ETIMEDOUT, DELETE_ORDERS);
    assert_contains(fs_errors(), "the outcome is unknown");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_only_the_named_topics_are_deleted),
            FAKE_TEST(test_an_internal_topic_is_guarded),
            FAKE_TEST(test_a_topic_that_was_replaced_since_the_poll_stays),
            FAKE_TEST(test_a_topic_that_was_replaced_while_held_stays),
            FAKE_TEST(test_a_topic_with_another_id_than_the_given_one_stays),
            FAKE_TEST(test_an_unknown_id_fails_if_the_topic_is_still_listed),
            FAKE_TEST(test_an_unknown_id_succeeds_if_the_topic_is_gone),
            FAKE_TEST(test_an_unknown_id_is_an_unknown_outcome_without_a_listing),
            FAKE_TEST(test_only_a_used_topic_is_held),
            FAKE_TEST(test_an_empty_topic_with_a_consumer_is_held),
            FAKE_TEST(test_an_empty_topic_with_unknown_groups_is_held),
            FAKE_TEST(test_an_under_replicated_topic_is_empty_only_if_its_log_is),
            FAKE_TEST(test_a_topic_with_an_offline_partition_is_held),
            FAKE_TEST(test_a_stopped_broker_of_kafka_3_6_deletes_the_data),
            FAKE_TEST(test_a_stopped_broker_of_kafka_3_7_keeps_the_data),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
