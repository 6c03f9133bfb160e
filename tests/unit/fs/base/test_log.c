/* The lasting log: nothing is lost without a word, and nobody waits for it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <glib.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/log.h"

#define THREADS 4
#define LINES 1000

static void *log_many(void *level)
{
    for (int i = 0; i < LINES; i++)
        log_line(GPOINTER_TO_INT(level), "line\n%d", i);
    return NULL;
}

/* Puts `fd` in the place of stderr, and returns what was there. */
static int replace_stderr(int fd)
{
    int before = dup(STDERR_FILENO);
    assert_true(dup2(fd, STDERR_FILENO) == STDERR_FILENO);
    close(fd);
    return before;
}

static void test_flood_is_counted(void **state)
{
    g_autofree char *path = NULL, *text = NULL;
    int before = replace_stderr(g_file_open_tmp("log.XXXXXX", &path, NULL));
    pthread_t threads[THREADS];
    assert_int_equal(log_begin(false), 0);
    for (int i = 0; i < THREADS; i++)
        pthread_create(&threads[i], NULL, log_many, GINT_TO_POINTER(i ? LOG_LEVEL_INFO : LOG_LEVEL_NOTICE));
    for (int i = 0; i < THREADS; i++)
        pthread_join(threads[i], NULL);
    log_end();
    replace_stderr(before);
    assert_true(g_file_get_contents(path, &text, NULL, NULL));
    unlink(path);
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    int notices = 0, infos = 0, left_out = 0, n;
    for (char **line = lines; **line; line++)
        if (sscanf(*line, "kafkafs: notice: line\\x0a%d", &n) == 1)
            assert_int_equal(n, notices++); /* in order, and every one */
        else if (sscanf(*line, "kafkafs: info: %d similar messages were suppressed", &n) == 1)
            left_out += n;
        else
            infos += g_str_has_prefix(*line, "kafkafs: info: line\\x0a");
    assert_int_equal(notices, LINES);
    assert_in_range(infos, 1, LINES);
    assert_int_equal(infos + left_out, (THREADS - 1) * LINES);
}

/* In a process of its own, since the thread of the log still waits at its end. */
static void test_nobody_reads(void **state)
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        int fds[2];
        if (pipe(fds) == 0 && dup2(fds[1], STDERR_FILENO) > 0 && log_begin(false) == 0)
            for (int i = 0; i < 20; i++)
                log_many(GINT_TO_POINTER(LOG_LEVEL_NOTICE));
        log_end();
        _exit(0);
    }
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_flood_is_counted), cmocka_unit_test(test_nobody_reads)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
