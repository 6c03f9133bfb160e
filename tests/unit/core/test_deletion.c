/* The deletion of topics, and what it waits for. */
#include <inttypes.h>
#include <string.h>
#include "tests/unit/core/world.h"

static void delete_topic(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2,3]}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_create(w, "/config/topics/a", "{\"version\":1,\"config\":{}}");
    g_string_truncate(w->request_log, 0);
    world_mark(w, "a");
    expect_gone(w, "a");
    expect_dirs(w, "1: b-0");
    expect_said(w->event_log, "topic a deletion started");
    expect_said(w->event_log, "topic a deletion completed");
    const char *metadata = strstr(w->request_log->str, "UpdateMetadata to 1: a-0 leader -2 a-1 leader -2");
    const char *stop = strstr(w->request_log->str, "StopReplica to 1: a-0 epoch -2\n");
    const char *delete = strstr(w->request_log->str, "StopReplica to 1: a-0 epoch -2 delete");
    assert_true(metadata && stop && delete && metadata < stop && stop < delete);
    expect_not_said(w->request_log, "LeaderAndIsr");
    for (int i = 1; i <= 3; i++) {
        assert_false(g_hash_table_contains(w->broker[i].metadata, "a-0"));
        assert_true(g_hash_table_contains(w->broker[i].metadata, "b-0"));
    }
    assert_string_equal(w->error_log->str, "");
}

static void delete_waits_for_a_dead_broker(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,3],\"1\":[2,3]}");
    world_kill(w, 3);
    world_mark(w, "a");
    expect_state(w, "a", 0, "leader -1 epoch 2 isr 1");
    expect_state(w, "a", 1, "leader -1 epoch 2 isr 2");
    expect_dirs(w, "3: a-0 a-1");
    expect_asked(w, "/.state/topics/a/deletion", "ineligible: broker 3 is not running (replicas a-0, a-1)\n");
    expect_asked(w, "/.state/topics/a/0/replicas/1", "ReplicaDeletionSuccessful\n");
    expect_asked(w, "/.state/topics/a/0/replicas/3", "OfflineReplica\n");
    expect_asked(w, "/.state/topics/a/0/state", "NonExistentPartition\n");
    /* A new controller sends LeaderAndIsr for what it finds, and a replica without a leader is made all the same
     * (KAFKA-1647): empty, and gone with the others. */
    world_delete(w, "/controller");
    expect_state(w, "a", 0, "leader -1 epoch 2 isr 1");
    expect_dirs(w, "1: a-0; 2: a-1; 3: a-0 a-1");
    expect_asked(w, "/.state/topics/a/deletion", "ineligible: broker 3 is not running (replicas a-0, a-1)\n");
    world_start(w, 3);
    expect_gone(w, "a");
    expect_dirs(w, "");
}

static void delete_disabled_and_unknown(void **state)
{
    g_autoptr(world) w = world_of_three("delete.topic.enable=false");
    world_topic(w, "a", "{\"0\":[1,2]}");
    world_hold(w);
    world_mark(w, "a");
    world_mark(w, "ghost");
    world_settle(w);
    assert_false(world_exists(w, "/admin/delete_topics/a"));
    assert_false(world_exists(w, "/admin/delete_topics/ghost"));
    assert_true(world_exists(w, "/brokers/topics/a"));
    expect_said(w->error_log, "delete.topic.enable");
    expect_said(w->error_log, "ghost");
    /* on takeover too */
    world_hold(w);
    world_mark(w, "a");
    world_delete(w, "/controller");
    world_settle(w);
    assert_false(world_exists(w, "/admin/delete_topics/a"));
}

static void delete_half_gone(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[2,3]}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_create(w, "/config/topics/b", "{\"version\":1,\"config\":{}}");
    world_kill_all(w);
    world_delete_tree(w, "/brokers/topics/a/partitions/1");
    world_mark(w, "a");
    world_delete_tree(w, "/brokers/topics/b");
    world_mark(w, "b");
    world_start_all(w);
    expect_gone(w, "a");
    expect_gone(w, "b");
    expect_dirs(w, "");
}

