#include "controller/brokers/disk/disk_worker.h"
#include "controller/brokers/disk/listing.h"
#include "controller/brokers/disk/log_names.h"
#include "controller/brokers/disk/meta_properties.h"
#include "controller/brokers/disk/watcher.h"
#include "fs/base/clock.h"
#include "fs/base/explain.h"
#include <errno.h>
#include <pthread.h>
#include <unistd.h>

struct disk_worker {
    struct disk_worker_config config; /* `path` is owned */
    struct queue *queue;
    pthread_t thread;
    atomic_bool abrupt;
    _Atomic int64_t delete_delay_ms, alive_ms;
    /* the thread's own */
    struct log_dir *dir; /* NULL: not open */
    int watch;           /* -1: none */
    int64_t next_doomed_ms;
};

struct disk_job *disk_job_new(enum disk_job_type type)
{
    struct disk_job *job = g_new0(struct disk_job, 1);

    job->type = type;
    return job;
}

void disk_job_free(struct disk_job *job)
{
    if (!job)
        return;
    g_free(job->cluster_id);
    disk_batch_free(job->batch);
    if (job->names)
        g_ptr_array_unref(job->names);
    g_free(job->why);
    if (job->meta)
        g_hash_table_unref(job->meta);
    found_logs_free(job->found);
    g_free(job);
}

static void warn(void *arg, const char *entry, const char *why)
{
    struct disk_worker *w = arg;

    w->config.warn(w->config.ctx, w->config.path, entry, why);
}

static void undeleted(void *arg, const char *entry, const char *why, bool is_fatal)
{
    struct disk_worker *w = arg;

    w->config.undeleted(w->config.ctx, w->config.dir, entry, why, is_fatal);
}

/* True: this step has failed, and the job with it. `refusal`: the error that speaks against the broker; after any other
 * one the log dir goes offline. Takes `why` over. */
static bool has_failed(struct disk_job *job, int r, int refusal, char *why)
{
    if (r >= 0)
        return false;
    g_assert(job->err == 0);
    job->err = r;
    job->failed = r != refusal;
    job->why = why;
    return true;
}

static void set_errno(struct disk_worker *w, struct disk_job *job, int err, const char *what)
{
    if (err < 0)
        has_failed(job, err, 0, g_strdup_printf("%s: %s: %s", w->config.path, what, g_strerror(-err)));
}

/* ---- jobs ---- */

/* Also a log dir that is refused is looked at: the controller has to know which logs hold messages before it
 * elects leaders. */
static int look_inside(struct disk_worker *w, struct disk_job *job, char **ret_why)
{
    int64_t due = log_due_ms(monotonic_ms(), atomic_load(&w->delete_delay_ms));

    job->found = g_array_new(FALSE, TRUE, sizeof(struct found_log));
    return log_dir_load(w->dir, due, job->found, ret_why);
}

static int check_messages(const struct log_dir *d, char **ret_why)
{
    if (!d->full_log || d->keep)
        return 0;
    return explain(-EPERM, ret_why,
            "%s holds messages (%s), which kafkafs cannot replicate: to finish topic deletions in this log dir, mount "
            "with -o adopt",
            d->path, d->full_log);
}

static void do_open(struct disk_worker *w, struct disk_job *job)
{
    g_autofree char *unloaded = NULL;
    char *why = NULL;
    int r = log_dir_open(w->config.path, job->use_topic_ids, &w->dir, &why);

    if (has_failed(job, r, 0, why))
        return;
    w->dir->alive_ms = &w->alive_ms;
    w->dir->keep = job->adopt;
    int loaded = look_inside(w, job, &unloaded);
    r = log_dir_lock(w->dir, &why);
    if (has_failed(job, r, -EBUSY, why))
        return;
    r = log_dir_check_names(w->dir, &why);
    if (has_failed(job, r, -EINVAL, why))
        return;
    r = check_messages(w->dir, &why);
    if (has_failed(job, r, -EPERM, why) || has_failed(job, loaded, 0, g_steal_pointer(&unloaded)))
        return;
    r = meta_properties_read(w->dir, &job->meta, &why);
    if (has_failed(job, r, -EINVAL, why))
        return;
    if (!w->config.watcher)
        return;
    w->watch = watcher_add(w->config.watcher, w->dir->fd, w->config.watch_key, job->dir);
    if (w->watch < 0)
        warn(w, ".", "cannot be watched, so changes by other programs are noticed late");
}

