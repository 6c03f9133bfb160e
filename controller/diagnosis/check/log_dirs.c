/* What the log dirs know that the tree has lost. One of them alone may be that of a broker which was down for long. */
#include "controller/diagnosis/check/topic.h"

#include <string.h>
#include "fs/tree/path.h"

static bool is_of_other_cluster(const struct check *c, const struct check_log_dir *dir)
{
    return c->cluster_id && dir->cluster_id && strcmp(c->cluster_id, dir->cluster_id) != 0;
}

static bool is_of_other_broker(int32_t broker, const struct check_log_dir *dir)
{
    int32_t id;
    return broker >= 0 && dir->broker_id && path_number(dir->broker_id, &id) && id != broker;
}

static const char *find_in_broker(const struct check *c, const struct check_broker *b, const char *topic)
{
    for (guint i = 0; i < b->log_dirs->len; i++) {
        const struct check_log_dir *dir = b->log_dirs->pdata[i];
        const char *id = g_hash_table_lookup(dir->topic_ids, topic);
        if (id && !is_of_other_cluster(c, dir) && !is_of_other_broker(b->config->broker_id, dir))
            return id;
    }
    return NULL;
}

/* The brokers that have a replica, as a set. */
static GHashTable *holders(const struct topic *t)
{
    GHashTable *set = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < t->assignment->partitions->len; i++) {
        const struct broker_ids *ids =
                g_array_index(t->assignment->partitions, struct partition_assignment, i).replicas;
        for (uint32_t r = 0; r < ids->n; r++)
            g_hash_table_add(set, GINT_TO_POINTER(ids->id[r]));
    }
    return set;
}

const char *log_dirs_topic_id(const struct check *c, const struct topic *t, bool *ret_certain)
{
    g_autoptr(GHashTable) brokers = holders(t);
    const char *found = NULL;
    guint n = 0;
    *ret_certain = false;
    for (guint i = 0; c->settings && i < c->settings->len; i++) {
        const struct check_broker *b = c->settings->pdata[i];
        const char *id = find_in_broker(c, b, t->name);
        if (!id || !g_hash_table_contains(brokers, GINT_TO_POINTER(b->config->broker_id)))
            continue;
        if (found && strcmp(found, id) != 0)
            return NULL;
        found = id;
        n++;
    }
    *ret_certain = found && n == g_hash_table_size(brokers);
    return found;
}

static bool contains_keys(GHashTable *all, GHashTable *some)
{
    GHashTableIter it;
    gpointer key;
    g_hash_table_iter_init(&it, some);
    while (g_hash_table_iter_next(&it, &key, NULL))
        if (!g_hash_table_contains(all, key))
            return false;
    return true;
}

const char *log_dirs_cluster_id(const struct check *c, bool *ret_certain)
{
    g_autoptr(GHashTable) agreeing = g_hash_table_new(NULL, NULL);
    const char *found = NULL;
    *ret_certain = false;
    for (guint b = 0; c->settings && b < c->settings->len; b++) {
        const struct check_broker *broker = c->settings->pdata[b];
        for (guint i = 0; i < broker->log_dirs->len; i++) {
            const struct check_log_dir *dir = broker->log_dirs->pdata[i];
            int32_t id = broker->config->broker_id;
            if (found && dir->cluster_id && strcmp(found, dir->cluster_id) != 0)
                return NULL;
            found = dir->cluster_id ? dir->cluster_id : found;
            if (dir->cluster_id && !is_of_other_broker(id, dir) && dir->broker_id && path_number(dir->broker_id, &id))
                g_hash_table_add(agreeing, GINT_TO_POINTER(id));
        }
    }
    *ret_certain = found && contains_keys(agreeing, c->live) && contains_keys(agreeing, c->hosts);
    return found;
}

/* ---- what keeps a broker from starting ---- */

struct owned_dir {
    const struct check_log_dir *dir;
    int32_t broker;
};

static bool block_start(struct look *l)
{
    add_step(l, STEP_BLOCKS_START, ((const struct owned_dir *)l->thing)->broker,
            "broker {broker} cannot start with {dir}, as the check says");
    return true;
}

/* If all known log dirs have the same other cluster id, cluster-id-other reports that. */
static bool is_foreign(struct look *l)
{
    const struct owned_dir *d = l->thing;
    bool is_certain;
    if (is_of_other_cluster(l->check, d->dir) && !log_dirs_cluster_id(l->check, &is_certain))
        return phrase(l, "kind", "cluster") && fact(l, "found", "%s", d->dir->cluster_id) &&
               fact(l, "wanted", "%s", l->check->cluster_id) && block_start(l);
    return is_of_other_broker(d->broker, d->dir) && phrase(l, "kind", "broker") &&
           fact(l, "found", "%s", d->dir->broker_id) && fact(l, "wanted", "%d", d->broker) && block_start(l);
}

#define FOREIGN "log dir {dir} belongs to {kind} {found}, not {wanted}; broker {broker} fails at its next start"
#define NO_REPLICA "{dir} is not named like a replica; broker {broker} fails at its next start"

static const struct rule owners[] = {
        {"log-dir-foreign", CHECK_ERROR, COST_BROKERS, is_foreign, FOREIGN,
                .cures = {"# check log.dirs, and which disk is mounted there. Do not edit meta.properties\n"},
                .admin_api = true, .kraft = {.level = CHECK_ERROR, .words = FOREIGN}},
};

static const struct rule entries[] = {
        {"log-dir-unknown-name", CHECK_ERROR, COST_BROKERS, block_start, NO_REPLICA,
                .cures = {"# move it to a place outside the log dirs. For lost+found, use a subdirectory as the log "
                          "dir\n"},
                .admin_api = true, .kraft = {.level = CHECK_ERROR, .words = NO_REPLICA}},
};

bool check_log_dir_identity(struct check *c, int32_t broker, const struct check_log_dir *dir)
{
    g_autofree char *path = broker < 0 ? g_strdup("/brokers/ids") : g_strdup_printf("/brokers/ids/%d", broker);
    const struct owned_dir owned = {dir, broker};
    struct look l;
    look_init(&l, c, path, &owned);
    phrase(&l, "broker", broker < 0 ? "(id unknown)" : path_name(path));
    fact(&l, "dir", "%s", dir->path);
    LOOK_AT(&l, owners);
    for (guint i = 0; dir->unknown_names && i < dir->unknown_names->len; i++) {
        fact(&l, "dir", "%s/%s", dir->path, (char *)dir->unknown_names->pdata[i]);
        LOOK_AT(&l, entries);
    }
    look_clear(&l);
    return !is_of_other_cluster(c, dir) && !is_of_other_broker(broker, dir);
}