static void delete_and_make_again(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_mark(w, "a");
    world_topic(w, "a", "{\"0\":[2,3],\"1\":[3,1]}");
    expect_state(w, "a", 0, "leader 2 epoch 0 isr 2,3");
    expect_state(w, "a", 1, "leader 3 epoch 0 isr 3,1");
    expect_dirs(w, "1: a-1; 2: a-0; 3: a-0 a-1");
}

static void a_disk_refuses(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    g_hash_table_add(w->broker[2].undeletable, g_strdup("a-0"));
    world_mark(w, "a");
    expect_dirs(w, "2: a-0");
    expect_asked(w, "/.state/topics/a/deletion",
            "ineligible: broker 2 could not delete a-0: KAFKA_STORAGE_ERROR; touch its entry in admin/delete_topics to "
            "try again\n");
    expect_asked(w, "/.state/topics/a/0/replicas/1", "ReplicaDeletionSuccessful\n");
    g_hash_table_remove_all(w->broker[2].undeletable);
    struct controller_event *retry = controller_event_new(EVENT_TOPIC_DELETION_RETRY);
    retry->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_hash_table_add(retry->names, g_strdup("a"));
    world_push(w, retry);
    world_settle(w);
    expect_gone(w, "a");
}

static void each_topic_of_a_request_has_its_own_reason(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[2]}");
    world_topic(w, "b", "{\"0\":[2]}");
    g_hash_table_add(w->broker[2].undeletable, g_strdup("a-0"));
    g_hash_table_add(w->broker[2].undeletable, g_strdup("b-0"));
    world_hold(w);
    world_mark(w, "a");
    world_mark(w, "b");
    world_settle(w);
    expect_said(w->event_log, "topic a deletion ineligible: broker 2 could not delete a-0");
    expect_said(w->event_log, "topic b deletion ineligible: broker 2 could not delete b-0");
}

static void a_fault_is_removed_before_its_response_arrives(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    w->broker[2].meets_fault = true;
    world_mark(w, "a");
    expect_said(w->event_log, "broker 2 could not delete a-0 because of the fault");
    expect_gone(w, "a");
}

static void partitions_added_to_a_deleted_topic(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,3]}");
    world_kill(w, 3);
    world_mark(w, "a");
    world_set(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[1,3],\"1\":[2]}}");
    expect_data(w, "/brokers/topics/a", "\"partitions\":\\{\"0\":\\[1,3\\]\\}.*topic_id");
    expect_said(w->error_log, "being deleted");
    world_start(w, 3);
    expect_gone(w, "a");
}

/* A mark that the controller has not written can be taken back. It writes it before the first replica goes. */
static void mark_taken_back(void **state)
{
    struct zstat stat;
    g_autoptr(world) w = world_with("a", "{\"0\":[1,3]}");
    world_topic(w, "b", "{\"0\":[1]}");
    world_hold(w);
    world_reassign(w, "b 0 9");
    world_kill(w, 3);
    world_mark(w, "b");
    world_mark(w, "a");
    world_settle(w);
    assert_int_equal(mirror_get(w->tree.mirror, "/admin/delete_topics/a", NULL, &stat), ZOK);
    assert_int_equal(stat.version, 1);
    assert_int_equal(mirror_get(w->tree.mirror, "/admin/delete_topics/b", NULL, &stat), ZOK);
    assert_int_equal(stat.version, 0);
    world_delete(w, "/admin/delete_topics/b");
    expect_said(w->error_log, "the deletion stays queued without its marker");
    world_delete(w, "/controller");
    expect_asked(w, "/.state/topics/b/deletion", "none\n");
    assert_true(g_hash_table_contains(w->broker[2].metadata, "b-0"));
}

static bool sets(struct txn **txns, size_t n, const char *path)
{
    for (size_t i = 0; i < n; i++) {
        for (size_t k = 0; k < txns[i]->n_ops; k++) {
            if (txns[i]->ops[k].type == OP_SET && strcmp(txns[i]->ops[k].path, path) == 0) {
                return true;
            }
        }
    }
    return false;
}

/* Takes b's mark back at the moment in which the deletions begin, and counts the runs that write a's state. */
static void take_back_b(struct world *w, struct txn **txns, size_t n)
{
    if (sets(txns, n, STATE_OF_A0)) {
        assert_true(sets(txns, n, "/admin/delete_topics/a"));
        w->times++;
    }
    if (sets(txns, n, "/admin/delete_topics/b") && world_exists(w, "/admin/delete_topics/b")) {
        world_delete(w, "/admin/delete_topics/b");
    }
}

