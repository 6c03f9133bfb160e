/* The embedded store over a backend that can fail: batches, what is published and what is not. */
#include "tests/unit/fs/store/store_fixture.h"

#include <errno.h>
#include <pthread.h>
#include <string.h>
#include <unistd.h>
#include "fs/store/local/apply.h"
#include "tests/fixture/memory_store.h"
#include "tests/fixture/store_step.h"

/* ---- memory that counts commits, and fails on demand ---- */

struct faulty {
    struct backend base;
    struct backend *inner;
    int commits, reads;
    int (*fault)(struct faulty *f, const struct record_write *writes, size_t n); /* 0 or -errno */
    int get_error;
    int delay_us;
    const char *why_lost;
};

static int faulty_get(struct backend *b, uint64_t parent_id, const char *name, struct node *ret)
{
    struct faulty *f = (struct faulty *)b;
    f->reads++;
    return f->get_error ? f->get_error : f->inner->ops->get(f->inner, parent_id, name, ret);
}

static int faulty_commit(struct backend *b, const struct record_write *writes, size_t n, const struct meta *meta)
{
    struct faulty *f = (struct faulty *)b;
    int err = f->fault ? f->fault(f, writes, n) : 0;
    if (err < 0)
        return err;
    if (f->delay_us)
        g_usleep((gulong)f->delay_us);
    f->commits++;
    err = f->inner->ops->commit(f->inner, writes, n, meta);
    b->meta = f->inner->meta;
    return err;
}

static const char *faulty_why_lost(struct backend *b)
{
    return ((struct faulty *)b)->why_lost;
}

static void faulty_reset(struct backend *b)
{
    struct faulty *f = (struct faulty *)b;
    f->inner->ops->reset(f->inner);
}

static int faulty_walk(struct backend *b, int (*visit)(void *arg, const struct record_view *view), void *arg)
{
    struct faulty *f = (struct faulty *)b;
    return f->inner->ops->walk(f->inner, visit, arg);
}

static void faulty_usage(struct backend *b, struct store_usage *ret)
{
    struct faulty *f = (struct faulty *)b;
    f->inner->ops->usage(f->inner, ret);
}

static void faulty_close(struct backend *b)
{
    struct faulty *f = (struct faulty *)b;
    f->inner->ops->close(f->inner);
    g_free(f);
}

static const struct backend_ops faulty_ops = {.name = "faulty store",
        .get = faulty_get,
        .commit = faulty_commit,
        .why_lost = faulty_why_lost,
        .reset = faulty_reset,
        .walk = faulty_walk,
        .usage = faulty_usage,
        .close = faulty_close};

static struct faulty *open_faulty(struct fixture *f)
{
    struct faulty *b = g_new0(struct faulty, 1);
    b->inner = backend_new_memory();
    b->base = (struct backend){.ops = &faulty_ops, .meta = b->inner->meta};
    fixture_open(f, &b->base);
    b->commits = 0;
    return b;
}

static struct txn *submit_create(struct fixture *f, const char *path, size_t size, int *n_done)
{
    struct txn *txn = txn_new(TXN_CLIENT);
    g_autofree char *data = g_strnfill(size, 'x');
    txn_create(txn, path, bytes_from_string(data), 0);
    txn->done = fixture_keep;
    txn->arg = n_done;
    store_submit(f->store, txn);
    return txn;
}

/* ---- batches ---- */

static void test_one_commit_for_all_that_is_queued(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    struct txn *txns[50];
    int n_done = 0;
    for (int i = 0; i < 50; i++) {
        g_autofree char *path = g_strdup_printf("/n%d", i);
        txns[i] = submit_create(&f, i % 5 == 4 ? "/n0" : path, 1, &n_done);
    }
    assert_int_equal(n_done, 0);
    assert_int_equal(store_step(f.store), 50);
    assert_int_equal(n_done, 50);
    assert_int_equal(b->commits, 1);
    assert_int_equal(f.n_commits, 40);
    for (int i = 0; i < 50; i++) {
        assert_int_equal(txns[i]->rc, i % 5 == 4 ? ZNODEEXISTS : ZOK);
        txn_free(txns[i]);
    }
    assert_int_equal(mirror_zxid(f.mirror), 40); /* the failed ones took none */
    fixture_close(&f);
}

static void test_batches_are_limited(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    GPtrArray *txns = g_ptr_array_new_with_free_func((GDestroyNotify)txn_free);
    for (int i = 0; i < 25000; i++) {
        g_autofree char *path = g_strdup_printf("/n%d", i);
        g_ptr_array_add(txns, submit_create(&f, path, 1, NULL));
    }
    store_step(f.store);
    assert_int_equal(b->commits, 3); /* of at most 10000 operations */
    b->commits = 0;
    for (int i = 0; i < 10; i++) {
        g_autofree char *path = g_strdup_printf("/large%d", i);
        g_ptr_array_add(txns, submit_create(&f, path, 1000000, NULL));
    }
    store_step(f.store);
    assert_int_equal(b->commits, 3); /* of at most 4 MiB */
    g_ptr_array_unref(txns);
    fixture_close(&f);
}

