/* What every store promises (fs/store/store.h), on each kind of store, through the port alone. What random operations
 * reach is in test_store_model.c. */
#include "tests/unit/fs/store/store_fixture.h"

#include <pthread.h>
#include <string.h>
#include "fs/tree/path.h"
#include "tests/fixture/skip.h"
#include "tests/fixture/store_step.h"

static struct fixture f;
static char *dir;

static int setup(void **state)
{
    dir = fixture_dir();
    fixture_open_kind(&f, *state, dir);
    return 0;
}

static int teardown(void **state)
{
    fixture_close(&f);
    fixture_remove(dir);
    return 0;
}

/* The transaction, answered; to be freed. */
static struct txn *run(struct txn *txn)
{
    txn->done = fixture_keep;
    store_submit(f.store, txn);
    store_step(f.store);
    return txn;
}

static struct zstat stat_of(const char *path)
{
    struct zstat stat;
    assert_int_equal(mirror_get(f.mirror, path, NULL, &stat), ZOK);
    return stat;
}

/* ---- results ---- */

static void test_arguments(void **state)
{
    assert_int_equal(fixture_create(&f, "/", "x"), ZNODEEXISTS);
    assert_int_equal(fixture_create(&f, "relative", "x"), ZBADARGUMENTS);
    assert_int_equal(fixture_create(&f, "/a/", "x"), ZBADARGUMENTS);
    assert_int_equal(fixture_create(&f, "/no/parent", "x"), ZNONODE);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_delete(txn, "/", -1);
    assert_int_equal(fixture_run(&f, txn), ZBADARGUMENTS);
    assert_int_equal(f.n_commits, 0);
}

static void test_size_limit(void **state)
{
    g_autofree char *largest = g_strnfill(ZNODE_MAX_DATA, 'x'), *larger = g_strnfill(ZNODE_MAX_DATA + 1, 'x');
    assert_int_equal(fixture_create(&f, "/a", largest), ZOK);
    assert_int_equal(fixture_create(&f, "/b", larger), ZTOOLARGE);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_set(txn, "/a", bytes_from_string(larger), -1);
    assert_int_equal(fixture_run(&f, txn), ZTOOLARGE);
}

static void test_results_of_a_multi(void **state)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, "/a", NULL, 0);
    txn_set(txn, "/nothing", NULL, -1);
    txn_create(txn, "/b", NULL, 0);
    run(txn);
    assert_int_equal(txn->rc, ZNONODE);
    assert_int_equal(txn->ops[0].rc, ZOK);
    assert_int_equal(txn->ops[1].rc, ZNONODE);
    assert_int_equal(txn->ops[2].rc, ZRUNTIMEINCONSISTENCY);
    assert_false(mirror_exists(f.mirror, "/a"));
    txn_reset(txn); /* and the same transaction again, on another tree */
    assert_int_equal(fixture_create(&f, "/nothing", ""), ZOK);
    run(txn);
    assert_int_equal(txn->rc, ZOK);
    assert_string_equal(txn->ops[0].result_path, "/a");
    txn_free(txn);
}

static void test_null_is_not_empty(void **state)
{
    struct bytes *data;
    fixture_create(&f, "/null", NULL);
    fixture_create(&f, "/empty", "");
    assert_int_equal(mirror_get(f.mirror, "/null", &data, NULL), ZOK);
    assert_null(data);
    assert_int_equal(mirror_get(f.mirror, "/empty", &data, NULL), ZOK);
    assert_non_null(data);
    assert_int_equal(data->len, 0);
    bytes_unref(data);
}

