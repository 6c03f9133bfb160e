#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <fcntl.h>
#include <sys/wait.h>
#include "fs/base/descriptors.h"
#include "tests/fixture/old_kernel.h"

enum { KEPT = 70, FIRST = 71, HIGH = 900 };

static bool is_open(int fd)
{
    return fcntl(fd, F_GETFD) >= 0;
}

static bool closes_here(void)
{
    descriptors_close_from(FIRST);
    return is_open(KEPT) && !is_open(FIRST) && !is_open(HIGH);
}

static bool closes_in_child(void)
{
    const char *argv[] = {"sh", "-c", "cd /proc/self/fd && test -e 70 && test ! -e 71 && test ! -e 900", NULL};
    posix_spawn_file_actions_t actions;
    pid_t pid;
    int status;
    posix_spawn_file_actions_init(&actions);
    descriptors_close_in_child(&actions, FIRST);
    if (posix_spawn(&pid, "/bin/sh", &actions, NULL, (char **)argv, environ) != 0)
        return false;
    return waitpid(pid, &status, 0) == pid && status == 0 && is_open(FIRST);
}

static void expect_on_each_kernel(bool (*works)(void))
{
    for (int old = 0; old <= 1; old++) {
        int status;
        pid_t pid = fork();
        if (pid == 0) {
            bool opened = dup2(1, KEPT) >= 0 && dup2(1, FIRST) >= 0 && dup2(1, HIGH) >= 0;
            _exit(opened && (!old || old_kernel_begin()) && works() ? 0 : 1);
        }
        assert_int_equal(waitpid(pid, &status, 0), pid);
        if (status != 0)
            fail_msg("on the %s kernel", old ? "old" : "current");
    }
}

static void in_this_process(void **state)
{
    expect_on_each_kernel(closes_here);
}

static void in_a_spawned_process(void **state)
{
    expect_on_each_kernel(closes_in_child);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(in_this_process), cmocka_unit_test(in_a_spawned_process)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
