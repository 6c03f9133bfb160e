/* The throttle's value, and its ledger against a model of a cluster. */
#include <errno.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>
#include "controller/kafka/lookup.h"
#include "controller/admin/moves/throttle_ledger.h"
#include "controller/admin/moves/throttle_rate.h"
#include "tests/fixture/seed.h"

static GRand *dice;

static int roll(int n)
{
    return g_rand_int_range(dice, 0, n);
}

/* ---- the value ---- */

static void wrong_rates_are_refused_with_advice(void **state)
{
    static const struct {
        const char *text, *advice;
        int err;
    } cases[] = {{"0", "none", EINVAL}, {"0G", "none", EINVAL}, {"50m", "mean 50M?", EINVAL},
            {"50MB", "mean 50M?", EINVAL}, {"50Mi", "mean 52428800?", EINVAL}, {"1KiB", "mean 1024?", EINVAL},
            {"1.5G", "whole number", EINVAL}, {"1,000", "whole number", EINVAL}, {"-1", "not a rate", EINVAL},
            {"M", "not a rate", EINVAL}, {"50 M", "not a rate", EINVAL}, {"1T", "not a rate", EINVAL},
            {"1M\n2M\n", "one line", EINVAL}, {" \n", "no rate", EINVAL}, {"9223372036854775808", "too long", ERANGE},
            {"9223372037G", "too long", ERANGE}, {"000000000000000000001", "too long", ERANGE}};
    struct throttle_rate rate;
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *why = NULL;
        assert_int_equal(throttle_rate_parse(cases[i].text, &rate, &why), cases[i].err);
        if (!strstr(why, cases[i].advice))
            fail_msg("%s: %s", cases[i].text, why);
    }
    g_autofree char *padded = g_strdup_printf("%*s", THROTTLE_MAX_TEXT + 1, "1M");
    assert_int_equal(throttle_rate_parse(padded, &rate, NULL), EFBIG);
    assert_int_equal(throttle_rate_parse(padded + 1, &rate, NULL), 0);
}

static void random_text_is_a_rate_exactly_if_it_has_the_form(void **state)
{
    static const char *const pieces[] = {
            "0", "1", "5", "27", "900", "K", "M", "G", "m", "i", ".", "-", " ", "\t", "\n"};
    g_autoptr(GRegex) form = g_regex_new("^\\s*(0*[1-9][0-9]*)([KMG]?)\\s*$", 0, 0, NULL);
    for (int i = 0; i < 5000; i++) {
        g_autoptr(GString) text = g_string_new(NULL);
        g_autoptr(GMatchInfo) match = NULL;
        struct throttle_rate rate;
        for (int n = roll(5); n > 0; n--)
            g_string_append(text, pieces[roll(G_N_ELEMENTS(pieces))]);
        bool valid = g_regex_match(form, text->str, 0, &match);
        assert_int_equal(throttle_rate_parse(text->str, &rate, NULL) == 0, valid);
        if (!valid)
            continue;
        g_autofree char *digits = g_match_info_fetch(match, 1), *suffix = g_match_info_fetch(match, 2);
        int zeros = *suffix == 'K' ? 3 : *suffix == 'M' ? 6 : *suffix == 'G' ? 9 : 0;
        g_autofree char *plain = g_strdup_printf("%s%.*s", digits, zeros, "000000000");
        assert_int_equal(rate.bytes, g_ascii_strtoll(plain, NULL, 10));
        assert_string_equal(rate.word, g_strstrip(text->str));
    }
}

/* ---- the ledger ---- */

enum { TOPICS = 2, BROKERS = 3, ENTITIES = TOPICS + BROKERS, PARTITIONS = 2, MOVES = TOPICS * PARTITIONS };

static const char *const paths[ENTITIES] = {
        "/config/topics/a", "/config/topics/b", "/config/brokers/0", "/config/brokers/1", "/config/brokers/2"};
static const char *const keys[2][THROTTLE_SIDES] = {
        {"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"},
        {"leader.replication.throttled.rate", "follower.replication.throttled.rate"}};

struct world {
    struct throttle_ledger *ledger;
    int64_t rate, now_ms;
    struct throttle_need moves[MOVES]; /* without a target: none */
    GHashTable *config[ENTITIES];
    GHashTable *theirs[ENTITIES]; /* what it would be without a throttle */
    unsigned others;              /* counts their values, so that none equals another */
};

static int index_of(const char *path)
{
    int i = 0;
    while (strcmp(paths[i], path) != 0)
        i++;
    return i;
}