/* The stat of each result, and the mirror's, which follows the feed. */
static void test_stat(void **state)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, "/a", bytes_from_string("1"), 0);
    txn_create(txn, "/a/b", NULL, 0);
    int64_t made = run(txn)->zxid;
    struct zstat a = stat_of("/a");
    assert_int_equal(txn->ops[0].stat.czxid, made);
    txn_free(txn);
    assert_int_equal(a.czxid, made);
    assert_int_equal(a.mzxid, made);
    assert_int_equal(a.pzxid, made);
    assert_int_equal(a.ctime, a.mtime);
    assert_int_equal(a.version, 0);
    assert_int_equal(a.cversion, 1);

    f.now += 5;
    txn = txn_new(TXN_CLIENT);
    txn_delete(txn, "/a/b", 0);
    txn_set(txn, "/a", bytes_from_string("2"), 0);
    txn_check(txn, "/a", 1);
    int64_t changed = run(txn)->zxid;
    a = stat_of("/a");
    assert_int_equal(txn->ops[1].stat.version, 1);
    assert_int_equal(txn->ops[2].stat.mzxid, changed);
    txn_free(txn);
    assert_true(changed > made);
    assert_int_equal(a.czxid, made);
    assert_int_equal(a.mzxid, changed);
    assert_int_equal(a.pzxid, changed);
    assert_int_equal(a.version, 1);
    assert_int_equal(a.cversion, 2);
}

static void test_sequential(void **state)
{
    static const char *const want[] = {"/s/n-0000000000", "/s/n-0000000001", "/s/0000000002"};
    fixture_create(&f, "/s", NULL);
    for (size_t i = 0; i < G_N_ELEMENTS(want); i++) {
        struct txn *txn = txn_new(TXN_CLIENT);
        txn_create(txn, i < 2 ? "/s/n-" : "/s/", NULL, CREATE_SEQUENTIAL); /* the last: an empty prefix */
        run(txn);
        assert_string_equal(txn->ops[0].result_path, want[i]);
        txn_free(txn);
        txn = txn_new(TXN_CLIENT);
        txn_delete(txn, want[i], -1); /* a number never comes again */
        assert_int_equal(fixture_run(&f, txn), ZOK);
    }
}

/* ---- feed ---- */

static struct {
    const struct txn *txn;
    int64_t zxid;
    pthread_t thread;
    int n_answers;
} fed;

static void note_commit(const struct commit *c)
{
    fed.txn = c->txn;
    fed.zxid = c->zxid;
    fed.thread = pthread_self();
}

/* Right after its commit, which names the transaction; and the mirror has it. */
static void expect_fed(struct txn *txn, void *arg)
{
    assert_int_equal(txn->rc, ZOK);
    assert_ptr_equal(fed.txn, txn);
    assert_int_equal(fed.zxid, txn->zxid);
    assert_true(pthread_equal(fed.thread, pthread_self()));
    assert_true(mirror_exists(f.mirror, txn->ops[0].path));
    fed.n_answers++;
    txn_free(txn);
}

static void submit_creations(int n)
{
    f.on_commit = note_commit;
    fed.n_answers = 0;
    for (int i = 0; i < n; i++) {
        struct txn *txn = txn_new(i % 2 ? TXN_CLIENT : TXN_INTERNAL);
        g_autofree char *path = g_strdup_printf("/n%d", i);
        txn_create(txn, path, NULL, 0);
        txn->done = expect_fed;
        store_submit(f.store, txn);
    }
}

static void test_feed_before_answer(void **state)
{
    submit_creations(100);
    store_step(f.store);
    assert_int_equal(fed.n_answers, 100);
    assert_int_equal(f.n_commits, 100);
}

/* The same on the thread of its own; closing the store waits for all that was submitted. */
static void test_thread(void **state)
{
    assert_int_equal(store_start(f.store), 0);
    submit_creations(100);
    store_close(f.store);
    f.store = NULL;
    assert_int_equal(fed.n_answers, 100);
    assert_false(pthread_equal(fed.thread, pthread_self()));
}

static void test_usage(void **state)
{
    struct store_usage usage = {0};
    store_usage(f.store, &usage);
    assert_true(usage.bytes_total >= usage.bytes_free);
}

/* ---- what only the embedded store has ---- */

