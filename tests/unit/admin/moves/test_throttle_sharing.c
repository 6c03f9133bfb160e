/* Two mounts' ledgers against a model of one broker's rate. Each mount moves partition 0 of its own topic to it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include "controller/kafka/lookup.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "tests/fixture/seed.h"

#define BROKER "/config/brokers/2"

static GRand *dice;

struct mount {
    struct throttle_ledger *ledger;
    int64_t rate;
    bool moves;
};

struct world {
    struct mount mounts[2];
    GHashTable *config; /* of the broker */
    int64_t now_ms;
    bool is_blind; /* the control: a mount does not see the other's move */
};

static const char *rate_of(const struct world *w)
{
    return g_hash_table_lookup(w->config, throttle_rate_keys[THROTTLE_FOLLOWER]);
}

static void write_broker(struct world *w, struct mount *m)
{
    for (int round = 0;; round++) {
        const struct throttle_reading reading = {w->config, ""};
        assert_true(round < 4);
        throttle_ledger_observe(m->ledger, BROKER, reading, w->now_ms);
        struct throttle_change *c = throttle_ledger_change(m->ledger, BROKER, reading);
        if (!c)
            return;
        for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++)
            if (e->after)
                g_hash_table_replace(w->config, g_strdup(e->key), g_strdup(e->after));
            else
                g_hash_table_remove(w->config, e->key);
        throttle_change_free(c);
    }
}

/* One round of mount `i`, as throttle_tidy() makes it. */
static void tidy(struct world *w, int i, enum throttle_action action)
{
    struct mount *m = &w->mounts[i];
    g_autoptr(GHashTable) uses = g_hash_table_new(NULL, NULL);
    g_autoptr(BrokerIds) from = broker_ids_new((int32_t[]){1}, 1), to = broker_ids_new((int32_t[]){2}, 1);
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct throttle_need));
    if (w->mounts[1 - i].moves && !w->is_blind)
        g_hash_table_insert(uses, GINT_TO_POINTER(2), GINT_TO_POINTER(THROTTLE_USED));
    if (m->moves)
        g_array_append_vals(needs, &(struct throttle_need){"t", 0, from, to, action, false, false}, 1);
    throttle_ledger_share(m->ledger, uses);
    throttle_ledger_need(m->ledger, m->rate, needs);
    g_autoptr(GPtrArray) pending = throttle_ledger_pending(m->ledger, THROTTLE_WATCHED);
    if (g_ptr_array_find_with_equal_func(pending, BROKER, g_str_equal, NULL))
        write_broker(w, m);
}

static void start(struct world *w, int i, int64_t rate)
{
    w->mounts[i].rate = rate;
    w->mounts[i].moves = true;
    tidy(w, i, THROTTLE_START);
}

static void tidy_both(struct world *w, int first)
{
    for (int k = 0; k < 4; k++) {
        tidy(w, (first + k) % 2, THROTTLE_KEEP);
        w->now_ms += 1000;
    }
}

static struct world world_new(const char *standing)
{
    struct world w = {.mounts = {{.ledger = throttle_ledger_new()}, {.ledger = throttle_ledger_new()}},
            .config = config_pairs(NULL),
            .now_ms = 1};
    if (standing)
        g_hash_table_insert(w.config, g_strdup(throttle_rate_keys[THROTTLE_FOLLOWER]), g_strdup(standing));
    return w;
}

static void world_clear(struct world *w)
{
    throttle_ledger_free(w->mounts[0].ledger);
    throttle_ledger_free(w->mounts[1].ledger);
    g_hash_table_unref(w->config);
}
#define AUTO_WORLD __attribute__((cleanup(world_clear))) struct world

/* True: every move had one of the mounts' rates, and the broker had its standing rate whenever none was running. */
static bool holds_in_random_run(bool is_blind)
{
    const char *standing = g_rand_boolean(dice) ? "700" : NULL;
    AUTO_WORLD w = world_new(standing);
    w.is_blind = is_blind;
    for (int step = 0; step < 20; step++) {
        int i = g_rand_int_range(dice, 0, 2);
        if (g_rand_boolean(dice))
            start(&w, i, g_rand_int_range(dice, 1, 4));
        else
            w.mounts[i].moves = false;
        tidy_both(&w, g_rand_int_range(dice, 0, 2));
        bool is_busy = w.mounts[0].moves || w.mounts[1].moves;
        if (is_busy ? !rate_of(&w) || strlen(rate_of(&w)) != 1 : g_strcmp0(rate_of(&w), standing) != 0)
            return false;
    }
    return true;
}

static void the_rate_stays_for_every_move_and_the_standing_one_returns(void **state)
{
    int failed_controls = 0;
    for (int run = 0; run < 500; run++) {
        assert_true(holds_in_random_run(/* is_blind= */ false));
        failed_controls += !holds_in_random_run(/* is_blind= */ true);
    }
    assert_true(failed_controls > 0);
}

static void a_rate_that_was_taken_for_a_standing_one_is_removed_by_its_owner(void **state)
{
    AUTO_WORLD w = world_new(NULL);
    start(&w, 0, 1);
    w.mounts[0].moves = false; /* before its mount has noticed */
    start(&w, 1, 2);
    tidy(&w, 0, THROTTLE_KEEP);
    w.mounts[1].moves = false;
    tidy(&w, 0, THROTTLE_KEEP);
    tidy(&w, 1, THROTTLE_KEEP);
    assert_string_equal(rate_of(&w), "1");
    tidy(&w, 0, THROTTLE_KEEP);
    assert_null(rate_of(&w));
}

static void a_standing_rate_returns_after_a_move_that_was_never_seen(void **state)
{
    AUTO_WORLD w = world_new("700");
    start(&w, 0, 1);
    start(&w, 1, 2);
    w.mounts[1].moves = false;
    tidy(&w, 1, THROTTLE_KEEP);
    w.mounts[0].moves = false;
    tidy_both(&w, 0);
    assert_string_equal(rate_of(&w), "700");
}

static void a_rate_that_is_removed_just_as_a_move_starts_is_set_again(void **state)
{
    for (int is_late = 0; is_late < 2; is_late++) {
        AUTO_WORLD w = world_new("1");
        start(&w, 1, 1);
        w.now_ms += is_late ? 60000 : 100; /* later, it is the wish of an operator */
        tidy(&w, 1, THROTTLE_KEEP);
        g_hash_table_remove_all(w.config);
        tidy(&w, 1, THROTTLE_KEEP);
        assert_int_equal(g_strcmp0(rate_of(&w), is_late ? NULL : "1"), 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(the_rate_stays_for_every_move_and_the_standing_one_returns),
            cmocka_unit_test(a_rate_that_was_taken_for_a_standing_one_is_removed_by_its_owner),
            cmocka_unit_test(a_standing_rate_returns_after_a_move_that_was_never_seen),
            cmocka_unit_test(a_rate_that_is_removed_just_as_a_move_starts_is_set_again),
    };
    dice = g_rand_new_with_seed(test_seed());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_rand_free(dice);
    return failed;
}
