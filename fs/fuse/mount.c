#include "fs/fuse/mount.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include "fs/base/log.h"
#include "fs/fuse/callers/callers.h"
#include "fs/fuse/callers/temporary.h"
#include "fs/fuse/write/edit.h"
#include "fs/fuse/cache/first_read.h"
#include "fs/fuse/gate.h"
#include "fs/fuse/guardian.h"
#include "fs/fuse/interrupts.h"
#include "fs/fuse/mountpoint.h"
#include "fs/fuse/cache/notify.h"
#include "fs/fuse/state/pending.h"
#include "fs/fuse/cache/refresher.h"
#include "fs/fuse/state/stamps.h"
#include "fs/fuse/terminal/progress.h"
#include "fs/fuse/terminal/prompts.h"
#include "fs/fuse/state/virtual.h"
#include "fs/fuse/write/waits.h"

/* Interrupts the read of the FUSE device. */
#define WAKE_SIGNAL SIGUSR1
#define WAKE_AGAIN_MS 20

static void op_init(void *userdata, struct fuse_conn_info *conn)
{
    struct mount *m = userdata;
    /* Entries always come with their attributes, so that `ls -l` asks once (a listing without them, once cached, would
     * cost a lookup for each name). */
    conn->want |= conn->capable & FUSE_CAP_READDIRPLUS;
    /* A private file is known by the mode that was asked for, not by what a umask of 077 makes of any. */
    conn->want |= conn->capable & FUSE_CAP_DONT_MASK;
    conn->want &= ~(unsigned)(FUSE_CAP_READDIRPLUS_AUTO | FUSE_CAP_EXPORT_SUPPORT);
    conn->time_gran = 1;
    m->kernel_opens_directories = conn->capable & FUSE_CAP_NO_OPENDIR_SUPPORT;
}

static const struct fuse_lowlevel_ops operations = {
        .init = op_init,
        .lookup = gate_lookup,
        .forget = op_forget,
        .forget_multi = op_forget_multi,
        .getattr = gate_getattr,
        .setattr = op_setattr,
        .readlink = gate_readlink,
        .mknod = op_mknod,
        .mkdir = op_mkdir,
        .unlink = op_unlink,
        .rmdir = op_rmdir,
        .symlink = op_symlink,
        .rename = op_rename,
        .link = op_link,
        .open = gate_open,
        .create = op_create,
        .read = gate_read,
        .write = op_write,
        .flush = op_flush,
        .release = op_release,
        .fsync = op_fsync,
        .opendir = gate_opendir,
        .readdir = gate_readdir,
        .readdirplus = gate_readdirplus,
        .fsyncdir = op_fsyncdir,
        .statfs = gate_statfs,
        .setxattr = op_setxattr,
        .getxattr = gate_getxattr,
        .listxattr = op_listxattr,
        .removexattr = op_removexattr,
        .poll = op_poll,
};

/* ---- what libfuse says ---- */

/* The last line that libfuse has logged, which it does in pieces. It is the only word on why something failed. Used
 * before there are threads. */
static char *fuse_says;

G_GNUC_PRINTF(2, 0) static void log_fuse(enum fuse_log_level level, const char *fmt, va_list ap)
{
    if (level > FUSE_LOG_WARNING)
        return;
    g_autofree char *text = g_strchomp(g_strdup_vprintf(fmt, ap));
    log_warning("%s", text);
}

G_GNUC_PRINTF(2, 0) static void keep_fuse(enum fuse_log_level level, const char *fmt, va_list ap)
{
    g_autofree char *piece = g_strdup_vprintf(fmt, ap);
    bool new_line = !fuse_says || g_str_has_suffix(fuse_says, "\n");
    char *line = g_strconcat(new_line ? "" : fuse_says, piece, NULL);
    g_free(fuse_says);
    fuse_says = line;
}

static char *take_fuse_says(const char *otherwise)
{
    char *text = fuse_says ? g_strchomp(fuse_says) : g_strdup(otherwise);
    fuse_says = NULL;
    return text;
}

