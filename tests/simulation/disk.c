/* Log dirs: which directories lie where, one worker a dir that takes its batches in order, and what can go wrong: a dir
 * that fails, single tasks that fail, a power cut that loses or tears what was made and not synced. */
#include "tests/simulation/sim.h"

#include <errno.h>
#include <string.h>

struct disk_job {
    struct process *by;
    struct disk_batch *batch;
    GPtrArray *of; /* struct topic_history: the topics of its tasks, at the time at which they were asked for */
};

struct disk_event {
    struct sim_event event;
    struct machine *n;
    size_t dir;
    struct disk_job *job;
};

static void log_entry_clear(gpointer item)
{
    g_free(((struct log_entry *)item)->topic);
}

void disk_init(struct disk *d)
{
    d->logs = g_array_new(FALSE, TRUE, sizeof(struct log_entry));
    g_array_set_clear_func(d->logs, log_entry_clear);
    g_queue_init(&d->jobs);
}

static void job_free(gpointer item)
{
    struct disk_job *j = item;
    if (j->batch != NULL)
        disk_batch_free(j->batch);
    g_ptr_array_unref(j->of);
    g_free(j);
}

void disk_clear(struct disk *d)
{
    g_queue_clear_full(&d->jobs, job_free);
    g_array_unref(d->logs);
}

/* ---- directories ---- */

static struct log_entry *find_in(struct disk *d, const char *topic, int32_t partition, guint *ret_index)
{
    for (guint i = 0; i < d->logs->len; i++) {
        struct log_entry *e = &g_array_index(d->logs, struct log_entry, i);
        if (e->kind == LOG_CURRENT && e->partition == partition && strcmp(e->topic, topic) == 0) {
            if (ret_index != NULL)
                *ret_index = i;
            return e;
        }
    }
    return NULL;
}

struct log_entry *disk_find(struct machine *n, const char *topic, int32_t partition, size_t *ret_dir)
{
    for (size_t i = 0; i < n->n_dirs; i++) {
        struct log_entry *e = find_in(&n->disks[i], topic, partition, NULL);
        if (e != NULL) {
            if (ret_dir != NULL)
                *ret_dir = i;
            return e;
        }
    }
    return NULL;
}

static bool of_another_topic(const struct log_entry *e, const struct log_task *t)
{
    return t->topic->id[0] != '\0' && e->topic_id[0] != '\0' && strcmp(e->topic_id, t->topic->id) != 0;
}

static void create(struct machine *n, struct disk *d, struct log_task *t, struct topic_history *of)
{
    struct sim *s = n->sim;
    struct log_entry *e = find_in(d, t->topic->name, t->partition, NULL);
    if (e != NULL && !e->torn && of_another_topic(e, t)) {
        t->err = -EEXIST;
        return;
    }
    if (e == NULL) {
        struct log_entry *elsewhere = disk_find(n, t->topic->name, t->partition, NULL);
        if (elsewhere != NULL)
            elsewhere->abandoned = true;
        struct log_entry made = {.topic = g_strdup(t->topic->name), .partition = t->partition};
        g_array_append_val(d->logs, made);
        e = &g_array_index(d->logs, struct log_entry, d->logs->len - 1);
        e->made_at = s->steps;
    }
    g_strlcpy(e->topic_id, t->topic->id, sizeof(e->topic_id));
    e->torn = false;
    e->of = of;
}

static void delete(struct machine *n, struct disk *d, const struct log_task *t)
{
    guint index;
    struct log_entry *e = find_in(d, t->topic->name, t->partition, &index);
    if (e == NULL || t->future)
        return;
    if (of_another_topic(e, t)) {
        e->kind = LOG_STRAY;
        return;
    }
    n->sim->count.moved_logs++;
    g_array_remove_index(d->logs, index);
}

static void do_task(
        struct machine *n, struct disk *d, enum disk_work work, struct log_task *t, struct topic_history *of)
{
    static const char *const words[] = {"makes", "deletes", "looks for"};
    sim_log(n->sim, "disk %zu of broker %d %s %s-%d of topic %s", (size_t)(d - n->disks), n->id, words[work],
            t->topic->name, t->partition, t->topic->id);
    if (d->refuses && work != DISK_CHECK && !n->sim->healing && sim_chance(n->sim, 150)) {
        n->sim->disk_errors++;
        n->needs_restart = n->needs_restart || work == DISK_CREATE; /* the replica is offline until then */
        sim_log(n->sim, "broker %d: the disk refuses a task for %s-%d", n->id, t->topic->name, t->partition);
        t->err = -EPERM;
        return;
    }
    switch (work) {
    case DISK_CREATE:
        create(n, d, t, of);
        break;
    case DISK_DELETE:
        delete (n, d, t);
        break;
    case DISK_CHECK:
        if (find_in(d, t->topic->name, t->partition, NULL) == NULL)
            t->err = -ENOENT;
        break;
    }
}