/* Applies an edit as Kafka does. */
static void edit(GHashTable **config, int entity, enum config_op op, const char *key, const char *value)
{
    __attribute__((cleanup(config_entity_clear))) struct config_entity e = {0};
    g_autoptr(GArray) edits = config_edits_new();
    g_autoptr(GHashTable) before = *config;
    config_entity_parse(&(struct dialect){0}, paths[entity] + strlen("/config/"), &e, NULL);
    config_edits_add(edits, op, key, value);
    *config = config_merge(&e, before, &(struct alter_config){.edits = edits});
}

static void apply(struct world *w, const struct throttle_change *c)
{
    int i = index_of(c->path);
    for (const struct throttle_edit *e = c->edits; e < c->edits + c->n; e++) {
        edit(&w->config[i], i, e->op, e->key, e->operand);
        assert_int_equal(g_strcmp0(g_hash_table_lookup(w->config[i], e->key), e->after), 0); /* the znode's value */
    }
}

/* `faults`: an edit may be refused, or applied only after the next reading. */
static void write_entity(struct world *w, const char *path, bool faults)
{
    for (int round = 0;; round++) {
        const struct throttle_reading reading = {w->config[index_of(path)], ""};
        assert_true(round < 4);
        throttle_ledger_observe(w->ledger, path, reading, w->now_ms);
        struct throttle_change *c = throttle_ledger_change(w->ledger, path, reading);
        int fate = faults ? roll(4) : 0;
        if (!c)
            return;
        if (fate == 3) {
            throttle_ledger_mark_in_doubt(w->ledger, path, w->now_ms + 1);
            throttle_ledger_observe(w->ledger, path, reading, w->now_ms);
        }
        if (fate != 2)
            apply(w, c);
        throttle_change_free(c);
        if (fate >= 2)
            return;
    }
}

static void write_all(struct world *w, bool faults)
{
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct throttle_need));
    for (struct throttle_need *m = w->moves; m < w->moves + MOVES; m++) {
        if (m->target)
            g_array_append_val(needs, *m);
        m->action = THROTTLE_KEEP;
    }
    throttle_ledger_need(w->ledger, w->rate, needs);
    g_autoptr(GPtrArray) pending = throttle_ledger_pending(w->ledger, THROTTLE_WATCHED);
    for (guint i = 0; i < pending->len; i++)
        write_entity(w, pending->pdata[i], faults);
    w->now_ms += roll(2);
}

static void assert_listed(const struct world *w, const struct throttle_need *m, int side, int32_t broker)
{
    const char *list = g_hash_table_lookup(w->config[m->topic[0] - 'a'], keys[0][side]);
    g_autofree char *item = g_strdup_printf("%d:%d", m->partition, broker);
    g_auto(GStrv) items = g_strsplit(list ? list : "", ",", -1);
    assert_true(g_strcmp0(list, "*") == 0 || g_strv_contains((const char *const *)items, item));
    const char *rate = g_hash_table_lookup(w->config[TOPICS + broker], keys[1][side]);
    assert_int_equal(g_ascii_strtoll(rate ? rate : "", NULL, 10), w->rate);
}

static void end_move(struct throttle_need *m)
{
    broker_ids_unref((struct broker_ids *)m->origin);
    broker_ids_unref((struct broker_ids *)m->target);
    *m = (struct throttle_need){0};
}

static void start_move(struct world *w, int i, bool faults)
{
    int32_t from = roll(BROKERS), to = roll(BROKERS);
    struct throttle_need *m = &w->moves[i];
    end_move(m);
    *m = (struct throttle_need){i < PARTITIONS ? "a" : "b", i % PARTITIONS, broker_ids_new(&from, 1),
            broker_ids_new(&to, 1), THROTTLE_START, false, false};
    write_all(w, faults);
    if (!faults && w->rate > 0 && from != to) {
        assert_listed(w, m, 0, from);
        assert_listed(w, m, 1, to);
    }
}

/* Another client sets a rate, or adds to a list, or replaces it. */
static void interfere(struct world *w)
{
    int i = roll(ENTITIES);
    const char *key = keys[i >= TOPICS][roll(THROTTLE_SIDES)], *now = g_hash_table_lookup(w->config[i], key);
    const char *theirs = g_hash_table_lookup(w->theirs[i], key);
    g_autofree char *value = g_strdup_printf(i < TOPICS ? "%u:9" : "%u", 1000 + w->others++);
    bool appends = i < TOPICS && g_strcmp0(now, "*") != 0 && g_strcmp0(theirs, "*") != 0 && roll(3) > 0;
    const char *written = i < TOPICS && !appends && roll(2) ? "*" : value;
    edit(&w->config[i], i, appends ? CONFIG_APPEND : CONFIG_SET, key, written);
    edit(&w->theirs[i], i, appends ? CONFIG_APPEND : CONFIG_SET, key, written);
}

