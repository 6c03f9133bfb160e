/* Topics and partitions are created, edited and removed, also by another client in the same moment. */
#include <string.h>
#include "tests/unit/core/world.h"

static void create_topics(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2,3]}");
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1,2");
    expect_state(w, "a", 1, "leader 2 epoch 0 isr 2,3");
    expect_data(w, "/brokers/topics/a", "\"topic_id\":\"[A-Za-z0-9_-]{22}\"");
    expect_dirs(w, "1: a-0; 2: a-0 a-1; 3: a-1");
    expect_asked(w, "/.state/topics", "a/");
    expect_asked(w, "/.state/topics/a", "status deletion access 0/ 1/");
    expect_asked(w, "/.state/topics/a/0/state", "OnlinePartition\n");
    expect_asked(w, "/.state/topics/a/1/replicas/3", "OnlineReplica\n");
    expect_asked(w, "/.state/topics/a/1/assignment", "2,3\n");
    expect_asked(w, "/.state/topics/a/deletion", "none\n");
    expect_asked(w, "/.state/topics/b/deletion", "ENOENT");
    assert_string_equal(w->error_log->str, "");
}

static void expand(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_set(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[1,2],\"1\":[2,3],\"2\":[3,1]}}");
    expect_state(w, "a", 1, "leader 2 epoch 0 isr 2,3");
    expect_state(w, "a", 2, "leader 3 epoch 0 isr 3,1");
}

static void malformed_topics(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    world_hold(w);
    world_create(w, "/brokers/topics/bad", "{\"vers");
    world_create(w, "/brokers/topics/worse", "{\"version\":1,\"partitions\":{\"0\":[\"one\"]}}");
    world_create(w, "/brokers/topics/empty", NULL);
    world_topic(w, "good", "{\"0\":[1]}");
    world_settle(w);
    expect_state(w, "good", 0, "leader 1 epoch 0 isr 1");
    expect_said(w->error_log, "/brokers/topics/bad");
    expect_said(w->error_log, "/brokers/topics/worse");
    expect_not_said(w->error_log, "/brokers/topics/empty");
    world_delete(w, "/controller");
    assert_non_null(world_active(w));
    world_hold(w);
    world_set(w, "/brokers/topics/empty", "{\"version\":1,\"partitions\":{\"0\":[2]}}");
    world_set(w, "/brokers/topics/worse", "{\"version\":1,\"partitions\":{\"0\":[2]}}");
    world_settle(w);
    expect_state(w, "empty", 0, "leader 2 epoch 0 isr 2");
    expect_state(w, "worse", 0, "leader 2 epoch 0 isr 2");
    expect_data(w, "/brokers/topics/empty", "topic_id");
    world_mark(w, "bad");
    expect_gone(w, "bad");
}

static void impossible_assignments(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,1],\"1\":[],\"2\":[-4],\"3\":[2]}");
    expect_asked(w, "/.state/topics/a", "status deletion access 3/");
    expect_state(w, "a", 3, "leader 2 epoch 0 isr 2");
    expect_said(w->error_log, "partition 0 was ignored: invalid replica list [1,1]");
    expect_said(w->error_log, "partition 1 was ignored");
    expect_said(w->error_log, "partition 2 was ignored");
    world_delete(w, "/controller");
    expect_state(w, "a", 3, "leader 2 epoch 0 isr 2");
    world_mark(w, "a");
    expect_gone(w, "a");
}

/* Only additions act; the rest stays as written, until a reassignment writes it or the next controller reads it. */
static void assignment_edited_by_hand(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[3]}");
    world_set(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[2,3],\"2\":[3]}}");
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[2,3\\],\"2\":\\[3\\]\\}");
    expect_state(w, "a", 2, "leader 3 epoch 0 isr 3");
    expect_asked(w, "/.state/topics/a/0/assignment", "1,2\n");
    expect_asked(w, "/.state/topics/a/1/assignment", "3\n");
    expect_said(w->error_log, "ignored for 2 partitions");
    world_reassign(w, "a 2 1");
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[1,2\\],\"1\":\\[3\\],\"2\":\\[1\\]\\}");
    world_set(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[3,1],\"1\":[3],\"2\":[1]}}");
    world_delete(w, "/controller");
    expect_asked(w, "/.state/topics/a/0/assignment", "3,1\n");
}

