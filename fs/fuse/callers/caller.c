#include "fs/fuse/callers/caller.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>
#include "fs/base/process_watch.h"
#include "fs/fuse/callers/proc_files.h"
#include "fs/fuse/callers/programs.h"

#ifndef PIDFD_THREAD
#define PIDFD_THREAD O_EXCL /* Linux 6.9 */
#endif

/* After `unshare -pf` without `--mount-proc`, /proc belongs to an outer PID namespace. NSpid then has several ids. */
static void *proc_is_outer(void *unused)
{
    g_autofree char *status = NULL;
    return GINT_TO_POINTER(g_file_get_contents("/proc/self/status", &status, NULL, NULL) &&
                           g_regex_match_simple("^NSpid:\\t\\d+\\t", status, G_REGEX_MULTILINE, 0));
}

/* The id that /proc has for a thread that FUSE names; 0: unknown. */
static pid_t proc_pid(pid_t pid)
{
    static GOnce outer = G_ONCE_INIT;
    if (!g_once(&outer, proc_is_outer, NULL))
        return pid;
    int fd = process_pidfd(pid, 0);
    if (fd < 0)
        fd = process_pidfd(pid, PIDFD_THREAD);
    if (fd < 0)
        return 0;
    g_autofree char *path = g_strdup_printf("/proc/self/fdinfo/%d", fd);
    g_autofree char *info = NULL;
    g_file_get_contents(path, &info, NULL, NULL);
    close(fd);
    return proc_id_after(info, "\nPid:");
}

pid_t process_proc_id(pid_t pid)
{
    return proc_pid(pid);
}

static pid_t caller_pid(fuse_req_t req)
{
    return proc_pid(fuse_req_ctx(req)->pid);
}

static uint64_t signals_after(const char *status, const char *key)
{
    const char *line = status ? strstr(status, key) : NULL;
    return line ? g_ascii_strtoull(line + strlen(key), NULL, 16) : 0;
}

#define SIGNAL_BIT(signal) (UINT64_C(1) << ((signal) - 1))
#define NEWS_SIGNALS (SIGNAL_BIT(SIGCHLD) | SIGNAL_BIT(SIGURG) | SIGNAL_BIT(SIGWINCH))

static uint64_t pending_signals(const char *status)
{
    return signals_after(status, "\nSigPnd:") | signals_after(status, "\nShdPnd:");
}

bool caller_has_signal(fuse_req_t req)
{
    g_autofree char *status = proc_read(caller_pid(req), "status", NULL);
    uint64_t harmless = NEWS_SIGNALS | signals_after(status, "\nSigBlk:");
    return !status || (pending_signals(status) & ~harmless) != 0;
}

/* The signals in `also` count even if the process handles them. */
static bool has_ending_signal(pid_t pid, uint64_t also, bool otherwise)
{
    const uint64_t job_control =
            SIGNAL_BIT(SIGCONT) | SIGNAL_BIT(SIGSTOP) | SIGNAL_BIT(SIGTSTP) | SIGNAL_BIT(SIGTTIN) | SIGNAL_BIT(SIGTTOU);
    g_autofree char *status = proc_read(proc_pid(pid), "status", NULL);
    if (!status)
        return otherwise;
    uint64_t handled = signals_after(status, "\nSigCgt:") | signals_after(status, "\nSigBlk:");
    uint64_t fatal = ~(handled | NEWS_SIGNALS | job_control);
    return (pending_signals(status) & ~signals_after(status, "\nSigIgn:") & (fatal | also)) != 0;
}

bool process_is_told_to_end(pid_t pid, bool otherwise)
{
    const uint64_t requests_to_end =
            SIGNAL_BIT(SIGHUP) | SIGNAL_BIT(SIGINT) | SIGNAL_BIT(SIGQUIT) | SIGNAL_BIT(SIGTERM);
    return has_ending_signal(pid, requests_to_end, otherwise);
}

