/* `.state`: parked questions, sizes, interrupts and `settled`. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>
#include "tests/unit/fs/fuse/kernel_fixture.h"

static void test_not_listed(void **state)
{
    struct fuse_entry_out e;
    g_autofree char *names = k_list(k, 1);
    assert_string_equal(names, "");
    assert_int_equal(k_lookup(k, 1, ".state", &e), 0);
    assert_true(S_ISDIR(e.attr.mode));
    g_autofree char *in_state = k_list(k, e.nodeid);
    assert_string_equal(in_state, "errors events file link set settled");
    assert_int_equal(k_lookup(k, e.nodeid, "none", NULL), ENOENT);
    assert_int_equal(k_mkdir(k, e.nodeid, "x", &e), EPERM);
    assert_int_equal(k_mkdir(k, 1, ".state", &e), EPERM);
    assert_int_equal(k_unlink(k, 1, ".state"), EPERM);
}

static void test_files(void **state)
{
    struct fuse_entry_out e;
    uint64_t fh;
    g_autofree char *text = sh_cat(k, "/.state/dir/file");
    assert_string_equal(text, "/.state/dir/file\n");
    uint64_t dir = k_walk(k, "/.state/dir");
    assert_int_equal(k_lookup(k, dir, "file", &e), 0);
    assert_int_equal(e.attr.mode, S_IFREG | 0444);
    assert_int_equal(e.entry_valid, 0);
    assert_int_equal(k_open(k, e.nodeid, O_WRONLY, &fh), EACCES);
    assert_int_equal(k_lookup(k, dir, "link", &e), 0);
    assert_true(S_ISLNK(e.attr.mode));
    g_autofree struct answer *a = kernel_wait(k, kernel_send(k, FUSE_READLINK, e.nodeid, NULL, 0, NULL, 0));
    assert_int_equal(a->len, 7);
    assert_memory_equal(a->body, "/target", 7);
    /* another caller gets its own inode, with the same st_ino */
    g_autofree struct answer *other = kernel_wait(k, kernel_send_as(k, 4000001, FUSE_LOOKUP, dir, "link", 5, NULL, 0));
    const struct fuse_entry_out *again = (const void *)other->body;
    assert_int_not_equal(again->nodeid, e.nodeid);
    assert_int_equal(again->attr.ino, e.attr.ino);
    assert_int_equal(k_walk(k, "/.state/dir"), dir);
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

static void test_write(void **state)
{
    uint64_t ino = k_walk(k, "/.state/set"), fh;
    assert_int_equal(k_open(k, ino, O_WRONLY | O_TRUNC, &fh), 0);
    assert_int_equal(k_write(k, ino, fh, "stop", 0), 4);
    const struct fuse_write_in in = {.fh = fh, .offset = 4, .size = 4};
    uint64_t unique = kernel_send(k, FUSE_WRITE, ino, &in, sizeof in, "ped\n", 4);
    struct state_question *q = next_question();
    assert_int_equal(q->query, STATE_WRITE);
    assert_string_equal(q->value->data, "stopped\n");
    assert_false(kernel_has(k, unique));
    state_answer_done(q);
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, 0);
    assert_int_equal(((struct fuse_write_out *)a->body)->size, 4);
    /* without a newline: at the close, where the error shows */
    assert_int_equal(k_write(k, ino, fh, "x", 0), 1);
    const struct fuse_flush_in flush = {.fh = fh};
    unique = kernel_send(k, FUSE_FLUSH, ino, &flush, sizeof flush, NULL, 0);
    q = next_question();
    assert_string_equal(q->value->data, "x");
    state_answer_error(q, EINVAL);
    g_autofree struct answer *b = kernel_wait(k, unique);
    assert_int_equal(b->err, EINVAL);
    assert_int_equal(k_flush(k, ino, fh), 0);
    k_release(k, ino, fh);
}

static uint64_t send_read_as(pid_t caller, uint64_t ino, uint64_t fh)
{
    const struct fuse_read_in in = {.fh = fh, .size = 100, .lock_owner = 1};
    return kernel_send_as(k, caller, FUSE_READ, ino, &in, sizeof in, NULL, 0);
}

static uint64_t send_read(uint64_t ino, uint64_t fh)
{
    return send_read_as(getpid(), ino, fh);
}

static void send_interrupt(uint64_t unique)
{
    const struct fuse_interrupt_in in = {.unique = unique};
    kernel_send(k, FUSE_INTERRUPT, 0, &in, sizeof in, NULL, 0);
}

static void ignore_signal(int number)
{
}

/* Starts a process that is stopped, so that the signal stays pending. With signal 0, nothing is pending. */
static pid_t start_with_pending(int number)
{
    pid_t child = fork();
    if (child == 0) {
        signal(SIGCHLD, ignore_signal);
        signal(SIGINT, ignore_signal);
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        raise(SIGSTOP);
        _exit(0);
    }
    assert_int_equal(waitpid(child, NULL, WUNTRACED), child);
    assert_int_equal(kill(child, number), 0);
    return child;
}

