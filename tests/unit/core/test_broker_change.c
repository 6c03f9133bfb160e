/* Brokers fail, stop and return: who leads, and what the others are told. */
#include "tests/unit/core/world.h"

static void broker_fails_and_returns(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2,1],\"2\":[3,2,1]}");
    world_kill(w, 2);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1");
    expect_state(w, "a", 1, "leader 1 epoch 1 isr 1");
    expect_state(w, "a", 2, "leader 3 epoch 1 isr 3,1");
    expect_asked(w, "/.state/topics/a/0/replicas/2", "OfflineReplica\n");
    world_start(w, 2);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2");
    expect_state(w, "a", 1, "leader 1 epoch 1 isr 1,2");
    expect_state(w, "a", 2, "leader 3 epoch 1 isr 3,1,2");
    assert_string_equal(w->error_log->str, "");
}

static void bounce_in_one_event(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[2,1],\"1\":[1,2]}");
    world_hold(w);
    world_kill(w, 2);
    world_start(w, 2);
    world_settle(w);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2");
    expect_state(w, "a", 1, "leader 1 epoch 1 isr 1,2");
    expect_asked(w, "/.state/topics/a/0/replicas/2", "OnlineReplica\n");
}

static void all_replicas_fail(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_kill(w, 2);
    world_kill(w, 1);
    expect_data(w, "/controller", "\"brokerid\":3");
    expect_state(w, "a", 0, "leader -1 epoch 2 isr 1");
    expect_asked(w, "/.state/topics/a/0/state", "OfflinePartition\n");
    world_start(w, 2);
    expect_state(w, "a", 0, "leader -1 epoch 2 isr 1");
    world_start(w, 1);
    expect_state(w, "a", 0, "leader 1 epoch 3 isr 1,2");
}

static void dead_at_creation(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    world_kill(w, 3);
    world_topic(w, "b", "{\"0\":[3,1],\"1\":[3]}");
    expect_state(w, "b", 0, "leader 1 epoch 0 isr 1");
    expect_state(w, "b", 1, "none");
    expect_asked(w, "/.state/topics/b/1/state", "NewPartition\n");
    world_start(w, 3);
    expect_state(w, "b", 0, "leader 1 epoch 0 isr 1,3");
    expect_state(w, "b", 1, "leader 3 epoch 0 isr 3");
}

static void cluster_restarts_one_by_one(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2,3]}");
    world_kill_all(w);
    world_start(w, 1);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1");
    expect_state(w, "a", 1, "leader -1 epoch 2 isr 3");
    world_start(w, 2);
    world_start(w, 3);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2");
    expect_state(w, "a", 1, "leader 3 epoch 3 isr 3,2");
}

static void broker_stops(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2,1],\"2\":[2,3,1]}");
    world_stop(w, 2);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1");
    expect_state(w, "a", 1, "leader 1 epoch 1 isr 1");
    expect_state(w, "a", 2, "leader 3 epoch 1 isr 3,1");
    world_start(w, 2);
    expect_state(w, "a", 2, "leader 3 epoch 1 isr 3,1,2");
}

/* A registration that some other tool has left; there is no broker of that name, and not two of one id. */
static void a_broker_id_with_a_zero(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    g_autofree char *registration = world_get(w, "/brokers/ids/1");
    world_hold(w);
    world_create(w, "/brokers/ids/01", registration);
    world_create(w, "/brokers/ids/04", registration);
    world_settle(w);
    expect_said(w->error_log, "/brokers/ids/01: not a broker id");
    world_topic(w, "a", "{\"0\":[1,2]}");
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1,2");
}

/* KAFKA-4443: brokers hear of each other before the first LeaderAndIsr. */
static void kafka_4443(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2,3]}");
    g_string_truncate(w->request_log, 0);
    world_delete(w, "/controller");
    assert_true(g_str_has_prefix(w->request_log->str,
            "UpdateMetadata to 1:\nUpdateMetadata to 2:\nUpdateMetadata to 3:\nLeaderAndIsr to 1: a-0 leader 1\n"));
}

/* KAFKA-13225: the death of a broker without partitions is told too. KAFKA-7537: all of the metadata goes to a new
 * broker only. */
static void kafka_13225(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    g_string_truncate(w->request_log, 0);
    world_kill(w, 3);
    assert_string_equal(w->request_log->str, "UpdateMetadata to 1:\nUpdateMetadata to 2:\n");
    g_string_truncate(w->request_log, 0);
    world_start(w, 3);
    assert_string_equal(
            w->request_log->str, "UpdateMetadata to 1:\nUpdateMetadata to 2:\nUpdateMetadata to 3: a-0 leader 1\n");
}

/* What a former controller has told a broker and nobody took back: the next one's caches hold what is there, and only
 * that, also those of a broker that comes. */
/* As in Kafka, a cache keeps a topic that the controller does not know. */
static void caches_at_a_takeover(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    g_hash_table_insert(w->broker[3].metadata, g_strdup("gone-0"), GINT_TO_POINTER(1));
    world_delete(w, "/controller");
    assert_true(g_hash_table_contains(w->broker[3].metadata, "gone-0"));
    assert_true(g_hash_table_contains(w->broker[3].metadata, "a-0"));
    world_kill(w, 3);
    world_hold(w);
    world_start(w, 3);
    g_hash_table_insert(w->broker[3].metadata, g_strdup("gone-0"), GINT_TO_POINTER(1));
    world_settle(w);
    assert_true(g_hash_table_contains(w->broker[3].metadata, "gone-0"));
    assert_true(g_hash_table_contains(w->broker[3].metadata, "a-0"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(broker_fails_and_returns),
            cmocka_unit_test(bounce_in_one_event),
            cmocka_unit_test(all_replicas_fail),
            cmocka_unit_test(dead_at_creation),
            cmocka_unit_test(cluster_restarts_one_by_one),
            cmocka_unit_test(broker_stops),
            cmocka_unit_test(a_broker_id_with_a_zero),
            cmocka_unit_test(kafka_4443),
            cmocka_unit_test(kafka_13225),
            cmocka_unit_test(caches_at_a_takeover),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
