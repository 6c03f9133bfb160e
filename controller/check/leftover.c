/* Directories in the log dirs of KRaft brokers that are not replicas. A deletion does not wait for a dead broker: when
 * that broker returns, it renames what it should not have to `-stray` and keeps the messages. */
#include <string.h>
#include "controller/check/rule.h"
#include "fs/tree/path.h"

struct leftover {
    const struct check_log *log;
    int32_t broker;
    const struct topic_assignment *topic; /* NULL: missing or unreadable */
};

static bool is_stray(struct look *l)
{
    return ((const struct leftover *)l->thing)->log->stray;
}

static bool is_no_replica(struct look *l)
{
    const struct leftover *o = l->thing;
    if (l->check->incomplete)
        return false;
    if (!o->topic)
        return !mirror_exists(l->check->tree, l->path) &&
               phrase(l, "origin",
                       l->check->dialect.admin_api ? "a deleted topic, unless the topic is hidden from this user"
                                                   : "a deleted topic");
    if (o->log->topic_id[0] && o->topic->topic_id[0] && strcmp(o->log->topic_id, o->topic->topic_id) != 0)
        return phrase(l, "origin", "a deleted topic of the same name");
    const struct partition_assignment *p = topic_assignment_find(o->topic, o->log->partition);
    return p && p->replicas->n > 0 && !broker_ids_contain(p->replicas, o->broker) &&
           phrase(l, "origin", "a replica that was moved away");
}

static const struct rule leftovers[] = {
        {"log-dir-stray", CHECK_NOTE, COST_NOTHING, is_stray,
                .kraft = {CHECK_NOTE, "broker {broker} has marked {dir} as stray, and neither serves nor deletes it",
                        {"# it may hold the only copy of its messages. Remove it only if they are not needed\n"
                         "du -sh {dir}\n"}}},
        {"log-dir-leftover", CHECK_NOTE, COST_NOTHING, is_no_replica,
                .kraft = {CHECK_NOTE,
                        "{dir} on broker {broker} is not a current replica; it is left over from {origin}",
                        {"# leave it to the broker, which renames leftovers to -stray when it starts\n"}}},
};

static void free_assignment(gpointer a)
{
    topic_assignment_free(a);
}

/* `topics`: name -> assignment, of those read so far. */
static void check_log_dir(struct check *c, int32_t broker, const struct check_log_dir *dir, GHashTable *topics)
{
    for (guint i = 0; dir->logs && i < dir->logs->len; i++) {
        const struct check_log *log = &g_array_index(dir->logs, struct check_log, i);
        if (!g_hash_table_contains(topics, log->topic))
            g_hash_table_insert(topics, log->topic, topic_assignment_read(c->tree, log->topic, NULL));
        const struct leftover o = {log, broker, g_hash_table_lookup(topics, log->topic)};
        g_autofree char *path = path_join("/brokers/topics", log->topic);
        struct look l;
        look_init(&l, c, path, &o);
        fact(&l, "broker", "%d", broker);
        fact(&l, "dir", "%s/%s", dir->path, log->name);
        LOOK_AT(&l, leftovers);
        look_clear(&l);
    }
}

void check_leftovers(struct check *c)
{
    g_autoptr(GHashTable) topics = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_assignment);
    g_autofree char *cluster = NULL;
    struct bytes *data = NULL;
    if (check_get(c, "/cluster/id", &data, NULL))
        cluster_id_decode(data, &cluster, NULL);
    bytes_unref(data);
    for (guint b = 0; c->settings && b < c->settings->len; b++) {
        const struct check_broker *broker = c->settings->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++) {
            const struct check_log_dir *dir = broker->log_dirs->pdata[i];
            /* All replicas of another cluster would look like leftovers. */
            if (!cluster || g_strcmp0(cluster, dir->cluster_id) == 0)
                check_log_dir(c, broker->config->broker_id, dir, topics);
        }
    }
}
