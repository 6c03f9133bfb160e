/* The store on an ensemble that behaves like one: connections that break, servers that are old, silent, behind or no
 * ZooKeeper at all, and other clients at work. What it shares with all stores is in test_store_conformance.c. */
#include "tests/unit/fs/store/store_fixture.h"

#include <stdlib.h>
#include <string.h>
#include "fs/store/zookeeper/zookeeper.h"
#include "tests/fixture/seed.h"
#include "tests/fixture/store_step.h"
#include "tests/fixture/virtual_clock.h"

#define TIMEOUT_MS 300
#define STEP_MS 1 /* the virtual time that a store_step() takes if it does not wait */

static struct fixture f;
static struct ensemble *e;
static enum store_state last_state;
static char *last_why;

static int64_t now_ms(void *ctx)
{
    return 1000;
}

static void on_state(void *ctx, enum store_state state, const char *why)
{
    last_state = state;
    g_free(last_why);
    last_why = g_strdup(why);
}

static int setup(void **state)
{
    f = (struct fixture){.now = 1000, .feed = g_string_new(NULL), .mirror = mirror_new(NULL, NULL)};
    e = f.ensemble = ensemble_start(now_ms, NULL);
    return 0;
}

static int teardown(void **state)
{
    fixture_close(&f);
    g_clear_pointer(&last_why, g_free);
    return 0;
}

/* 0, or the error with its line in `why`. */
static int open_store(const struct zookeeper_config *how, char **why)
{
    struct store_config config = fixture_config(&f);
    struct zookeeper_config zookeeper = *how;
    config.state = on_state;
    zookeeper.mirror = f.mirror;
    zookeeper.session_timeout_ms = TIMEOUT_MS;
    zookeeper.servers = how->servers ? how->servers : ensemble_address(e);
    int rc = store_open_zookeeper(&zookeeper, &config, &f.store, why);
    return rc < 0 ? rc : store_load(f.store, mirror_load, f.mirror, why);
}

static void must_open(const struct zookeeper_config *how)
{
    char *why = NULL;
    if (open_store(how, &why) < 0)
        fail_msg("%s", why);
}

static void must_fail(const struct zookeeper_config *how, int err, const char *words)
{
    g_autofree char *why = NULL;
    assert_int_equal(open_store(how, &why), -err);
    assert_non_null(why);
    if (!strstr(why, words) || strchr(why, '\n'))
        fail_msg("'%s' does not say '%s'", why, words);
}

/* Another client's change. */
static void create(const char *path, const char *data)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, path, data ? bytes_from_string(data) : NULL, 0);
    assert_int_equal(ensemble_run(e, txn), ZOK);
}

static void set(const char *path, const char *data)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_set(txn, path, bytes_from_string(data), -1);
    assert_int_equal(ensemble_run(e, txn), ZOK);
}

static void delete(const char *path)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_delete(txn, path, -1);
    assert_int_equal(ensemble_run(e, txn), ZOK);
}

/* All that the ensemble has done by now is in the feed; the answer of what asks for that. */
static int sync_store(void)
{
    return fixture_run(&f, txn_new(TXN_CLIENT));
}

static void same_trees(void)
{
    struct fixture theirs = {.mirror = ensemble_mirror(e)};
    g_autofree char *got = fixture_tree(&f, true), *want = fixture_tree(&theirs, true);
    assert_string_equal(got, want);
}

static const char *data_of(const char *path)
{
    static char text[256];
    struct bytes *data = NULL;
    if (mirror_get(f.mirror, path, &data, NULL) != ZOK)
        return "absent";
    g_strlcpy(text, data == &bytes_denied ? "denied" : data ? data->data : "null", sizeof text);
    bytes_unref(data);
    return text;
}

static void count_answer(struct txn *txn, void *arg)
{
    ++*(int *)arg;
    txn_free(txn);
}

/* ---- following ---- */

static void test_others_changes(void **state)
{
    create("/a", "1");
    must_open(&(struct zookeeper_config){0});
    same_trees();
    set("/a", "2");
    create("/a/b", NULL);
    create("/a/b/c", "");
    assert_int_equal(sync_store(), ZOK);
    same_trees();
    delete ("/a/b/c");
    delete ("/a/b");
    create("/a/b", "again");
    assert_int_equal(sync_store(), ZOK);
    same_trees();
}