/* ---- making ---- */

static void mount_free(struct mount *m)
{
    prompts_free(m->prompts);
    worker_free(m->interrupts);
    worker_free(m->planner);
    worker_free(m->watchdog);
    waits_free(m->waits);
    worker_free(m->last);
    refresher_free(m->refresher);
    first_reads_free(m->first_reads);
    notifier_free(m->notifier);
    notifier_free(m->unlisted_notifier);
    callers_free(m->callers);
    stamps_free(m->stamps);
    g_hash_table_unref(m->temporaries);
    handle_table_free(m->handles);
    inode_table_free(m->inodes);
    pending_list_free(m->pending);
    progress_free(m->progress);
    pthread_mutex_destroy(&m->lock);
    pthread_mutex_destroy(&m->feeding);
    pthread_mutex_destroy(&m->handling);
    pthread_cond_destroy(&m->changed);
    g_free((char *)m->config.source);
    g_free((char *)m->config.mountpoint);
    g_free(m);
}

int mount_new(const struct mount_config *config, const char *const *options, size_t n_options, struct mount **ret,
        char **ret_why)
{
    struct mount *m = g_new0(struct mount, 1);
    m->config = *config;
    m->config.source = g_strdup(config->source);
    m->config.mountpoint = g_strdup(config->mountpoint);
    m->config.fuse_options = NULL;
    m->policy = config->policy;
    m->mirror = config->mirror;
    m->settle = config->settle;
    m->events = config->events;
    m->errors = config->errors;
    m->raw = config->raw;
    m->longest = store_is_remote(m->config.store) ? AWAY_TIMEOUT : LONG_TIMEOUT;
    bool is_polled = store_is_polled(config->store);
    bool waits = config->waits && !config->read_only;
    /* A writer must see its change at once. Of a polled commit, or of the work that a change waits for, only the
     * attributes can be told in time (notify.h). */
    m->longest_name = waits || (is_polled && !config->read_only) ? 0 : m->longest;
    if (store_is_remote(m->config.store))
        m->last = worker_new("last", last_answer, m);
    if (is_polled) {
        m->refresher = refresher_new(m);
        m->first_reads = first_reads_new(m);
    }
    m->planner = worker_new("planner", edits_plan, NULL);
    m->interrupts = worker_new("interrupts", interrupts_repeat, m);
    m->watchdog = worker_new("watchdog", interrupts_watch_store, m);
    clock_gettime(CLOCK_REALTIME, &m->started);
    m->budget.max = MAX_ALL_STAGED;
    m->temps_budget.max = MAX_ALL_TEMPS;
    pthread_mutex_init(&m->lock, NULL);
    pthread_mutex_init(&m->feeding, NULL);
    pthread_mutex_init(&m->handling, NULL);
    pthread_condattr_t attr;
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC); /* for mount_stop() */
    pthread_cond_init(&m->changed, &attr);
    pthread_condattr_destroy(&attr);
    m->inodes = inode_table_new(m->mirror, m->policy, m->raw);
    m->handles = handle_table_new(m->inodes);
    m->pending = pending_list_new();
    m->progress = progress_new(m->policy, config->notices);
    m->callers = callers_new(m);
    m->stamps = stamps_new();
    m->temporaries = temporaries_new();
    m->notifier = notifier_new(m);
    m->unlisted_notifier = notifier_new(m);
    int rc = config->terminal ? prompts_new(&(struct prompts_config){m, edit_go_on, edit_decline}, &m->prompts) : 0;
    if (rc == 0 && waits)
        rc = waits_new(m, &m->waits);
    if (rc < 0) {
        *ret_why = g_strdup_printf("cannot start a thread: %s", strerror(-rc));
        mount_free(m);
        return rc;
    }

    struct fuse_args args = FUSE_ARGS_INIT(0, NULL);
    fuse_opt_add_arg(&args, "kafkafs");
    for (size_t i = 0; i < n_options; i++) {
        fuse_opt_add_arg(&args, "-o");
        fuse_opt_add_arg(&args, options[i]);
    }
    fuse_set_log_func(keep_fuse);
    m->session = fuse_session_new(&args, &operations, sizeof operations, m);
    fuse_opt_free_args(&args);
    if (!m->session) {
        *ret_why = take_fuse_says("cannot set up FUSE");
        mount_free(m);
        return -EINVAL;
    }
    *ret = m;
    return 0;
}

