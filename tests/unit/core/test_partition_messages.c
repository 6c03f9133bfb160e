/* Partitions whose logs hold messages: nothing is decided that would cost one when Kafka runs again. */
#include <stdlib.h>
#include <string.h>
#include "tests/unit/core/world.h"

/* The log dir of a broker that runs, or does not, holds messages of these logs. */
static void full(struct world *w, int32_t broker, bool runs, const char *logs)
{
    g_autofree char *dir = g_strdup_printf("/%d", broker);
    g_auto(GStrv) names = g_strsplit(logs, " ", -1);
    GHashTable *set = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (char **name = names; *name; name++) {
        g_hash_table_add(set, g_strdup(*name));
    }
    full_logs_found(w->full_logs, dir, set);
    if (runs) {
        full_logs_hosted(w->full_logs, broker, &dir, 1);
    }
}

static void next_controller(struct world *w)
{
    world_delete(w, "/controller");
}

/* ---- whatever happens ---- */

struct member_set {
    bool has[4];
};

/* Leader -1: none. */
static struct member_set in_sync(struct world *w, int partition, int *ret_leader)
{
    struct member_set m = {0};
    g_autofree char *text = world_state(w, "a", partition);
    *ret_leader = atoi(text + strlen("leader "));
    const char *isr = strstr(text, "isr ");
    assert_non_null(isr);
    for (isr += strlen("isr "); g_ascii_isdigit(*isr); isr += isr[1] == ',' ? 2 : 1) {
        m.has[*isr - '0'] = true;
    }
    return m;
}

/* A client asks for unclean elections. */
static void elect_unclean(struct world *w)
{
    struct controller_event *e = controller_event_new(EVENT_UNCLEAN_ELECTION);
    e->names = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (int p = 0; p < 3; p++) {
        g_hash_table_add(e->names, g_strdup_printf("a/%d", p));
    }
    world_push(w, e);
    world_settle(w);
}

static void act(struct world *w, GRand *r)
{
    static const char *const moves[] = {"a 0 3,2", "a 0 1", "a 1 1", "a 2 1,2", "a 2 2", "b 0 1; a 1 3,2"};
    int32_t id = g_rand_int_range(r, 1, 4);
    switch (g_rand_int_range(r, 0, 9)) {
    case 0:
    case 1:
        world_kill(w, id);
        break;
    case 2:
        if (w->broker[id].running) {
            world_stop(w, id);
        }
        break;
    case 3:
    case 4:
        world_start_all(w);
        break;
    case 5:
        world_reassign(w, moves[g_rand_int_range(r, 0, G_N_ELEMENTS(moves))]);
        break;
    case 6:
        world_put(w, PREFERRED,
                "{\"version\":1,\"partitions\":[{\"topic\":\"a\",\"partition\":0},{\"topic\":\"a\",\"partition\":1}]}");
        world_fire_timer(w); /* the automatic one, too */
        break;
    case 7:
        elect_unclean(w);
        break;
    default:
        world_delete(w, "/controller");
        break;
    }
}

/* In-sync sets only shrink, leaders come from them, and every full log stays until its topic is deleted. */
static void nothing_is_lost(void **state)
{
    for (guint32 seed = 1; seed <= 300; seed++) {
        GRand *r = g_rand_new_with_seed(seed);
        struct world *w = world_of_three(seed % 2 ? "unclean.leader.election.enable=true"
                                                  : "unclean.leader.election.enable=true\n"
                                                    "inter.broker.protocol.version=2.6");
        w->quiet = true;
        world_topic(w, "a", "{\"0\":[1,2,3],\"1\":[2,3],\"2\":[3]}");
        bool lacking = seed % 3 == 0; /* broker 3 has a new disk */
        if (!lacking) {
            world_kill(w, g_rand_int_range(r, 1, 4));
        }
        full(w, 1, true, "a-0");
        full(w, 2, true, "a-0 a-1");
        full(w, 3, true, lacking ? "a-2" : "a-0 a-1 a-2");
        struct member_set before[3];
        int leader;
        for (int p = 0; p < 3; p++) {
            before[p] = in_sync(w, p, &leader);
        }
        for (int step = 0; step < 20; step++) {
            act(w, r);
            for (int p = 0; p < 3; p++) {
                struct member_set now = in_sync(w, p, &leader);
                for (int id = 1; id <= 3; id++) {
                    if (now.has[id] && !before[p].has[id]) {
                        fail_msg("seed %u: broker %d has joined a-%d\n%s", seed, id, p, w->event_log->str);
                    }
                }
                if (lacking && p < 2 && (leader == 3 || !(now.has[1] || now.has[2]))) {
                    fail_msg("seed %u: broker 3 alone is in sync for a-%d\n%s", seed, p, w->event_log->str);
                }
                if (leader > 0 && !before[p].has[leader]) {
                    fail_msg("seed %u: broker %d leads a-%d\n%s", seed, leader, p, w->event_log->str);
                }
                before[p] = now;
            }
            for (int id = 1; id <= 3; id++) {
                for (int p = 0; p < id; p++) {
                    g_autofree char *log = g_strdup_printf("a-%d", p);
                    if (!g_hash_table_contains(w->broker[id].replicas, log)) {
                        fail_msg("seed %u: broker %d has lost %s\n%s", seed, id, log, w->event_log->str);
                    }
                }
            }
        }
        world_start_all(w);
        world_mark(w, "a");
        expect_gone(w, "a");
        world_free(w);
        g_rand_free(r);
    }
}

