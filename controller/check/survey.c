#include "controller/check/survey.h"

#include "controller/kafka/lookup.h"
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

/* ---- the survey ---- */

static void free_broker(gpointer item)
{
    struct surveyed_broker *b = item;
    g_ptr_array_unref(b->log_dirs);
    g_ptr_array_unref(b->cached_topics);
    g_free(b);
}

struct survey *survey_new(void)
{
    struct survey *s = g_new0(struct survey, 1);
    s->brokers = g_ptr_array_new_with_free_func(free_broker);
    s->unseen = g_ptr_array_new_with_free_func(g_free);
    s->named = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return s;
}

void survey_free(struct survey *s)
{
    g_ptr_array_unref(s->brokers);
    g_ptr_array_unref(s->unseen);
    g_clear_pointer(&s->assignments, g_hash_table_unref);
    g_hash_table_unref(s->named);
    g_free(s);
}

struct surveyed_broker *survey_add_broker(struct survey *s, int32_t id)
{
    struct surveyed_broker *b = g_new(struct surveyed_broker, 1);
    *b = (struct surveyed_broker){id, check_log_dirs_new(), g_ptr_array_new_with_free_func(g_free)};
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

void survey_add_unseen(struct survey *s, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_ptr_array_add(s->unseen, g_strdup_vprintf(fmt, args));
    va_end(args);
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
            const GArray *logs = ((const struct check_log_dir *)broker->log_dirs->pdata[d])->logs;
            g_string_append_printf(out, "%u/", logs->len);
            for (guint i = 0; i < logs->len; i++)
                g_string_append_c(g_string_append(out, g_array_index(logs, struct check_log, i).name), '/');
        }
    }
    return g_string_free(out, FALSE);
}