static void test_chroot_and_roots(void **state)
{
    static const char *const roots[] = {"brokers", "config", NULL};
    create("/kafka", NULL);
    create("/kafka/brokers", NULL);
    create("/kafka/others", NULL);
    create("/kafkaesque", NULL);
    g_autofree char *servers = g_strconcat(ensemble_address(e), "/kafka/", NULL);
    must_open(&(struct zookeeper_config){.servers = servers, .roots = roots, .needed = "brokers"});
    create("/kafka/config", "new");
    create("/kafka/others/x", "");
    create("/config", "elsewhere");
    assert_int_equal(sync_store(), ZOK);
    assert_int_equal(mirror_count(f.mirror), 2);
    assert_string_equal(data_of("/config"), "new");
    assert_int_equal(fixture_create(&f, "/brokers/ids", "x"), ZOK);
    assert_true(mirror_exists(ensemble_mirror(e), "/kafka/brokers/ids"));
    assert_int_equal(fixture_create(&f, "/others/y", "x"), ZBADARGUMENTS);
}

static void nobody_here(const struct commit *c)
{
    assert_null(c->txn);
}

/* The answer to a barrier has the zxid of whatever came last, which may be another client's change that is not shown
 * yet. */
static void test_change_before_barrier(void **state)
{
    must_open(&(struct zookeeper_config){0});
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, "/late", NULL, 0);
    ensemble_run_late(e, txn);
    f.on_commit = nobody_here;
    assert_int_equal(sync_store(), ZOK);
    assert_true(mirror_exists(f.mirror, "/late"));
}

static void test_denied(void **state)
{
    create("/a", "secret");
    create("/a/b", "below");
    ensemble_deny(e, "/a", true);
    must_open(&(struct zookeeper_config){0});
    assert_string_equal(data_of("/a"), "denied");
    ensemble_deny(e, "/a", false);
    set("/a", "open");
    assert_int_equal(sync_store(), ZOK);
    assert_string_equal(data_of("/a"), "open");
    assert_string_equal(data_of("/a/b"), "below");
}

static void test_read_only(void **state)
{
    must_open(&(struct zookeeper_config){.read_only = true});
    assert_int_equal(fixture_create(&f, "/a", "x"), ZNOTREADONLY);
    assert_int_equal(sync_store(), ZOK);
}

/* ---- connections ---- */

static void test_missed_changes(void **state)
{
    static const unsigned kinds[] = {0, ENSEMBLE_OLD, ENSEMBLE_WITHOUT_ZXIDS};
    create("/a", "1");
    create("/a/b", "1");
    create("/c", "1");
    ensemble_misbehave(e, kinds[GPOINTER_TO_INT(*state)]);
    must_open(&(struct zookeeper_config){0});
    for (int expire = 0; expire < 2; expire++) {
        ensemble_disconnect(e, expire);
        set("/a", "2");
        delete ("/a/b");
        delete ("/c");
        create("/c", "again");
        create("/d", NULL);
        create("/d/e", "new");
        assert_int_equal(sync_store(), ZOK);
        same_trees();
        assert_int_equal(last_state, STORE_CONNECTED);
        assert_string_equal(last_why, ensemble_address(e));
        delete ("/d/e");
        delete ("/d");
        create("/a/b", "1");
    }
}

/* A server of 3.5 in the list, and after its upgrade. */
static void test_upgrade(void **state)
{
    ensemble_misbehave(e, ENSEMBLE_OLD);
    must_open(&(struct zookeeper_config){0});
    create("/a", "1");
    assert_int_equal(sync_store(), ZOK);
    same_trees();
    ensemble_misbehave(e, 0);
    ensemble_disconnect(e, false);
    set("/a", "2");
    assert_int_equal(sync_store(), ZOK);
    same_trees();
}

static void test_second_server(void **state)
{
    struct ensemble *other = ensemble_start(now_ms, NULL);
    ensemble_misbehave(other, ENSEMBLE_AWAY);
    g_autofree char *servers = g_strdup_printf("%s,%s", ensemble_address(other), ensemble_address(e));
    must_open(&(struct zookeeper_config){.servers = servers});
    assert_string_equal(last_why, ensemble_address(e));
    /* It comes back with less than what has been seen: it is behind, and refuses by itself. */
    create("/a", "1");
    assert_int_equal(sync_store(), ZOK);
    ensemble_misbehave(other, 0);
    for (int i = 0; i < 5; i++) {
        ensemble_disconnect(e, false);
        assert_int_equal(sync_store(), ZOK);
        assert_string_equal(last_why, ensemble_address(e));
    }
    ensemble_stop(other);
}

/* A call waits for what is left of the session's timeout. After that no call waits, and the store reconnects by
 * itself. */