/* In a list of options a comma and a backslash are escaped. */
static char *fsname_option(const char *source)
{
    g_autoptr(GString) text = g_string_new("fsname=");
    for (const char *p = source; *p; p++) {
        if (*p == ',' || *p == '\\')
            g_string_append_c(text, '\\');
        g_string_append_c(text, *p);
    }
    return g_string_free(g_steal_pointer(&text), FALSE);
}

int mount_open(const struct mount_config *config, struct mount **ret, char **ret_why)
{
    g_autoptr(GPtrArray) options = g_ptr_array_new();
    g_autofree char *fsname = fsname_option(config->source);
    g_ptr_array_add(options, fsname);
    g_ptr_array_add(options, (char *)"subtype=kafkafs,default_permissions");
    for (guint i = 0; config->fuse_options && i < config->fuse_options->len; i++)
        g_ptr_array_add(options, g_ptr_array_index(config->fuse_options, i));
    if (config->read_only)
        g_ptr_array_add(options, (char *)"ro");
    /* Last, since mount(8) hands `dev,suid` down. */
    g_ptr_array_add(options, (char *)"nosuid,nodev,noexec");
    struct mount *m;
    int rc = mount_new(config, (const char *const *)options->pdata, options->len, &m, ret_why);
    if (rc < 0)
        return rc;
    if (fuse_session_mount(m->session, config->mountpoint) != 0) {
        g_autofree char *said = take_fuse_says("cannot mount");
        *ret_why = mountpoint_explain_failure(config->mountpoint, said);
        fuse_session_destroy(m->session);
        mount_free(m);
        return -EIO;
    }
    m->mounted = true;
    m->device = mountpoint_device(config->mountpoint);
    *ret = m;
    return 0;
}

int mount_open_local(const struct mount_config *config, struct mount **ret, int *ret_socket, char **ret_why)
{
    int fds[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, fds) < 0)
        return -errno;
    *ret_socket = fds[0];
    int rc = mount_new(config, NULL, 0, ret, ret_why);
    /* libfuse takes this name for a descriptor that is connected already, and closes it with the session. */
    g_autofree char *name = g_strdup_printf("/dev/fd/%d", fds[1]);
    if (rc == 0 && fuse_session_mount((*ret)->session, name) != 0) {
        *ret_why = take_fuse_says("cannot set up FUSE");
        rc = -EIO;
    }
    if (rc < 0)
        close(fds[1]);
    return rc;
}

/* Ends the connection, and detaches this mount only. libfuse would detach whatever is now at the first mount point. The
 * device number counts only while the connection exists, because the next mount reuses it. */
static void unmount_session(struct fuse_session *session, dev_t device, const char *mountpoint)
{
    g_autofree char *place = mountpoint_locate(device, mountpoint);
    struct pollfd connection = {.fd = fuse_session_fd(session)};
    bool is_connected = poll(&connection, 1, 0) == 0;
    /* A broken pipe replaces the connection. libfuse takes its POLLERR to mean that nothing is left to unmount. */
    int fds[2];
    if (pipe2(fds, O_CLOEXEC) == 0) {
        bool is_replaced = dup3(fds[1], connection.fd, O_CLOEXEC) >= 0;
        close(fds[0]);
        close(fds[1]);
        if (is_replaced)
            fuse_session_unmount(session);
    }
    if (is_connected && place)
        (void)mountpoint_detach(place);
}

