/* Programs that copy a tree, and what the cluster makes meanwhile. The test is such a program: this process. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "tests/unit/fs/fuse/kernel_fixture.h"

#define VALUE "{\"cluster\":1}"
#define COPY "{\"copy\":1}"

static uint64_t make(uint64_t parent, const char *name)
{
    struct fuse_entry_out e;
    assert_int_equal(k_mkdir(k, parent, name, &e), 0);
    return e.nodeid;
}

static void test_directory_that_the_cluster_has_made(void **state)
{
    struct fuse_entry_out e;
    uint64_t d = make(1, "d");
    other_create(k, "/d/a.kept.json", NULL);
    other_create(k, "/d/b", NULL);
    uint64_t a = make(d, "a.kept.json");
    assert_int_equal(a, k_walk(k, "/d/a.kept.json"));
    assert_int_equal(k_mkdir(k, d, "a.kept.json", &e), EEXIST); /* once */
    assert_int_equal(k_mkdir(k, d, "b", &e), EEXIST);
    other_create(k, "/d/a.kept.json/c.kept.json", NULL);
    make(a, "c.kept.json");
}

static void cluster_done(struct txn *txn, void *arg)
{
    settle_release(k->settle, txn->gen);
    txn_free(txn);
}

/* It comes between the request and its commit. */
static void test_the_cluster_is_quicker(void **state)
{
    uint64_t d = make(1, "d");
    k->hold = true;
    struct txn *txn = txn_new(TXN_INTERNAL);
    txn_create(txn, "/d/a.kept.json", NULL, 0);
    txn->done = cluster_done;
    txn->gen = settle_hold_now(k->settle);
    store_submit(k->store, txn);
    const struct fuse_mkdir_in in = {.mode = 0755};
    uint64_t request = kernel_send(k, FUSE_MKDIR, d, &in, sizeof in, "a.kept.json", sizeof "a.kept.json");
    kernel_sync(k);
    assert_false(kernel_has(k, request));
    k->hold = false;
    g_autofree struct answer *answer = kernel_wait(k, request);
    assert_int_equal(answer->err, 0);
}

static void test_for_others_the_name_is_taken(void **state)
{
    uint64_t d = make(1, "d");
    other_create(k, "/d/a.kept.json", NULL);
    const struct fuse_mkdir_in in = {.mode = 0755};
    uint64_t request = kernel_send_as(k, 1, FUSE_MKDIR, d, &in, sizeof in, "a.kept.json", sizeof "a.kept.json");
    g_autofree struct answer *answer = kernel_wait(k, request);
    assert_int_equal(answer->err, EEXIST);
    other_create(k, "/theirs", NULL);
    other_create(k, "/theirs/a.kept.json", NULL);
    struct fuse_entry_out e;
    assert_int_equal(k_mkdir(k, k_walk(k, "/theirs"), "a.kept.json", &e), EEXIST);
}

static bool sees(pid_t pid, uint64_t parent, const char *name)
{
    uint64_t request = kernel_send_as(k, pid, FUSE_LOOKUP, parent, name, strlen(name) + 1, NULL, 0);
    g_autofree struct answer *answer = kernel_wait(k, request);
    return answer->err == 0 && ((const struct fuse_entry_out *)(const void *)answer->body)->nodeid != 0;
}

/* `pid` makes a directory, and the cluster something in it: the number of the former. */
static uint64_t make_as(pid_t pid, const char *name)
{
    const struct fuse_mkdir_in in = {.mode = 0755};
    uint64_t request = kernel_send_as(k, pid, FUSE_MKDIR, 1, &in, sizeof in, name, strlen(name) + 1);
    g_autofree struct answer *made = kernel_wait(k, request);
    assert_int_equal(made->err, 0);
    g_autofree char *path = g_strconcat("/", name, NULL), *kept = g_strconcat(path, "/a.kept.json", NULL);
    other_create(k, kept, NULL);
    return k_walk(k, path);
}