void disk_remove_by_hand(struct machine *n, size_t dir, guint index, bool noticed)
{
    struct log_entry *e = &g_array_index(n->disks[dir].logs, struct log_entry, index);
    g_autofree char *topic = g_strdup(e->topic);
    int32_t partition = e->partition;
    n->has_lost_logs = true;
    n->needs_restart = true;
    sim_log(n->sim, "somebody removes %s-%d in log dir %zu of broker %d", topic, partition, dir, n->id);
    g_array_remove_index(n->disks[dir].logs, index);
    struct process *p = machine_up(n->sim, n->id);
    if (p == NULL || !p->loaded || !noticed)
        return;
    process_enter(p);
    broker_log_removed(p->broker, (int)dir, topic, partition);
    process_leave(p);
}

/* ---- the worker ---- */

static void start_head(struct machine *n, size_t dir);

static void disk_event_drop(struct sim_event *e)
{
    struct disk_event *d = (struct disk_event *)e;
    if (d->job != NULL)
        job_free(d->job);
    g_free(d);
}

static void post_disk_event(struct machine *n, size_t dir, struct disk_job *job,
        void (*run)(struct sim *, struct sim_event *), int64_t at_us)
{
    struct disk_event *e = g_new0(struct disk_event, 1);
    e->event.run = run;
    e->event.drop = disk_event_drop;
    e->n = n;
    e->dir = dir;
    e->job = job;
    sim_post(n->sim, &e->event, at_us);
}

/* The worker's answer reaches the broker, if it is still the one that asked. */
static void completion_run(struct sim *s, struct sim_event *event)
{
    struct disk_event *e = (struct disk_event *)event;
    struct process *p = e->job->by;
    if (p->state != PROCESS_DEAD && p->broker != NULL) {
        process_enter(p);
        broker_disk_done(p->broker, g_steal_pointer(&e->job->batch), 0);
        process_leave(p);
    }
    disk_event_drop(event);
}

/* A broker removes only what it was told to. */
static void check_told(struct disk_job *job, const struct log_task *t)
{
    g_autofree char *name = g_strdup_printf("%s-%d", t->topic->name, t->partition);
    if (job->batch->work == DISK_DELETE && !t->future && !g_hash_table_contains(job->by->told_to_delete, name))
        sim_fail(job->by->sim, "broker %d removes %s, and no controller has asked for it", job->by->machine->id, name);
}

static bool is_deletion(struct disk_job *job, const struct log_task *t)
{
    g_autofree char *name = g_strdup_printf("%s-%d", t->topic->name, t->partition);
    return !t->future && GPOINTER_TO_INT(g_hash_table_lookup(job->by->told_to_delete, name)) == EPOCH_DURING_DELETE;
}

static void fail_batch(struct disk_batch *batch, guint from)
{
    batch->failed = g_strdup("input/output error");
    for (guint i = from; i < batch->tasks->len; i++)
        g_array_index(batch->tasks, struct log_task, i).err = -EIO;
}

static void do_batch(struct machine *n, size_t dir, struct disk_job *job, guint stop_before)
{
    struct disk *d = &n->disks[dir];
    struct disk_batch *batch = job->batch;
    for (guint i = 0; i < MIN(batch->tasks->len, stop_before); i++) {
        struct log_task *t = &g_array_index(batch->tasks, struct log_task, i);
        if (d->failed || (t->is_loaded && find_in(d, t->topic->name, t->partition, NULL) == NULL)) {
            fail_batch(batch, i);
            return;
        }
        check_told(job, t);
        do_task(n, d, batch->work, t, job->of->pdata[i]);
        if (batch->work == DISK_DELETE && t->err == 0 && is_deletion(job, t))
            history_replica_gone(n->sim, job->of->pdata[i], t->partition, n->id);
    }
}