static void test_out_of_reach(void **state)
{
    static const unsigned kinds[] = {ENSEMBLE_AWAY, ENSEMBLE_SILENT};
    must_open(&(struct zookeeper_config){0});
    for (size_t i = 0; i < 2 * G_N_ELEMENTS(kinds); i++) {
        assert_int_equal(sync_store(), ZOK);
        assert_true(store_in_reach(f.store));
        ensemble_misbehave(e, kinds[i / 2]);
        int64_t heard_ms = virtual_ms;
        while (i % 2 && virtual_ms < heard_ms + TIMEOUT_MS / 2)
            store_step(f.store);
        assert_int_equal(sync_store(), ZOPERATIONTIMEOUT);
        assert_in_range(virtual_ms - heard_ms, TIMEOUT_MS - STEP_MS, TIMEOUT_MS + STEP_MS);
        assert_int_equal(last_state, STORE_DISCONNECTED);
        while (store_in_reach(f.store))
            store_step(f.store);
        int64_t start_ms = virtual_ms;
        assert_int_equal(sync_store(), ZOPERATIONTIMEOUT);
        assert_in_range(virtual_ms - start_ms, 0, STEP_MS);
        ensemble_misbehave(e, 0);
        while (last_state != STORE_CONNECTED)
            store_step(f.store);
        assert_true(store_in_reach(f.store));
    }
}

/* An ensemble that was set up again from a backup has not seen what we have. It is believed once the session is over.
 */
static void test_restored(void **state)
{
    struct ensemble *restored = ensemble_start(now_ms, NULL);
    create("/a", "1");
    create("/b", "1");
    g_autofree char *servers = g_strdup_printf("%s,%s", ensemble_address(e), ensemble_address(restored));
    ensemble_misbehave(restored, ENSEMBLE_AWAY);
    must_open(&(struct zookeeper_config){.servers = servers});
    assert_int_equal(sync_store(), ZOK);
    ensemble_misbehave(restored, 0);
    ensemble_misbehave(e, ENSEMBLE_AWAY);
    last_state = STORE_DISCONNECTED;
    while (last_state != STORE_CONNECTED)
        store_step(f.store);
    assert_string_equal(last_why, ensemble_address(restored));
    assert_int_equal(mirror_count(f.mirror), 0);
    store_close(f.store);
    f.store = NULL;
    ensemble_stop(restored);
}

/* ---- lost answers ---- */

static GString *told;

static void on_told(void *ctx, const char *path, const char *what)
{
    g_string_append_printf(told, "%s %s\n", path, what);
}

/* Whether the write or its answer was lost: it is made once, and its caller learns it. */
static void test_lost_answer(void **state)
{
    told = g_string_new(NULL);
    must_open(&(struct zookeeper_config){.told = on_told});
    create("/s", NULL);
    for (int i = 0; i < 60; i++) {
        g_autofree char *path = g_strdup_printf("/n%d", i);
        ensemble_misbehave(e, i % 2 ? ENSEMBLE_LOSES_ANSWER : ENSEMBLE_LOSES_WRITE);
        struct txn *txn = txn_new(TXN_CLIENT);
        i % 6 < 2   ? txn_create(txn, path, bytes_from_string(path), 0)
        : i % 6 < 4 ? txn_create(txn, "/s/n-", bytes_from_string(path), CREATE_SEQUENTIAL)
                    : txn_set(txn, "/s", bytes_from_string(path), -1);
        txn->done = fixture_keep;
        store_submit(f.store, txn);
        store_step(f.store);
        assert_int_equal(txn->rc, ZOK);
        assert_true(txn->zxid > 0);
        if (i % 6 >= 2 && i % 6 < 4)
            assert_string_equal(data_of(txn->ops[0].result_path), path);
        txn_free(txn);
    }
    struct zstat stat;
    mirror_get(ensemble_mirror(e), "/s", NULL, &stat);
    assert_int_equal(stat.version, 20);
    assert_int_equal(stat.cversion, 20);
    assert_int_equal(mirror_count(ensemble_mirror(e)), 1 + 20 + 20);
    assert_string_equal(told->str, "");
    /* the same error as if nothing had been lost */
    ensemble_misbehave(e, ENSEMBLE_LOSES_ANSWER);
    assert_int_equal(fixture_create(&f, "/s", "x"), ZNODEEXISTS);
    g_string_free(told, TRUE);
}