static void the_states_are_written_with_the_mark_and_never_without_it(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_topic(w, "b", "{\"0\":[1,2]}");
    world_hold(w);
    world_mark(w, "a");
    world_mark(w, "b");
    w->before_run = take_back_b;
    while (world_exists(w, "/admin/delete_topics/b")) {
        assert_true(world_step(w));
    }
    assert_int_equal(w->times, 1);
    expect_state(w, "a", 0, "leader -1 epoch 2 isr 2");
    expect_state(w, "b", 0, "leader 1 epoch 0 isr 1,2");
}

static void the_mark_does_not_overwrite_a_later_controllers_state(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[1,2]}");
    world_set(w, STATE_OF_A0, "{\"controller_epoch\":9,\"leader\":2,\"version\":1,\"leader_epoch\":7,\"isr\":[2,1]}");
    world_mark(w, "a");
    expect_state(w, "a", 0, "leader 2 epoch 7 isr 2,1");
    expect_state(w, "a", 1, "leader -1 epoch 2 isr 2");
    expect_said(w->error_log, "controller_epoch 9 is above");
}

/* The mark is taken back, and the topic made, at the moment in which a new controller removes what has the name. */
static void take_back_and_make(struct world *w, struct txn **txns, size_t n)
{
    const struct op *last = &txns[n - 1]->ops[txns[n - 1]->n_ops - 1];
    if (last->type == OP_DELETE && strcmp(last->path, "/admin/delete_topics/a") == 0 && w->times-- > 0) {
        world_delete(w, "/admin/delete_topics/a");
        world_topic(w, "a", "{\"0\":[1]}");
    }
}

static void a_mark_without_a_topic_taken_back(void **state)
{
    g_autoptr(world) w = world_new(3, NULL);
    world_mark(w, "a");
    w->times = 1;
    w->before_run = take_back_and_make;
    world_start_all(w);
    assert_int_equal(w->times, 0);
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1");
    expect_asked(w, "/.state/topics/a/deletion", "none\n");
}

/* An answer of broker 2 to a StopReplica for a-0 that was never sent: the `number`th request. */
static void answer_stop(struct world *w, int64_t number, bool delete_partition, enum kafka_error error)
{
    const struct hosted *h = g_hash_table_lookup(w->broker[2].replicas, "a-0");
    struct controller_event *e = controller_event_new(EVENT_CONTROL_RESPONSE);
    e->broker_id = 2;
    e->broker_epoch = w->broker[2].epoch;
    e->request = control_request_new(API_STOP_REPLICA);
    e->request->controller_epoch = controller_epoch(world_active(w));
    e->request->correlation_id = number;
    struct stop_replica_state s = {topic_ref_new("a", h->topic_id), 0, EPOCH_DURING_DELETE, delete_partition};
    g_array_append_val(e->request->stop_states, s);
    e->response = control_response_new(KERR_NONE);
    g_array_append_val(e->response->partition_errors, error);
    world_tell(w, e);
    world_settle(w);
}

/* KAFKA-9946: only the answer to a delete counts as one; and to a delete of this deletion, not to the one that moved a
 * former replica away from the same broker. */
static void kafka_9946(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    w->broker[2].silent = true;
    world_mark(w, "a");
    expect_asked(w, "/.state/topics/a/deletion", "started\n");
    expect_asked(w, "/.state/topics/a/0/replicas/2", "ReplicaDeletionStarted\n");
    answer_stop(w, INT64_MAX, false, KERR_NONE);
    answer_stop(w, INT64_MAX, false, KERR_KAFKA_STORAGE_ERROR);
    answer_stop(w, 1, true, KERR_NONE);
    expect_asked(w, "/.state/topics/a/0/replicas/2", "ReplicaDeletionStarted\n");
    answer_stop(w, INT64_MAX, true, KERR_NONE);
    expect_gone(w, "a");
}

/* KAFKA-6753: a topic that is being deleted is no offline partition. */
static void kafka_6753(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[3]}");
    world_kill(w, 3);
    g_autofree char *before = world_ask(w, "/.state/metrics");
    assert_non_null(strstr(before, "\nkafka_controller_kafkacontroller_offlinepartitionscount 1\n"));
    world_mark(w, "a");
    g_autofree char *now = world_ask(w, "/.state/metrics");
    assert_non_null(strstr(now, "\nkafka_controller_kafkacontroller_offlinepartitionscount 0\n"));
}