static void begin_world(struct world *w)
{
    static const char *const values[2][5] = {{NULL, "", "*", "0:1", "1:0,0:2"}, {NULL, NULL, "1", "2", "700"}};
    *w = (struct world){.ledger = throttle_ledger_new(), .rate = 1};
    for (int i = 0; i < ENTITIES; i++) {
        w->config[i] = config_pairs(NULL);
        w->theirs[i] = config_pairs(NULL);
        for (int side = 0; side < THROTTLE_SIDES; side++) {
            const char *value = values[i >= TOPICS][roll(5)];
            edit(&w->config[i], i, value ? CONFIG_SET : CONFIG_DELETE, keys[i >= TOPICS][side], value);
            edit(&w->theirs[i], i, value ? CONFIG_SET : CONFIG_DELETE, keys[i >= TOPICS][side], value);
        }
    }
}

static void end_world(struct world *w)
{
    for (int i = 0; i < MOVES; i++)
        end_move(&w->moves[i]);
    w->now_ms += 2;
    write_all(w, /* faults= */ false);
    w->now_ms += 60000; /* a rate of somebody else is watched for a while */
    write_all(w, /* faults= */ false);
    assert_true(throttle_ledger_is_empty(w->ledger));
    for (int i = 0; i < ENTITIES; i++) {
        g_autoptr(GHashTable) config = w->config[i], theirs = w->theirs[i];
        g_autoptr(GPtrArray) changed = config_changed_keys(config, theirs);
        if (changed->len > 0)
            fail_msg("%s has %s=%s, and not %s", paths[i], (char *)changed->pdata[0],
                    (char *)g_hash_table_lookup(config, changed->pdata[0]) ?: "(unset)",
                    (char *)g_hash_table_lookup(theirs, changed->pdata[0]) ?: "(unset)");
    }
    throttle_ledger_free(w->ledger);
}

static void moves_start_throttled_and_only_the_values_of_others_remain(void **state)
{
    for (int run = 0; run < 500; run++) {
        struct world w;
        begin_world(&w);
        for (int step = roll(25); step > 0; step--) {
            int what = roll(6);
            if (what < 2) {
                start_move(&w, roll(MOVES), /* faults= */ what == 1);
                continue;
            }
            if (what == 2)
                end_move(&w.moves[roll(MOVES)]);
            else if (what == 3)
                interfere(&w);
            else if (what == 4)
                w.rate = roll(4);
            for (int i = 0; what == 4 && i < MOVES; i++)
                w.moves[i].action = THROTTLE_SET;
            write_all(&w, /* faults= */ roll(2));
        }
        end_world(&w);
    }
}

static void a_new_topic_of_the_same_name_keeps_its_list(void **state)
{
    struct throttle_ledger *l = throttle_ledger_new();
    g_autoptr(BrokerIds) from = broker_ids_new((int32_t[]){1}, 1), to = broker_ids_new((int32_t[]){2}, 1);
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct throttle_need));
    g_autoptr(GHashTable) config = config_pairs(NULL);
    g_array_append_vals(needs, &(struct throttle_need){"a", 0, from, to, THROTTLE_START, false, false}, 1);
    throttle_ledger_need(l, 1, needs);
    throttle_change_free(throttle_ledger_change(l, paths[0], (struct throttle_reading){config, "old"}));
    edit(&config, 0, CONFIG_SET, keys[0][0], "0:1");
    throttle_ledger_need(l, 0, needs);
    throttle_ledger_observe(l, paths[0], (struct throttle_reading){config, "old"}, 0);
    assert_false(throttle_ledger_is_empty(l));
    throttle_ledger_observe(l, paths[0], (struct throttle_reading){config, "new"}, 0);
    assert_true(throttle_ledger_is_empty(l));
    throttle_ledger_free(l);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(wrong_rates_are_refused_with_advice),
            cmocka_unit_test(random_text_is_a_rate_exactly_if_it_has_the_form),
            cmocka_unit_test(moves_start_throttled_and_only_the_values_of_others_remain),
            cmocka_unit_test(a_new_topic_of_the_same_name_keeps_its_list),
    };
    dice = g_rand_new_with_seed(test_seed());
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_rand_free(dice);
    return failed;
}
