/* The tests run twice: with pidfds, and then without the system calls that Linux 4.18 lacks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <sys/wait.h>
#include "fs/base/process_watch.h"
#include "tests/fixture/old_kernel.h"

#define PATIENCE_MS 20000

static bool has_pidfds = true;

static int lose_pidfds(void **state)
{
    has_pidfds = false;
    return old_kernel_begin() ? 0 : -1;
}

struct child {
    pthread_mutex_t held_by_main;
    int ready;
};

/* The kernel releases a robust mutex when its thread ends. GCC 14's AddressSanitizer cannot join the main thread. */
static void *outlive_main(void *arg)
{
    struct child *c = arg;
    if (pthread_mutex_lock(&c->held_by_main) != EOWNERDEAD)
        _exit(1);
    close(c->ready);
    for (;;)
        pause();
    return NULL;
}

/* Returns a process whose main thread has ended while another one lives. Its name looks like the fields of a zombie. */
static pid_t start_half_dead(void)
{
    int fds[2];
    char byte;
    assert_int_equal(pipe(fds), 0);
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        static struct child c;
        pthread_t other;
        pthread_mutexattr_t robust;
        pthread_mutexattr_init(&robust);
        pthread_mutexattr_setrobust(&robust, PTHREAD_MUTEX_ROBUST);
        pthread_mutex_init(&c.held_by_main, &robust);
        pthread_mutex_lock(&c.held_by_main);
        c.ready = fds[1];
        prctl(PR_SET_NAME, "a) Z 1 1");
        alarm(2 * PATIENCE_MS / 1000);
        pthread_create(&other, NULL, outlive_main, &c);
        syscall(SYS_exit, 0);
        __builtin_unreachable();
    }
    close(fds[1]);
    assert_int_equal(read(fds[0], &byte, 1), 0);
    close(fds[0]);
    return pid;
}

static void ends_with_its_last_thread(void **state)
{
    struct process_watch watch;
    pid_t pid = start_half_dead();
    assert_int_equal(process_watch_open(pid, &watch), 0);
    assert_int_equal(watch.is_pidfd, has_pidfds);
    assert_false(process_watch_wait(&watch, 30));

    kill(pid, SIGKILL);
    assert_true(process_watch_wait(&watch, PATIENCE_MS));
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    assert_true(process_watch_wait(&watch, 0));
    process_watch_close(&watch);
    assert_int_equal(process_watch_open(pid, &watch), -ESRCH);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(ends_with_its_last_thread),
            {.name = "ends_with_its_last_thread_on_an_old_kernel",
                    .test_func = ends_with_its_last_thread,
                    .setup_func = lose_pidfds},
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
