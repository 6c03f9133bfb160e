/* The verdict on a review, and when two reviews are the same write or compete. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "controller/admin/confirm/review.h"

/* `claims`: words such as `a` for a whole entity, and `a.x` for a key. */
static void claim_all(struct review *r, const char *claims)
{
    g_auto(GStrv) words = g_strsplit(claims, " ", -1);
    for (char **word = words; *word; word++) {
        g_auto(GStrv) parts = g_strsplit(*word, ".", 2);
        review_claim(r, parts[0], parts[1]);
    }
}

/* `facts`: words such as `name=fact`. */
static void bind_all(struct review *r, const char *facts)
{
    g_auto(GStrv) words = g_strsplit(facts, " ", -1);
    for (char **word = words; *word; word++) {
        g_auto(GStrv) parts = g_strsplit(*word, "=", 2);
        review_bind(r, parts[0], "%s", parts[1]);
    }
}

static void writes_overlap_in_a_key_or_a_whole_entity(void **state)
{
    static const struct {
        const char *one, *other;
        bool overlap;
    } cases[] = {{"a.x", "a.x", true}, {"a.x", "a.y", false}, {"a.x", "b.x", false}, {"a", "a", true},
            {"a", "a.x", true}, {"a", "b", false}, {"a", "ab", false}, {"a.bc", "ab.c", false}, {"a a.x", "a.y", true},
            {"a.x a", "a.y", true}, {"a.x b.y", "b.x a.y", false}, {"a.x b.y", "c b.y", true}, {"", "a", false}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        __attribute__((cleanup(review_clear))) struct review one;
        review_init(&one, CONFIRM_LOSSES);
        __attribute__((cleanup(review_clear))) struct review other;
        review_init(&other, CONFIRM_LOSSES);
        claim_all(&one, cases[i].one);
        claim_all(&other, cases[i].other);
        if (review_overlaps(&one, &other) != cases[i].overlap || review_overlaps(&other, &one) != cases[i].overlap)
            fail_msg("`%s` and `%s`", cases[i].one, cases[i].other);
    }
}

static void a_confirmation_may_do_less_but_nothing_else(void **state)
{
    static const struct {
        const char *shown, *now, *new_term;
        bool same;
    } cases[] = {{"a=1 b=2", "b=2 a=1", NULL, true}, {"a=1 b=2", "a=1", NULL, false}, {"a=1", "a=1 b=2", "b", false},
            {"a=1 b=2", "a=1 b=3", "b", false}, {"a=1 b=2", "a=2 b=1", "a", false}, {"", "z=1 c=1 k=1", "c", false},
            {"a=1 a=2", "a=1 a=2", NULL, true}, {"a=1 a=2", "a=3 a=2", "a", false}, {"a=1 a=2", "a=1 a=3", "a", false},
            {"a=1 a=23", "a=12 a=3", "a", false}, {"a=1", "b=1", "b", false}};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        __attribute__((cleanup(review_clear))) struct review shown;
        review_init(&shown, CONFIRM_LOSSES);
        __attribute__((cleanup(review_clear))) struct review now;
        review_init(&now, CONFIRM_LOSSES);
        bind_all(&shown, cases[i].shown);
        bind_all(&now, cases[i].now);
        now.confirmed = &shown;
        if (!cases[i].new_term) /* the verdict depends on the terms alone */
            review_loss(&now, "a loss");
        if (g_strcmp0(review_new_term(&now, &shown), cases[i].new_term) != 0 ||
                review_holds(&now, false) != (cases[i].new_term != NULL) ||
                review_same(&now, &shown) != cases[i].same || review_same(&shown, &now) != cases[i].same)
            fail_msg("`%s`, then `%s`", cases[i].shown, cases[i].now);
    }
}

static void the_mode_decides_what_stops(void **state)
{
    for (enum confirm_mode mode = CONFIRM_LOSSES; mode <= CONFIRM_ALL; mode++) {
        __attribute__((cleanup(review_clear))) struct review r;
        review_init(&r, mode);
        claim_all(&r, "a");
        bind_all(&r, "a=1");
        assert_false(review_holds(&r, false));
        review_change(&r, "one");
        assert_int_equal(review_holds(&r, false), mode == CONFIRM_ALL);
        review_loss(&r, "two");
        review_change(&r, "three");
        assert_true(review_holds(&r, false));
        assert_string_equal(r.text->str, "one; two; three");
    }
}

static void the_text_is_one_line_without_the_facts(void **state)
{
    __attribute__((cleanup(review_clear))) struct review r;
    review_init(&r, CONFIRM_LOSSES);
    review_bind(&r, "password", "hunter2");
    review_loss(&r, "%s", "a\nb\r\x1b[2J\x7f\xff");
    review_change(&r, "%s", "\tcaf\xc3\xa9 %s");
    for (const char *c = r.text->str; *c; c++)
        assert_false(g_ascii_iscntrl(*c));
    assert_true(g_utf8_validate(r.text->str, -1, NULL));
    assert_true(g_str_has_suffix(r.text->str, "caf\xc3\xa9 %s"));
    assert_null(strstr(r.text->str, "hunter2"));
    assert_null(strstr(g_hash_table_lookup(r.terms, "password"), "hunter2"));
}

static void the_size_counts_text_terms_and_claims(void **state)
{
    enum { LEN = 10000 };
    g_autofree char *name = g_strnfill(LEN, 'x');
    __attribute__((cleanup(review_clear))) struct review r;
    review_init(&r, CONFIRM_LOSSES);
    review_bind(&r, name, "fact");
    assert_true(review_size(&r) > LEN);
    review_claim(&r, name, "key");
    assert_true(review_size(&r) > (size_t)3 * LEN);
    review_change(&r, "%s", name);
    assert_true(review_size(&r) > (size_t)4 * LEN);
}

static void warnings_are_told_once_and_decide_nothing(void **state)
{
    __attribute__((cleanup(review_clear))) struct review r;
    review_init(&r, CONFIRM_ALL);
    review_keep_warnings(&r, "odd\nbroker 1 is full");
    review_keep_warnings(&r, "odd");
    review_result(&r, "afterwards");
    assert_false(review_holds(&r, false));
    review_loss(&r, "broker 1 is full");
    review_tell_warnings(&r);
    assert_string_equal(r.text->str, "afterwards; broker 1 is full; would warn: odd");
    assert_int_equal(g_hash_table_size(r.terms), 0);
}

static void the_totals_come_first_and_five_partitions_are_named(void **state)
{
    g_autoptr(GPtrArray) names = g_ptr_array_new_with_free_func(g_free);
    __attribute__((cleanup(review_clear))) struct review r;
    review_init(&r, CONFIRM_ALL);
    for (int i = 0; i < 7; i++)
        g_ptr_array_add(names, g_strdup_printf("t-%d", i));
    g_autofree char *list = review_partitions(names, REVIEW_MAX_PARTITIONS);
    review_result(&r, "%s", list);
    review_lead(&r, "%u in all", names->len);
    assert_string_equal(r.text->str, "7 in all; t-0, t-1, t-2, t-3, t-4 and 2 more");
    assert_false(review_holds(&r, false));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(writes_overlap_in_a_key_or_a_whole_entity),
            cmocka_unit_test(a_confirmation_may_do_less_but_nothing_else),
            cmocka_unit_test(the_mode_decides_what_stops),
            cmocka_unit_test(the_text_is_one_line_without_the_facts),
            cmocka_unit_test(warnings_are_told_once_and_decide_nothing),
            cmocka_unit_test(the_totals_come_first_and_five_partitions_are_named),
            cmocka_unit_test(the_size_counts_text_terms_and_claims),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