/* KAFKA-9539: StopReplica says of which leader epoch it is; in a deletion no epoch refuses it. */
static void kafka_9539(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_kill(w, 3);
    world_start(w, 3);
    g_string_truncate(w->request_log, 0);
    world_stop(w, 2);
    expect_said(w->request_log, "StopReplica to 2: a-0 epoch 0\n"); /* the one before the shrink */
    world_start(w, 2);
    world_mark(w, "a");
    expect_said(w->request_log, "StopReplica to 2: a-0 epoch -2 delete\n");
}

/* KAFKA-1397, KAFKA-1558, KAFKA-1681: an end is found from every state in which brokers come and go during a deletion.
 */
static void kafka_1397(void **state)
{
    for (int dies = 1; dies <= 3; dies++) {
        g_autoptr(world) w = world_with("a", "{\"0\":[1,2,3],\"1\":[2,3]}");
        w->broker[dies].silent = true;
        world_mark(w, "a");
        world_kill(w, dies);
        assert_true(world_exists(w, "/admin/delete_topics/a"));
        w->broker[dies].silent = false;
        world_start(w, dies);
        expect_gone(w, "a");
        expect_dirs(w, "");
    }
}

static void reassign_then_delete(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_kill(w, 3);
    world_reassign(w, "a 0 3");
    world_mark(w, "a");
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1");
    expect_dirs(w, "1: a-0");
    expect_asked(w, "/.state/topics/a/deletion",
            "ineligible: broker 3 is not running (replica a-0); a-0 is being reassigned\n");
    world_start(w, 3);
    expect_gone(w, "a");
    expect_dirs(w, "");
    assert_false(world_exists(w, REASSIGN));
}

static void delete_then_takeover_while_reassigning(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_kill(w, 3);
    world_reassign(w, "a 0 3");
    world_mark(w, "a");
    world_hold(w);
    world_delete_tree(w, "/brokers/topics/a/partitions"); /* LinkedIn PR 596 */
    world_delete(w, "/controller");
    world_settle(w);
    assert_non_null(world_active(w));
    world_start(w, 3);
    expect_gone(w, "a");
    expect_dirs(w, "");
    assert_false(world_exists(w, REASSIGN));
}

/* Many partitions of one topic wait for a broker, and the topic's deletion for them: what is read when the broker comes
 * grows with their number, not with its square. */
static void deletion_behind_many_reassignments(void **state)
{
    enum { PARTITIONS = 300 };
    g_autoptr(world) w = world_of_three(NULL);
    g_autoptr(GString) partitions = g_string_new("{"), entries = g_string_new(NULL);
    for (int i = 0; i < PARTITIONS; i++) {
        g_string_append_printf(partitions, "%s\"%d\":[1,2]", i ? "," : "", i);
        g_string_append_printf(entries, "%sa %d 1,3", i ? "; " : "", i);
    }
    g_string_append_c(partitions, '}');
    world_topic(w, "a", partitions->str);
    world_kill(w, 3);
    world_reassign(w, entries->str);
    world_mark(w, "a");
    w->reads = 0;
    world_start(w, 3);
    expect_gone(w, "a");
    if (w->reads > 100 * PARTITIONS) {
        fail_msg("%" PRIu64 " reads", w->reads);
    }
}

/* The store refuses the transaction that removes topic a, `w->times` times. */
static void refuse_removal(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < txns[0]->n_ops; i++) {
        const struct op *op = &txns[0]->ops[i];
        if (op->type == OP_DELETE && strcmp(op->path, "/brokers/topics/a") == 0 && w->times > 0) {
            w->times--;
            world_arm(w, FAULT_FAIL, 1, ZSTORENOSPACE);
        }
    }
}

static void removal_of_the_znodes_is_tried_again(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    w->times = INT_MAX;
    w->before_run = refuse_removal;
    world_mark(w, "a");
    expect_dirs(w, "");
    expect_said(w->error_log, "the topic's nodes could not be removed");
    expect_not_said(w->event_log, "deletion completed");
    assert_true(world_exists(w, "/admin/delete_topics/a"));
    /* An event that has nothing to do with the topic is enough, and no new controller is needed. */
    w->times = 0;
    world_topic(w, "b", "{\"0\":[3]}");
    expect_gone(w, "a");
    expect_data(w, "/controller_epoch", "^1$");
}

