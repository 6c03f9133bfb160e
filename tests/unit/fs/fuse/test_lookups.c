/* What a lookup in `.state` lets the kernel keep or use again, and what takes that back. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include "tests/unit/fs/fuse/kernel_fixture.h"

enum { SHELL = 4000001, READER = 4000002 };

static uint64_t send_lookup(pid_t pid, const char *name)
{
    return kernel_send_as(k, pid, FUSE_LOOKUP, k_walk(k, "/.state"), name, strlen(name) + 1, NULL, 0);
}

static struct fuse_entry_out entry_in(uint64_t unique)
{
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, 0);
    return *(struct fuse_entry_out *)a->body;
}

static uint64_t look_up(pid_t pid, const char *name)
{
    return entry_in(send_lookup(pid, name)).nodeid;
}

static struct state_question *next_question(void)
{
    struct state_question *q = NULL;
    while (!q) {
        kernel_pump(k, 1);
        pthread_mutex_lock(&k->lock);
        q = g_queue_pop_head(&k->questions);
        pthread_mutex_unlock(&k->lock);
    }
    return q;
}

static bool has_lost_attributes(uint64_t ino)
{
    for (GList *l = k->notices.head; l; l = l->next) {
        const struct notice_seen *notice = l->data;
        if (notice->code == FUSE_NOTIFY_INVAL_INODE && notice->ino == ino)
            return true;
    }
    return false;
}

/* ---- one inode for one caller ---- */

static void test_an_inode_is_used_again_when_its_caller_has_moved_on(void **state)
{
    uint64_t ino = look_up(SHELL, "file");
    look_up(SHELL, "link");
    assert_int_equal(look_up(READER, "file"), ino);
    assert_int_not_equal(look_up(SHELL, "file"), ino); /* the reader is about to open it */
}

static void test_unknown_callers_never_move_on(void **state)
{
    uint64_t ino = look_up(0, "file");
    look_up(0, "link");
    assert_int_not_equal(look_up(0, "file"), ino);
}

static void test_an_open_inode_is_not_used_again(void **state)
{
    uint64_t fh, ino = look_up(READER, "file");
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    uint64_t other = look_up(READER, "file");
    assert_int_not_equal(other, ino);
    k_release(k, ino, fh);
    assert_int_equal(k_open(k, other, O_RDONLY, &fh), 0);
    k_release(k, other, fh);
    assert_int_equal(look_up(SHELL, "file"), other);
}

static uint64_t send_getattr(uint64_t ino)
{
    return kernel_send(k, FUSE_GETATTR, ino, &(struct fuse_getattr_in){0}, sizeof(struct fuse_getattr_in), NULL, 0);
}

static void test_the_next_caller_inherits_no_content(void **state)
{
    uint64_t fh, ino = look_up(SHELL, "parked"), unique = send_getattr(ino);
    state_answer_bytes(next_question(), "yes\n", 4);
    g_free(kernel_wait(k, unique));
    look_up(SHELL, "link");
    assert_int_equal(look_up(READER, "parked"), ino);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    const struct fuse_read_in in = {.fh = fh, .size = 100, .lock_owner = 1};
    unique = kernel_send(k, FUSE_READ, ino, &in, sizeof in, NULL, 0);
    kernel_sync(k);
    assert_false(kernel_has(k, unique));
    state_answer_bytes(next_question(), "no\n", 3);
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->len, 3);
}

static void test_an_inode_with_a_question_is_not_used_again(void **state)
{
    uint64_t ino = look_up(SHELL, "parked"), unique = send_getattr(ino);
    struct state_question *earlier = next_question();
    look_up(SHELL, "link");
    assert_int_not_equal(look_up(READER, "parked"), ino);
    state_answer_bytes(earlier, "yes\n", 4);
    g_free(kernel_wait(k, unique));
}

/* ---- a size that comes with the lookup ---- */

static uint64_t look_up_with_size(pid_t pid)
{
    uint64_t unique = send_lookup(pid, "slow");
    state_answer_found(next_question(), STATE_FILE, "12\n", 3);
    struct fuse_entry_out e = entry_in(unique);
    assert_int_equal(e.attr.size, 3);
    assert_true(e.attr_valid_nsec > 0);
    assert_true(e.entry_valid == 0 && e.entry_valid_nsec == 0);
    assert_false(has_lost_attributes(e.nodeid));
    return e.nodeid;
}

static void test_the_size_is_taken_back_at_the_open(void **state)
{
    char text[16];
    uint64_t fh, ino = look_up_with_size(READER);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_true(has_lost_attributes(ino));
    assert_int_equal(k_read(k, ino, fh, text, sizeof text, 0), 3);
}

static void test_the_size_is_taken_back_before_a_write_returns(void **state)
{
    struct fuse_entry_out e;
    char text[32];
    uint64_t fh, earlier = look_up_with_size(SHELL), ino = look_up_with_size(READER);
    assert_int_equal(k_mkdir(k, 1, "d", &e), 0);
    assert_true(has_lost_attributes(earlier));
    assert_true(has_lost_attributes(ino));
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_int_equal(k_read(k, ino, fh, text, sizeof text, 0), strlen("/.state/slow\n"));
}

/* ---- policy.backed_dirs ---- */

static void test_a_backed_dir_is_kept_until_its_znode_goes(void **state)
{
    struct fuse_attr_out a;
    k->policy.backed_dirs.tree = "/topics";
    k->policy.backed_dirs.state = "/.state/dir";
    other_create(k, "/topics", NULL);
    other_create(k, "/topics/slow", "");
    uint64_t dir = k_walk(k, "/.state/dir"), unique = kernel_send(k, FUSE_LOOKUP, dir, "slow", 5, NULL, 0);
    state_answer_kind(next_question(), STATE_DIRECTORY);
    struct fuse_entry_out e = entry_in(unique);
    assert_true(e.entry_valid > 0 && e.attr_valid > 0);

    other_delete(k, "/topics/slow");
    kernel_sync(k);
    assert_true(has_lost_attributes(e.nodeid));
    assert_true(kernel_told(k, FUSE_NOTIFY_INVAL_ENTRY, dir, "slow"));
    unique = send_getattr(e.nodeid);
    state_answer_error(next_question(), ENOENT);
    g_autofree struct answer *gone = kernel_wait(k, unique);
    assert_int_equal(gone->err, ENOENT);

    /* The policy may have found it just before the deletion. */
    unique = kernel_send(k, FUSE_LOOKUP, dir, "slow", 5, NULL, 0);
    state_answer_kind(next_question(), STATE_DIRECTORY);
    e = entry_in(unique);
    assert_true(e.entry_valid == 0 && e.attr_valid == 0);

    other_create(k, "/topics/slow", "");
    assert_int_equal(k_getattr(k, e.nodeid, &a), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(test_an_inode_is_used_again_when_its_caller_has_moved_on),
            TEST(test_unknown_callers_never_move_on),
            TEST(test_an_open_inode_is_not_used_again),
            TEST(test_the_next_caller_inherits_no_content),
            TEST(test_an_inode_with_a_question_is_not_used_again),
            TEST(test_the_size_is_taken_back_at_the_open),
            TEST(test_the_size_is_taken_back_before_a_write_returns),
            TEST(test_a_backed_dir_is_kept_until_its_znode_goes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
