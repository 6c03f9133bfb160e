#include "fs/fuse/callers/proc_files.h"

#include <glib.h>
#include <pthread.h>
#include <string.h>
#include <time.h>
#include "fs/base/requester.h"

char *proc_read(pid_t pid, const char *file, size_t *ret_len)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/%s", pid, file);
    char *text = NULL;
    return pid > 0 && g_file_get_contents(path, &text, ret_len, NULL) ? text : NULL;
}

pid_t proc_id_after(const char *text, const char *key)
{
    const char *line = text ? strstr(text, key) : NULL;
    return line ? (pid_t)MAX(g_ascii_strtoll(line + strlen(key), NULL, 10), 0) : 0;
}

/* Before a process closes its files, an exit takes its memory away, and execve(2) gives it new memory without code. */
enum process_phase proc_phase(pid_t pid)
{
    static const char key[] = "\nVmExe:";
    g_autofree char *status = proc_read(pid, "status", NULL);
    if (!status)
        return PHASE_UNKNOWN;
    const char *code_size = strstr(status, key);
    if (!code_size)
        return PHASE_EXIT;
    return g_ascii_strtoull(code_size + strlen(key), NULL, 10) == 0 ? PHASE_EXEC : PHASE_RUNNING;
}

struct stat_read {
    pid_t pid;
    char *text;
};

static void stat_read_clear(void *reading)
{
    g_free(((struct stat_read *)reading)->text);
}

static void *read_stat(void *reading)
{
    struct stat_read *r = reading;
    r->text = proc_read(r->pid, "stat", NULL);
    g_atomic_rc_box_release_full(r, stat_read_clear);
    return NULL;
}

/* The process can still enter execve(2) after the check, so another thread reads, and is left behind if it blocks. */
char *proc_try_read_stat(pid_t pid)
{
    if (requester_current()->is_closing || proc_phase(pid) != PHASE_RUNNING)
        return NULL;
    struct stat_read *r = g_atomic_rc_box_new0(struct stat_read);
    struct timespec deadline;
    pthread_t thread;
    char *text = NULL;
    r->pid = pid;
    clock_gettime(CLOCK_REALTIME, &deadline);
    deadline.tv_sec++;
    if (pthread_create(&thread, NULL, read_stat, g_atomic_rc_box_acquire(r)) != 0)
        g_atomic_rc_box_release(r);
    else if (pthread_timedjoin_np(thread, NULL, &deadline) == 0)
        text = g_steal_pointer(&r->text);
    else
        pthread_detach(thread);
    g_atomic_rc_box_release_full(r, stat_read_clear);
    return text;
}