static void end_process(pid_t child)
{
    kill(child, SIGKILL);
    waitpid(child, NULL, 0);
}

/* Interrupted: EINTR at once. The late answer goes to nobody; others are not concerned. */
static void test_interrupted(void **state)
{
    uint64_t ino = k_walk(k, "/.state/parked"), fh;
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    pid_t caller = start_with_pending(SIGINT);
    uint64_t first = send_read_as(caller, ino, fh), second = send_read(ino, fh);
    struct state_question *a = next_question(), *b = next_question();
    send_interrupt(first);
    g_autofree struct answer *interrupted = kernel_wait(k, first);
    end_process(caller);
    assert_int_equal(interrupted->err, EINTR);
    k_release(k, ino, fh);
    state_answer_bytes(a, "late", 4);
    state_answer_bytes(b, "right", 5);
    g_autofree struct answer *right = kernel_wait(k, second);
    assert_int_equal(right->err, 0);
    assert_memory_equal(right->body, "right", 5);
}

/* The end of the mount answers what is parked; the policy's answer comes later still (teardown). */
static void test_parked_at_the_end(void **state)
{
    uint64_t ino = k_walk(k, "/.state/parked"), fh;
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    send_read(ino, fh);
    kernel_sync(k);
}

/* ---- sizes ---- */

static uint64_t send_getattr(uint64_t ino, uint64_t fh)
{
    const struct fuse_getattr_in in = {.getattr_flags = fh ? FUSE_GETATTR_FH : 0, .fh = fh};
    return kernel_send(k, FUSE_GETATTR, ino, &in, sizeof in, NULL, 0);
}

static uint64_t size_in(uint64_t unique)
{
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, 0);
    return ((struct fuse_attr_out *)a->body)->attr.size;
}

static void answer_next(const char *text, bool for_size)
{
    struct state_question *q = next_question();
    assert_int_equal(q->query, STATE_READ);
    assert_int_equal(q->for_size, for_size);
    state_answer_bytes(q, text, strlen(text));
}

/* As the kernel opens a file: with a GETATTR for the permissions, which finds `text`. */
static uint64_t open_parked(const char *text, uint64_t *ret_fh)
{
    uint64_t ino = k_walk(k, "/.state/parked"), unique = send_getattr(ino, 0);
    answer_next(text, true);
    assert_int_equal(size_in(unique), strlen(text));
    assert_int_equal(k_open(k, ino, O_RDONLY, ret_fh), 0);
    return ino;
}

static void assert_read(uint64_t unique, const char *text)
{
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, 0);
    assert_int_equal(a->len, strlen(text));
    assert_memory_equal(a->body, text, a->len);
}

static void assert_read_asks(uint64_t ino, uint64_t fh)
{
    uint64_t unique = send_read(ino, fh);
    answer_next("present\n", false);
    assert_read(unique, "present\n");
    assert_int_equal(size_in(send_getattr(ino, 0)), 8);
}

/* A question that is not expected stays parked, and fails the wait. */
static void test_one_read_reuses_the_stat(void **state)
{
    uint64_t fh, other_fh, ino = open_parked("yes\n", &fh);
    assert_int_equal(size_in(send_getattr(ino, 0)), 4);
    uint64_t other = open_parked("no: why\n", &other_fh);
    assert_read(send_read(ino, fh), "yes\n");
    assert_read(send_read(other, other_fh), "no: why\n");
    g_free(sh_cat(k, "/.state/settled"));
    assert_int_equal(size_in(send_getattr(ino, 0)), 4); /* tar's last look */
    assert_read_asks(other, other_fh);
    assert_read_asks(other, other_fh);
    k_release(k, ino, fh);
    uint64_t unique = send_getattr(ino, 0); /* without a lookup, as through a bind mount */
    answer_next("", true);
    assert_int_equal(size_in(unique), 0);
}

static void test_no_reuse_across_changes(void **state)
{
    struct fuse_entry_out e;
    uint64_t fh, set_fh, ino = open_parked("old\n", &fh);
    assert_int_equal(k_mkdir(k, 1, "d", &e), 0);
    assert_read_asks(ino, fh);

    ino = open_parked("old\n", &fh);
    g_free(sh_cat(k, "/.state/settled"));
    assert_read_asks(ino, fh);

    ino = open_parked("old\n", &fh);
    uint64_t set = k_walk(k, "/.state/set");
    assert_int_equal(k_open(k, set, O_WRONLY, &set_fh), 0);
    const struct fuse_write_in in = {.fh = set_fh, .size = 2};
    uint64_t unique = kernel_send(k, FUSE_WRITE, set, &in, sizeof in, "x\n", 2);
    state_answer_done(next_question());
    g_free(kernel_wait(k, unique));
    assert_read_asks(ino, fh);

    ino = k_walk(k, "/.state/parked"); /* a change while the stat waits */
    unique = send_getattr(ino, 0);
    struct state_question *q = next_question();
    assert_int_equal(k_mkdir(k, 1, "e", &e), 0);
    state_answer_bytes(q, "old\n", 4);
    assert_int_equal(size_in(unique), 4);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_read_asks(ino, fh);
}