static void a_copied_topic(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    g_autofree char *data = world_get(w, "/brokers/topics/a");
    g_autofree char *pstate = world_get(w, STATE_OF_A0);
    world_create(w, "/brokers/topics/b", NULL);
    world_hold(w);
    world_create(w, "/brokers/topics/b/partitions", NULL);
    world_create(w, "/brokers/topics/b/partitions/0", NULL);
    world_create(w, "/brokers/topics/b/partitions/0/state", pstate);
    world_settle(w);
    world_set(w, "/brokers/topics/b", data);
    expect_dirs(w, "1: a-0; 2: a-0");
    world_delete(w, "/controller"); /* Only a new controller reads a state that it has not written. */
    expect_dirs(w, "1: a-0 b-0; 2: a-0 b-0");
    g_autofree char *copy = world_get(w, "/brokers/topics/b");
    assert_string_not_equal(strstr(copy, "topic_id"), strstr(data, "topic_id"));
}

static void removed_by_hand(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_delete_tree(w, "/brokers/topics/a");
    expect_asked(w, "/.state/topics", "");
    world_topic(w, "a", "{\"0\":[2,3]}");
    expect_state(w, "a", 0, "none");
    world_delete(w, "/controller");
    expect_state(w, "a", 0, "leader 2 epoch 0 isr 2,3");
    /* both in one event */
    world_hold(w);
    world_delete_tree(w, "/brokers/topics/a");
    world_topic(w, "a", "{\"0\":[3,1]}");
    world_settle(w);
    expect_state(w, "a", 0, "none");
    expect_asked(w, "/.state/topics/a/0/assignment", "3,1\n");
}

/* KAFKA-5502, KAFKA-5879: what counts is the tree when the event is handled, not when it was made. */
static void kafka_5502(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    world_hold(w);
    world_topic(w, "a", "{\"0\":[1,2]}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_delete_tree(w, "/brokers/topics/a");
    world_set(w, "/brokers/topics/b", "{\"version\":1,\"partitions\":{\"0\":[3]}}");
    world_settle(w);
    expect_asked(w, "/.state/topics", "b/");
    expect_state(w, "b", 0, "leader 3 epoch 0 isr 3");
    assert_string_equal(w->error_log->str, "");
}

/* KAFKA-5329: the order of replicas is kept in requests and states. */
static void kafka_5329(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[3,1,2]}");
    expect_state(w, "a", 0, "leader 3 epoch 0 isr 3,1,2");
    const struct hosted *h = g_hash_table_lookup(w->broker[1].replicas, "a-0");
    assert_int_equal(h->replicas->id[0], 3);
    assert_int_equal(h->replicas->id[1], 1);
    assert_int_equal(h->replicas->id[2], 2);
}

/* KAFKA-12835: a controller of an older protocol loses no topic id when it writes a node. */
static void kafka_12835(void **state)
{
    g_autoptr(world) w = world_of_three("inter.broker.protocol.version=2.7");
    world_hold(w);
    world_create(w, "/brokers/topics/a",
            "{\"version\":3,\"partitions\":{\"0\":[1]},\"topic_id\":\"AAAAAAAAAAAAAAAAAAAAAB\",\"adding_replicas\":{},"
            "\"removing_replicas\":{}}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_settle(w);
    world_reassign(w, "a 0 2; b 0 2");
    expect_data(w, "/brokers/topics/a", "\"0\":\\[2\\].*\"topic_id\":\"AAAAAAAAAAAAAAAAAAAAAB\"");
    g_autofree char *b = world_get(w, "/brokers/topics/b");
    assert_non_null(strstr(b, "\"0\":[2]"));
    assert_null(strstr(b, "topic_id"));
}

/* KAFKA-14190: a tool from before 2.8 rewrites the node without its id; null data and rubbish are left alone. */
static void kafka_14190(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_set(w, "/brokers/topics/a", "{\"version\":2,\"partitions\":{\"0\":[1,2]}}");
    expect_data(w, "/brokers/topics/a", "^\\{\"version\":2,"); /* The id is not restored. */
    world_set(w, "/brokers/topics/a", NULL);
    expect_data(w, "/brokers/topics/a", "^$");
    world_set(w, "/brokers/topics/a", "rubbish");
    expect_data(w, "/brokers/topics/a", "^rubbish$");
    expect_asked(w, "/.state/topics/a/0/assignment", "1,2\n");
}

/* Adds a partition to the topic whose node the controller is about to write. */
static void add_partition(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < txns[i]->n_ops; k++) {
            const struct op *op = &txns[i]->ops[k];
            if (op->type == OP_SET && strcmp(op->path, "/brokers/topics/a") == 0 && w->times > 0) {
                w->times--;
                world_set(w, op->path, "{\"version\":1,\"partitions\":{\"0\":[1,2],\"1\":[2,3],\"2\":[3]}}");
            }
        }
    }
}