static bool try_to_mount(const char *mountpoint)
{
    static const struct fuse_lowlevel_ops none = {0};
    struct fuse_args args = FUSE_ARGS_INIT(1, ((char *[]){(char *)"kafkafs", NULL}));
    struct fuse_session *session = fuse_session_new(&args, &none, sizeof none, NULL);
    if (!session || fuse_session_mount(session, mountpoint) != 0)
        return false;
    unmount_session(session, mountpoint_device(mountpoint), mountpoint);
    return true;
}

bool mount_is_possible(const char *mountpoint)
{
    int status;
    pid_t pid = fork();
    if (pid == 0) {
        int null = open("/dev/null", O_WRONLY);
        _exit(dup2(null, STDERR_FILENO) >= 0 && try_to_mount(mountpoint) ? 0 : 1);
    }
    return pid > 0 && waitpid(pid, &status, 0) == pid && status == 0;
}

/* ---- serving ---- */

static void on_wake(int signal)
{
}

static void allow_wake_signal(void)
{
    struct sigaction action = {.sa_handler = on_wake}; /* no SA_RESTART: the read ends with EINTR */
    sigset_t set;
    sigaction(WAKE_SIGNAL, &action, NULL);
    sigemptyset(&set);
    sigaddset(&set, WAKE_SIGNAL);
    pthread_sigmask(SIG_UNBLOCK, &set, NULL);
}

static void set_looping(struct mount *m, bool looping)
{
    pthread_mutex_lock(&m->lock);
    m->looping = looping;
    pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
}

static void stop_notices(struct mount *m)
{
    notifier_stop(m->notifier);
    notifier_stop(m->unlisted_notifier);
}

/* What is on its way is answered; then nothing of ours may touch the session any more. */
static void finish(struct mount *m)
{
    g_clear_pointer(&m->interrupts, worker_free);
    progress_stop(m->progress);
    waits_close(m->waits);
    pending_list_close(m->pending);
    prompts_close(m->prompts);
    edits_drain(m);
    pthread_mutex_lock(&m->feeding);
    atomic_store(&m->serving, false);
    pthread_mutex_unlock(&m->feeding);
    /* mount_stop() has done this already, while requests were still answered. After an unmount the connection is gone,
     * and no notice can wait in the kernel. */
    stop_notices(m);
    journal_observe(m->events, NULL, NULL);
    journal_observe(m->errors, NULL, NULL);
    if (m->config.requests)
        journal_observe(m->config.requests, NULL, NULL);
    if (m->mounted)
        unmount_session(m->session, m->device, m->config.mountpoint);
    m->mounted = false;
    guardian_end(); /* It could take the next mount for this one, if this process is killed while it shuts down. */
}

/* Without FUSE_PARALLEL_DIROPS, a lookup that waits for a broker blocks every other lookup in its directory, and those
 * cannot even be killed. libfuse before 3.17 drops that flag, so its reply goes into a pipe first, and gets the flag
 * here. No other thread uses the session before `serving` is set. Returns 0 or -errno. */
static int handle_init(struct mount *m, const struct fuse_buf *request)
{
    const struct fuse_init_in *offer = (const void *)((const struct fuse_in_header *)request->mem + 1);
    struct {
        struct fuse_out_header header;
        struct fuse_init_out init;
        char later_fields[256];
    } reply = {0};
    int fd = fuse_session_fd(m->session), fds[2];
    int device = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    /* ThreadSanitizer does not follow fcntl(). Without the first dup3(), it would forget that a reply on `fd` comes
     * before the caller's next request. */
    if (device < 0 || dup3(fd, device, O_CLOEXEC) < 0 || pipe2(fds, O_CLOEXEC) < 0 || dup3(fds[1], fd, O_CLOEXEC) < 0)
        return -errno;
    fuse_session_process_buf(m->session, request);
    if (TEMP_FAILURE_RETRY(dup3(device, fd, O_CLOEXEC)) < 0)
        return -errno;
    close(device);
    close(fds[1]);
    ssize_t len = TEMP_FAILURE_RETRY(read(fds[0], &reply, sizeof reply));
    close(fds[0]);
    if (len < (ssize_t)sizeof reply.header)
        return -EIO;
    reply.init.flags |= offer->flags & FUSE_PARALLEL_DIROPS;
    atomic_store(&m->serving, reply.header.error == 0);
    /* ENOENT means that the mount has already ended, which the next read tells too. */
    return TEMP_FAILURE_RETRY(write(fd, &reply, (size_t)len)) < 0 && errno != ENOENT ? -errno : 0;
}

