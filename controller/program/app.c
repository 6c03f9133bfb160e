#include "controller/program/app.h"

#include <errno.h>
#include <malloc.h>
#include <poll.h>
#include <string.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>
#include "controller/remote/client/client.h"
#include "controller/core/change_words.h"
#include "controller/diagnosis/health/ignore.h"
#include "controller/kafka/group_znodes.h"
#include "controller/mount/namespace/paths.h"
#include "controller/program/cluster.h"
#include "controller/program/daemon.h"
#include "controller/program/mounted.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include "fs/base/input.h"
#include "fs/base/log.h"
#include "fs/base/memory_limit.h"
#include "fs/base/procfs.h"
#include "fs/base/relocation.h"
#include "fs/base/terminal.h"
#include "fs/base/text.h"
#include "fs/base/time_limit.h"
#include "fs/fuse/guardian.h"
#include "fs/fuse/mount.h"
#include "fs/fuse/terminal/notices.h"

#define EVENTS_BYTES (1u << 20)
#define ERRORS_BYTES (256u << 10)

static int64_t now_ms(void *ctx)
{
    return wall_time_ms();
}

static void note_event(void *events, const char *text)
{
    journal_event(events, "%s", text);
}

static void invalidate_kernel_caches(void *ctx, const struct commit *commit)
{
    struct app *a = ctx;
    if (a->mountpoint) /* Without a kernel mount, there are no caches to invalidate. */
        mount_feed(a->mount, commit);
}

/* Passes a commit to the mirror, the source, the cluster and the kernel. If the commit continues earlier work, it gets
 * that work's generation (fs/base/settle.h) meanwhile, so that a wait for that work also covers the commit's
 * effects. */
static void publish_commit(void *ctx, struct commit *commit)
{
    struct app *a = ctx;
    gen_t own = commit->gen, earlier = cluster_hold_cause(a->cluster, commit);
    if (earlier != 0)
        commit->gen = MIN(own, earlier);
    if (!a->source.kind.hosted_brokers) /* Log the commit's events, because no hosted controller will log them. */
        change_words(a->mirror, commit, note_event, a->events);
    mirror_apply(a->mirror, commit);
    gen_t cause = source_feed(&a->source, commit);
    if (cause != 0)
        commit->gen = cause;
    cluster_feed(a->cluster, commit);
    invalidate_kernel_caches(a, commit);
    commit->gen = own; /* Restore the original generation, because the store will release that one. */
    if (cause != 0)
        settle_release(a->settle, cause);
    if (earlier != 0)
        settle_release(a->settle, earlier);
}

static void on_store_state(void *ctx, enum store_state state, const char *why)
{
    struct app *a = ctx;
    source_connection(&a->source, state, why);
}

static void on_store_failure(void *ctx, const char *why)
{
    struct app *a = ctx;
    journal_error(a->errors, EROFS, "/", "the store is now read-only: %s", why);
}

/* ---- opening ---- */

bool app_logs_to_stderr(const struct app *a)
{
    return a->options->foreground && a->options->log >= LOG_ERRORS;
}

/* Returns whether stderr shows the lines that `.state/errors` gets while the cluster starts. */
static bool prints_startup_errors(const struct app *a)
{
    bool is_silenced = a->stderr_is_terminal && a->options->quiet;
    return app_logs_to_stderr(a) || (a->echo && !is_silenced);
}

char *app_label(const struct app *a)
{
    const char *source = a->source.name, *scheme_end = g_path_is_absolute(source) ? NULL : strstr(source, "://");
    GString *label = g_string_new(NULL);
    if (a->options->name) {
        text_append_printable(label, a->options->name, strlen(a->options->name));
    } else if (scheme_end) {
        const char *servers = scheme_end + strlen("://"), *chroot = strchrnul(servers, '/');
        text_append_printable(label, servers, strcspn(servers, ",/"));
        text_append_printable(label, chroot, strlen(chroot));
    } else {
        text_append_printable(label, source, strlen(source));
    }
    return g_string_free(label, FALSE);
}

