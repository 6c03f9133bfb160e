/* What a broker finds in its log dirs, and what becomes of it (LogManager.loadLogs, handleLogDirFailure). */
#include "controller/brokers/broker/broker_core.h"
#include "controller/kafka/znodes.h"
#include <errno.h>
#include <string.h>

static struct replica *find_or_add(struct broker *b, const char *topic, int32_t partition, const char *topic_id)
{
    struct replica *r = replica_manager_find(&b->rm, topic, partition);

    if (r)
        return r;
    struct topic_ref *ref = topic_ref_new(topic, topic_id);
    r = replica_add(b, ref, partition);
    topic_ref_unref(ref);
    return r;
}

int broker_log_found(struct broker *b, int dir, const char *topic, int32_t partition, const char *topic_id, bool torn,
        int *ret_other)
{
    struct replica *r = find_or_add(b, topic, partition, topic_id);

    if (r->dir >= 0 && r->present && !torn) {
        *ret_other = r->dir;
        return -EEXIST;
    }
    if (r->dir >= 0) { /* a torn one reads as absent */
        struct leftover l = {.replica = r, .dir = torn ? dir : r->dir};
        g_array_append_val(b->leftovers, l);
        if (torn)
            return 0;
    }
    if (strcmp(r->topic->id, topic_id) != 0) { /* its `-future` directory came first */
        topic_ref_unref(r->topic);
        r->topic = topic_ref_new(topic, topic_id);
    }
    replica_manager_place(&b->rm, r, dir);
    r->present = !torn;
    return 0;
}

void broker_future_found(struct broker *b, int dir, const char *topic, int32_t partition)
{
    struct replica *r = find_or_add(b, topic, partition, "");

    if (r->future_dir < 0)
        replica_manager_place_future(&b->rm, r, dir);
}

/* ---- directories of a topic that is another one now ---- */

/* Remembered per name. */
static const char *id_in_tree(struct broker *b, GHashTable *ids, const char *topic)
{
    char *id = g_hash_table_lookup(ids, topic);

    if (!id) {
        id = read_topic_id(b, topic);
        g_hash_table_insert(ids, g_strdup(topic), id);
    }
    return id;
}

static void loading_done(struct broker *b, struct request_work *w, struct work_item *item, const struct log_task *task,
        const struct disk_batch *batch)
{
    /* of the task, not of the replica: two items may be about one replica, and the first may have freed it */
    g_autofree char *path = replica_path(b, batch->dir, task->topic->name, task->partition);

    if (task->err)
        b->env->error(b->env->ctx, -task->err, path, "is an incomplete replica directory and could not be removed");
}

void loading_start(struct broker *b, struct request_work *w)
{
    g_autoptr(GHashTable) ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GHashTableIter it;
    gpointer p;

    w->task_done = loading_done;
    g_hash_table_iter_init(&it, b->rm.replicas);
    while (g_hash_table_iter_next(&it, &p, NULL)) {
        struct replica *r = p;
        if (r->dir < 0 || *r->topic->id == '\0' || !b->rm.dirs[r->dir].online)
            continue;
        if (!topic_ids_differ(id_in_tree(b, ids, r->topic->name), r->topic->id))
            continue;
        g_autofree char *path = replica_path(b, r->dir, r->topic->name, r->partition);
        b->env->error(b->env->ctx, 0, path, "belongs to another topic of the same name; left in place and not used");
    }
    for (guint i = 0; i < b->leftovers->len; i++) {
        const struct leftover *l = &g_array_index(b->leftovers, struct leftover, i);
        request_work_add(w, 0, l->replica, CLEAR_UP);
        request_work_task(w, DISK_DELETE, l->dir, w->items->len - 1);
    }
}

/* ---- failure ---- */

/* A replica whose log was in this dir is offline until the next start. One that had only a future log here has
 * lost that. */
static void take_replicas_offline(struct broker *b, int dir)
{
    GHashTableIter it;
    gpointer p;

    g_hash_table_iter_init(&it, b->rm.replicas);
    while (g_hash_table_iter_next(&it, &p, NULL)) {
        struct replica *r = p;
        if (r->future_dir == dir)
            replica_manager_place_future(&b->rm, r, -1);
        if (r->dir == dir)
            replica_change_role(b, r, REPLICA_OFFLINE);
    }
}

void broker_dir_failed(struct broker *b, int dir, const char *why, gen_t gen)
{
    if (b->halted || !b->rm.dirs[dir].online)
        return;
    b->rm.dirs[dir].online = false;
    b->env->error(b->env->ctx, EIO, b->dirs[dir], "broker %d takes this log dir offline until its next start: %s",
            b->id, why);
    b->env->event(b->env->ctx, "broker %d log dir %s offline", b->id, b->dirs[dir]);
    /* most reasons begin with the dir */
    g_autofree char *fault =
            g_str_has_prefix(why, b->dirs[dir]) ? g_strdup(why) : g_strdup_printf("%s: %s", b->dirs[dir], why);
    b->env->dir_failed(b->env->ctx, fault);
    take_replicas_offline(b, dir);
    if (!replica_manager_any_dir_online(&b->rm) || !broker_config_ibp_at_least(b->config, 1, 0, 0)) {
        b->halted = true;
        g_autofree char *reason = g_strconcat("log dir ", fault, NULL);
        b->env->halt(b->env->ctx, reason);
        return;
    }
    notify_controller(b, "/log_dir_event_notification/log_dir_event_", log_dir_event_encode(b->id), gen);
}

bool broker_has_log(const struct broker *b, int dir, const char *topic, int32_t partition)
{
    const struct replica *r = replica_manager_find(&b->rm, topic, partition);
    bool going = r && r->busy && !r->hosted; /* StopReplica is deleting it */

    return r && r->dir == dir && r->present && !r->removed && r->role != REPLICA_OFFLINE && !going;
}

void broker_log_removed(struct broker *b, int dir, const char *topic, int32_t partition)
{
    if (!broker_has_log(b, dir, topic, partition))
        return;
    struct replica *r = replica_manager_find(&b->rm, topic, partition);
    r->removed = true;
    bool is_leftover = !r->assigned || read_topic_czxid(b, topic) != r->topic_czxid;
    if (is_leftover) {
        b->env->event(b->env->ctx, "broker %d log %s-%d removed by another program", b->id, topic, partition);
        return;
    }
    g_autofree char *path = replica_path(b, dir, topic, partition);
    b->env->error(b->env->ctx, ENOENT, path,
            "this replica directory was removed by another program; broker %d recreates it at its next start", b->id);
}