/* This is fuse_session_loop(), except that it notes for whom each request is handled. */
static int handle_requests(struct mount *m)
{
    struct fuse_session *session = m->session;
    struct fuse_buf buffer = {0};
    int rc = 0;
    while (!fuse_session_exited(session)) {
        rc = fuse_session_receive_buf(session, &buffer);
        if (rc == -EINTR)
            continue;
        if (rc <= 0)
            break;
        const struct fuse_in_header *header = buffer.mem; /* Without write_buf, libfuse does not splice. */
        if (header->opcode == FUSE_INIT && !atomic_load(&m->serving)) {
            rc = handle_init(m, &buffer);
            if (rc < 0)
                break;
            continue;
        }
        request_received(m, header);
        WORK_FOR(((struct requester){.exists = true, .pid = (pid_t)header->pid, .uid = header->uid}));
        pthread_mutex_lock(&m->handling);
        fuse_session_process_buf(session, &buffer);
        pthread_mutex_unlock(&m->handling);
    }
    free(buffer.mem);
    return rc < 0 && rc != -EINTR ? rc : 0;
}

int mount_serve(struct mount *m)
{
    fuse_set_log_func(log_fuse);
    g_clear_pointer(&fuse_says, g_free);
    allow_wake_signal();
    m->loop = pthread_self();
    int rc = notifier_start(m->notifier) ?: notifier_start(m->unlisted_notifier);
    if (rc == 0) {
        set_looping(m, true);
        rc = handle_requests(m);
        set_looping(m, false);
    }
    /* After an unmount, a read of /dev/fuse fails with ENODEV, which libfuse takes as the normal end. If the unmount
     * comes while the kernel is handing over a request, the read fails with ECONNABORTED instead. */
    if (rc == -ECONNABORTED)
        rc = 0;
    finish(m);
    if (rc < 0)
        log_error("FUSE: %s", strerror(-rc));
    return rc < 0 ? rc : 0;
}

void mount_stop(struct mount *m)
{
    pthread_mutex_lock(&m->lock);
    bool looping = m->looping && !m->stopping;
    m->stopping = true;
    pthread_mutex_unlock(&m->lock);
    prompts_close(m->prompts); /* The notifier may be waiting for a lock that a question holds. */
    waits_close(m->waits);
    if (looping)
        stop_notices(m);
    fuse_session_exit(m->session);
    pthread_mutex_lock(&m->lock);
    while (m->looping) {
        struct timespec again;
        pthread_kill(m->loop, WAKE_SIGNAL); /* it may come just before the read: then once more */
        clock_gettime(CLOCK_MONOTONIC, &again);
        again.tv_nsec += WAKE_AGAIN_MS * 1000000;
        again.tv_sec += again.tv_nsec / 1000000000;
        again.tv_nsec %= 1000000000;
        pthread_cond_timedwait(&m->changed, &m->lock, &again);
    }
    pthread_mutex_unlock(&m->lock);
}

void mount_feed(struct mount *m, const struct commit *commit)
{
    pthread_mutex_lock(&m->feeding);
    if (atomic_load(&m->serving))
        notify_commit(m->notifier, commit);
    pthread_mutex_unlock(&m->feeding);
}

void mount_close(struct mount *m)
{
    if (!m)
        return;
    if (m->mounted)
        unmount_session(m->session, m->device, m->config.mountpoint);
    fuse_session_destroy(m->session);
    mount_free(m);
}
