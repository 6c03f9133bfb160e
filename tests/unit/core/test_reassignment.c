/* Replicas move to other brokers, also while somebody writes the partition's state. */
#include <string.h>
#include "tests/unit/core/world.h"

static void reassign_two(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2]}");
    world_reassign(w, "a 0 3,2; a 1 1");
    assert_false(world_exists(w, REASSIGN));
    expect_state(w, "a", 0, "leader 3 epoch 3 isr 2,3");
    expect_state(w, "a", 1, "leader 1 epoch 3 isr 1");
    expect_data(
            w, "/brokers/topics/a", "\"removing_replicas\":\\{\\},\"partitions\":\\{\"0\":\\[3,2\\],\"1\":\\[1\\]\\}");
    expect_dirs(w, "1: a-1; 2: a-0; 3: a-0");
    expect_asked(w, "/.state/topics/a/0/assignment", "3,2\n");
    expect_asked(w, "/.state/topics/a/0/replicas", "2 3");
    assert_string_equal(w->error_log->str, "");
}

static void reassign_waits_for_a_broker(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_kill(w, 3);
    world_reassign(w, "a 0 3,2");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2");
    expect_data(w, "/brokers/topics/a",
            "\\{\"removing_replicas\":\\{\"0\":\\[1\\]\\},\"partitions\":\\{\"0\":\\[3,2,1\\]\\}");
    expect_asked(w, "/.state/topics/a/0/adding", "3\n");
    expect_asked(w, "/.state/topics/a/0/removing", "1\n");
    /* across a takeover */
    world_delete(w, "/controller");
    expect_state(w, "a", 0, "leader 1 epoch 2 isr 1,2");
    world_start(w, 3);
    expect_state(w, "a", 0, "leader 3 epoch 5 isr 2,3");
    expect_asked(w, "/.state/topics/a/0/adding", "");
    expect_dirs(w, "2: a-0; 3: a-0");
    assert_false(world_exists(w, REASSIGN));
}

static void reassign_only_the_order(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2,3]}");
    world_reassign(w, "a 0 3,1,2");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2,3");
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[3,1,2\\]\\}");
    assert_false(world_exists(w, REASSIGN));
}

static void reassign_taken_back(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_reassign(w, "a 0 9,2");
    expect_asked(w, "/.state/topics/a/0/adding", "9\n");
    expect_said(w->error_log, "a-0 waits for brokers that are not running: 9");
    assert_true(world_exists(w, REASSIGN));
    world_delete(w, REASSIGN);
    world_reassign(w, "a 0 1,2");
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[1,2\\]\\}.*\"adding_replicas\":\\{\\}");
    assert_false(world_exists(w, REASSIGN));
    expect_dirs(w, "1: a-0; 2: a-0");
    /* the file written over */
    world_reassign(w, "a 0 9,2");
    world_reassign(w, "a 0 3,2");
    assert_false(world_exists(w, REASSIGN));
    expect_dirs(w, "2: a-0; 3: a-0");
}

static void reassign_verdicts(void **state)
{
    static const struct {
        const char *entry, *why;
    } table[] = {
            {"ghost 0 1", "ghost-0 was skipped"},
            {"a 7 1", "a-7 was skipped"},
            {"a 1 ", "a-1 was skipped"},
            {"a 1 1,1", "a-1 was skipped"},
            {"a 1 -5", "a-1 was skipped"},
            {"dying 0 1", "dying-0 was skipped: UNKNOWN_TOPIC_OR_PARTITION: the topic is being deleted"},
    };
    g_autoptr(world) w = world_with("a", "{\"0\":[1],\"1\":[1]}");
    world_topic(w, "dying", "{\"0\":[3]}");
    world_kill(w, 3);
    world_mark(w, "dying");
    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        int32_t target = i % 2 ? 1 : 2;
        g_autofree char *text = g_strdup_printf("%s; a 0 %d", table[i].entry, target);
        g_autofree char *want = g_strdup_printf("%d\n", target);
        g_string_truncate(w->error_log, 0);
        world_reassign(w, text);
        expect_said(w->error_log, table[i].why);
        expect_asked(w, "/.state/topics/a/0/assignment", want);
        expect_asked(w, "/.state/topics/a/1/assignment", "1\n");
        assert_false(world_exists(w, REASSIGN));
    }
}

