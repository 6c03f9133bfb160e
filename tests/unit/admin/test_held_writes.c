/* The list of held writes, with a fake clock and scripted ids. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "controller/admin/confirm/confirm.h"
#include "controller/admin/confirm/held_writes.h"
#include "controller/kafka/lookup.h"
#include "tests/fixture/seed.h"

enum { LIFETIME_MS = 15 * 60 * 1000 };

static struct held_writes *held;
static int64_t now;
static uint32_t next_id; /* counts up, unless there is `chance` */
static GRand *chance;

static int64_t now_ms(void *ctx)
{
    return now;
}

/* With `chance` there are few ids, so that they collide. */
static uint32_t draw(void *ctx)
{
    return chance ? g_rand_int(chance) & 0xff00001f : next_id++;
}

static int setup(void **state)
{
    now = 1000;
    next_id = 1;
    held = held_writes_new(&(struct held_config){NULL, now_ms, draw});
    return 0;
}

static int teardown(void **state)
{
    held_writes_free(held);
    g_clear_pointer(&chance, g_rand_free);
    return 0;
}

struct setting {
    int entity, key, value; /* key 0: the whole entity */
};

static void review_of(struct setting c, struct review *ret)
{
    g_autofree char *entity = g_strdup_printf("/%d", c.entity), *key = g_strdup_printf("%d", c.key);
    review_init(ret, CONFIRM_LOSSES);
    review_claim(ret, entity, c.key != 0 ? key : NULL);
    review_bind(ret, entity, "%d %d", c.key, c.value);
    review_loss(ret, "a loss");
}

static struct held_write *add(struct setting c, const struct bytes *value)
{
    __attribute__((cleanup(review_clear))) struct review r;
    review_of(c, &r);
    return held_writes_add(held, &(struct request){.type = REQ_SET, .path = "/file", .value = value}, &r);
}

/* `id` NULL: there is no room. */
static void assert_added(int entity, const struct bytes *value, const char *id)
{
    g_autoptr(HeldWrite) w = add((struct setting){.entity = entity}, value);
    assert_string_equal(w ? w->id : "no room", id ? id : "no room");
}

static void assert_ids(GPtrArray *writes, const char *want)
{
    g_autoptr(GString) got = g_string_new(NULL);
    for (guint i = 0; i < writes->len; i++)
        g_string_append_printf(got, "%s ", ((struct held_write *)writes->pdata[i])->id);
    g_ptr_array_unref(writes);
    assert_string_equal(got->str, want);
}

static void a_write_expires_after_15_minutes(void **state)
{
    assert_added(1, NULL, "000001");
    now++;
    assert_added(2, NULL, "000002");
    now += LIFETIME_MS - 2;
    assert_ids(held_writes_list(held), "000001 000002 ");
    now++;
    assert_null(held_writes_find(held, "000001"));
    assert_ids(held_writes_list(held), "000002 ");
    now++;
    assert_added(2, NULL, "000003");
}

static void a_repetition_keeps_id_and_place_and_starts_the_time_again(void **state)
{
    assert_added(1, NULL, "000001");
    assert_added(2, NULL, "000002");
    now += LIFETIME_MS - 1;
    assert_added(1, NULL, "000001");
    assert_ids(held_writes_list(held), "000001 000002 ");
    now++;
    assert_ids(held_writes_list(held), "000001 ");
}

static void an_id_in_use_is_drawn_again(void **state)
{
    next_id = 0xabcdef;
    assert_added(1, NULL, "abcdef");
    assert_added(2, NULL, "abcdf0");
    next_id = 0x77abcdef;
    assert_added(3, NULL, "abcdf1");
}

static void the_number_is_limited(void **state)
{
    for (int i = 1; i <= MAX_HELD; i++) {
        g_autofree char *id = g_strdup_printf("%06x", i);
        assert_added(i, NULL, id);
    }
    assert_added(0, NULL, NULL);
    assert_added(MAX_HELD, NULL, "001000");
    assert_true(held_writes_remove(held, "000001"));
    assert_added(0, NULL, "001001");
    assert_added(1, NULL, NULL);
    now += LIFETIME_MS;
    assert_added(1, NULL, "001002");
}

static void the_bytes_are_limited(void **state)
{
    g_autofree char *zeros = g_malloc0(MAX_HELD_BYTES / 4);
    g_autoptr(Bytes) quarter = bytes_new(zeros, MAX_HELD_BYTES / 4);
    assert_added(1, quarter, "000001");
    assert_added(2, quarter, "000002");
    assert_added(3, quarter, "000003");
    assert_added(4, quarter, NULL); /* the reviews count too */
    assert_added(3, quarter, "000003");
    assert_added(4, NULL, "000004");
    assert_added(4, quarter, NULL);
    assert_ids(held_writes_list(held), "000001 000002 000003 000004 ");
    assert_true(held_writes_remove(held, "000002"));
    assert_added(5, quarter, "000005");
}

static void a_reference_outlives_the_request_and_the_entry(void **state)
{
    __attribute__((cleanup(review_clear))) struct review r;
    char from[] = "/from", to[] = "/dir/to";
    struct bytes *value = bytes_from_string("value");
    review_of((struct setting){0}, &r);
    const struct request request = {.type = REQ_RENAME,
            .path = from,
            .new_path = to,
            .value = value,
            .seen = &(struct zstat){0},
            .dry_run = true,
            .user = 7};
    g_autoptr(HeldWrite) w = held_writes_add(held, &request, &r);
    from[1] = to[1] = '?';
    bytes_unref(value);
    assert_true(held_writes_remove(held, w->id));
    g_autofree char *line = held_write_line(held, w);
    assert_string_equal(line, "000001 dir/to: a loss");
    assert_string_equal(w->request.path, "/from");
    assert_string_equal(w->request.value->data, "value");
    assert_int_equal(w->request.user, 7);
    assert_false(w->request.dry_run || w->request.seen);
}

