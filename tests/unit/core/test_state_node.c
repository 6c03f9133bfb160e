/* Partition states that a hand has removed, set back or copied: brokers may have later ones, others may not be theirs.
 * Whatever it was, the partition goes on, and so does what waits for it. */
#include <string.h>
#include "tests/unit/core/world.h"

/* a-0 on 1 and 2, whose leader epoch has been raised a few times. */
static struct world *world_of_some_age(void)
{
    struct world *w = world_with("a", "{\"0\":[1,2]}");
    for (int i = 0; i < 3; i++) {
        world_kill(w, 2);
        world_start(w, 2);
    }
    expect_state(w, "a", 0, "leader 1 epoch 3 isr 1,2");
    return w;
}

static void expect_hosted(struct world *w, int broker, const char *name, int32_t leader, int32_t leader_epoch)
{
    const struct hosted *h = g_hash_table_lookup(w->broker[broker].replicas, name);
    assert_non_null(h);
    assert_int_equal(h->leader, leader);
    assert_int_equal(h->leader_epoch, leader_epoch);
}

static void remove_state(struct world *w)
{
    world_hold(w);
    world_delete(w, STATE_OF_A0);
    world_delete(w, "/controller");
    world_settle(w);
}

static void set_state(struct world *w, int leader, int leader_epoch, const char *isr)
{
    g_autofree char *text =
            g_strdup_printf("{\"version\":1,\"leader\":%d,\"leader_epoch\":%d,\"controller_epoch\":1,\"isr\":[%s]}",
                    leader, leader_epoch, isr);
    world_set(w, STATE_OF_A0, text);
}

/* ---- leader epochs ---- */

static void removed_and_made_again(void **state)
{
    g_autoptr(world) w = world_of_some_age();
    remove_state(w);
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1,2");
    expect_hosted(w, 1, "a-0", 1, 3); /* The brokers keep their higher epoch. */
}

/* The deletion waits for a reassignment that waits for a dead broker; then the state is removed, and nothing else
 * happens. */
static void removed_while_a_deletion_waits(void **state)
{
    g_autoptr(world) w = world_of_some_age();
    world_kill(w, 3);
    world_reassign(w, "a 0 1,2,3");
    world_mark(w, "a");
    expect_asked(w, "/.state/topics/a/deletion",
            "ineligible: broker 3 is not running (replica a-0); a-0 is being reassigned\n");
    world_delete(w, STATE_OF_A0);
    expect_asked(w, "/.state/topics/a/deletion",
            "ineligible: broker 3 is not running (replica a-0); the state of a-0 was removed, so it takes a new "
            "controller (see .state/check)\n");
}

/* A replica that is called off again goes with the topic, although there is no epoch that could say so. */
static void removed_while_a_replica_is_called_off(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    world_hold(w);
    world_reassign(w, "a 0 3,2");
    world_kill(w, 2);
    world_settle(w);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1,3");
    world_kill(w, 3);
    world_hold(w);
    world_delete(w, STATE_OF_A0);
    world_reassign(w, "a 0 1,2");
    world_mark(w, "a");
    world_settle(w);
    world_start(w, 2);
    world_start(w, 3);
    world_delete(w, "/controller");
    expect_gone(w, "a");
}

/* The same epochs and members, and a replica more: the leader has to know it, or takes it in never. */
static void made_again_with_another_replica(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1]}");
    set_state(w, 1, 1, "1");
    world_hold(w);
    world_delete(w, STATE_OF_A0);
    world_reassign(w, "a 0 1,3");
    world_settle(w);
    world_delete(w, "/controller");
    expect_data(w, STATE_OF_A0, "\"isr\":\\[1,3\\]");
    assert_false(world_exists(w, REASSIGN));
}

/* ---- what leaders propose ---- */

static enum kafka_error propose(
        struct world *w, const struct alter_partition *entries, size_t n, struct alter_partition *ret)
{
    struct broker_request *r = g_new0(struct broker_request, 1);
    r->api = API_ALTER_PARTITION;
    r->broker_id = 1;
    r->broker_epoch = w->broker[1].epoch;
    r->partitions = g_memdup2(entries, n * sizeof(*entries));
    r->n_partitions = n;
    return world_request(w, r, ret);
}

static struct alter_partition entry(const char *topic, int partition, int leader_epoch, int partition_epoch)
{
    static const int32_t one[] = {1};
    return (struct alter_partition){.topic = topic_ref_new(topic, ""),
            .partition = partition,
            .leader_epoch = leader_epoch,
            .partition_epoch = partition_epoch,
            .new_isr = broker_ids_new(one, 1)};
}

/* A leader that knows a later state is refused, and the epoch stays. */
static void a_leader_that_is_ahead(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    struct alter_partition answer, ahead = entry("a", 0, 5, 0);
    assert_int_equal(propose(w, &ahead, 1, &answer), KERR_NONE);
    assert_int_equal(answer.error, KERR_NOT_CONTROLLER);
    world_settle(w);
    expect_state(w, "a", 0, "leader 1 epoch 0 isr 1,2");
}

/* The state of one partition is gone: those that are proposed with it are not held up. */
static void proposed_with_one_that_is_gone(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2],\"1\":[1,2],\"2\":[1,2]}");
    world_delete(w, "/brokers/topics/a/partitions/1/state");
    struct alter_partition answer, all[] = {entry("a", 0, 0, 0), entry("a", 1, 0, 0), entry("a", 2, 0, 0)};
    assert_int_equal(propose(w, all, G_N_ELEMENTS(all), &answer), KERR_NONE);
    assert_int_equal(answer.error, KERR_NONE);
    expect_said(w->event_log, "partition a-0 leader 1 epoch 0 isr 1\n");
    expect_said(w->event_log, "partition a-2 leader 1 epoch 0 isr 1\n");
}

static void state_rewritten(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_put(w, STATE_OF_A0, "{\"controller_epoch\":1,\"leader\":2,\"version\":1,\"leader_epoch\":7,\"isr\":[2,1]}");
    assert_int_equal(GPOINTER_TO_INT(g_hash_table_lookup(w->broker[3].metadata, "a-0")), 1);
    world_delete(w, "/controller");
    assert_int_equal(GPOINTER_TO_INT(g_hash_table_lookup(w->broker[3].metadata, "a-0")), 2);
}

/* Rewrites the state that the controller is about to write. */
static void rewrite_state(struct world *w, struct txn **txns, size_t n)
{
    for (size_t i = 0; i < n && w->times > 0; i++) {
        for (size_t k = 0; k < txns[i]->n_ops; k++) {
            const struct op *op = &txns[i]->ops[k];
            if (op->type == OP_SET && g_str_has_suffix(op->path, "/state") && w->times > 0) {
                g_autofree char *now = world_get(w, op->path);
                w->times--;
                world_set(w, op->path, now);
            }
        }
    }
}

static void states_written_at_the_same_time(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    world_two_topics(w);
    w->times = 6;
    w->before_run = rewrite_state;
    world_kill(w, 2);
    assert_int_equal(w->times, 0);
    expect_state(w, "a", 0, "leader 1 epoch 1 isr 1");
    expect_state(w, "a", 1, "leader 3 epoch 1 isr 3");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(removed_and_made_again),
            cmocka_unit_test(removed_while_a_deletion_waits),
            cmocka_unit_test(removed_while_a_replica_is_called_off),
            cmocka_unit_test(made_again_with_another_replica),
            cmocka_unit_test(a_leader_that_is_ahead),
            cmocka_unit_test(proposed_with_one_that_is_gone),
            cmocka_unit_test(state_rewritten),
            cmocka_unit_test(states_written_at_the_same_time),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