static void reassign_broken_text(void **state)
{
    static const char *const bad[] = {"{\"version\":1,\"partitions\":[{\"topic\":\"a\"", "[]", "\"x\"", "null", "",
            "{\"version\":1}", "{\"version\":1,\"partitions\":{\"a\":[2]}}",
            "{\"version\":1,\"partitions\":[{\"topic\":\"a\"}]}"};
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        world_put(w, REASSIGN, bad[i]);
        expect_asked(w, "/.state/topics/a/0/assignment", "1\n");
        assert_true(world_exists(w, REASSIGN));
        if (i % 2) {
            world_delete(w, REASSIGN);
        }
        int32_t target = 2 + (int32_t)i % 2;
        g_autofree char *text = g_strdup_printf("a 0 %d; a 0 1", target);
        world_reassign(w, text); /* of two entries the last counts */
        assert_false(world_exists(w, REASSIGN));
        expect_asked(w, "/.state/topics/a/0/assignment", "1\n");
    }
    world_reassign(w, "a 0 2");
    expect_dirs(w, "2: a-0");
}

static void reassign_a_partition_that_never_started(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    world_kill(w, 3);
    world_topic(w, "a", "{\"0\":[3]}");
    expect_state(w, "a", 0, "none");
    world_reassign(w, "a 0 1,2");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2");
    assert_false(world_exists(w, REASSIGN));
}

/* The request fails, as in Kafka; the others are carried out, and the next controller ends what it has begun. */
static void reassign_where_the_state_was_removed(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1],\"1\":[1]}");
    world_delete(w, STATE_OF_A0);
    for (int i = 0; i < 2; i++) { /* the second time it has been begun already */
        world_reassign(w, "a 0 1,3; a 1 2");
        assert_false(world_exists(w, REASSIGN));
        expect_said(w->error_log, "a-0 was skipped: its partition state was removed");
        expect_not_said(w->error_log, "a-1 was skipped");
        g_string_truncate(w->error_log, 0);
    }
    expect_state(w, "a", 1, "leader 2 epoch 4 isr 2");
    expect_data(w, "/brokers/topics/a", "\"adding_replicas\":\\{\"0\":\\[3\\]\\}");
    world_delete(w, "/controller");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,3");
    expect_data(w, "/brokers/topics/a", "\"adding_replicas\":\\{\\}");
}

static void topic_gone_while_reassigned(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_reassign(w, "a 0 9; b 0 8");
    world_delete_tree(w, "/brokers/topics/a");
    expect_data(w, REASSIGN, "\"topic\":\"a\"");
    world_delete(w, "/controller");
    expect_data(w, REASSIGN, "\\[\\{\"topic\":\"b\",\"partition\":0,\"replicas\":\\[8\\]\\}\\]");
}