bool process_has_fatal_signal(pid_t pid)
{
    return has_ending_signal(pid, 0, /* otherwise= */ false);
}

/* Fields of /proc/PID/stat, counted behind the name (proc(5): 5, 8, 9, 22 and 52). */
enum {
    STAT_GROUP = 5 - 3,
    STAT_FOREGROUND = 8 - 3,
    STAT_FLAGS = 9 - 3,
    STAT_STARTED = 22 - 3,
    STAT_EXIT_CODE = 52 - 3
};

static GStrv stat_fields(pid_t pid)
{
    g_autofree char *text = proc_read(pid, "stat", NULL);
    const char *name_end = text ? strrchr(text, ')') : NULL; /* the name may hold anything */
    if (!name_end || name_end[1] == '\0')
        return NULL;
    g_auto(GStrv) fields = g_strsplit(name_end + 2, " ", -1);
    return g_strv_length(fields) > STAT_EXIT_CODE ? g_steal_pointer(&fields) : NULL;
}

bool process_is_in_foreground(pid_t pid, pid_t session)
{
    if (pid <= 0 || getsid(pid) != session)
        return false;
    g_auto(GStrv) fields = stat_fields(proc_pid(pid));
    return fields && strcmp(fields[STAT_GROUP], fields[STAT_FOREGROUND]) == 0;
}

bool caller_is_killed(fuse_req_t req)
{
    if (proc_phase(caller_pid(req)) != PHASE_EXIT)
        return false;
    g_auto(GStrv) fields = stat_fields(caller_pid(req));
    if (!fields)
        return false;
    /* PF_SIGNALED is set in the other threads of a process that exits by itself too; its exit code is no signal. */
    return (strtoul(fields[STAT_FLAGS], NULL, 10) & 0x400) && (strtoul(fields[STAT_EXIT_CODE], NULL, 10) & 0x7f);
}

bool caller_is(fuse_req_t req, pid_t thread)
{
    pid_t pid = fuse_req_ctx(req)->pid;
    if (pid == thread)
        return true;
    g_autofree char *path = g_strdup_printf("/proc/%d/task/%d", proc_pid(thread), proc_pid(pid));
    return access(path, F_OK) == 0;
}

/* The paths of its open files that have all of the permissions `access`. */
static GPtrArray *open_files(pid_t pid, mode_t access)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/fd", pid);
    GPtrArray *files = g_ptr_array_new_with_free_func(g_free);
    DIR *dir = opendir(path);
    for (const struct dirent *e; dir && (e = readdir(dir));) {
        char target[PATH_MAX];
        struct stat link;
        ssize_t len = readlinkat(dirfd(dir), e->d_name, target, sizeof target);
        if (len > 0 && (access == 0 || (fstatat(dirfd(dir), e->d_name, &link, AT_SYMLINK_NOFOLLOW) == 0 &&
                                               (link.st_mode & access) == access)))
            g_ptr_array_add(files, g_strndup(target, (size_t)len));
    }
    if (dir)
        closedir(dir);
    return files;
}

bool caller_has_open(fuse_req_t req, const char *suffix, const char *except)
{
    g_autoptr(GPtrArray) files = open_files(caller_pid(req), 0);
    for (guint i = 0; i < files->len; i++)
        if (g_str_has_suffix(files->pdata[i], suffix) && strcmp(files->pdata[i], except) != 0)
            return true;
    return false;
}

bool process_may_write_after_close(fuse_req_t req, pid_t process, const char *file, bool otherwise)
{
    if (process == 0)
        return otherwise;
    bool is_closing = caller_process_id(req) == process;
    enum process_phase phase = proc_phase(is_closing ? caller_pid(req) : process);
    if (phase == PHASE_UNKNOWN)
        return otherwise;
    if (phase == PHASE_EXIT)
        return false;
    /* Its descriptors can be read only while it waits in a close of its own, outside execve(2). */
    if (!is_closing || phase == PHASE_EXEC)
        return true;
    g_autofree char *descriptors = g_strdup_printf("/proc/%d/fd", caller_pid(req));
    if (access(descriptors, R_OK) != 0)
        return otherwise;
    g_autoptr(GPtrArray) files = open_files(caller_pid(req), S_IWUSR);
    g_autofree char *invalidated = g_strconcat(file, " (deleted)", NULL);
    return g_ptr_array_find_with_equal_func(files, file, g_str_equal, NULL) ||
           g_ptr_array_find_with_equal_func(files, invalidated, g_str_equal, NULL);
}