static void job_run(struct sim *s, struct sim_event *event)
{
    struct disk_event *e = (struct disk_event *)event;
    struct machine *n = e->n;
    size_t dir = e->dir;
    g_free(e);
    struct disk_job *job = g_queue_pop_head(&n->disks[dir].jobs);
    if (job == NULL) /* the power was cut */
        return;
    do_batch(n, dir, job, G_MAXUINT);
    n->disks[dir].busy_until = s->now_us + 1 + (int64_t)sim_below(s, 50);
    post_disk_event(n, dir, job, completion_run, n->disks[dir].busy_until);
    start_head(n, dir);
}

static void start_head(struct machine *n, size_t dir)
{
    if (n->disks[dir].jobs.length > 0)
        post_disk_event(n, dir, NULL, job_run, n->sim->now_us + sim_latency(n->sim, n->sim->profile.disk_us));
}

void disk_submit(struct process *p, struct disk_batch *batch)
{
    struct machine *n = p->machine;
    if (batch->dir < 0 || (size_t)batch->dir >= n->n_dirs) {
        sim_fail(n->sim, "broker %d has no log dir %d", n->id, batch->dir);
        disk_batch_free(batch);
        return;
    }
    struct disk_job *job = g_new0(struct disk_job, 1);
    job->by = p;
    job->batch = batch;
    job->of = g_ptr_array_new();
    for (guint i = 0; i < batch->tasks->len; i++) {
        const struct topic_ref *t = g_array_index(batch->tasks, struct log_task, i).topic;
        g_ptr_array_add(job->of, history_topic_of_log(n->sim, t->name, t->id));
    }
    g_queue_push_tail(&n->disks[batch->dir].jobs, job);
    if (n->disks[batch->dir].jobs.length == 1)
        start_head(n, (size_t)batch->dir);
}

/* ---- the machine loses power: the job in work is done in part, the others not at all; what is not synced (new
 * directories) may be gone or torn ---- */

void disk_drop_jobs(struct machine *n)
{
    struct sim *s = n->sim;
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        struct disk *d = &n->disks[dir];
        n->has_lost_logs = true;
        struct disk_job *job = g_queue_peek_head(&d->jobs);
        if (job != NULL)
            do_batch(n, dir, job, (guint)sim_below(s, job->batch->tasks->len + 1));
        g_queue_clear_full(&d->jobs, job_free);
        for (guint i = d->logs->len; i-- > 0;) {
            struct log_entry *e = &g_array_index(d->logs, struct log_entry, i);
            if (e->kind != LOG_CURRENT || s->steps - e->made_at > 500)
                continue;
            unsigned luck = (unsigned)sim_below(s, 10);
            if (luck < 6)
                sim_log(s, "%s-%d on broker %d is %s", e->topic, e->partition, n->id, luck < 3 ? "torn" : "lost");
            if (luck < 3)
                e->torn = true;
            else if (luck < 6)
                g_array_remove_index(d->logs, i);
        }
    }
}

bool disk_is_busy(const struct machine *n)
{
    for (size_t i = 0; i < n->n_dirs; i++)
        if (n->disks[i].jobs.length > 0)
            return true;
    return false;
}

/* ---- at a broker's start ---- */

/* A replica that was made again elsewhere while its log dir was away lies there twice when the dir is back; the broker
 * refuses to start until the operator has moved the older one away (LogManager.loadLogs). */
static void move_older_away(struct machine *n, struct log_entry *e)
{
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        struct log_entry *other = find_in(&n->disks[dir], e->topic, e->partition, NULL);
        if (other != NULL && other != e && n->has_lost_logs)
            (other->made_at < e->made_at ? other : e)->kind = LOG_STRAY;
    }
}

static void move_duplicates_away(struct machine *n)
{
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        for (guint i = 0; i < n->disks[dir].logs->len; i++) {
            struct log_entry *e = &g_array_index(n->disks[dir].logs, struct log_entry, i);
            if (e->kind == LOG_CURRENT)
                move_older_away(n, e);
        }
    }
}

void disk_load(struct process *p)
{
    struct machine *n = p->machine;
    move_duplicates_away(n);
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        struct disk *d = &n->disks[dir];
        if (d->failed) {
            broker_dir_failed(p->broker, (int)dir, "input/output error", 0);
            continue;
        }
        for (guint i = 0; i < d->logs->len; i++) {
            const struct log_entry *e = &g_array_index(d->logs, struct log_entry, i);
            int other = -1;
            if (e->kind == LOG_CURRENT &&
                    broker_log_found(p->broker, (int)dir, e->topic, e->partition, e->topic_id, e->torn, &other) != 0)
                sim_fail(n->sim, "broker %d finds %s-%d in log dirs %d and %zu", n->id, e->topic, e->partition, other,
                        dir);
        }
    }
}