static void test_checks_alone_write_nothing(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_check(txn, "/", 0);
    assert_int_equal(fixture_run(&f, txn), ZOK);
    assert_int_equal(fixture_run(&f, txn_new(TXN_CLIENT)), ZOK); /* an empty multi is fine in ZooKeeper, too */
    txn = txn_new(TXN_CLIENT);
    txn_check(txn, "/", 1);
    assert_int_equal(fixture_run(&f, txn), ZBADVERSION);
    assert_int_equal(b->commits, 0);
    assert_int_equal(mirror_zxid(f.mirror), 0);
    fixture_close(&f);
}

static int check_missing(struct fixture *f, int i)
{
    g_autofree char *path = g_strdup_printf("/missing-%d", i);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_check(txn, path, -1);
    return fixture_run(f, txn);
}

/* What has been looked for is not kept for ever, though nothing is ever committed. */
static void test_refusals_do_not_pile_up(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    for (int i = 0; i < 10000; i++)
        assert_int_equal(check_missing(&f, i), ZNONODE);
    int reads = b->reads;
    assert_int_equal(check_missing(&f, 0), ZNONODE);
    assert_int_not_equal(b->reads, reads);
    assert_int_equal(b->commits, 0);
    fixture_close(&f);
}

/* ZooKeeper has no such limits. */
static void test_lengths(void **state)
{
    struct fixture f;
    fixture_open(&f, NULL);
    g_autofree char *longest = g_strnfill(STORE_NAME_MAX, 'n');
    g_autofree char *good = g_strconcat("/", longest, NULL), *bad = g_strconcat("/n", longest, NULL);
    g_autoptr(GString) deep = g_string_new(NULL);
    while (deep->len < 4094)
        g_string_append(deep, "/d");
    assert_int_equal(fixture_create(&f, good, "x"), ZOK);
    assert_int_equal(fixture_create(&f, bad, "x"), ZNAMETOOLONG);
    assert_int_equal(fixture_create(&f, deep->str, "x"), ZNONODE);
    g_string_append(deep, "/d");
    assert_int_equal(fixture_create(&f, deep->str, "x"), ZNAMETOOLONG);
    struct txn *txn = txn_new(TXN_CLIENT);
    txn_set(txn, bad, NULL, -1);
    assert_int_equal(fixture_run(&f, txn), ZNONODE);
    fixture_close(&f);
}

/* ---- faults ---- */

static int fail_with_eio(struct faulty *f, const struct record_write *writes, size_t n)
{
    return -EIO;
}

static int no_space(struct faulty *f, const struct record_write *writes, size_t n)
{
    return -ENOSPC;
}

static int no_space_for_large(struct faulty *f, const struct record_write *writes, size_t n)
{
    size_t size = 0;
    for (size_t i = 0; i < n; i++)
        size += writes[i].node ? record_size(writes[i].name, writes[i].node) : 0;
    return size > 1000 ? -ENOSPC : 0;
}

static void test_io_error_is_for_good(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    assert_int_equal(fixture_create(&f, "/before", "x"), ZOK);
    int64_t session = store_session_open(f.store);
    b->fault = fail_with_eio;
    assert_int_equal(fixture_create(&f, "/lost", "x"), ZSTOREIO);
    assert_int_equal(f.n_failures, 1);
    assert_non_null(strstr(f.failure, "Input/output error"));
    assert_false(mirror_exists(f.mirror, "/lost"));
    b->fault = NULL; /* the disk is well again: it is too late, nobody knows what it holds */
    assert_int_equal(fixture_create(&f, "/after", "x"), ZNOTREADONLY);
    int closed = 0;
    store_session_close(f.store, session, 0, fixture_count, &closed);
    store_step(f.store);
    assert_int_equal(closed, 1);
    assert_int_equal(f.n_failures, 1);
    assert_int_equal(b->commits, 1);
    assert_int_equal(f.n_commits, 1);
    fixture_close(&f);
}

/* Another program removes the file while the commit runs. The commit itself succeeds. */
static int lose_the_file(struct faulty *f, const struct record_write *writes, size_t n)
{
    f->why_lost = "the file was removed";
    return 0;
}