static void replace_topic(struct world *w)
{
    world_delete_tree(w, "/brokers/topics/a");
    world_put(w, "/config/topics/a", "{\"version\":1,\"config\":{\"flush.ms\":\"5\"}}");
    world_topic(w, "a", "{\"0\":[2]}");
}

static void expect_new_topic(struct world *w)
{
    expect_state(w, "a", 0, "leader 2 epoch 0 isr 2");
    expect_data(w, "/config/topics/a", "flush.ms");
    expect_asked(w, "/.state/topics/a/deletion", "none\n");
}

static void replace_before_removal(struct world *w, struct txn **txns, size_t n)
{
    const struct op *last = &txns[n - 1]->ops[txns[n - 1]->n_ops - 1];
    if (last->type == OP_DELETE && strcmp(last->path, "/admin/delete_topics/a") == 0 && w->times-- > 0) {
        replace_topic(w);
        world_create(w, "/brokers/topics/a/partitions", NULL); /* Now the same paths exist as before. */
        world_create(w, "/brokers/topics/a/partitions/0", NULL);
        world_create(w, STATE_OF_A0, "{\"controller_epoch\":0,\"leader\":-1,\"leader_epoch\":-1,\"isr\":[]}");
    }
}

static void a_topic_that_is_replaced_at_the_last_moment_stays(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_put(w, "/config/topics/a", "{\"version\":1,\"config\":{}}");
    w->times = 1;
    w->before_run = replace_before_removal;
    world_mark(w, "a");
    assert_int_equal(w->times, 0);
    expect_data(w, "/brokers/topics/a", "\\[2]");
    expect_data(w, "/config/topics/a", "flush.ms");
    expect_asked(w, "/.state/topics/a/deletion", "none\n");
}

/* The controller handles the events about the mark before it hears that the topic was replaced. */
static void only_a_new_mark_deletes_a_later_topic(void **state)
{
    for (int marks_again = 0; marks_again < 2; marks_again++) {
        g_autoptr(world) w = world_with("a", "{\"0\":[1,3]}");
        world_kill(w, 3);
        world_mark(w, "a");
        world_hold(w);
        world_delete(w, "/admin/delete_topics/a");
        replace_topic(w);
        if (marks_again) {
            world_mark(w, "a");
        }
        world_settle(w);
        world_start(w, 3);
        if (marks_again) {
            expect_said(w->event_log, "an earlier topic of this name was stuck");
            world_delete(w, "/controller");
            assert_false(world_exists(w, "/brokers/topics/a"));
        } else {
            expect_new_topic(w);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(delete_topic),
            cmocka_unit_test(delete_waits_for_a_dead_broker),
            cmocka_unit_test(delete_disabled_and_unknown),
            cmocka_unit_test(delete_half_gone),
            cmocka_unit_test(delete_and_make_again),
            cmocka_unit_test(a_disk_refuses),
            cmocka_unit_test(each_topic_of_a_request_has_its_own_reason),
            cmocka_unit_test(a_fault_is_removed_before_its_response_arrives),
            cmocka_unit_test(partitions_added_to_a_deleted_topic),
            cmocka_unit_test(mark_taken_back),
            cmocka_unit_test(the_states_are_written_with_the_mark_and_never_without_it),
            cmocka_unit_test(the_mark_does_not_overwrite_a_later_controllers_state),
            cmocka_unit_test(a_mark_without_a_topic_taken_back),
            cmocka_unit_test(kafka_9946),
            cmocka_unit_test(kafka_6753),
            cmocka_unit_test(kafka_9539),
            cmocka_unit_test(kafka_1397),
            cmocka_unit_test(reassign_then_delete),
            cmocka_unit_test(delete_then_takeover_while_reassigning),
            cmocka_unit_test(deletion_behind_many_reassignments),
            cmocka_unit_test(removal_of_the_znodes_is_tried_again),
            cmocka_unit_test(a_topic_that_is_replaced_at_the_last_moment_stays),
            cmocka_unit_test(only_a_new_mark_deletes_a_later_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