static void test_tail_reads_one_value_twice(void **state)
{
    char buf[4];
    uint64_t fh, ino = open_parked("old\n", &fh);
    assert_int_equal(size_in(send_getattr(ino, fh)), 4);
    assert_int_equal(k_read(k, ino, fh, buf, 4, 0), 4);
    assert_int_equal(k_read(k, ino, fh, buf, 4, 0), 4);
    assert_read_asks(ino, fh);
    ino = open_parked("old\n", &fh); /* a reader that has passed the end starts anew */
    assert_int_equal(size_in(send_getattr(ino, fh)), 4);
    assert_read(send_read(ino, fh), "old\n");
    assert_read_asks(ino, fh);
}

static void test_size_without_content(void **state)
{
    struct fuse_entry_out e;
    uint64_t fh;
    assert_int_equal(k_lookup(k, k_walk(k, "/.state"), "parked", &e), 0);
    assert_int_equal(e.attr.size, 4096);
    assert_int_equal(e.attr_valid + e.attr_valid_nsec, 0);
    uint64_t ino = e.nodeid, unique = send_getattr(ino, 0);
    state_answer_error(next_question(), ETIMEDOUT);
    assert_int_equal(size_in(unique), 4096);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_int_equal(size_in(send_getattr(ino, 0)), 4096);
    assert_read_asks(ino, fh);

    unique = send_getattr(k_walk(k, "/.state/parked"), 0);
    state_answer_error(next_question(), ENOENT);
    g_autofree struct answer *gone = kernel_wait(k, unique);
    assert_int_equal(gone->err, ENOENT);

    gen_t busy = settle_hold_now(k->settle);
    assert_int_equal(size_in(send_getattr(k_walk(k, "/.state/settled"), 0)), 4096);
    settle_release(k->settle, busy);

    ino = k_walk(k, "/.state/set");
    assert_int_equal(k_open(k, ino, O_WRONLY, &fh), 0);
    assert_int_equal(size_in(send_getattr(ino, 0)), 4096);
}

static void test_stat_interrupted(void **state)
{
    const struct fuse_getattr_in in = {0};
    pid_t caller = start_with_pending(SIGINT);
    uint64_t ino = k_walk(k, "/.state/parked");
    uint64_t unique = kernel_send_as(k, caller, FUSE_GETATTR, ino, &in, sizeof in, NULL, 0);
    struct state_question *q = next_question();
    assert_int_equal(size_in(send_getattr(k_walk(k, "/.state/link"), 0)), strlen("/target"));
    send_interrupt(unique);
    assert_int_equal(size_in(unique), 4096);
    end_process(caller);
    state_answer_bytes(q, "", 0);
    uint64_t fh;
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    unique = send_getattr(ino, 0);
    answer_next("yes\n", true);
    assert_int_equal(size_in(unique), 4);
}

/* Interrupts the request, answers it afterwards, and returns the reply. */
static struct answer *interrupt_and_answer(uint64_t unique)
{
    struct state_question *q = next_question();
    send_interrupt(unique);
    kernel_sync(k);
    if (q->query == STATE_LOOKUP)
        state_answer_kind(q, STATE_FILE);
    else
        state_answer_bytes(q, "yes\n", 4);
    return kernel_wait(k, unique);
}

static void check_requests_with_signal(int number, int expected)
{
    pid_t caller = start_with_pending(number);
    uint64_t state = k_walk(k, "/.state"), file = k_walk(k, "/.state/parked"), fh;
    g_autofree struct answer *lookup =
            interrupt_and_answer(kernel_send_as(k, caller, FUSE_LOOKUP, state, "slow", 5, NULL, 0));
    assert_int_equal(lookup->err, expected);

    const struct fuse_getattr_in stat_in = {0};
    g_autofree struct answer *stat =
            interrupt_and_answer(kernel_send_as(k, caller, FUSE_GETATTR, file, &stat_in, sizeof stat_in, NULL, 0));
    assert_int_equal(stat->err, 0);
    assert_int_equal(((struct fuse_attr_out *)stat->body)->attr.size, expected == 0 ? 4 : 4096);

    g_free(sh_cat(k, "/.state/settled")); /* The read must not reuse the result of the stat. */
    assert_int_equal(k_open(k, file, O_RDONLY, &fh), 0);
    g_autofree struct answer *read = interrupt_and_answer(send_read_as(caller, file, fh));
    assert_int_equal(read->err, expected);
    k_release(k, file, fh);
    end_process(caller);
}

