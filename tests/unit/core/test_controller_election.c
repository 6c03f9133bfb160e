/* Who is the controller: elections, epochs that somebody edits, and a former controller, which does nothing. */
#include "tests/unit/core/world.h"

static void first_election(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    expect_data(w, "/controller", "\"brokerid\":1");
    expect_data(w, "/controller_epoch", "^1$");
    expect_data(w, "/feature", "\"status\":1");
    expect_asked(w, "/.state/controller/broker", "1\n");
    expect_asked(w, "/.state/controller/epoch", "1\n");
}

static void reelection(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_delete(w, "/controller");
    assert_true(world_exists(w, "/controller"));
    expect_data(w, "/controller_epoch", "^2$");
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1,2");
}

/* The state of a partition whose last replica in sync is dead says so already. */
static void reelection_with_a_dead_partition(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[3],\"1\":[3,1]}");
    world_kill(w, 1);
    world_kill(w, 3);
    world_start(w, 1);
    expect_state(w, "a", 0, "leader -1 epoch 1 isr 3");
    expect_state(w, "a", 1, "leader -1 epoch 2 isr 3");
    world_delete(w, "/controller");
    expect_state(w, "a", 0, "leader -1 epoch 1 isr 3");
    expect_state(w, "a", 1, "leader -1 epoch 2 isr 3");
}

/* A new controller reads the states that are its partitions', under their own names. */
static void reelection_among_strange_nodes(void **state)
{
    static const char *const names[] = {"00", "+0", "-0", "x", "2", "4294967296"};
    g_autoptr(world) w = world_with("a", "{\"1\":[1,2],\"0\":[2,1]}");
    world_hold(w);
    for (size_t i = 0; i < G_N_ELEMENTS(names); i++) {
        g_autofree char *path = g_strconcat("/brokers/topics/a/partitions/", names[i], NULL);
        g_autofree char *state_path = g_strconcat(path, "/state", NULL);
        world_create(w, path, NULL);
        world_create(
                w, state_path, "{\"controller_epoch\":1,\"leader\":3,\"version\":1,\"leader_epoch\":9,\"isr\":[3]}");
    }
    world_set(w, "/brokers/topics/a/partitions/1/state", "broken");
    world_delete(w, "/controller");
    world_settle(w);
    expect_state(w, "a", 0, "leader 2 epoch 0 isr 2,1");
    expect_asked(w, "/.state/topics/a/0/state", "OnlinePartition\n");
    expect_asked(w, "/.state/topics/a/1/state", "NewPartition\n");
    assert_int_equal(GPOINTER_TO_INT(g_hash_table_lookup(w->broker[3].metadata, "a-0")), 2);
    expect_said(w->error_log, "/brokers/topics/a/partitions/1/state");
}

/* The controller finds out at its next write, steps down, and the next election goes above what was written. */
static void epoch_edited(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_set(w, "/controller_epoch", "57");
    expect_data(w, "/controller_epoch", "^57$");
    world_topic(w, "b", "{\"0\":[2]}");
    expect_data(w, "/controller_epoch", "^58$");
    expect_state(w, "b", 0, "leader 2 epoch 0 isr 2");
    expect_data(w, "/brokers/topics/b/partitions/0/state", "\"controller_epoch\":58");
    world_hold(w);
    world_delete(w, "/controller_epoch");
    world_topic(w, "c", "{\"0\":[3]}");
    world_settle(w);
    expect_data(w, "/controller_epoch", "^59$");
    expect_data(w, "/brokers/topics/c/partitions/0/state", "\"controller_epoch\":59");
}

static void epoch_set_back(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    for (int i = 0; i < 5; i++) {
        world_delete(w, "/controller");
    }
    world_topic(w, "b", "{\"0\":[2,3]}");
    expect_data(w, "/brokers/topics/b/partitions/0/state", "\"controller_epoch\":6");
    /* by hand, while nobody who remembers is there */
    world_kill_all(w);
    world_set(w, "/controller_epoch", "2");
    world_start_all(w);
    expect_data(w, "/controller_epoch", "^3$");
    world_kill(w, 2);
    expect_said(w->error_log, "controller_epoch 6 is above the current controller's epoch 3");
    expect_state(w, "b", 0, "leader 2 epoch 0 isr 2,3"); /* It concerns only that partition. */
    world_start(w, 2);
    world_topic(w, "c", "{\"0\":[2]}");
    expect_state(w, "c", 0, "leader 2 epoch 0 isr 2");
    /* no epoch is left above this one: nobody is the controller, until it is put right */
    world_hold(w);
    world_set(w, "/controller_epoch", "2147483647");
    world_topic(w, "d", "{\"0\":[2]}");
    world_settle(w);
    world_set(w, "/controller_epoch", "100");
    expect_data(w, "/controller_epoch", "^101$");
    expect_state(w, "d", 0, "leader 2 epoch 0 isr 2");
}

static void expect_resignation(struct world *w, const char *why)
{
    g_autofree char *text = g_strconcat(" resigns: ", why, NULL);
    expect_said(w->event_log, text);
    g_string_truncate(w->event_log, 0);
}

