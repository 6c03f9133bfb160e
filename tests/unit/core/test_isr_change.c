/* In-sync sets: what leaders propose and tell. */
#include "tests/unit/core/world.h"

static void isr_notification(void **state)
{
    g_autoptr(world) w = world_of_three("inter.broker.protocol.version=2.6");
    world_topic(w, "a", "{\"0\":[1,2]}");
    expect_data(w, "/feature", "\"status\":0");
    expect_data(w, "/brokers/topics/a", "^\\{\"version\":1,\"partitions\":\\{\"0\":\\[1,2\\]\\}\\}$"); /* no id */
    world_hold(w);
    world_put(w, STATE_OF_A0, "{\"controller_epoch\":1,\"leader\":1,\"version\":1,\"leader_epoch\":0,\"isr\":[1]}");
    world_put(w, "/isr_change_notification/isr_change_0000000000",
            "{\"version\":1,\"partitions\":[{\"topic\":\"a\",\"partition\":0}]}");
    g_string_truncate(w->request_log, 0);
    world_put(w, "/isr_change_notification/isr_change_0000000001", "rubbish");
    world_settle(w);
    expect_said(w->request_log, "UpdateMetadata to 3: a-0 leader 1");
    expect_said(w->error_log, "isr_change_0000000001");
    g_autofree char *left = world_get(w, "/isr_change_notification/isr_change_0000000000");
    assert_null(left);
    assert_false(world_exists(w, "/isr_change_notification/isr_change_0000000001"));
    /* the next change is made on what the leader wrote */
    world_kill(w, 1);
    expect_state(w, "a", 0, "leader -1 epoch 1 isr 1");
}

static struct alter_partition *last_answer;

static struct alter_partition kept;

/* Sends a proposal of broker 1 for a-0 past the scripted brokers and keeps the answer. */
static enum kafka_error propose(struct world *w, int64_t broker_epoch, int leader_epoch, int partition_epoch,
        const int32_t *isr, size_t n, int8_t recovery, const char *topic_id)
{
    struct broker_request *r = g_new0(struct broker_request, 1);
    r->api = API_ALTER_PARTITION;
    r->broker_id = 1;
    r->broker_epoch = broker_epoch;
    r->partitions = g_new0(struct alter_partition, 1);
    r->n_partitions = 1;
    r->partitions[0] = (struct alter_partition){.topic = topic_ref_new("a", topic_id),
            .leader_epoch = leader_epoch,
            .partition_epoch = partition_epoch,
            .new_isr = broker_ids_new(isr, n),
            .leader_recovery_state = recovery};
    enum kafka_error error = world_request(w, r, &kept);
    last_answer = &kept;
    return error ? error : kept.error;
}

static void alter_partition_checks(void **state)
{
    static const int32_t both[] = {1, 2}, one[] = {1}, stranger[] = {1, 3}, dead[] = {1, 2}, headless[] = {2};
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    int64_t epoch = w->broker[1].epoch;
    assert_int_equal(propose(w, epoch - 1, 0, 0, one, 1, 0, ""), KERR_STALE_BROKER_EPOCH);
    assert_int_equal(propose(w, epoch, 0, 0, one, 1, 0, "AAAAAAAAAAAAAAAAAAAAAB"), KERR_UNKNOWN_TOPIC_ID);
    assert_int_equal(propose(w, epoch, 0, 0, both, 2, 0, ""), KERR_NONE); /* so already */
    assert_int_equal(propose(w, epoch, 0, 0, both, 2, 1, ""), KERR_INVALID_REQUEST);
    assert_int_equal(propose(w, epoch, 0, 0, one, 1, 1, ""), KERR_INVALID_REQUEST);
    assert_int_equal(propose(w, epoch, 0, 0, headless, 1, 0, ""), KERR_INVALID_REQUEST);
    world_kill(w, 3);
    assert_int_equal(propose(w, epoch, 0, 0, stranger, 2, 0, ""), KERR_INELIGIBLE_REPLICA);
    assert_int_equal(propose(w, epoch, 0, 0, one, 1, 0, ""), KERR_NONE);
    assert_int_equal(last_answer->result_partition_epoch, 1);
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1");
    assert_int_equal(propose(w, epoch, 0, 0, one, 1, 0, ""), KERR_NONE); /* a retry of what was done */
    assert_int_equal(propose(w, epoch, 0, 0, both, 2, 0, ""), KERR_INVALID_UPDATE_VERSION);
    world_kill(w, 2);
    assert_int_equal(propose(w, epoch, 0, 1, dead, 2, 0, ""), KERR_INELIGIBLE_REPLICA);
}

static void alter_partition_fenced(void **state)
{
    static const int32_t one[] = {1};
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_kill(w, 2);
    world_start(w, 2);
    assert_int_equal(propose(w, w->broker[1].epoch, 0, 0, one, 1, 0, ""), KERR_FENCED_LEADER_EPOCH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(isr_notification),
            cmocka_unit_test(alter_partition_checks),
            cmocka_unit_test(alter_partition_fenced),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