static void test_questions_outlast_sigchld(void **state)
{
    check_requests_with_signal(SIGCHLD, 0);
    check_requests_with_signal(0, 0); /* Another thread of the caller has taken the signal. */
    check_requests_with_signal(SIGINT, EINTR);
}

/* Only a read for the page cache has no lock owner. */
static void test_page_is_not_cut_off(void **state)
{
    uint64_t fh, ino = open_parked("9\n", &fh);
    g_free(sh_cat(k, "/.state/settled"));
    const struct fuse_read_in in = {.fh = fh, .size = 4096};
    uint64_t unique = kernel_send(k, FUSE_READ, ino, &in, sizeof in, NULL, 0);
    answer_next("100\n", false);
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, ESTALE);
    assert_last_error(k, "has grown");
}

/* ---- settled ---- */

static void test_settled(void **state)
{
    uint64_t ino = k_walk(k, "/.state/settled"), fh;
    struct fuse_entry_out e;
    g_autofree char *now = sh_cat(k, "/.state/settled");
    assert_string_equal(now, "0\n");
    assert_int_equal(k_mkdir(k, 1, "d", &e), 0);
    gen_t before = settle_hold_now(k->settle);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    gen_t after = settle_hold_now(k->settle); /* not waited for */
    uint64_t unique = send_read(ino, fh);
    kernel_sync(k);
    kernel_pump(k, 20);
    assert_false(kernel_has(k, unique));
    settle_release(k->settle, before);
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, 0);
    assert_int_equal(a->len, 2);
    assert_memory_equal(a->body, "1\n", 2);
    char buf[10];
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 2), 0);
    k_release(k, ino, fh);
    settle_release(k->settle, after);
}

static void test_settled_interrupted(void **state)
{
    uint64_t ino = k_walk(k, "/.state/settled"), fh;
    gen_t before = settle_hold_now(k->settle);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    uint64_t first = send_read(ino, fh), second = send_read(ino, fh);
    send_interrupt(first);
    g_autofree struct answer *a = kernel_wait(k, first);
    assert_int_equal(a->err, EINTR);
    assert_false(kernel_has(k, second));
    settle_release(k->settle, before);
    g_autofree struct answer *b = kernel_wait(k, second);
    assert_int_equal(b->err, 0);
    k_release(k, ino, fh);
}

/* It waits for a change that is on its way to the store. */
static void test_settled_waits_for_changes(void **state)
{
    uint64_t ino = k_walk(k, "/.state/settled"), fh;
    k->hold = true;
    const struct fuse_mkdir_in in = {.mode = 0755};
    uint64_t change = kernel_send(k, FUSE_MKDIR, 1, &in, sizeof in, "d", 2);
    kernel_sync(k);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    uint64_t read = send_read(ino, fh);
    kernel_sync(k);
    kernel_pump(k, 20);
    assert_false(kernel_has(k, read) || kernel_has(k, change));
    k->hold = false;
    g_free(kernel_wait(k, change));
    g_autofree struct answer *a = kernel_wait(k, read);
    assert_memory_equal(a->body, "1\n", 2);
    k_release(k, ino, fh);
}

static void test_settled_at_the_end(void **state)
{
    uint64_t ino = k_walk(k, "/.state/settled"), fh;
    gen_t gen = settle_hold_now(k->settle);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    uint64_t unique = send_read(ino, fh);
    kernel_sync(k);
    assert_false(kernel_has(k, unique));
    mount_stop(k->mount); /* the end comes first, the barrier later */
    g_autofree struct answer *a = kernel_wait(k, unique);
    assert_int_equal(a->err, ESHUTDOWN);
    settle_release(k->settle, gen);
}

static void test_sensitive_file_mode(void **state)
{
    struct fuse_attr_out a;
    assert_int_equal(k_getattr(k, k_walk(k, "/.state/dir/dir/file"), &a), 0);
    assert_int_equal(a.attr.mode, S_IFREG | 0400);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(test_sensitive_file_mode),
            TEST(test_not_listed),
            TEST(test_files),
            TEST(test_write),
            TEST(test_interrupted),
            TEST(test_parked_at_the_end),
            TEST(test_one_read_reuses_the_stat),
            TEST(test_no_reuse_across_changes),
            TEST(test_tail_reads_one_value_twice),
            TEST(test_size_without_content),
            TEST(test_stat_interrupted),
            TEST(test_page_is_not_cut_off),
            TEST(test_questions_outlast_sigchld),
            TEST(test_settled),
            TEST(test_settled_interrupted),
            TEST(test_settled_waits_for_changes),
            TEST(test_settled_at_the_end),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