static void test_set_of_one_creation(void **state)
{
    if (!store_is_embedded(f.store))
        skip_because("applies only to the embedded store");
    fixture_create(&f, "/a", "1");
    struct zstat old = stat_of("/a");
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_delete(txn, "/a", -1);
    assert_int_equal(fixture_run(&f, txn), ZOK);
    fixture_create(&f, "/a", "2");
    struct zstat now = stat_of("/a");
    assert_int_equal(now.version, old.version);
    for (int i = 0; i < 2; i++) {
        txn = txn_new(TXN_CLIENT);
        txn_expect(txn, txn_set(txn, "/a", NULL, -1), i == 0 ? &old : &now);
        assert_int_equal(fixture_run(&f, txn), i == 0 ? ZBADVERSION : ZOK);
    }
}

static void test_session_end(void **state)
{
    if (!store_is_embedded(f.store))
        skip_because("applies only to the embedded store");
    int64_t mine = store_session_open(f.store), other = store_session_open(f.store);
    assert_int_not_equal(mine, other);
    int closed = 0;
    struct txn *txns[] = {
            fixture_ephemeral(&f, "/b", mine), fixture_ephemeral(&f, "/a", mine), fixture_ephemeral(&f, "/c", other)};
    store_session_close(f.store, mine, 0, fixture_count, &closed);
    struct txn *late = fixture_ephemeral(&f, "/late", mine);
    store_step(f.store);
    assert_int_equal(closed, 1);
    for (int i = 0; i < 3; i++) {
        assert_int_equal(txns[i]->rc, ZOK);
        txn_free(txns[i]);
    }
    assert_int_equal(late->rc, ZSESSIONEXPIRED);
    assert_int_equal(late->ops[0].rc, ZSESSIONEXPIRED);
    txn_free(late);
    assert_false(mirror_exists(f.mirror, "/a"));
    assert_false(mirror_exists(f.mirror, "/b"));
    assert_true(mirror_exists(f.mirror, "/c"));
    assert_int_equal(f.n_commits, 4); /* the end is one commit */
    store_session_close(f.store, mine, 0, fixture_count, &closed);
    store_session_close(f.store, 12345, 0, NULL, NULL);
    store_step(f.store);
    assert_int_equal(closed, 2);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_create(txn, "/e", NULL, CREATE_EPHEMERAL); /* whose? */
    assert_int_equal(fixture_run(&f, txn), ZSESSIONEXPIRED);
}

/* An ephemeral that has gone by other hands, and one that was made again by another session. */
static void test_session_index_follows(void **state)
{
    if (!store_is_embedded(f.store))
        skip_because("applies only to the embedded store");
    int64_t mine = store_session_open(f.store), other = store_session_open(f.store);
    struct txn *a = fixture_ephemeral(&f, "/a", mine);
    store_step(f.store);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_delete(txn, "/a", -1);
    assert_int_equal(fixture_run(&f, txn), ZOK);
    struct txn *again = fixture_ephemeral(&f, "/a", other);
    store_step(f.store);
    store_session_close(f.store, mine, 0, NULL, NULL);
    store_step(f.store);
    assert_true(mirror_exists(f.mirror, "/a"));
    store_session_close(f.store, other, 0, NULL, NULL);
    store_step(f.store);
    assert_false(mirror_exists(f.mirror, "/a"));
    txn_free(a);
    txn_free(again);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    int failed = 0;
    for (int i = 0; i < N_STORE_KINDS; i++) {
        struct CMUnitTest tests[] = {
                TEST(test_arguments),
                TEST(test_size_limit),
                TEST(test_results_of_a_multi),
                TEST(test_null_is_not_empty),
                TEST(test_stat),
                TEST(test_sequential),
                TEST(test_feed_before_answer),
                TEST(test_thread),
                TEST(test_usage),
                TEST(test_set_of_one_creation),
                TEST(test_session_end),
                TEST(test_session_index_follows),
        };
        for (size_t k = 0; k < G_N_ELEMENTS(tests); k++)
            tests[k].initial_state = (void *)&store_kinds[i];
        failed += cmocka_run_group_tests_name(store_kinds[i].name, tests, NULL, NULL);
    }
    return failed;
}