static void do_take(struct disk_worker *w, struct disk_job *job)
{
    if (job->cluster_id)
        set_errno(w, job, meta_properties_write(w->dir, job->broker_id, job->cluster_id), "meta.properties");
    /* without a delay, directories that an earlier run has not finished deleting are gone before the broker runs */
    w->next_doomed_ms = log_remove_doomed(w->dir, monotonic_ms(), undeleted, w);
    log_check_doomed(w->dir, undeleted, w); /* The delay begins anew, and must not hide an earlier failure. */
}

static void say_aside(struct disk_worker *w, const struct log_task *t)
{
    char name[NAME_MAX + 1];

    if (!t->aside || log_name_current(t->topic->name, t->partition, name) != 0)
        return;
    warn(w, name,
            w->dir->keep ? "belongs to another topic of the same name; left in place"
                         : "belonged to another topic of the same name; renamed with the suffix -stray");
}

static int do_task(struct disk_worker *w, enum disk_work work, struct log_task *t, bool *ret_fatal)
{
    char name[NAME_MAX + 1];
    int r;

    switch (work) {
    case DISK_CREATE:
        r = log_create(w->dir, t);
        *ret_fatal = r == -ENOTDIR || log_dir_error_is_fatal(r);
        return r;
    case DISK_DELETE:
        r = log_delete(w->dir, t, monotonic_ms(), atomic_load(&w->delete_delay_ms), ret_fatal);
        say_aside(w, t);
        return r;
    default:
        r = log_name_current(t->topic->name, t->partition, name);
        if (r == 0 && !log_dir_has(w->dir, name))
            r = -ENOENT;
        return r;
    }
}

/* A later topic of that name begins without the offsets of this one (KAFKA-1819). */
static int forget_offsets(struct disk_worker *w, const struct disk_batch *deleted)
{
    g_autoptr(GHashTable) logs = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);

    for (guint i = 0; i < deleted->tasks->len; i++) {
        const struct log_task *t = &g_array_index(deleted->tasks, struct log_task, i);
        if (t->err == 0 && !t->future && !t->aside)
            g_hash_table_add(logs, g_strdup_printf("%s %d", t->topic->name, t->partition));
    }
    return checkpoints_forget(w->dir, logs);
}

static void do_batch(struct disk_worker *w, struct disk_job *job)
{
    struct disk_batch *batch = job->batch;
    guint doomed = w->dir->doomed->len;
    char *why = NULL;
    int r = log_dir_check(w->dir, &why);

    if (r < 0) {
        disk_batch_fail(batch, 0, r, why);
        return;
    }
    for (guint i = 0; i < batch->tasks->len && !batch->failed; i++) {
        struct log_task *t = &g_array_index(batch->tasks, struct log_task, i);
        bool fatal = false;
        t->err = do_task(w, batch->work, t, &fatal);
        log_dir_alive(w->dir);
        if (w->config.settle)
            settle_note_progress(w->config.settle, job->gen);
        if (t->err < 0 && fatal)
            disk_batch_fail(batch, i, t->err,
                    g_strdup_printf("%s/%s-%d: %s", w->config.path, t->topic->name, t->partition, g_strerror(-t->err)));
    }
    if (batch->work == DISK_DELETE) { /* once a batch; nobody hears of a deletion before it is durable */
        r = forget_offsets(w, batch);
        if (TEMP_FAILURE_RETRY(fsync(w->dir->fd)) < 0)
            r = -errno;
        if (r < 0)
            disk_batch_fail(batch, 0, r, g_strdup_printf("%s: cannot be written: %s", w->config.path, g_strerror(-r)));
    }
    for (guint i = doomed; i < w->dir->doomed->len; i++) {
        int64_t due = g_array_index(w->dir->doomed, struct doomed_log, i).due_ms;
        w->next_doomed_ms = w->next_doomed_ms < 0 ? due : MIN(w->next_doomed_ms, due);
    }
}

