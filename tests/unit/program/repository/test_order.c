/* For random old and new ACLs, and a stop after any entry, nobody has an access that neither state gives. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "controller/program/repository/order.h"

enum { ROUNDS = 2000, ALL = 2, READ = 3, WRITE = 4, DESCRIBE = 8 };

static const struct acl_resource resources[] = {{ACL_RESOURCE_TOPIC, PATTERN_LITERAL, "*"},
        {ACL_RESOURCE_TOPIC, PATTERN_LITERAL, "hr.pay"}, {ACL_RESOURCE_TOPIC, PATTERN_PREFIXED, "h"},
        {ACL_RESOURCE_TOPIC, PATTERN_PREFIXED, "hr."}, {ACL_RESOURCE_CLUSTER, PATTERN_LITERAL, "kafka-cluster"},
        {ACL_RESOURCE_CLUSTER, PATTERN_PREFIXED, "kafka-cluster"}};
static const char *const principals[] = {"User:anna", "User:bert", "User:*"};
static const int8_t operations[] = {READ, WRITE, DESCRIBE, ALL};

/* ---- Kafka's authorizer ---- */

struct acls {
    GArray *of[G_N_ELEMENTS(resources)];
};

static bool covers(const struct acl_resource *r, const char *name)
{
    if ((r->type == ACL_RESOURCE_CLUSTER) != g_str_equal(name, "kafka-cluster"))
        return false;
    if (r->pattern == PATTERN_PREFIXED)
        return g_str_has_prefix(name, r->name);
    return g_str_equal(r->name, "*") || g_str_equal(r->name, name);
}

static bool authorize(const struct acls *acls, const char *name, const char *user, int8_t operation, bool is_open)
{
    bool is_allowed = false;
    for (size_t r = 0; r < G_N_ELEMENTS(resources); r++) {
        for (guint i = 0; i < acls->of[r]->len && covers(&resources[r], name); i++) {
            const struct acl *e = &g_array_index(acls->of[r], struct acl, i);
            bool matches = e->operation == operation || e->operation == ALL;
            is_open = false;
            if (!g_str_equal(e->principal, user) && !g_str_equal(e->principal, "User:*"))
                continue;
            if (e->permission == ACL_DENY && matches)
                return false;
            is_allowed |= e->permission == ACL_ALLOW && (matches || operation == DESCRIBE);
        }
    }
    return is_allowed || is_open;
}

/* Returns one bit for each access, with and without allow.everyone.if.no.acl.found. */
static uint64_t accesses(const struct acls *acls)
{
    static const char *const names[] = {"hr.pay", "hr.news", "home", "other", "kafka-cluster"};
    uint64_t bits = 0;
    for (size_t n = 0; n < G_N_ELEMENTS(names); n++)
        for (int i = 0; i < 2 * 3 * 2; i++)
            bits = bits << 1 | authorize(acls, names[n], principals[i % 2], operations[i / 2 % 3], i / 6);
    return bits;
}

/* ---- random changes ---- */

static void acls_clear(struct acls *acls)
{
    for (size_t r = 0; r < G_N_ELEMENTS(resources); r++)
        g_array_unref(acls->of[r]);
}

/* Adds some of `kept`, which may be NULL, and some new entries to both `ret` and the result. */
static GHashTable *random_state(GRand *random, const struct acls *kept, struct acls *ret)
{
    GHashTable *definitions = definitions_new();
    for (size_t r = 0; r < G_N_ELEMENTS(resources); r++) {
        GArray *list = ret->of[r] = acls_decode(NULL);
        for (guint i = 0; kept && i < kept->of[r]->len; i++)
            if (g_rand_boolean(random))
                acls_add(list, &g_array_index(kept->of[r], struct acl, i));
        while (g_rand_boolean(random)) {
            guint32 n = g_rand_int(random);
            const struct acl e = {
                    (char *)principals[n % 3], (char *)"*", operations[n / 3 % 4], n / 12 % 3 ? ACL_ALLOW : ACL_DENY};
            if (!acls_contain(list, &e))
                acls_add(list, &e);
        }
        g_autofree char *path = acl_path(&resources[r]);
        g_autoptr(Bytes) text = acls_encode(&(struct dialect){0}, list);
        if (list->len > 0)
            definition_set_acls(definitions_add(definitions, path), acls_decode(text));
    }
    return definitions;
}

static GArray *list_of(const struct acls *acls, const struct acl_resource *wanted)
{
    size_t r = 0;
    while (resources[r].pattern != wanted->pattern || strcmp(resources[r].name, wanted->name) != 0)
        r++;
    return acls->of[r];
}

/* Applies the steps in a random order, and returns all accesses that anybody has had on the way. */
static uint64_t run_phase(GRand *random, GPtrArray *steps, bool is_one_request, struct acls *now)
{
    uint64_t seen = 0;
    while (steps->len > 0) {
        guint index = (guint)g_rand_int_range(random, 0, (gint32)steps->len);
        const struct acl_step *s = steps->pdata[index];
        for (guint i = 0; i < s->entries->len; i++) {
            const struct acl *e = &g_array_index(s->entries, struct acl, i);
            if (s->after->len > s->before->len)
                acls_add(list_of(now, &s->resource), e);
            else
                assert_true(acls_remove(list_of(now, &s->resource), e));
            seen |= is_one_request ? 0 : accesses(now);
        }
        g_ptr_array_remove_index(steps, index);
    }
    return seen | accesses(now);
}

/* Returns whether some round has given too much. */
static bool grants_too_much(const enum acl_phase phases[N_ACL_PHASES])
{
    g_autoptr(GRand) random = g_rand_new_with_seed(g_getenv("SEED") ? (guint32)strtoul(g_getenv("SEED"), NULL, 10) : 1);
    for (int round = 0; round < ROUNDS; round++) {
        __attribute__((cleanup(acls_clear))) struct acls now, goal;
        __attribute__((cleanup(acl_order_clear))) struct acl_order order;
        g_autoptr(GHashTable) current = random_state(random, NULL, &now), wanted = random_state(random, &now, &goal);
        g_autoptr(GPtrArray) differences = differences_find(&(struct cluster_identity){.id = "id"}, current, wanted);
        uint64_t given = accesses(&now) | accesses(&goal);
        acl_order_init(&order, differences);
        for (int i = 0; i < N_ACL_PHASES; i++)
            if (run_phase(random, order.phases[phases[i]], phases[i] == ADD_FIRST_OF_CLUSTER, &now) & ~given)
                return true;
        for (size_t r = 0; r < G_N_ELEMENTS(resources); r++) {
            assert_int_equal(now.of[r]->len, goal.of[r]->len);
            for (guint i = 0; i < goal.of[r]->len; i++)
                assert_true(acls_contain(now.of[r], &g_array_index(goal.of[r], struct acl, i)));
        }
    }
    return false;
}

static void test_no_stop_grants_too_much(void **state)
{
    assert_false(grants_too_much((enum acl_phase[]){0, 1, 2, 3, 4}));
}

static void test_control_any_two_exchanged_phases_do(void **state)
{
    for (int i = 1; i < N_ACL_PHASES; i++) {
        enum acl_phase phases[] = {0, 1, 2, 3, 4};
        phases[i]--;
        phases[i - 1]++;
        assert_true(grants_too_much(phases));
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_no_stop_grants_too_much),
            cmocka_unit_test(test_control_any_two_exchanged_phases_do),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
