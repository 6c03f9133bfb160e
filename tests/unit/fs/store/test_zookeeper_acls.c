/* What ZooKeeper does not announce: changes of ACLs, and nodes that the client may not read. */
#include "tests/unit/fs/store/store_fixture.h"

#include <errno.h>
#include <string.h>
#include "fs/store/zookeeper/zookeeper.h"
#include "tests/fixture/store_step.h"
#include "tests/fixture/virtual_clock.h"

/* The audit's pace follows from the timeout that the client asks for. */
#define QUICK_AUDIT_MS 90
#define PINGED_SOON_MS 300
#define NO_AUDIT_MS (3600 * 1000)

static struct fixture f;
static struct ensemble *e;

static int64_t now_ms(void *ctx)
{
    return 1000;
}

static void create(const char *path)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, path, bytes_from_string("data"), 0);
    assert_int_equal(ensemble_run(e, txn), ZOK);
}

static void delete(const char *path)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_delete(txn, path, -1);
    assert_int_equal(ensemble_run(e, txn), ZOK);
}

static void create_many(int n)
{
    create("/many");
    for (int i = 0; i < n; i++) {
        g_autofree char *path = g_strdup_printf("/many/%d", i), *leaf = g_strconcat(path, "/leaf", NULL);
        create(path);
        create(leaf);
    }
}

static int setup(void **state)
{
    f = (struct fixture){.now = 1000, .feed = g_string_new(NULL), .mirror = mirror_new(NULL, NULL)};
    e = f.ensemble = ensemble_start(now_ms, NULL);
    ensemble_timeout(e, 60000);
    ensemble_misbehave(e, GPOINTER_TO_UINT(*state));
    create("/config");
    create("/config/users");
    create("/config/users/anna");
    return 0;
}

static int teardown(void **state)
{
    fixture_close(&f);
    return 0;
}

static int open_store(int timeout_ms, char **why)
{
    const struct store_config config = fixture_config(&f);
    const struct zookeeper_config zookeeper = {
            .servers = ensemble_address(e), .session_timeout_ms = timeout_ms, .mirror = f.mirror};
    assert_int_equal(store_open_zookeeper(&zookeeper, &config, &f.store, why), 0);
    return store_load(f.store, mirror_load, f.mirror, why);
}

static void must_open(int timeout_ms)
{
    char *why = NULL;
    if (open_store(timeout_ms, &why) < 0)
        fail_msg("%s", why);
}

/* As `.state/settled` does. Returns how many nodes it has read. */
static unsigned refresh(void)
{
    unsigned before = ensemble_reads(e);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn->refreshes = true;
    assert_int_equal(fixture_run(&f, txn), ZOK);
    return ensemble_reads(e) - before;
}

static const char *shown(const char *path)
{
    struct bytes *data = NULL;
    int rc = mirror_get(f.mirror, path, &data, NULL);
    const char *what = rc != ZOK ? "absent" : data == &bytes_denied ? "denied" : "readable";
    bytes_unref(data);
    return what;
}

static void after_refresh(const char *path, const char *what)
{
    refresh();
    assert_string_equal(shown(path), what);
}

static void eventually(const char *path, const char *what)
{
    int64_t end = g_get_monotonic_time() + G_GINT64_CONSTANT(30) * G_USEC_PER_SEC;
    while (strcmp(shown(path), what) != 0 && g_get_monotonic_time() < end)
        store_step(f.store);
    assert_string_equal(shown(path), what);
}

static void change_acls(void (*expect)(const char *path, const char *what))
{
    ensemble_deny(e, "/config/users/anna", true);
    ensemble_deny(e, "/config/users", true);
    expect("/config/users", "denied");
    assert_string_equal(shown("/config/users/anna"), "denied");

    ensemble_deny(e, "/config/users/bob", true);
    create("/config/users/bob");
    delete ("/config/users/anna");
    expect("/config/users/anna", "absent");
    ensemble_deny(e, "/config/users/bob", false);
    ensemble_deny(e, "/config/users", false);
    expect("/config/users", "readable");
    assert_string_equal(shown("/config/users/bob"), "readable");

    ensemble_deny(e, "/many/7/leaf", true);
    expect("/many/7/leaf", "denied");
    ensemble_deny(e, "/many/8/leaf/secret", true);
    create("/many/8/leaf/secret");
    expect("/many/8/leaf/secret", "denied");
    delete ("/many/8/leaf/secret");
    expect("/many/8/leaf/secret", "absent");
}