static void test_lookups(void **state)
{
    const pid_t gone = 1 << 30; /* /proc knows nothing of it: its first lookup may be for making */
    uint64_t d = make_as(getpid(), "d"), e = make_as(gone, "e"), f = make_as(0, "f");
    assert_true(sees(getpid(), d, "a.kept.json")); /* this process is no copier */
    assert_true(sees(getpid(), e, "a.kept.json"));
    assert_false(sees(gone, e, "a.kept.json"));
    assert_true(sees(gone, e, "a.kept.json"));
    assert_true(sees(0, f, "a.kept.json")); /* in another PID namespace all processes are 0 */
}

/* `cp -r` creates exclusively what it has to make. */
static void test_exclusive_creation(void **state)
{
    struct fuse_entry_out e;
    uint64_t fh, d = make(1, "d");
    other_create(k, "/d/a.kept.json", VALUE);
    other_create(k, "/d/b.json", VALUE);
    assert_int_equal(k_create(k, d, "b.json", O_WRONLY | O_EXCL, 0644, &e, &fh), EEXIST);
    assert_int_equal(k_create(k, d, "a.kept.json", O_WRONLY | O_EXCL, 0644, &e, &fh), 0);
    assert_int_equal(k_write(k, e.nodeid, fh, COPY, 0), strlen(COPY));
    k_release(k, e.nodeid, fh);
    assert_stored(k, "/d/a.kept.json", VALUE);
    assert_last_error(k, "/d/a.kept.json: not copied");
}

/* Writes over /d/a.kept.json with a file of this name open. */
static void write_from(const char *source)
{
    char *dir = mkdtemp((char[]){"/tmp/copy.XXXXXX"});
    g_autofree char *d = g_strconcat(dir, "/d", NULL), *path = g_strconcat(d, "/", source, NULL);
    assert_int_equal(mkdir(d, 0700), 0);
    int fd = open(path, O_CREAT | O_RDWR, 0600);
    assert_true(fd >= 0);
    assert_int_equal(sh_write(k, "/d/a.kept.json", COPY), 0);
    close(fd);
    unlink(path);
    rmdir(d);
    rmdir(dir);
}

static void test_a_value_that_is_a_copy(void **state)
{
    other_create(k, "/d", NULL);
    other_create(k, "/d/a.kept.json", VALUE);
    write_from("a.kept.json");
    assert_stored(k, "/d/a.kept.json", VALUE);
    write_from("other.json");
    assert_stored(k, "/d/a.kept.json", COPY);
}

/* rsync writes a private file, gives it the time of the original, and renames it. */
static void rename_over(bool dated)
{
    struct fuse_entry_out e;
    uint64_t fh, d = k_walk(k, "/d");
    assert_int_equal(k_create(k, d, ".a.Xy12Zw", O_RDWR | O_EXCL, 0600, &e, &fh), 0);
    assert_int_equal(k_write(k, e.nodeid, fh, COPY, 0), strlen(COPY));
    k_release(k, e.nodeid, fh);
    const struct fuse_setattr_in in = {.valid = dated ? FATTR_MTIME : FATTR_MTIME | FATTR_MTIME_NOW, .mtime = 5};
    g_autofree struct answer *answer = kernel_wait(k, kernel_send(k, FUSE_SETATTR, e.nodeid, &in, sizeof in, NULL, 0));
    assert_int_equal(answer->err, 0);
    assert_int_equal(k_rename(k, d, ".a.Xy12Zw", d, "a.kept.json", 0), 0);
}

static void test_private_files(void **state)
{
    other_create(k, "/d", NULL);
    other_create(k, "/d/a.kept.json", VALUE);
    rename_over(/* dated= */ true);
    assert_stored(k, "/d/a.kept.json", VALUE);
    rename_over(/* dated= */ false);
    assert_stored(k, "/d/a.kept.json", COPY);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(test_directory_that_the_cluster_has_made),
            TEST(test_the_cluster_is_quicker),
            TEST(test_for_others_the_name_is_taken),
            TEST(test_lookups),
            TEST(test_exclusive_creation),
            TEST(test_a_value_that_is_a_copy),
            TEST(test_private_files),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
