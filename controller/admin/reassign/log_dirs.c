/* Checks `log_dirs` in a reassignment plan. kafkafs does not move replicas between log dirs, so it accepts only values
 * that change nothing. */
#include <string.h>
#include "controller/admin/write.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/inventory.h"
#include "fs/base/text.h"

/* The log dir that the plan names for one replica. The strings belong to the plan's JSON. */
struct named_dir {
    const char *topic, *dir;
    int32_t partition, broker;
    bool is_new; /* The broker is no replica yet. A log that it has is left over, and may be about to be deleted. */
};

static bool is_any(const cJSON *dir)
{
    return g_strcmp0(cJSON_GetStringValue(dir), "any") == 0;
}

/* Adds the log dirs of an entry whose other fields are valid. Returns what is wrong with `log_dirs`, or NULL. */
static char *add_named_dirs(GArray *named_dirs, const cJSON *entry)
{
    const cJSON *dirs = cJSON_GetObjectItemCaseSensitive(entry, "log_dirs");
    const cJSON *replicas = cJSON_GetObjectItemCaseSensitive(entry, "replicas");
    const cJSON *partition = cJSON_GetObjectItemCaseSensitive(entry, "partition");
    const char *topic = cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(entry, "topic"));
    if (!dirs)
        return NULL;
    if (!cJSON_IsArray(dirs) || !topic || !cJSON_IsNumber(partition))
        return g_strdup("log_dirs must be a list with a path or \"any\" for each replica");
    const cJSON *broker = cJSON_IsArray(replicas) ? replicas->child : NULL;
    for (const cJSON *dir = dirs->child; dir; dir = dir->next, broker = broker ? broker->next : NULL) {
        if (is_any(dir))
            continue;
        if (!cJSON_IsString(dir) || !broker || cJSON_GetArraySize(dirs) != cJSON_GetArraySize(replicas))
            return g_strdup_printf(
                    "%s-%d needs a path or \"any\" for each replica", text_clip(topic), partition->valueint);
        const struct named_dir named = {topic, dir->valuestring, partition->valueint, broker->valueint, false};
        g_array_append_val(named_dirs, named);
    }
    return NULL;
}

static bool is_same_dir(const char *asked, const char *real)
{
    g_autofree char *one = g_canonicalize_filename(asked, "/"), *other = g_canonicalize_filename(real, "/");
    return g_path_is_absolute(asked) && strcmp(one, other) == 0;
}

static char *why_dir_may_change(const struct inventory *v, const struct named_dir *w)
{
    const struct broker_info *b = inventory_broker(v, w->broker);
    const struct partition_info *p = topic_partition_info(inventory_topic(v, w->topic), w->partition);
    const struct replica_info *r = w->is_new ? NULL : partition_replica(p, w->broker);
    if (!p) /* Accept an unknown partition here. The reassignment itself refuses or skips it. */
        return NULL;
    if (!b || b->no_logs.err != 0 || b->disks.n == 0)
        return g_strdup_printf("the log dirs of broker %d are unknown%s%s", w->broker, b && b->no_logs.why ? ": " : "",
                b && b->no_logs.why ? b->no_logs.why : "");
    if (b->disks.n == 1 && is_same_dir(w->dir, b->disks.items[0].path))
        return NULL;
    if (r && r->bytes != UNKNOWN && r->future_bytes == 0 && is_same_dir(w->dir, b->disks.items[r->dir].path))
        return NULL;
    return g_strdup_printf("%s is not the only log dir of broker %d, and does not hold %s-%d", text_clip(w->dir),
            w->broker, w->topic, w->partition);
}

static char *why_any_dir_may_change(struct query *q, GArray *named_dirs)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    topic_names names = {0};
    struct inventory v;
    for (guint i = 0; i < named_dirs->len; i++) {
        const char *topic = g_array_index(named_dirs, struct named_dir, i).topic;
        if (g_hash_table_add(seen, (char *)topic))
            *wire_add(q->memory, names) = topic;
    }
    if (!q->reader)
        return g_strdup("there are no brokers to tell their log dirs");
    if (!q->reader->topics(q, &v, &names))
        return g_strdup_printf("the log dirs are unknown: %s", query_take_failure(q).why);
    /* Only brokers with a replica are asked for their log dirs, so the new replicas are added to the inventory. */
    for (guint i = 0; i < named_dirs->len; i++) {
        struct named_dir *w = &g_array_index(named_dirs, struct named_dir, i);
        struct topic_info *t = inventory_topic(&v, w->topic);
        struct partition_info *p = topic_partition_info(t, w->partition);
        if (!p && t && !t->gone && t->unknown.err != 0)
            return g_strdup_printf("the log dirs are unknown: %s", t->unknown.why);
        w->is_new = p && !partition_replica(p, w->broker);
        if (w->is_new)
            add_replica(q, p, w->broker);
    }
    q->reader->logs(q, &v);
    query_take_failure(q);
    char *why = NULL;
    for (guint i = 0; !why && i < named_dirs->len; i++)
        why = why_dir_may_change(&v, &g_array_index(named_dirs, struct named_dir, i));
    return why;
}

char *admin_why_log_dirs_change(const struct admin *a, const cJSON *plan)
{
    g_autoptr(GArray) named_dirs = g_array_new(FALSE, FALSE, sizeof(struct named_dir));
    for (const cJSON *entry = cJSON_GetObjectItemCaseSensitive(plan, "partitions")->child; entry; entry = entry->next) {
        char *why = add_named_dirs(named_dirs, entry);
        if (why)
            return why;
    }
    return named_dirs->len > 0 ? why_any_dir_may_change(a->write->query, named_dirs) : NULL;
}