static void do_look(struct disk_worker *w, struct disk_job *job)
{
    char *why = NULL;
    int r = log_dir_check(w->dir, &why);

    if (has_failed(job, r, 0, why))
        return;
    DIR *dir = listing_open(w->dir->fd);
    if (!dir && log_dir_error_is_fatal(-errno)) {
        set_errno(w, job, -errno, "can no longer be read");
        return;
    }
    if (dir)
        closedir(dir);
    for (guint i = 0; i < job->names->len;) {
        if (log_dir_has(w->dir, g_ptr_array_index(job->names, i)))
            g_ptr_array_remove_index_fast(job->names, i);
        else
            i++;
    }
}

static void do_job(struct disk_worker *w, struct disk_job *job)
{
    if (atomic_load(&w->abrupt) || (!w->dir && job->type != JOB_OPEN)) {
        has_failed(job, -ECANCELED, -ECANCELED, g_strdup_printf("%s: cancelled", w->config.path));
        if (job->batch)
            disk_batch_fail(job->batch, 0, -ECANCELED, g_strdup("cancelled"));
        return;
    }
    switch (job->type) {
    case JOB_OPEN:
        do_open(w, job);
        break;
    case JOB_TAKE:
        do_take(w, job);
        break;
    case JOB_BATCH:
        do_batch(w, job);
        break;
    case JOB_LOOK:
        do_look(w, job);
        break;
    }
}

static void *run(void *arg)
{
    struct disk_worker *w = arg;

    pthread_setname_np(pthread_self(), "disk");
    for (;;) {
        struct queue_item *item = queue_pop(w->queue, w->next_doomed_ms);
        if (item) {
            struct disk_job *job = (struct disk_job *)item;
            do_job(w, job);
            w->config.done(w->config.ctx, job);
        } else if (queue_ended(w->queue)) {
            break;
        } else if (w->dir) {
            w->next_doomed_ms = log_remove_doomed(w->dir, monotonic_ms(), undeleted, w);
        }
    }
    if (w->watch >= 0)
        watcher_remove(w->config.watcher, w->watch);
    log_dir_close(w->dir);
    w->config.ended(w->config.ctx, w->config.dir, w);
    return NULL;
}

/* ---- from outside ---- */

int disk_worker_new(const struct disk_worker_config *config, struct disk_worker **ret)
{
    struct disk_worker *w = g_new0(struct disk_worker, 1);

    w->config = *config;
    w->config.path = g_strdup(config->path);
    w->queue = queue_new(NULL);
    w->watch = -1;
    w->next_doomed_ms = -1;
    atomic_store(&w->delete_delay_ms, config->delete_delay_ms);
    int r = pthread_create(&w->thread, NULL, run, w);
    if (r != 0) {
        queue_free(w->queue);
        g_free((char *)w->config.path);
        g_free(w);
        return r == EAGAIN ? -ENOMEM : -r; /* it would tell the user to try again */
    }
    *ret = w;
    return 0;
}

void disk_worker_submit(struct disk_worker *w, struct disk_job *job)
{
    bool open = queue_push(w->queue, &job->item, job->gen);

    g_assert(open);
}

void disk_worker_set_delay(struct disk_worker *w, int64_t delete_delay_ms)
{
    atomic_store(&w->delete_delay_ms, delete_delay_ms);
}

int64_t disk_worker_alive_ms(struct disk_worker *w)
{
    return atomic_load_explicit(&w->alive_ms, memory_order_relaxed);
}

void disk_worker_end(struct disk_worker *w, bool abrupt)
{
    if (abrupt)
        atomic_store(&w->abrupt, true);
    queue_close(w->queue);
}

void disk_worker_free(struct disk_worker *w)
{
    if (!w)
        return;
    pthread_join(w->thread, NULL);
    queue_free(w->queue);
    g_free((char *)w->config.path);
    g_free(w);
}
