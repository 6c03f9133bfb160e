/* --apply sends more quotas than one request takes. */
#include <glib/gstdio.h>
#include <string.h>
#include "controller/mount/namespace/policy.h"
#include "controller/program/repository/apply.h"
#include "controller/program/repository/parse.h"
#include "tests/fixture/fake/mount.h"

enum { FIRST = 1000, CLIENTS = MAX_BATCH + 2 };

static atomic_bool is_interrupted;

static int setup(void **state)
{
    fake_begin();
    return 0;
}

/* The fake cluster shows no quotas, so this ends the run after two requests, before it waits to see them. */
static void count_request(void *count, const GPtrArray *completed)
{
    is_interrupted = ++*(int *)count == 2;
}

/* Parses a directory that gives each client cN the rate N. */
static GHashTable *parse_quotas(const struct admin *a, struct repository *repository, struct complaints *c)
{
    g_autofree char *top = g_dir_make_tmp("quotas-XXXXXX", NULL);
    g_autofree char *directory = g_strconcat(top, "/access/config/clients", NULL);
    g_autoptr(GPtrArray) files = g_ptr_array_new_with_free_func(g_free);
    assert_int_equal(g_mkdir_with_parents(directory, 0700), 0);
    for (int n = FIRST; n < FIRST + CLIENTS; n++) {
        g_autofree char *line = g_strdup_printf("producer_byte_rate=%d\n", n);
        char *file = g_strdup_printf("%s/c%d", directory, n);
        g_ptr_array_add(files, file);
        assert_true(g_file_set_contents_full(file, line, -1, G_FILE_SET_CONTENTS_NONE, 0600, NULL));
    }
    repository_open(repository, top, c);
    GHashTable *wanted = repository_parse(repository, a->mirror, c);
    for (guint i = 0; i < files->len; i++)
        g_remove(files->pdata[i]);
    for (; strlen(directory) >= strlen(top); *strrchr(directory, '/') = '\0')
        g_remove(directory);
    return wanted;
}

/* Checks that the requests name every client once, with its own rate. */
static void assert_each_once(const char *requests)
{
    for (int n = FIRST; n < FIRST + CLIENTS; n++) {
        g_autofree char *entry = g_strdup_printf("[client-id c%d] [producer_byte_rate %d", n, n);
        const char *found = strstr(requests, entry);
        if (!found || strstr(found + 1, entry))
            fail_msg("%s is %s: %.200s", entry, found ? "repeated" : "missing", requests);
    }
}

static void test_each_batch_has_its_own_quotas(void **state)
{
    fake_mount(MOUNT_WRITE);
    const struct admin *a = kafka_policy_admin(fake_policy());
    struct complaints c = {0};
    struct repository repository;
    g_autoptr(GHashTable) wanted = parse_quotas(a, &repository, &c);
    struct changes changes = {
            .scope = {.admin = a, .repository = &repository, .wanted = wanted}, .cluster = {"id", a->dialect}};
    g_autoptr(GHashTable) current = current_read(&changes.scope, &c);
    changes.differences = differences_find(&changes.cluster, current, wanted);
    changes_preview(&changes, &c);
    assert_int_equal(c.errors, 0);
    assert_each_once(fake.validations->str);

    int requests = 0;
    const struct apply_hooks hooks = {.is_interrupted = &is_interrupted, .sent = count_request, .ctx = &requests};
    changes_apply(&changes, /* has_waited= */ false, &hooks, &c);
    assert_int_equal(requests, 2);
    assert_each_once(fake_take_writes());
    changes_clear(&changes);
    repository_clear(&repository);
    complaints_clear(&c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {FAKE_TEST(test_each_batch_has_its_own_quotas)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