static struct process process_of(pid_t pid)
{
    g_auto(GStrv) fields = stat_fields(pid);
    return fields ? (struct process){pid, g_ascii_strtoull(fields[STAT_STARTED], NULL, 10)} : (struct process){pid, 0};
}

/* Signal 0 sends nothing, and this is far quicker than /proc. */
static bool has_thread(pid_t process, pid_t thread)
{
    return syscall(SYS_tgkill, process, thread, 0) == 0 || errno == EPERM;
}

/* With hidepid, /proc hides other users' processes. A thread's id is usually a little higher than that of its process.
 * If it is not, the thread counts as a process of its own. */
static pid_t find_hidden_process(pid_t thread)
{
    enum { MAX_DISTANCE = 256 };
    for (pid_t process = thread - 1; process > MAX(thread - MAX_DISTANCE, 0); process--)
        if (has_thread(process, thread))
            return process;
    return thread;
}

static pid_t find_process(pid_t thread)
{
    static atomic_int guesses[256]; /* by thread; each is checked before it is used */
    if (thread <= 0 || has_thread(thread, thread))
        return proc_pid(thread);
    atomic_int *guess = &guesses[(size_t)thread % G_N_ELEMENTS(guesses)];
    pid_t process = *guess, proc_thread = proc_pid(thread);
    if (proc_thread == thread && has_thread(process, thread))
        return process;
    g_autofree char *status = proc_read(proc_thread, "status", NULL);
    process = proc_id_after(status, "\nTgid:");
    if (process == 0)
        process = proc_thread == thread ? find_hidden_process(thread) : proc_thread;
    *guess = process;
    return process;
}

pid_t caller_process_id(fuse_req_t req)
{
    struct requester *r = requester_current();
    if (r->pid != fuse_req_ctx(req)->pid)
        return find_process(fuse_req_ctx(req)->pid);
    if (r->process == 0)
        r->process = find_process(r->pid);
    return r->process;
}

struct process caller_process(fuse_req_t req)
{
    return process_of(caller_process_id(req));
}

bool process_has_ended(pid_t process)
{
    return kill(process, 0) < 0 && errno != EPERM && proc_phase(process) == PHASE_UNKNOWN;
}

bool process_is_vim(pid_t pid)
{
    g_autofree char *link = g_strdup_printf("/proc/%d/exe", proc_pid(pid)), *program = g_file_read_link(link, NULL);
    g_autofree char *name = program ? g_path_get_basename(program) : NULL;
    return program_is(name, PROGRAM_VIM);
}

char *caller_program(fuse_req_t req)
{
    char *name = proc_read(caller_pid(req), "comm", NULL);
    return name ? g_strchomp(name) : NULL;
}

char *caller_directory(fuse_req_t req)
{
    g_autofree char *path = g_strdup_printf("/proc/%d/cwd", caller_pid(req));
    return g_file_read_link(path, NULL);
}

GStrv caller_arguments(fuse_req_t req)
{
    size_t len = 0;
    g_autofree char *text = proc_read(caller_pid(req), "cmdline", &len);
    if (!text)
        return NULL;
    GPtrArray *arguments = g_ptr_array_new();
    for (size_t at = 0; at < len; at += strlen(text + at) + 1)
        g_ptr_array_add(arguments, g_strdup(text + at));
    g_ptr_array_add(arguments, NULL);
    return (GStrv)g_ptr_array_free(arguments, FALSE);
}