/* The request was merged into an event that is queued before that of the topic. */
static void reassign_a_topic_that_is_not_known_yet(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_hold(w);
    world_create(w, REASSIGN, "{\"version\":1,\"partitions\":[]}");
    world_create(w, PREFERRED, "{\"version\":1,\"partitions\":[]}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_topic(w, "c", "{\"0\":[1]}");
    world_set(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[1],\"1\":[1]}}");
    world_set(w, PREFERRED, "{\"version\":1,\"partitions\":[{\"topic\":\"c\",\"partition\":0}]}");
    world_reassign(w, "b 0 2; a 1 3");
    world_settle(w);
    expect_dirs(w, "1: a-0 c-0; 2: b-0; 3: a-1");
    expect_not_said(w->error_log, "/admin/");
}

/* KAFKA-9089: at a takeover the file supplants what the topic's node says. */
static void kafka_9089(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_reassign(w, "a 0 9,2");
    world_kill_all(w);
    world_reassign(w, "a 0 3,2");
    world_start_all(w);
    expect_asked(w, "/.state/topics/a/0/assignment", "3,2\n");
    expect_dirs(w, "2: a-0; 3: a-0");
    assert_false(world_exists(w, REASSIGN));
}

/* KAFKA-9212: the raised epoch is what brokers are told. KAFKA-10314: a new replica may be made whatever dirs its
 * broker has lost. */
static void kafka_9212(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    g_string_truncate(w->request_log, 0);
    w->broker[3].silent = true;
    world_reassign(w, "a 0 3,2");
    expect_said(w->request_log, "LeaderAndIsr to 3: a-0 leader 1 new\n");
    assert_null(strstr(w->request_log->str, "LeaderAndIsr to 1: a-0 leader 1 new"));
    const struct hosted *h = g_hash_table_lookup(w->broker[1].replicas, "a-0");
    assert_int_equal(h->leader_epoch, 1);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,2");
}

/* While the controller does this for the first time ... */
static const char *moment_path, *moment_text;

/* ... a hand writes that state of a-0. */
static const char *hand_state;

static void rewrite_by_hand(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; hand_state && k < txns[i]->n_ops; k++) {
            const struct op *op = &txns[i]->ops[k];
            if (op->type == OP_SET && strcmp(op->path, moment_path) == 0 && strstr(op->data->data, moment_text)) {
                world_set(w, STATE_OF_A0, hand_state);
                hand_state = NULL;
            }
        }
    }
}

/* The leader is about to move to the target when a hand takes the target out of the in-sync set: what is to be removed
 * has the only data, and stays until the target is in sync again. */
static void the_target_leaves_the_in_sync_set(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    moment_path = STATE_OF_A0;
    moment_text = "\"leader\":3";
    hand_state = "{\"version\":1,\"leader\":1,\"leader_epoch\":1,\"controller_epoch\":1,\"isr\":[1]}";
    w->before_run = rewrite_by_hand;
    world_reassign(w, "a 0 3");
    assert_null(hand_state);
    expect_data(w, STATE_OF_A0, "\"isr\":\\[3\\].*\"leader\":3|\"leader\":3.*\"isr\":\\[3\\]");
    expect_dirs(w, "3: a-0");
    assert_false(world_exists(w, REASSIGN));
}

/* A new replica is in sync before its first step is done. */
static void in_sync_before_it_is_new(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    moment_path = "/brokers/topics/a";
    moment_text = "\"adding_replicas\":{\"0\":[3]}";
    hand_state = "{\"version\":1,\"leader\":1,\"leader_epoch\":0,\"controller_epoch\":1,\"isr\":[1,3]}";
    w->before_run = rewrite_by_hand;
    world_reassign(w, "a 0 1,3");
    assert_null(hand_state);
    expect_asked(w, "/.state/topics/a/0/replicas/3", "OnlineReplica\n");
    expect_not_said(w->event_log, "refused");
    expect_dirs(w, "1: a-0; 3: a-0");
}

/* The reassignment is called off, and the leader, which has not heard of it, takes in one that it had added. */
static void in_sync_when_it_is_dropped(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_kill(w, 3);
    world_reassign(w, "a 0 1,3");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1");
    moment_path = STATE_OF_A0;
    moment_text = "\"leader_epoch\":2";
    hand_state = "{\"version\":1,\"leader\":1,\"leader_epoch\":1,\"controller_epoch\":1,\"isr\":[1,3]}";
    w->before_run = rewrite_by_hand;
    world_reassign(w, "a 0 1");
    assert_null(hand_state);
    expect_state(w, "a", 0, "leader 1 epoch 3 isr 1");
    expect_asked(w, "/.state/topics/a/0/replicas", "1");
    assert_false(world_exists(w, REASSIGN));
}