static void test_refresh(void **state)
{
    create_many(10);
    must_open(NO_AUDIT_MS);
    change_acls(after_refresh);
}

/* The tree takes several slices. */
static void test_audit(void **state)
{
    create_many(*state ? 120 : 1200);
    ensemble_timeout(e, PINGED_SOON_MS);
    must_open(QUICK_AUDIT_MS);
    change_acls(eventually);
}

static void test_idle_ensemble_is_not_read(void **state)
{
    ensemble_timeout(e, PINGED_SOON_MS);
    must_open(QUICK_AUDIT_MS);
    refresh();
    unsigned reads = ensemble_reads(e);
    for (int64_t end_ms = virtual_ms + PINGED_SOON_MS; virtual_ms < end_ms;)
        store_step(f.store);
    assert_int_equal(ensemble_reads(e), reads);
}

static void test_refresh_reads_only_after_others_changes(void **state)
{
    must_open(NO_AUDIT_MS);
    assert_int_equal(refresh(), 0);
    assert_int_equal(fixture_create(&f, "/own", "x"), ZOK);
    assert_int_equal(refresh(), 0);
    ensemble_deny(e, "/config/users", true);
    assert_int_equal(fixture_create(&f, "/own/next", "x"), ZOK);
    after_refresh("/config/users", "denied");
    assert_int_equal(refresh(), 0);
}

static void test_own_deletion_of_unreadable_node(void **state)
{
    ensemble_deny(e, "/config/users/anna", true);
    must_open(NO_AUDIT_MS);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_delete(txn, "/config/users/anna", -1);
    assert_int_equal(fixture_run(&f, txn), ZOK);
    assert_string_equal(shown("/config/users/anna"), "absent");
}

static void test_denied_between_data_and_children(void **state)
{
    must_open(NO_AUDIT_MS);
    create("/other");
    ensemble_deny_late(e, "/config/users");
    after_refresh("/config/users", "denied");
}

static void test_denied_during_load(void **state)
{
    g_autofree char *why = NULL;
    ensemble_deny_late(e, "/config/users");
    assert_int_equal(open_store(NO_AUDIT_MS, &why), -EACCES);
    assert_non_null(strstr(why, "an ACL changed"));
}

static void test_unreadable_root(void **state)
{
    g_autofree char *why = NULL;
    ensemble_deny(e, "/", true);
    assert_int_equal(open_store(NO_AUDIT_MS, &why), -EACCES);
    assert_non_null(strstr(why, "an ACL denies read access"));
}

static void has_the_whole_tree(void)
{
    struct fixture theirs = {.mirror = ensemble_mirror(e)};
    g_autofree char *got = fixture_tree(&f, true), *want = fixture_tree(&theirs, true);
    assert_string_equal(got, want);
}

static void test_refused_load_is_split(void **state)
{
    ensemble_limit_reads(e, 6000);
    create_many(700);
    must_open(NO_AUDIT_MS);
    has_the_whole_tree();
}

static void test_refused_round_is_split(void **state)
{
    ensemble_limit_reads(e, 6000);
    must_open(NO_AUDIT_MS);
    create_many(700);
    refresh();
    has_the_whole_tree();
}

/* The names of its children exceed the limit. */
static void test_refused_node_is_named(void **state)
{
    g_autofree char *why = NULL;
    ensemble_limit_reads(e, 1000);
    create_many(700);
    assert_int_equal(open_store(NO_AUDIT_MS, &why), -EHOSTUNREACH);
    assert_non_null(strstr(why, "refuses to read /many "));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define TEST_OLD(name) {#name " on 3.5", name, setup, teardown, GUINT_TO_POINTER(ENSEMBLE_OLD)}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(test_refresh),
            TEST_OLD(test_refresh),
            TEST(test_audit),
            TEST_OLD(test_audit),
            TEST(test_idle_ensemble_is_not_read),
            TEST(test_refresh_reads_only_after_others_changes),
            TEST(test_own_deletion_of_unreadable_node),
            TEST(test_denied_between_data_and_children),
            TEST(test_denied_during_load),
            TEST(test_unreadable_root),
            TEST(test_refused_load_is_split),
            TEST(test_refused_round_is_split),
            TEST(test_refused_node_is_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