/* Nobody waits for longer than the session lasts; what has become of it is told later. */
static void test_unknown_outcome(void **state)
{
    static const struct {
        unsigned mischief;
        bool others;
        const char *outcome;
    } cases[] = {{ENSEMBLE_LOSES_ANSWER, false, "done"}, {ENSEMBLE_LOSES_WRITE, false, "not done"},
            {ENSEMBLE_LOSES_ANSWER, true, "cannot be told"}};
    told = g_string_new(NULL);
    must_open(&(struct zookeeper_config){.told = on_told});
    create("/a", "1");
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        assert_int_equal(sync_store(), ZOK);
        g_autofree char *want = g_strdup_printf("/a unknown\n/a %s\n", cases[i].outcome);
        ensemble_misbehave(e, cases[i].mischief | ENSEMBLE_LEAVES);
        struct txn *txn = txn_new(TXN_CLIENT);
        txn_set(txn, "/a", bytes_from_string(cases[i].outcome), -1);
        assert_int_equal(fixture_run(&f, txn), ZOPERATIONTIMEOUT);
        if (cases[i].others)
            set("/a", "theirs");
        ensemble_misbehave(e, 0);
        while (last_state != STORE_CONNECTED)
            store_step(f.store);
        assert_string_equal(told->str, want);
        g_string_truncate(told, 0);
        same_trees();
    }
    /* others were first, and nobody has seen it yet: known at once not to be known */
    assert_int_equal(sync_store(), ZOK);
    set("/a", "theirs too");
    ensemble_misbehave(e, ENSEMBLE_LOSES_WRITE);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_set(txn, "/a", bytes_from_string("ours"), -1);
    assert_int_equal(zerr_errno(fixture_run(&f, txn)), ETIMEDOUT);
    assert_string_equal(told->str, "/a cannot be told\n");
    g_string_free(told, TRUE);
}

/* ---- chance ---- */

static struct txn *random_txn(GRand *chance)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    for (int n = g_rand_int_range(chance, 1, 4); n > 0; n--) {
        g_autoptr(GString) path = g_string_new(NULL);
        for (int depth = g_rand_int_range(chance, 1, 5); depth > 0; depth--)
            g_string_append_printf(path, "/%c", "ab"[g_rand_int_range(chance, 0, 2)]);
        struct bytes *data = g_rand_boolean(chance) ? bytes_new("12345", (size_t)g_rand_int_range(chance, 0, 6)) : NULL;
        switch (g_rand_int_range(chance, 0, 5)) {
        case 0:
        case 1:
            txn_create(txn, path->str, data, 0);
            break;
        case 2:
            txn_set(txn, path->str, data, -1);
            break;
        default:
            txn_delete(txn, path->str, -1);
            bytes_unref(data);
        }
    }
    return txn;
}

/* Others and we at the same time, over connections that break, with servers that come and go: what is shown is what the
 * ensemble has. (That each change of the feed can be applied, the mirror asserts.) */
static void test_random(void **state)
{
    static const unsigned kinds[] = {0, ENSEMBLE_WITHOUT_ZXIDS, ENSEMBLE_OLD | ENSEMBLE_WITHOUT_ZXIDS};
    g_autoptr(GRand) chance = g_rand_new_with_seed(test_seed());
    int answered = 0, submitted = 0;
    must_open(&(struct zookeeper_config){0});
    for (int left = 3000; left > 0; left--) {
        ensemble_run(e, random_txn(chance));
        if (g_rand_boolean(chance)) {
            struct txn *txn = random_txn(chance);
            txn->done = count_answer;
            txn->arg = &answered;
            submitted++;
            store_submit(f.store, txn);
        }
        if (g_rand_int_range(chance, 0, 200) == 0)
            ensemble_misbehave(e, kinds[g_rand_int_range(chance, 0, 3)]);
        if (g_rand_int_range(chance, 0, 50) == 0)
            ensemble_misbehave(e, g_rand_boolean(chance) ? ENSEMBLE_LOSES_ANSWER : ENSEMBLE_LOSES_WRITE);
        if (g_rand_int_range(chance, 0, 100) == 0)
            ensemble_disconnect(e, g_rand_boolean(chance));
        if (g_rand_int_range(chance, 0, 10) == 0 || left == 1) { /* no transaction may outlive `answered` */
            assert_int_equal(sync_store(), ZOK);
            assert_int_equal(answered, submitted);
            same_trees();
        }
    }
}

/* ---- what cannot be written ---- */

static struct txn *submit(struct txn *txn)
{
    txn->done = fixture_keep;
    store_submit(f.store, txn);
    return txn;
}

/* One whose turn had not come when the connection ended was not done either. */
static void test_never_sent(void **state)
{
    create("/a", "1");
    must_open(&(struct zookeeper_config){0});
    ensemble_misbehave(e, ENSEMBLE_SILENT);
    struct txn *made = txn_new(TXN_CLIENT), *set_one = txn_new(TXN_CLIENT);
    txn_create(made, "/b", NULL, 0);
    txn_set(set_one, "/a", bytes_from_string("2"), -1);
    submit(made);
    submit(set_one);
    store_step(f.store);
    assert_int_equal(made->rc, ZOPERATIONTIMEOUT);
    assert_int_equal(set_one->rc, ZOPERATIONTIMEOUT);
    txn_free(made);
    txn_free(set_one);
}