static void show_error(void *app, int err, const char *path, const char *line)
{
    struct app *a = app;
    if (!a->echo || a->echo(a, err, path, line))
        notices_show_error(a->notices, err, path, line);
}

static void open_notices(struct app *a)
{
    enum own_stderr own = STDERR_UNUSED;
    if (a->stderr_is_terminal)
        own = STDERR_OF_RUN;
    else if (app_logs_to_stderr(a))
        own = STDERR_HAS_LOG;
    if (!a->options->quiet)
        a->notices = notices_new(own);
    journal_echo_to(a->errors, show_error, a);
}

/* Checks the file of --ignore or -o ignore. A regular file is read again for each verdict, and a pipe only here. */
static int open_ignore_file(struct app *a, char **ret_why)
{
    const char *file = a->options->ignore;
    g_autofree char *text = NULL, *why = NULL;
    if (input_read_text(file, INPUT_TEXT, MAX_IGNORE_FILE, &text, ret_why) < 0)
        return -EINVAL;
    g_autoptr(IgnoreList) patterns = ignore_parse(text, &why);
    g_autofree char *complaint = why ? g_strdup_printf("%s: %s", file, why) : NULL;
    if (!patterns)
        return explain(-EINVAL, ret_why, "%s", complaint);
    if (complaint)
        daemon_warn(complaint);
    bool is_descriptor = g_str_has_prefix(file, "/dev/fd/") || strcmp(file, "/dev/stdin") == 0;
    if (!is_descriptor && g_file_test(file, G_FILE_TEST_IS_REGULAR))
        a->health.ignore_file = a->ignored = g_canonicalize_filename(file, NULL);
    else
        a->health.ignore_text = a->ignored = g_steal_pointer(&text);
    return 0;
}

static int open_cluster(struct app *a, char **why)
{
    const struct options *o = a->options;
    bool guards_by_default = a->source.kind.live || o->confirm != CONFIRM_NONE;
    const struct cluster_config config = {
            .store = a->source.store,
            .mirror = a->mirror,
            .settle = a->settle,
            .events = a->events,
            .errors = a->errors,
            .requests = a->requests,
            .cluster_dir = a->source.cluster_dir,
            .broker_files = o->broker_files,
            .brokers = o->brokers,
            .listen = o->listen,
            .uid = o->uid,
            .warn = prints_startup_errors(a) ? NULL : daemon_warn,
            .config_change_expiry_ms = o->config_change_expiry_ms,
            .source = source_port(&a->source, a->label),
            .executor = a->source.executor,
            .poller = a->source.poller,
            .decisions = decisions_for(guards_by_default || o->guard == GUARD_ON, o->notify),
            .guard = !o->raw && (o->guard == GUARD_ON || (guards_by_default && o->guard == GUARD_DEFAULT)),
            .guards_moves = o->guard != GUARD_OFF,
            .confirm = o->confirm,
            .adopt = o->adopt,
            .raw = o->raw,
            .autocreate = !o->noautocreate && !o->adopt,
            .client = a->client,
            .waits = o->wait,
            .health = a->health,
            .covered = invalidate_kernel_caches,
            .ctx = a,
    };
    /* Fixed thresholds make malloc return the memory of large responses. By default it raises both after the first
     * large response, and each thread's heap then keeps that much for good. */
    if (a->client) {
        mallopt(M_MMAP_THRESHOLD, 4 << 20);
        mallopt(M_TRIM_THRESHOLD, 8 << 20);
    }
    if (a->source.kind.is_cluster_dir)
        relocation_follow(a->source.name);
    return cluster_open(&config, &a->cluster, why);
}

static int open_mount(struct app *a, char **why)
{
    const struct options *o = a->options;
    const struct mount_config config = {
            .source = a->source.name,
            .mountpoint = a->mountpoint,
            .fuse_options = o->fuse_options,
            .read_only = !a->source.kind.writable,
            .raw = o->raw,
            .waits = o->wait,
            .is_live = a->source.kind.live,
            .uid = o->uid,
            .gid = o->gid,
            .umask = o->umask,
            .store = a->source.store,
            .mirror = a->mirror,
            .settle = a->settle,
            .events = a->events,
            .errors = a->errors,
            .requests = a->source.kind.hosted_brokers ? a->requests : NULL,
            .policy = cluster_policy(a->cluster),
            .terminal = a->terminal,
            .notices = a->notices,
    };
    if (!a->mountpoint)
        return mount_open_local(&config, &a->mount, &a->socket, why);
    int rc = mount_open(&config, &a->mount, why);
    if (rc == 0 && a->source.kind.is_cluster_dir)
        mounted_lock_directory(a->source.name, a->mountpoint);
    return rc;
}