static void an_id_is_six_lowercase_hex_digits(void **state)
{
    static const char *const wrong[] = {"", "3fa9c", "3fa9c1a", "3FA9C1", "3fa9cg", "3fa9c1\n", " 3fa9c", "0x3fa9"};
    assert_true(held_is_id("3fa9c1"));
    for (size_t i = 0; i < G_N_ELEMENTS(wrong); i++)
        assert_false(held_is_id(wrong[i]));
}

/* ---- against a model ---- */

struct entry {
    struct setting setting;
    char id[HELD_ID_LEN + 1];
    int64_t since;
};

static bool same(struct setting a, struct setting b)
{
    return a.entity == b.entity && a.key == b.key && a.value == b.value;
}

static void model_add(GArray *model, struct setting c)
{
    g_autoptr(HeldWrite) w = add(c, NULL);
    struct entry added = {.setting = c, .since = now};
    bool repeats = false;
    memcpy(added.id, w->id, sizeof added.id);
    for (guint i = 0; i < model->len; i++) {
        struct entry *e = &g_array_index(model, struct entry, i);
        assert_int_equal(strcmp(e->id, w->id) == 0, same(e->setting, c));
        repeats |= same(e->setting, c);
        if (same(e->setting, c))
            *e = added;
    }
    if (!repeats)
        g_array_append_val(model, added);
}

static void model_supersede(GArray *model, struct setting c, bool except_same)
{
    __attribute__((cleanup(review_clear))) struct review r;
    g_autoptr(GString) gone = g_string_new(NULL);
    review_of(c, &r);
    for (guint i = model->len; i-- > 0;) {
        const struct entry *e = &g_array_index(model, struct entry, i);
        bool overlaps = e->setting.entity == c.entity && (e->setting.key == c.key || e->setting.key == 0 || c.key == 0);
        if (!overlaps || (except_same && same(e->setting, c)))
            continue;
        g_string_prepend(g_string_prepend_c(gone, ' '), e->id);
        g_array_remove_index(model, i);
    }
    assert_ids(held_writes_supersede(held, &r, except_same), gone->str);
}

static void model_remove(GArray *model, const char *id)
{
    guint i = 0;
    while (i < model->len && strcmp(g_array_index(model, struct entry, i).id, id) != 0)
        i++;
    assert_int_equal(held_writes_remove(held, id), i < model->len);
    assert_null(held_writes_find(held, id));
    if (i < model->len)
        g_array_remove_index(model, i);
}

static void model_compare(const GArray *model)
{
    g_autoptr(GString) ids = g_string_new(NULL);
    for (guint i = 0; i < model->len; i++)
        g_string_append_printf(ids, "%s ", g_array_index(model, struct entry, i).id);
    assert_ids(held_writes_list(held), ids->str);
}

static int below(int n)
{
    return g_rand_int_range(chance, 0, n);
}

static void random_calls_agree_with_a_model(void **state)
{
    g_autoptr(GArray) model = g_array_new(FALSE, FALSE, sizeof(struct entry));
    chance = g_rand_new_with_seed(test_seed());
    for (int round = 0; round < 10000; round++) {
        const struct setting c = {below(3), below(3), below(3)}; /* fewer than there are ids */
        g_autofree char *id = g_strdup_printf("%06x", below(32));
        now += below(5) == 0 ? LIFETIME_MS / 10 : 0;
        for (guint i = model->len; i-- > 0;)
            if (now - g_array_index(model, struct entry, i).since >= LIFETIME_MS)
                g_array_remove_index(model, i);
        int call = below(5);
        if (call == 0)
            model_supersede(model, c, below(2) == 0);
        else if (call == 1)
            model_remove(model, id);
        else
            model_add(model, c);
        if (below(2) == 0) /* listing also drops what has expired, and the other calls must not depend on that */
            model_compare(model);
    }
}

static void plan_transaction(void *ctx, const struct request *request, struct review *review, struct plan *ret)
{
    plan_txn(ret, /* plan_again= */ true);
}

/* After a conflict the same step runs again, and a write with an unknown outcome must not be sent twice. */
static void a_confirmed_write_stays_held_only_if_its_transaction_has_failed(void **state)
{
    for (enum txn_fate fate = TXN_COMMITTED; fate <= TXN_NOT_COMMITTED; fate++) {
        g_autoptr(HeldWrite) w = add((struct setting){.entity = 1}, NULL);
        g_autoptr(Bytes) id = bytes_from_string(w->id);
        const struct request request = {
                .type = REQ_SET, .path = CONFIRM_FILE, .value = id, .context = CONTEXT_STATE, .by_owner = true};
        struct plan plan;
        confirm_plan(
                &(struct admin){.held = held}, &(struct request_planner){.plan = plan_transaction}, &request, &plan);
        completions_run(&plan.completions, fate);
        plan_clear(&plan);
        assert_int_equal(held_writes_remove(held, w->id), fate == TXN_NOT_COMMITTED);
    }
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(a_write_expires_after_15_minutes),
            TEST(a_repetition_keeps_id_and_place_and_starts_the_time_again),
            TEST(an_id_in_use_is_drawn_again),
            TEST(the_number_is_limited),
            TEST(the_bytes_are_limited),
            TEST(a_reference_outlives_the_request_and_the_entry),
            TEST(an_id_is_six_lowercase_hex_digits),
            TEST(a_confirmed_write_stays_held_only_if_its_transaction_has_failed),
            TEST(random_calls_agree_with_a_model),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