static void partitions_added_at_the_same_time(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    w->times = 1;
    w->before_run = add_partition;
    world_two_topics(w);
    expect_state(w, "a", 1, "leader 2 epoch 0 isr 2,3");
    expect_state(w, "a", 2, "leader 3 epoch 0 isr 3");
    w->times = 1;
    world_reassign(w, "a 0 3");
    assert_int_equal(w->times, 0);
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[3\\],\"1\":\\[2,3\\],\"2\":\\[3\\]\\}");
    assert_false(world_exists(w, REASSIGN));
}

/* Removes, or makes, nodes of a topic that the controller is about to delete or create. */
static void meddle(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < txns[i]->n_ops; k++) {
            const struct op *op = &txns[i]->ops[k];
            if (w->times > 0 && op->type == OP_DELETE && strcmp(op->path, STATE_OF_A0) == 0) {
                w->times--;
                world_delete(w, op->path);
                world_create(w, "/brokers/topics/a/partitions/1/note", "by hand");
            } else if (w->times > 0 && op->type == OP_CREATE &&
                       strcmp(op->path, "/brokers/topics/a/partitions/1") == 0) {
                w->times--;
                world_create(w, "/brokers/topics/a/partitions", NULL);
                world_create(w, "/brokers/topics/a/partitions/1", NULL);
            }
        }
    }
}

static void nodes_come_and_go(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    w->times = 1;
    w->before_run = meddle;
    world_two_topics(w);
    assert_int_equal(w->times, 0);
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1,2");
    expect_state(w, "a", 1, "leader 2 epoch 0 isr 2,3");
    w->times = 1;
    world_mark(w, "a");
    assert_int_equal(w->times, 0);
    expect_gone(w, "a");
}

/* The topic goes while it is being created. */
static void remove_topic(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < txns[i]->n_ops; k++) {
            if (w->times > 0 && g_str_has_prefix(txns[i]->ops[k].path, "/brokers/topics/a")) {
                w->times--;
                world_delete_tree(w, "/brokers/topics/a");
            }
        }
    }
}

static void topic_goes_while_it_is_created(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    w->times = 1;
    w->before_run = remove_topic;
    world_two_topics(w);
    expect_state(w, "b", 0, "leader 3 epoch 0 isr 3,1");
    expect_asked(w, "/.state/topics", "b/");
}

/* Makes the topic whose node is about to be written again, as another one; its node has the same version. */
static void make_again(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < txns[i]->n_ops; k++) {
            const struct op *op = &txns[i]->ops[k];
            if (w->times > 0 && op->type == OP_SET && strcmp(op->path, "/brokers/topics/a") == 0) {
                w->times--;
                world_delete_tree(w, "/brokers/topics/a");
                world_create(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[3]}}");
            }
        }
    }
}

static void topic_is_made_again_meanwhile(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    w->times = 1;
    w->before_run = make_again;
    world_two_topics(w);
    assert_int_equal(w->times, 0);
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[3\\]\\}");
    expect_state(w, "a", 0, "leader 3 epoch 0 isr 3");
    assert_false(world_exists(w, "/brokers/topics/a/partitions/1"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(create_topics),
            cmocka_unit_test(expand),
            cmocka_unit_test(malformed_topics),
            cmocka_unit_test(impossible_assignments),
            cmocka_unit_test(assignment_edited_by_hand),
            cmocka_unit_test(a_copied_topic),
            cmocka_unit_test(removed_by_hand),
            cmocka_unit_test(kafka_5502),
            cmocka_unit_test(kafka_5329),
            cmocka_unit_test(kafka_12835),
            cmocka_unit_test(kafka_14190),
            cmocka_unit_test(partitions_added_at_the_same_time),
            cmocka_unit_test(nodes_come_and_go),
            cmocka_unit_test(topic_goes_while_it_is_created),
            cmocka_unit_test(topic_is_made_again_meanwhile),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