static void warn_of_no_brokers(const struct app *a)
{
    static const char text[] = "this cluster has no brokers, so it has no controller, and topics get no logs; to add "
                               "brokers, mount it with --brokers=N";
    journal_error(a->errors, 0, "/brokers/ids", "%s", text);
    if (!a->echo && !app_logs_to_stderr(a)) /* In the other cases, journal_error() has printed the text. */
        daemon_warn(text);
}

int app_open(struct app *a, char **why)
{
    a->settle = settle_new();
    a->events = journal_new(EVENTS_BYTES);
    a->errors = journal_new(ERRORS_BYTES);
    a->requests = journal_new(EVENTS_BYTES);
    a->label = app_label(a);
    open_notices(a);
    if (a->options->log >= LOG_ERRORS)
        journal_keep(a->errors);
    if (a->options->log == LOG_ALL)
        journal_keep(a->events);
    a->mirror = mirror_new(kafka_always_directory, NULL);
    mirror_index_children(a->mirror, GROUP_COMMITS);
    const struct store_config config = {
            .now_ms = now_ms, .feed = publish_commit, .failed = on_store_failure, .state = on_store_state, .ctx = a};
    a->health.max_lag_ms = a->options->max_lag_ms >= 0 ? a->options->max_lag_ms : DEFAULT_MAX_LAG_MS;
    int rc = a->options->ignore ? open_ignore_file(a, why) : 0;
    if (rc == 0)
        rc = source_client_new(&a->source, &a->client, why);
    if (a->client) {
        client_report_to(a->client, a->errors);
        time_limit_extend(client_longest_timeout_ms(a->client));
    }
    const struct source_mount mount = {a->mirror, a->settle, a->events, a->errors, a->client};
    if (rc == 0)
        rc = source_open(&a->source, &mount, &config, why);
    if (rc == 0)
        rc = open_cluster(a, why);
    if (rc == 0)
        rc = open_mount(a, why);
    if (rc == 0 && cluster_lacks_brokers(a->cluster))
        warn_of_no_brokers(a);
    if (rc == 0 && (rc = store_start(a->source.store)) < 0)
        return explain(rc, why, "cannot start a thread: %s", strerror(-rc));
    return rc;
}

/* This pointer keeps a leak checker from reporting the mirror. */
static struct mirror *volatile unfreed_mirror;

void app_close(struct app *a)
{
    client_stop(a->client); /* This fails the requests that still wait for a broker. */
    source_close(&a->source);
    cluster_free(a->cluster); /* The mount must still be open, because it gets the cluster's last replies. */
    mount_close(a->mount);
    terminal_close(a->terminal);
    if (a->socket > 0)
        close(a->socket);
    source_clear(&a->source);
    client_free(a->client);
    if (a->exits_at_close)
        unfreed_mirror = a->mirror;
    else
        mirror_free(a->mirror);
    journal_free(a->events);
    journal_free(a->errors);
    journal_free(a->requests);
    notices_free(a->notices);
    g_free(a->label);
    g_free(a->ignored);
    settle_free(a->settle);
    g_free(a->mountpoint);
}

/* ---- running ---- */

static void set_and_notify(struct app *a, bool *flag)
{
    pthread_mutex_lock(&a->lock);
    *flag = true;
    pthread_cond_broadcast(&a->changed);
    pthread_mutex_unlock(&a->lock);
}

static void *serve_mount(void *arg)
{
    struct app *a = arg;
    pthread_setname_np(pthread_self(), "fuse");
    a->served = mount_serve(a->mount);
    if (a->socket > 0) /* Shut the socket down, or its reader would wait forever for a reply. */
        shutdown(a->socket, SHUT_RDWR);
    set_and_notify(a, &a->ended);
    eventfd_write(a->end_event, 1);
    return NULL;
}

