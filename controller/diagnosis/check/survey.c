#include "controller/diagnosis/check/survey.h"

#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define TOPICS "/brokers/topics"

/* ---- log dirs ---- */

static void clear_log(gpointer item)
{
    struct check_log *log = item;
    g_free(log->name);
    g_free(log->topic);
}

static void free_log_dir(gpointer item)
{
    struct check_log_dir *dir = item;
    g_free(dir->path);
    g_free(dir->fault);
    g_free(dir->cluster_id);
    g_free(dir->broker_id);
    g_hash_table_unref(dir->topic_ids);
    g_array_unref(dir->logs);
    g_ptr_array_unref(dir->unknown_names);
    g_free(dir);
}

GPtrArray *check_log_dirs_new(void)
{
    return g_ptr_array_new_with_free_func(free_log_dir);
}

struct check_log_dir *check_log_dirs_add(GPtrArray *dirs, const char *path)
{
    struct check_log_dir *dir = g_new0(struct check_log_dir, 1);
    dir->path = g_strdup(path);
    dir->topic_ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    dir->logs = g_array_new(FALSE, FALSE, sizeof(struct check_log));
    g_array_set_clear_func(dir->logs, clear_log);
    dir->unknown_names = g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_add(dirs, dir);
    return dir;
}

void check_log_dir_add(struct check_log_dir *dir, const char *name, const char *topic, int32_t partition,
        const char *topic_id, bool is_stray)
{
    if (topic_id && !is_stray && !g_hash_table_contains(dir->topic_ids, topic))
        g_hash_table_insert(dir->topic_ids, g_strdup(topic), g_strdup(topic_id));
    if (topic_name_why_bad(topic))
        return;
    struct check_log log = {
            .name = g_strdup(name), .topic = g_strdup(topic), .partition = partition, .stray = is_stray};
    g_strlcpy(log.topic_id, topic_id ? topic_id : "", sizeof(log.topic_id));
    g_array_append_val(dir->logs, log);
}

/* ---- roles ---- */

static guint hash_partition(gconstpointer replica)
{
    const struct surveyed_replica *r = replica;
    return g_str_hash(r->topic) * 31 + (guint)r->partition;
}

static gboolean is_same_partition(gconstpointer a, gconstpointer b)
{
    const struct surveyed_replica *x = a, *y = b;
    return x->partition == y->partition && g_str_equal(x->topic, y->topic);
}

static void free_replicas(gpointer first)
{
    for (struct surveyed_replica *r = first, *next; r; r = next) {
        next = r->next;
        broker_ids_unref(r->replicas);
        broker_ids_unref(r->isr);
        g_free(r->log_dir);
        g_free(r);
    }
}

struct surveyed_replica *survey_replicas(const struct survey *s, const char *topic, int32_t partition)
{
    return g_hash_table_lookup(s->replicas, &(struct surveyed_replica){.topic = topic, .partition = partition});
}

struct surveyed_replica *survey_find_replica(
        const struct survey *s, int32_t broker, const char *topic, int32_t partition)
{
    struct surveyed_replica *r = survey_replicas(s, topic, partition);
    while (r && r->broker != broker)
        r = r->next;
    return r;
}

struct surveyed_replica *survey_add_replica(struct survey *s, int32_t broker, const char *topic, int32_t partition)
{
    struct surveyed_replica *r = g_new(struct surveyed_replica, 1), *last = survey_replicas(s, topic, partition);
    *r = (struct surveyed_replica){.topic = g_string_chunk_insert_const(s->names, topic),
            .partition = partition,
            .broker = broker,
            .leader_epoch = LEADER_EPOCH_NONE,
            .log_epoch = LEADER_EPOCH_NONE,
            .cached_leader = LEADER_NONE,
            .partition_epoch = -1};
    while (last && last->next)
        last = last->next;
    if (last)
        last->next = r;
    else
        g_hash_table_add(s->replicas, r);
    return r;
}

void survey_forget_roles(struct survey *s)
{
    g_hash_table_remove_all(s->replicas);
    s->has_roles = false;
}

const struct surveyed_broker *survey_broker(const struct survey *s, int32_t id)
{
    for (guint i = 0; i < s->brokers->len; i++)
        if (((const struct surveyed_broker *)s->brokers->pdata[i])->id == id)
            return s->brokers->pdata[i];
    return NULL;
}

bool survey_has_roles_of(const struct survey *s, int32_t broker)
{
    const struct surveyed_broker *b = survey_broker(s, broker);
    return b && b->has_roles;
}

int survey_held(const struct survey *s, const char *topic)
{
    return GPOINTER_TO_INT(g_hash_table_lookup(s->held, topic));
}

static int64_t last_write(struct mirror *tree, const char *path)
{
    struct zstat stat;
    return mirror_get(tree, path, NULL, &stat) == ZOK ? stat.mzxid : -1;
}

bool survey_saw_change(const struct survey *s, struct mirror *tree, const char *path)
{
    int64_t zxid = last_write(tree, path);
    return zxid > s->roles_zxid || (s->later && last_write(s->later, path) != zxid);
}

/* ---- the survey ---- */

static void free_broker(gpointer item)
{
    struct surveyed_broker *b = item;
    g_ptr_array_unref(b->log_dirs);
    g_ptr_array_unref(b->cached_topics);
    g_hash_table_unref(b->cached_sizes);
    g_ptr_array_unref(b->unread_dirs);
    g_free(b);
}