static void a_resignation_has_a_reason(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_delete(w, "/controller");
    expect_resignation(w, "/controller was removed");
    world_set(w, "/controller_epoch", "57");
    world_topic(w, "b", "{\"0\":[2]}");
    expect_resignation(w, "its write was fenced, because /controller_epoch has changed");
    world_delete(w, "/controller_epoch");
    world_topic(w, "c", "{\"0\":[2]}");
    expect_resignation(w, "its write was fenced, because /controller_epoch was removed");
    world_arm(w, FAULT_FAIL, 1, ZCONNECTIONLOSS);
    world_topic(w, "d", "{\"0\":[2]}");
    expect_resignation(w, "the outcome of one of its writes is unknown");
}

/* KAFKA-4229: elected again and again. */
static void kafka_4229(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    for (int i = 2; i < 30; i++) {
        g_autofree char *epoch = g_strdup_printf("%d\n", i);
        world_delete(w, "/controller");
        expect_asked(w, "/.state/controller/epoch", epoch);
    }
}

/* KAFKA-5310: a controller that resigned and is elected again starts from the tree alone. */
static void kafka_5310(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_reassign(w, "a 0 9");
    expect_asked(w, "/.state/topics/a/0/adding", "9\n");
    world_hold(w);
    world_delete(w, REASSIGN);
    world_delete_tree(w, "/brokers/topics/a");
    world_topic(w, "a", "{\"0\":[2,3]}");
    world_delete(w, "/controller");
    world_settle(w);
    expect_asked(w, "/.state/topics/a/0/adding", "");
    expect_state(w, "a", 0, "leader 2 epoch 0 isr 2,3");
}

/* KAFKA-6082: every write is fenced. (The environment of these tests refuses any other in every test.) */
static void kafka_6082(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    g_string_truncate(w->write_log, 0);
    world_hold(w);
    world_set(w, "/controller_epoch", "20"); /* not told yet: still queued */
    struct controller_event *e = controller_event_new(EVENT_TOPIC_CHANGE);
    e->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    world_topic(w, "b", "{\"0\":[1,2]}");
    g_hash_table_add(e->names, g_strdup("b"));
    world_push_first(w, e);
    world_step(w);
    /* It has tried, was refused, and stepped down; /controller went first, and all else is of the new epoch. */
    expect_said(w->write_log, "delete /controller\n");
    expect_data(w, "/controller_epoch", "^21$");
    world_settle(w);
    expect_data(w, "/brokers/topics/b/partitions/0/state", "\"controller_epoch\":21");
}

/* KAFKA-1096, KAFKA-4447, KAFKA-1578: one that is not the controller any more does nothing, whatever it hears. */
static void kafka_1096(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    struct controller *old = w->broker[1].candidate;
    assert_true(controller_is_active(old));
    world_hold(w);
    world_delete(w, "/controller");
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, "/controller", bytes_from_string("{\"version\":2,\"brokerid\":77,\"timestamp\":\"1\"}"), 0);
    txn_set(txn, "/controller_epoch", bytes_from_string("2"), -1);
    assert_int_equal(tree_commit(&w->tree, txn), ZOK);
    g_string_truncate(w->write_log, 0);
    world_topic(w, "b", "{\"0\":[1,2]}");
    world_mark(w, "a");
    world_settle(w);
    assert_false(controller_is_active(old));
    assert_int_equal(controller_epoch(old), 0);
    assert_string_equal(w->write_log->str, "");
    g_string_truncate(w->request_log, 0);
    world_kill(w, 2);
    assert_string_equal(w->request_log->str, "");
}

/* Somebody else is elected in the middle: nothing more is written by the old one. */
static void usurp(struct world *w, struct txn **txns, size_t n)
{
    if (w->times-- == 1) {
        world_set(w, "/controller_epoch", "40");
    }
}

static void fenced_in_the_middle(void **state)
{
    for (int at = 1; at < 12; at++) {
        g_autoptr(world) w = world_of_three(NULL);
        world_two_topics(w);
        w->times = at;
        w->before_run = usurp;
        world_hold(w);
        world_kill(w, 2);
        world_mark(w, "b");
        world_settle(w);
        w->before_run = NULL;
        world_start(w, 2);
        expect_gone(w, "b");
        expect_data(w, "/brokers/topics/a/partitions/1/state", "\"leader\":3,.*\"isr\":\\[3,2\\]");
    }
}

/* The epoch is removed and made again, and its node has the version that it had. */
static void usurp_with_the_same_version(struct world *w, struct txn **txns, size_t n)
{
    if (w->times-- == 1) {
        world_delete(w, "/controller_epoch");
        world_create(w, "/controller_epoch", "39");
        world_set(w, "/controller_epoch", "40");
        assert_int_equal(txns[0]->ops[0].version, 1);
    }
}

static void fenced_from_another_epoch_of_that_version(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    world_two_topics(w);
    w->times = 1;
    w->before_run = usurp_with_the_same_version;
    world_kill(w, 2);
    expect_data(w, "/controller_epoch", "^41$");
    expect_data(w, "/brokers/topics/a/partitions/1/state", "\"controller_epoch\":41,");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(first_election),
            cmocka_unit_test(reelection),
            cmocka_unit_test(reelection_with_a_dead_partition),
            cmocka_unit_test(reelection_among_strange_nodes),
            cmocka_unit_test(epoch_edited),
            cmocka_unit_test(epoch_set_back),
            cmocka_unit_test(a_resignation_has_a_reason),
            cmocka_unit_test(kafka_4229),
            cmocka_unit_test(kafka_5310),
            cmocka_unit_test(kafka_6082),
            cmocka_unit_test(kafka_1096),
            cmocka_unit_test(fenced_in_the_middle),
            cmocka_unit_test(fenced_from_another_epoch_of_that_version),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
