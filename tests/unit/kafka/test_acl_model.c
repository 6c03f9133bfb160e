/* The questions about patterns, compared with asking about each of their members. Kafka's authorizers judge the
 * questions about single names in another test. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "controller/kafka/acl_host.h"
#include "controller/kafka/acl_model.h"

/* Entries are made of `resources`, `principals` and `hosts`. The lists after them have the members to ask about, which
 * include one of each pattern that no narrower entry can name. */
static const struct acl_resource resources[] = {{ACL_RESOURCE_TOPIC, PATTERN_LITERAL, "*"},
        {ACL_RESOURCE_TOPIC, PATTERN_PREFIXED, "a"}, {ACL_RESOURCE_TOPIC, PATTERN_PREFIXED, "ab"},
        {ACL_RESOURCE_TOPIC, PATTERN_PREFIXED, "b"}, {ACL_RESOURCE_TOPIC, PATTERN_LITERAL, "a"},
        {ACL_RESOURCE_TOPIC, PATTERN_LITERAL, "ab"}, {ACL_RESOURCE_TOPIC, PATTERN_LITERAL, "abc"}};
static const char *const names[] = {"a", "ab", "abc", "abx", "ax", "bx", "x"};
static const char *const principals[] = {"User:*", "User:a", "User:b"};
static const char *const users[] = {"User:a", "User:b", "User:x"};
static const char *const hosts[] = {"*", "*", "10.0.0.0/8", "10.1.0.0/16", "10.1.0.1", "192.0.2.1"};
static const char *const addresses[] = {"10.1.0.1", "192.0.2.1", "10.1.9.9", "10.9.9.9", "203.0.113.9"};
static const int8_t operations[] = {OPERATION_ALL, OPERATION_READ, OPERATION_WRITE, OPERATION_DESCRIBE};

#define PICK(random, list) ((list)[g_rand_int_range(random, 0, G_N_ELEMENTS(list))])

static AclModel *random_model(GRand *random)
{
    AclModel *m = acl_model_new();
    if (g_rand_boolean(random))
        acl_model_enable_networks(m);
    for (int files = g_rand_int_range(random, 1, 5); files > 0; files--) {
        g_autoptr(GArray) acls = acls_decode(NULL);
        for (int n = g_rand_int_range(random, 0, 4); n > 0; n--)
            acls_add(acls, &(struct acl){(char *)PICK(random, principals), (char *)PICK(random, hosts),
                                   PICK(random, operations), g_rand_boolean(random) ? ACL_ALLOW : ACL_DENY});
        acl_model_put(m, &PICK(random, resources), "/path", acls);
    }
    return m;
}

static bool has_name(const struct acl_resource *r, const char *name)
{
    if (r->pattern == PATTERN_PREFIXED)
        return g_str_has_prefix(name, r->name);
    return g_str_equal(r->name, "*") || g_str_equal(r->name, name);
}

static bool some_member_gets(const AclModel *m, const struct acl_question *scope, unsigned asked, int8_t permission)
{
    for (size_t n = 0; n < G_N_ELEMENTS(names); n++)
        for (size_t u = 0; u < G_N_ELEMENTS(users); u++)
            for (size_t h = 0; h < G_N_ELEMENTS(addresses); h++) {
                const struct acl_question q = {{ACL_RESOURCE_TOPIC, PATTERN_LITERAL, names[n]}, users[u], addresses[h]};
                bool is_user = g_str_equal(scope->principal, "User:*") || g_str_equal(scope->principal, users[u]);
                bool is_member =
                        is_user && has_name(&scope->resource, names[n]) && acl_host_contains(scope->host, q.host);
                if (is_member && (acl_model_decide(m, &q).operations[permission] & asked))
                    return true;
            }
    return false;
}

static bool some_overlap_gets(const AclModel *m, const struct acl_question *scope, unsigned asked, int8_t permission)
{
    g_autoptr(GArray) overlaps = acl_model_overlaps(m, scope, asked, permission);
    for (guint i = 0; i < overlaps->len; i++)
        if (acl_model_decide(m, &g_array_index(overlaps, struct acl_overlap, i).question).operations[permission] &
                asked)
            return true;
    return false;
}

static void test_the_overlaps_show_whether_any_member_gets_a_permission(void **state)
{
    enum { ROUNDS = 3000 };
    g_autoptr(GRand) random = g_rand_new_with_seed(1);
    int found = 0;
    for (int round = 0; round < ROUNDS; round++) {
        g_autoptr(AclModel) m = random_model(random);
        const struct acl_question scope = {PICK(random, resources), PICK(random, principals), PICK(random, hosts)};
        const unsigned asked = OPERATION_BIT(g_rand_boolean(random) ? OPERATION_READ : OPERATION_DESCRIBE);
        for (int8_t permission = ACL_DENY; permission <= (int8_t)ACL_ALLOW; permission++) {
            bool expected = some_member_gets(m, &scope, asked, permission);
            if (some_overlap_gets(m, &scope, asked, permission) != expected)
                fail_msg("round %d, permission %d: expected %d", round, permission, expected);
            found += expected;
        }
    }
    assert_in_range(found, ROUNDS / 5, ROUNDS);
}

static void test_a_copy_changes_alone(void **state)
{
    const struct acl_question q = {resources[4], "User:a", "*"};
    g_autoptr(GArray) acls = acls_decode(NULL);
    acls_add(acls, &(struct acl){(char *)"User:a", (char *)"*", OPERATION_READ, ACL_ALLOW});
    g_autoptr(AclModel) m = acl_model_new();
    acl_model_put(m, &q.resource, "/old", acls);
    g_autoptr(AclModel) replaced = acl_model_copy(m), emptied = acl_model_copy(m);
    acl_model_put(replaced, &q.resource, "/new", acls);
    acl_model_put(emptied, &q.resource, "/old", NULL);
    assert_string_equal(acl_model_decide(m, &q).files[OPERATION_READ]->path, "/old");
    assert_string_equal(acl_model_decide(replaced, &q).files[OPERATION_READ]->path, "/new");
    assert_null(acl_model_decide(emptied, &q).files[OPERATION_READ]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_the_overlaps_show_whether_any_member_gets_a_permission),
            cmocka_unit_test(test_a_copy_changes_alone),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