static void test_commit_to_a_lost_file_is_not_acknowledged(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    assert_int_equal(fixture_create(&f, "/before", "x"), ZOK);
    b->fault = lose_the_file;
    struct txn *first = submit_create(&f, "/first", 1, NULL), *second = submit_create(&f, "/second", 1, NULL);
    store_step(f.store);
    assert_int_equal(b->commits, 2);
    assert_int_equal(first->rc, ZSTOREIO);
    assert_int_equal(second->rc, ZSTOREIO);
    assert_int_equal(f.n_commits, 1);
    assert_int_equal(f.n_failures, 1);
    assert_non_null(strstr(f.failure, "the file was removed"));
    assert_int_equal(fixture_create(&f, "/after", "x"), ZNOTREADONLY);
    txn_free(first);
    txn_free(second);
    fixture_close(&f);
}

static void test_damaged_record_is_for_good(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    b->get_error = -EUCLEAN;
    assert_int_equal(fixture_create(&f, "/lost", "x"), ZSTOREIO);
    assert_int_equal(f.n_failures, 1);
    b->get_error = 0;
    assert_int_equal(fixture_create(&f, "/after", "x"), ZNOTREADONLY);
    fixture_close(&f);
}

static void test_full_disk_is_not(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    b->fault = no_space;
    assert_int_equal(fixture_create(&f, "/a", "x"), ZSTORENOSPACE);
    assert_int_equal(fixture_create(&f, "/a", "x"), ZSTORENOSPACE);
    assert_false(mirror_exists(f.mirror, "/a"));
    b->fault = NULL;
    assert_int_equal(fixture_create(&f, "/a", "x"), ZOK);
    assert_int_equal(mirror_zxid(f.mirror), 1);
    assert_int_equal(f.n_failures, 0);
    fixture_close(&f);
}

static void test_large_one_fails_alone(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    b->fault = no_space_for_large;
    struct txn *txns[] = {
            submit_create(&f, "/a", 1, NULL),
            submit_create(&f, "/large", 5000, NULL),
            submit_create(&f, "/large/child", 1, NULL),
            submit_create(&f, "/b", 1, NULL),
    };
    int expected[] = {ZOK, ZSTORENOSPACE, ZNONODE, ZOK};
    store_step(f.store);
    for (int i = 0; i < 4; i++) {
        assert_int_equal(txns[i]->rc, expected[i]);
        txn_free(txns[i]);
    }
    g_autofree char *tree = fixture_tree(&f, false);
    assert_int_equal(mirror_count(f.mirror), 2);
    fixture_close(&f);
}

static void test_session_end_without_space_is_done_later(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    int64_t session = store_session_open(f.store);
    struct txn *a = fixture_ephemeral(&f, "/a", session);
    store_step(f.store);
    int closed = 0;
    b->fault = no_space;
    store_session_close(f.store, session, 0, fixture_count, &closed);
    store_step(f.store);
    assert_int_equal(closed, 0);
    struct txn *late = fixture_ephemeral(&f, "/late", session);
    store_step(f.store);
    assert_int_equal(late->rc, ZSESSIONEXPIRED);
    b->fault = NULL;
    assert_int_equal(fixture_create(&f, "/b", "x"), ZOK);
    assert_int_equal(closed, 1);
    assert_false(mirror_exists(f.mirror, "/a"));
    txn_free(a);
    txn_free(late);
    fixture_close(&f);
}

/* ---- the thread ---- */

static void test_close_commits_what_is_queued(void **state)
{
    struct fixture f;
    struct faulty *b = open_faulty(&f);
    b->delay_us = 2000;
    assert_int_equal(store_start(f.store), 0);
    struct txn *txns[20];
    int n_done = 0;
    for (int i = 0; i < 20; i++) {
        g_autofree char *path = g_strdup_printf("/n%d", i);
        txns[i] = submit_create(&f, path, 1, &n_done);
    }
    store_close(f.store);
    assert_int_equal(n_done, 20);
    assert_int_equal(mirror_count(f.mirror), 20);
    for (int i = 0; i < 20; i++) {
        assert_int_equal(txns[i]->rc, ZOK);
        txn_free(txns[i]);
    }
    f.store = NULL;
    fixture_close(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_one_commit_for_all_that_is_queued),
            cmocka_unit_test(test_batches_are_limited),
            cmocka_unit_test(test_checks_alone_write_nothing),
            cmocka_unit_test(test_refusals_do_not_pile_up),
            cmocka_unit_test(test_lengths),
            cmocka_unit_test(test_io_error_is_for_good),
            cmocka_unit_test(test_commit_to_a_lost_file_is_not_acknowledged),
            cmocka_unit_test(test_damaged_record_is_for_good),
            cmocka_unit_test(test_full_disk_is_not),
            cmocka_unit_test(test_large_one_fails_alone),
            cmocka_unit_test(test_session_end_without_space_is_done_later),
            cmocka_unit_test(test_close_commits_what_is_queued),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