/* ---- one by one ---- */

static void leaders_that_have_not_run(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[3,1],\"1\":[1,3],\"2\":[3,1]}");
    full(w, 1, true, "a-0 a-1");
    full(w, 3, false, "a-0 a-1"); /* refused */
    world_kill(w, 3);
    expect_state(w, "a", 0, "leader 3 epoch 0 isr 3,1");
    expect_state(w, "a", 1, "leader 1 epoch 0 isr 1,3");
    expect_state(w, "a", 2, "leader 1 epoch 1 isr 1"); /* without messages */
    next_controller(w);
    expect_state(w, "a", 0, "leader 3 epoch 0 isr 3,1");
    expect_said(w->error_log, "1 partitions that hold messages (first: a-0) wait");
}

/* Those that no replica is told to follow any more are not removed, nor do they leave the in-sync set. */
static void strangers_stay(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    full(w, 1, true, "a-0");
    full(w, 2, true, "a-0");
    full(w, 3, true, "a-0");
    world_set(w, STATE_OF_A0, "{\"controller_epoch\":1,\"leader\":3,\"version\":1,\"leader_epoch\":4,\"isr\":[3,1]}");
    next_controller(w);
    expect_state(w, "a", 0, "leader 3 epoch 4 isr 3,1");
}

static void elections_on_request(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_set(w, STATE_OF_A0, "{\"controller_epoch\":1,\"leader\":2,\"version\":1,\"leader_epoch\":1,\"isr\":[1,2]}");
    next_controller(w);
    full(w, 1, true, "a-0");
    full(w, 2, true, "a-0");
    world_fire_timer(w);
    world_create(w, PREFERRED, "{\"version\":1,\"partitions\":[{\"topic\":\"a\",\"partition\":0}]}");
    expect_state(w, "a", 0, "leader 2 epoch 1 isr 1,2");
    expect_said(w->error_log, "a-0: its logs hold messages");
    assert_false(world_exists(w, PREFERRED));
}

static void what_is_known(void **state)
{
    static const int32_t ids[] = {1, 2};
    struct broker_ids *replicas = broker_ids_new(ids, 2);
    struct full_logs *f = full_logs_new(true, 7);
    char *dirs[] = {(char *)"/a", (char *)"/b"};
    GHashTable *logs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    assert_true(full_logs_adopted(f, 7) && !full_logs_adopted(f, 8));
    g_hash_table_add(logs, g_strdup("t-1"));
    full_logs_found(f, "/b", logs);
    full_logs_hosted(f, 1, dirs, 2);
    assert_true(full_logs_seen(f, "t", 1) && !full_logs_seen(f, "t", 0));
    assert_true(full_logs_possible(f, "t", 0, replicas)); /* nobody has looked at broker 2 */
    full_logs_hosted(f, 2, NULL, 0);
    assert_false(full_logs_possible(f, "t", 0, replicas));
    assert_true(full_logs_possible(f, "t", 1, replicas));
    assert_true(full_logs_lacking(f, "t", 1, 2) && !full_logs_lacking(f, "t", 1, 1));
    assert_false(full_logs_lacking(f, "t", 0, 2));
    full_logs_deleted(f, "/b", "t", 1);
    assert_false(full_logs_possible(f, "t", 1, replicas));
    full_logs_free(f);
    broker_ids_unref(replicas);
    assert_false(full_logs_adopt(NULL) || full_logs_seen(NULL, "t", 0) || !full_logs_has_run(NULL, 1));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(what_is_known),
            cmocka_unit_test(leaders_that_have_not_run),
            cmocka_unit_test(strangers_stay),
            cmocka_unit_test(elections_on_request),
            cmocka_unit_test(nothing_is_lost),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