static void *start_cluster(void *arg)
{
    struct app *a = arg;
    pthread_setname_np(pthread_self(), "start");
    a->begun = cluster_start(a->cluster);
    if (a->begun == 0)
        set_and_notify(a, &a->started);
    else
        mount_stop(a->mount);
    return NULL;
}

void app_stop(struct app *a)
{
    mount_stop(a->mount);
}

/* Starts the cluster on a thread, and waits until the mount is gone. Returns 0, or -errno. `*why` is set unless
 * a thread could not start. */
static int serve_and_start(struct app *a, char **why)
{
    int rc = -pthread_create(&a->starter, NULL, start_cluster, a);
    if (rc < 0) {
        mount_stop(a->mount);
        pthread_join(a->server, NULL);
        cluster_stop(a->cluster);
        return rc;
    }
    pthread_mutex_lock(&a->lock);
    while (!a->started && !a->ended)
        pthread_cond_wait(&a->changed, &a->lock);
    bool started = a->started;
    pthread_mutex_unlock(&a->lock);
    if (started && (rc = cluster_check_start(a->cluster, why)) < 0) {
        started = false;
        mount_stop(a->mount);
    }
    if (started && a->mountpoint)
        log_notice("%s is mounted at %s", a->source.name, a->mountpoint);
    if (started)
        a->ready(a);
    while (rc == 0 && a->each_second && poll(&(struct pollfd){.fd = a->end_event, .events = POLLIN}, 1, 1000) <= 0)
        a->each_second(a);
    pthread_join(a->server, NULL);
    if (a->before_stop)
        a->before_stop(a);
    cluster_stop(a->cluster);
    pthread_join(a->starter, NULL);
    return rc < 0 ? rc : a->begun;
}

int app_serve(struct app *a, char **why)
{
    pthread_mutex_init(&a->lock, NULL);
    pthread_cond_init(&a->changed, NULL);
    a->end_event = eventfd(0, EFD_CLOEXEC);
    int rc = a->end_event < 0 ? -errno : -pthread_create(&a->server, NULL, serve_mount, a);
    if (rc == 0)
        rc = serve_and_start(a, why);
    if (a->end_event >= 0)
        close(a->end_event);
    if (rc < 0)
        return *why ? rc : explain(rc, why, "cannot start a thread: %s", strerror(-rc));
    if (a->mountpoint)
        log_notice("%s was unmounted from %s", a->source.name, a->mountpoint);
    if (a->unmounted)
        a->unmounted(a);
    return a->served;
}

/* ---- as a daemon ---- */

static void on_stop_signal(void *app)
{
    app_stop(app);
}

static int serve_until_signal(struct app *a, char **why)
{
    int unguarded = guardian_watch(a->mountpoint);
    if (unguarded < 0)
        log_warning("cannot start the guardian process, so a kill -9 of kafkafs may leave programs that use the "
                    "mount hanging: %s",
                procfs_is_mounted() ? strerror(-unguarded) : PROCFS_IS_MISSING);
    int rc = signals_start(on_stop_signal, a);
    if (rc < 0)
        return explain(rc, why, "cannot start a thread: %s", strerror(-rc));
    rc = app_serve(a, why);
    signals_end();
    return rc;
}

int app_run_daemon(struct app *a, bool unmounts_if_killed)
{
    g_autofree char *why = NULL;
    if (address_space_is_limited()) /* Use one malloc arena. By default, each thread reserves 64 MiB for its own. */
        mallopt(M_ARENA_MAX, 1);
    signals_block();
    int rc = guardian_begin(unmounts_if_killed);
    if (rc == 0)
        rc = log_begin(!a->options->foreground);
    if (rc == 0)
        rc = app_open(a, &why);
    if (rc == 0)
        rc = serve_until_signal(a, &why);
    if (rc != 0)
        daemon_fail(why ? why : strerror(-rc));
    app_close(a);
    guardian_end();
    log_end();
    return rc;
}