/* The first step of its reassignment has no room, and a new replica leads already when it comes to it: it is a replica
 * all the same, and goes with its topic. */
static void leads_before_it_is_new(void **state)
{
    g_autoptr(world) w = world_of_three("unclean.leader.election.enable=true");
    world_topic(w, "a", "{\"0\":[2]}");
    world_kill(w, 2);
    world_arm(w, FAULT_FAIL, 2, ZSTORENOSPACE);
    world_reassign(w, "a 0 3");
    expect_said(w->error_log, "/brokers/topics/a/partitions/0/state: the partition state could not be written");
    expect_data(w, STATE_OF_A0, "\"leader\":3");
    expect_asked(w, "/.state/topics/a/0/replicas/3", "OnlineReplica\n");
    world_mark(w, "a");
    expect_gone(w, "a");
}

/* One replica on 1, and the reassignment to 3 and 2 is half done: 2 is down, 3 in sync. */
static struct world *world_half_moved(void)
{
    struct world *w = world_with("a", "{\"0\":[1]}");
    world_kill(w, 2);
    world_reassign(w, "a 0 3,2");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,3");
    return w;
}

/* A request is called off, and what it had added is the only one in sync: a hand has just written so, and the
 * controller has not heard of it. It keeps what it has until another one is in sync. */
static void the_origin_has_left_the_in_sync_set(void **state)
{
    g_autoptr(world) w = world_half_moved();
    w->broker[1].silent = true;
    world_hold(w);
    world_reassign(w, "a 0 1");
    world_set(w, STATE_OF_A0, "{\"version\":1,\"leader\":3,\"leader_epoch\":2,\"controller_epoch\":1,\"isr\":[3]}");
    world_settle(w);
    expect_dirs(w, "1: a-0; 3: a-0");
    w->broker[1].silent = false;
    world_kill(w, 1);
    world_start(w, 1);
    expect_data(w, STATE_OF_A0, "\"leader\":1,.*\"isr\":\\[1\\]");
    expect_dirs(w, "1: a-0");
    assert_false(world_exists(w, REASSIGN));
}

/* The same in the very moment in which it is to go. */
static void the_last_in_sync_is_dropped(void **state)
{
    g_autoptr(world) w = world_half_moved();
    moment_path = "/brokers/topics/a";
    moment_text = "\"removing_replicas\":{}";
    hand_state = "{\"version\":1,\"leader\":3,\"leader_epoch\":2,\"controller_epoch\":1,\"isr\":[3]}";
    w->before_run = rewrite_by_hand;
    world_reassign(w, "a 0 1");
    assert_null(hand_state);
    expect_dirs(w, "1: a-0; 3: a-0");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(reassign_two),
            cmocka_unit_test(reassign_waits_for_a_broker),
            cmocka_unit_test(reassign_only_the_order),
            cmocka_unit_test(reassign_taken_back),
            cmocka_unit_test(reassign_verdicts),
            cmocka_unit_test(reassign_broken_text),
            cmocka_unit_test(reassign_a_partition_that_never_started),
            cmocka_unit_test(reassign_where_the_state_was_removed),
            cmocka_unit_test(topic_gone_while_reassigned),
            cmocka_unit_test(reassign_a_topic_that_is_not_known_yet),
            cmocka_unit_test(kafka_9089),
            cmocka_unit_test(kafka_9212),
            cmocka_unit_test(the_target_leaves_the_in_sync_set),
            cmocka_unit_test(in_sync_before_it_is_new),
            cmocka_unit_test(in_sync_when_it_is_dropped),
            cmocka_unit_test(leads_before_it_is_new),
            cmocka_unit_test(the_origin_has_left_the_in_sync_set),
            cmocka_unit_test(the_last_in_sync_is_dropped),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