struct survey *survey_new(void)
{
    struct survey *s = g_new0(struct survey, 1);
    s->brokers = g_ptr_array_new_with_free_func(free_broker);
    s->undeleted = g_array_new(FALSE, FALSE, sizeof(struct undeleted_log));
    s->unseen = g_ptr_array_new_with_free_func(g_free);
    s->named = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    s->replicas = g_hash_table_new_full(hash_partition, is_same_partition, free_replicas, NULL);
    s->names = g_string_chunk_new(1024);
    s->held = text_set_new();
    s->injected = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    s->roles_zxid = INT64_MAX;
    return s;
}

void survey_free(struct survey *s)
{
    g_hash_table_unref(s->replicas);
    g_string_chunk_free(s->names);
    g_clear_pointer(&s->later, mirror_free);
    g_ptr_array_unref(s->brokers);
    g_array_unref(s->undeleted);
    g_ptr_array_unref(s->unseen);
    g_clear_pointer(&s->assignments, g_hash_table_unref);
    g_hash_table_unref(s->named);
    g_hash_table_unref(s->held);
    g_hash_table_unref(s->injected);
    g_free(s->set_aside);
    g_free(s);
}

struct surveyed_broker *survey_add_broker(struct survey *s, int32_t id)
{
    struct surveyed_broker *b = g_new(struct surveyed_broker, 1);
    *b = (struct surveyed_broker){.id = id,
            .log_dirs = check_log_dirs_new(),
            .cached_topics = g_ptr_array_new_with_free_func(g_free),
            .cached_sizes = g_hash_table_new(g_str_hash, g_str_equal),
            .unread_dirs = g_ptr_array_new_with_free_func(g_free),
            .last_notification = -1};
    g_ptr_array_add(s->brokers, b);
    return b;
}

struct named_topic *survey_name_topic(struct survey *s, const char *topic)
{
    struct named_topic *t = g_hash_table_lookup(s->named, topic);
    if (!t) {
        t = g_new0(struct named_topic, 1);
        g_hash_table_insert(s->named, g_strdup(topic), t);
    }
    return t;
}

const char *survey_doubt(const struct survey *s, const char *topic, bool may_be_cached)
{
    const struct named_topic *t = g_hash_table_lookup(s->named, topic);
    if (!t)
        return s->is_of_copy ? "a copy of kafka:// lacks the topics that ACLs hide" : "changed during the check";
    if (t->doubt)
        return t->doubt;
    if (t->is_described && !(may_be_cached && t->is_unknown))
        return "known to a broker";
    return t->is_unknown ? NULL : "no response";
}

void survey_add_unseen(struct survey *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    if (!g_ptr_array_find_with_equal_func(s->unseen, text, g_str_equal, NULL))
        g_ptr_array_add(s->unseen, g_steal_pointer(&text));
}

static void free_data(gpointer data)
{
    bytes_unref(data);
}

GHashTable *survey_assignments(struct mirror *tree)
{
    g_autoptr(Bytes) of_parent = lookup_data(tree, TOPICS);
    g_autoptr(GPtrArray) names = mirror_children(tree, TOPICS);
    if (!names || bytes_error(of_parent) != 0)
        return NULL;
    GHashTable *assignments = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_data);
    for (guint i = 0; i < names->len; i++) {
        g_autofree char *path = path_join(TOPICS, names->pdata[i]);
        g_hash_table_insert(assignments, g_strdup(names->pdata[i]), lookup_data(tree, path));
    }
    return assignments;
}

/* The text is unambiguous, because each list has its length, and no name has a slash. */
char *survey_holdings(const struct survey *s)
{
    GString *out = g_string_new(NULL);
    for (guint b = 0; b < s->brokers->len; b++) {
        const struct surveyed_broker *broker = s->brokers->pdata[b];
        g_string_append_printf(out, "%d %u %u/", broker->id, broker->cached_topics->len, broker->log_dirs->len);
        for (guint i = 0; i < broker->cached_topics->len; i++)
            g_string_append_c(g_string_append(out, broker->cached_topics->pdata[i]), '/');
        for (guint d = 0; d < broker->log_dirs->len; d++) {
            const struct check_log_dir *dir = broker->log_dirs->pdata[d];
            const GArray *logs = dir->logs;
            g_string_append_printf(out, "%u %u %s %s/", logs->len, dir->unknown_names->len, dir->cluster_id ?: "",
                    dir->broker_id ?: "");
            for (guint i = 0; i < logs->len; i++)
                g_string_append_c(g_string_append(out, g_array_index(logs, struct check_log, i).name), '/');
        }
    }
    GHashTableIter it;
    gpointer key, held;
    g_hash_table_iter_init(&it, s->replicas);
    while (g_hash_table_iter_next(&it, &key, NULL)) {
        for (const struct surveyed_replica *r = key; r; r = r->next) {
            guint role = ((g_str_hash(r->topic_id) * 31 + (guint)r->leader_epoch) * 31 + (guint)r->partition_epoch) * 2;
            for (role += r->leads; role > 0; role >>= 6) /* This is much faster than printf. */
                g_string_append_c(out, (char)('0' + (role & 63)));
        }
    }
    g_hash_table_iter_init(&it, s->held);
    while (g_hash_table_iter_next(&it, &key, &held))
        g_string_append_printf(out, "/%c%s", GPOINTER_TO_INT(held), (char *)key);
    for (guint i = 0; i < s->undeleted->len; i++)
        g_string_append(out, g_array_index(s->undeleted, struct undeleted_log, i).path);
    return g_string_free(out, FALSE);
}