/* A server that takes less than others closes the connection each time: that must end. */
static void test_too_large(void **state)
{
    g_autofree char *large = g_strnfill(20000, 'x');
    told = g_string_new(NULL);
    must_open(&(struct zookeeper_config){.told = on_told});
    ensemble_misbehave(e, ENSEMBLE_NARROW);
    assert_int_not_equal(fixture_create(&f, "/a", large), ZOK);
    assert_int_equal(fixture_create(&f, "/b", "x"), ZOK);
    assert_false(mirror_exists(f.mirror, "/a"));
    g_string_free(told, TRUE);
    struct txn *txn = txn_new(TXN_CLIENT);
    for (int i = 0; i < 3; i++) {
        g_autofree char *path = g_strdup_printf("/n%d", i), *half = g_strnfill(400000, 'x');
        txn_create(txn, path, bytes_from_string(half), 0);
    }
    assert_int_equal(fixture_run(&f, txn), ZTOOLARGE);
}

/* A new node must not be more open than its parent. */
static void test_hidden_acl(void **state)
{
    create("/a", "1");
    must_open(&(struct zookeeper_config){0});
    ensemble_misbehave(e, ENSEMBLE_HIDES_ACLS);
    assert_int_equal(fixture_create(&f, "/a/b", "x"), ZNOAUTH);
    ensemble_misbehave(e, 0);
    assert_int_equal(fixture_create(&f, "/a/b", "x"), ZOK);
}

/* ---- what is no ensemble, or not the one that is meant ---- */

static void test_wrong_addresses(void **state)
{
    must_fail(&(struct zookeeper_config){.servers = "127.0.0.1:1"}, EHOSTUNREACH, "127.0.0.1:1: Connection refused");
    store_close(f.store);
    f.store = NULL;
    must_fail(&(struct zookeeper_config){.servers = "nobody.invalid:2181"}, EHOSTUNREACH, "nobody.invalid:2181: ");
    store_close(f.store);
    f.store = NULL;
    must_fail(&(struct zookeeper_config){.servers = "h:port"}, EINVAL, "invalid server 'h:port'");
    must_fail(&(struct zookeeper_config){.servers = ""}, EINVAL, "no server given");
    must_fail(&(struct zookeeper_config){.servers = "h//x"}, EINVAL, "not a valid ZooKeeper path");
}

static void test_no_zookeeper(void **state)
{
    ensemble_misbehave(e, ENSEMBLE_AWAY);
    must_fail(&(struct zookeeper_config){0}, EHOSTUNREACH, "a Kafka listener");
    store_close(f.store);
    f.store = NULL;
    ensemble_misbehave(e, ENSEMBLE_TALKS);
    must_fail(&(struct zookeeper_config){0}, EHOSTUNREACH, "not a ZooKeeper server");
    store_close(f.store);
    f.store = NULL;
    ensemble_misbehave(e, ENSEMBLE_SILENT);
    must_fail(&(struct zookeeper_config){0}, EHOSTUNREACH, "does not respond");
}

static void test_no_cluster(void **state)
{
    create("/prod", NULL);
    g_autofree char *servers = g_strconcat(ensemble_address(e), "/kafka", NULL);
    must_fail(&(struct zookeeper_config){.servers = servers}, ENOENT, "/kafka does not exist");
    store_close(f.store);
    f.store = NULL;
    must_fail(&(struct zookeeper_config){.needed = "brokers"}, ENOENT, "contains /prod; append the chroot");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
#define TEST_OF(name, n) {#name " " #n, name, setup, teardown, (void *)(intptr_t)n}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(test_others_changes),
            TEST(test_chroot_and_roots),
            TEST(test_change_before_barrier),
            TEST(test_denied),
            TEST(test_read_only),
            TEST_OF(test_missed_changes, 0),
            TEST_OF(test_missed_changes, 1),
            TEST_OF(test_missed_changes, 2),
            TEST(test_upgrade),
            TEST(test_second_server),
            TEST(test_out_of_reach),
            TEST(test_restored),
            TEST(test_lost_answer),
            TEST(test_unknown_outcome),
            TEST(test_random),
            TEST(test_never_sent),
            TEST(test_too_large),
            TEST(test_hidden_acl),
            TEST(test_wrong_addresses),
            TEST(test_no_zookeeper),
            TEST(test_no_cluster),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
