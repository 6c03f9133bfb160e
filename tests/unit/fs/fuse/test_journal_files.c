/* The journals as files of `.state`: reading, overruns and poll. */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <string.h>
#include "tests/unit/fs/fuse/kernel_fixture.h"

static void lines(int from, int to)
{
    for (int i = from; i < to; i++)
        journal_line(k->events, "line %04d", i); /* 10 bytes */
}

static void test_journal(void **state)
{
    struct fuse_attr_out a, b;
    char buf[5000];
    uint64_t fh;
    lines(0, 10);
    uint64_t ino = k_walk(k, "/.state/events");
    assert_int_equal(k_getattr(k, ino, &a), 0);
    assert_int_equal(a.attr.size, 100);
    assert_int_equal(a.attr_valid, 0);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 0), 100);
    assert_memory_equal(buf, "line 0000\nline 0001\n", 20);
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 100), 0);
    lines(10, 12);
    assert_int_equal(k_getattr(k, ino, &b), 0);
    assert_int_equal(b.attr.size, 120);
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 100), 20); /* tail -f */
    assert_memory_equal(buf, "line 0010\nline 0011\n", 20);
    assert_int_equal(k_read(k, ino, fh, buf, 10, 50), 10); /* tail -n, from the end */
    assert_memory_equal(buf, "line 0005\n", 10);
    assert_int_equal(k_read(k, ino, fh, buf, 4, 115), 4);
    assert_memory_equal(buf, "0011", 4);
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 1000), 0);
    assert_int_equal(k_read(k, ino, fh, buf, 10, 0), 10);
    assert_memory_equal(buf, "line 0000\n", 10);
    k_release(k, ino, fh);
}

/* The journal holds 4,096 bytes here: older lines go, and readers are told. */
static void test_journal_overrun(void **state)
{
    struct fuse_attr_out a;
    char buf[5000];
    uint64_t fh, late_fh;
    lines(0, 100);
    uint64_t ino = k_walk(k, "/.state/events");
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_int_equal(k_read(k, ino, fh, buf, 100, 0), 100);
    lines(100, 1000);
    ssize_t n = k_read(k, ino, fh, buf, sizeof buf, 100);
    assert_memory_equal(buf, "lost 581\nline 0591\n", 19); /* 409 are kept, 10 had been read */
    assert_int_equal(n, 9 + 4090);
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 100 + (uint64_t)n), 0);
    /* to whom has it open it only grows; a later opener sees what there is */
    assert_int_equal(k_getattr(k, ino, &a), 0);
    assert_int_equal(a.attr.size, 10000);
    uint64_t late = k_walk(k, "/.state/events");
    assert_int_not_equal(late, ino);
    uint64_t shown = a.attr.ino;
    assert_int_equal(k_getattr(k, late, &a), 0);
    assert_int_equal(a.attr.ino, shown); /* tail -F does not take it for another file */
    assert_int_equal(a.attr.size, 9 + 4090);
    assert_int_equal(k_open(k, late, O_RDONLY, &late_fh), 0);
    assert_int_equal(k_read(k, late, late_fh, buf, sizeof buf, 0), 9 + 4090);
    assert_memory_equal(buf, "lost 591\nline 0591\n", 19);
    assert_int_equal(k_read(k, late, late_fh, buf, 10, 9 + 4080), 10);
    assert_memory_equal(buf, "line 0999\n", 10);
    k_release(k, ino, fh);
    k_release(k, late, late_fh);
}

static unsigned send_poll(uint64_t ino, uint64_t fh, uint64_t kh)
{
    const struct fuse_poll_in in = {.fh = fh, .kh = kh, .flags = FUSE_POLL_SCHEDULE_NOTIFY, .events = POLLIN};
    g_autofree struct answer *a = kernel_wait(k, kernel_send(k, FUSE_POLL, ino, &in, sizeof in, NULL, 0));
    assert_int_equal(a->err, 0);
    return ((struct fuse_poll_out *)a->body)->revents;
}

static void test_poll(void **state)
{
    char buf[100];
    uint64_t ino = k_walk(k, "/.state/events"), fh, other;
    lines(0, 1);
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_true(send_poll(ino, fh, 7) & POLLIN);
    assert_int_equal(k_read(k, ino, fh, buf, sizeof buf, 0), 10);
    assert_int_equal(send_poll(ino, fh, 8), 0);
    kernel_forget_notices(k);
    lines(1, 2);
    struct notice_seen n = kernel_notice(k);
    assert_int_equal(n.code, FUSE_NOTIFY_POLL);
    assert_int_equal(n.ino, 8);
    assert_true(send_poll(ino, fh, 9) & POLLIN);
    k_release(k, ino, fh);
    /* who has closed it, ready or not, is woken no more */
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_true(k_read(k, ino, fh, buf, sizeof buf, 0) > 0);
    assert_int_equal(send_poll(ino, fh, 10), 0);
    assert_int_equal(k_open(k, ino, O_RDONLY, &other), 0);
    assert_true(k_read(k, ino, other, buf, sizeof buf, 0) > 0);
    assert_int_equal(send_poll(ino, other, 11), 0);
    k_release(k, ino, fh);
    kernel_forget_notices(k);
    lines(2, 3);
    n = kernel_notice(k);
    assert_int_equal(n.code, FUSE_NOTIFY_POLL);
    assert_int_equal(n.ino, 11);
    k_release(k, ino, other);
    /* anything else is ready as it is */
    other_create(k, "/f", "x");
    ino = k_walk(k, "/f");
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    assert_true(send_poll(ino, fh, 12) & POLLIN);
    k_release(k, ino, fh);
}

static void test_errors_name_no_lines(void **state)
{
    struct fuse_entry_out e;
    uint64_t fh;
    assert_int_equal(k_mkdir(k, 1, "two\nlines \033[31m", &e), EINVAL);
    assert_last_error(k, "EINVAL /two\\x0alines \\x1b[31m: ");
    uint64_t ino = k_walk(k, "/.state/errors");
    assert_int_equal(k_open(k, ino, O_RDONLY, &fh), 0);
    char buf[1000];
    ssize_t n = k_read(k, ino, fh, buf, sizeof buf, 0);
    assert_true(n > 0 && buf[n - 1] == '\n' && memchr(buf, '\n', (size_t)n) == buf + n - 1);
    k_release(k, ino, fh);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            TEST(test_journal),
            TEST(test_journal_overrun),
            TEST(test_poll),
            TEST(test_errors_name_no_lines),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
