#include "controller/admin/topics/bare_topics.h"

#include "controller/admin/topics/topics.h"
#include "controller/kafka/lookup.h"
#include "fs/base/sleeper.h"
#include "fs/base/text.h"
#include "fs/base/worker.h"
#include "fs/tree/file_name.h"
#include "fs/tree/path.h"

#define TOPICS "/brokers/topics"

enum { PATIENCE_US = 2 * G_USEC_PER_SEC };

struct bare_topics {
    struct mirror *mirror;
    struct journal *errors;
    struct cluster_kind kind;
    struct worker *timer;

    pthread_mutex_t lock; /* protects all below */
    struct sleeper sleeper;
    GHashTable *names;      /* the set of the topics that mkdir has made, and that may still be bare */
    GHashTable *unfinished; /* the set of the topics whose directories this mount has made; most are finished */
    unsigned writes;        /* how many writes to topics have begun and not ended */
    int64_t due_us;
    bool is_timing, is_closing;
};

/* Warns only if the topic still has no partitions. Since the mkdir, it may have been removed or got partitions. */
static void warn_if_bare(const struct bare_topics *b, const char *name)
{
    if (!lookup_topic_is_bare(b->mirror, name) || lookup_topic_is_marked(b->mirror, name))
        return;
    g_autofree char *path = path_join(TOPICS, name), *word = name_shell_word(name);
    const char *state = b->kind.polled ? "nothing was created in the cluster, because a topic needs a partition: this "
                                         "directory exists only in the mount"
                                       : "this directory is not a topic yet, because a topic needs a partition. Its "
                                         "JSON goes in its file .data";
    journal_error(b->errors, 0, path, "%s. To create the topic: mkdir -p brokers/topics/%s/partitions/0", state, word);
}

/* Logs the pending warnings. The caller holds the lock, so bare_topics_warn() cannot return before they are logged. */
static void warn_locked(struct bare_topics *b)
{
    g_autoptr(GPtrArray) names = text_sorted_keys(b->names);
    for (guint i = 0; i < names->len; i++)
        warn_if_bare(b, names->pdata[i]);
    g_hash_table_remove_all(b->names);
}

void bare_topics_warn(struct bare_topics *b)
{
    pthread_mutex_lock(&b->lock);
    warn_locked(b);
    pthread_mutex_unlock(&b->lock);
}

static void warn_after_pause(void *bare_topics, GPtrArray *unused)
{
    struct bare_topics *b = bare_topics;
    pthread_mutex_lock(&b->lock);
    while (!b->is_closing && g_hash_table_size(b->names) > 0) {
        int64_t now_us = g_get_monotonic_time();
        int64_t wait_us = b->writes > 0 ? PATIENCE_US : b->due_us - now_us;
        if (wait_us > 0)
            sleeper_wait(&b->sleeper, &b->lock, now_us + wait_us);
        else
            warn_locked(b);
    }
    b->is_timing = false;
    pthread_mutex_unlock(&b->lock);
}

static bool is_write_to_topics(const struct bare_topics *b, const struct request *r)
{
    const char *path = r->new_path ? r->new_path : r->path;
    return b && r->context != CONTEXT_STATE && path_is_under(path, TOPICS);
}

void bare_topics_begin_write(struct bare_topics *b, const struct request *r)
{
    if (!is_write_to_topics(b, r))
        return;
    pthread_mutex_lock(&b->lock);
    b->writes++;
    pthread_mutex_unlock(&b->lock);
}

/* Returns whether the topic has no partition, or the directory of a partition that its assignment lacks. */
static bool is_unfinished(struct mirror *m, const char *topic)
{
    g_autofree char *path = g_strconcat(TOPICS "/", topic, "/partitions", NULL);
    g_autoptr(GPtrArray) directories = mirror_children(m, path);
    bool has_extra = directories && directories->len > topic_count_partitions(m, topic);
    return (has_extra || lookup_topic_is_bare(m, topic)) && !lookup_topic_is_marked(m, topic);
}

void bare_topics_list(struct bare_topics *b, GString *out)
{
    pthread_mutex_lock(&b->lock);
    g_autoptr(GPtrArray) names = text_sorted_keys(b->unfinished);
    for (guint i = 0; i < names->len; i++)
        if (is_unfinished(b->mirror, names->pdata[i]))
            g_string_append_printf(out,
                    TOPICS "/%s: this directory is not a complete topic, because its partitions are missing or have a "
                           "gap: write its .data, or remove it\n",
                    (char *)names->pdata[i]);
    pthread_mutex_unlock(&b->lock);
}

void bare_topics_unlist(struct bare_topics *b, const char *topic)
{
    pthread_mutex_lock(&b->lock);
    if (topic)
        g_hash_table_remove(b->unfinished, topic);
    else
        g_hash_table_remove_all(b->unfinished);
    pthread_mutex_unlock(&b->lock);
}

struct topic_write {
    struct bare_topics *bare_topics;
    char *topic; /* NULL unless the write creates a directory of it */
};

static void end_write(void *topic_write, enum txn_fate fate)
{
    g_autofree struct topic_write *w = topic_write;
    g_autofree char *topic = w->topic;
    struct bare_topics *b = w->bare_topics;
    pthread_mutex_lock(&b->lock);
    if (topic && fate == TXN_COMMITTED)
        g_hash_table_add(b->unfinished, g_steal_pointer(&topic));
    b->writes--;
    b->due_us = g_get_monotonic_time() + PATIENCE_US;
    pthread_mutex_unlock(&b->lock);
}

/* Queues the topic's warning. If no timer thread can start, a read of `.state/settled` or the unmount logs it. */
static void schedule_warning(struct bare_topics *b, const char *topic)
{
    pthread_mutex_lock(&b->lock);
    g_hash_table_add(b->names, g_strdup(topic));
    if (!b->is_timing)
        b->is_timing = worker_add(b->timer, b) == 0;
    pthread_mutex_unlock(&b->lock);
}

void bare_topics_follow_plan(struct bare_topics *b, const struct request *r, struct plan *plan)
{
    if (!is_write_to_topics(b, r))
        return;
    const char *topic = r->type == REQ_MKDIR ? path_child_of(r->path, TOPICS) : NULL;
    bool asks_for_znode = r->raw && !b->kind.polled;
    if (topic && plan->type == PLAN_TXN && !asks_for_znode)
        schedule_warning(b, topic);
    bool creates = (r->type == REQ_MKDIR || r->type == REQ_CREATE) && !asks_for_znode;
    const struct topic_write w = {b, creates ? path_component(r->path, 2) : NULL};
    plan_on_end(plan, end_write, g_memdup2(&w, sizeof w));
}

void bare_topics_forget(struct bare_topics *b, const char *topic)
{
    if (!b)
        return;
    pthread_mutex_lock(&b->lock);
    g_hash_table_remove(b->names, topic);
    pthread_mutex_unlock(&b->lock);
}

struct bare_topics *bare_topics_new(struct mirror *mirror, struct journal *errors, struct cluster_kind kind)
{
    struct bare_topics *b = g_new(struct bare_topics, 1);
    *b = (struct bare_topics){.mirror = mirror,
            .errors = errors,
            .kind = kind,
            .timer = worker_new("bare topics", warn_after_pause, b),
            .names = text_set_new(),
            .unfinished = text_set_new()};
    pthread_mutex_init(&b->lock, NULL);
    sleeper_init(&b->sleeper);
    return b;
}

void bare_topics_free(struct bare_topics *b)
{
    pthread_mutex_lock(&b->lock);
    b->is_closing = true;
    warn_locked(b);
    sleeper_wake(&b->sleeper, &b->lock);
    worker_free(b->timer);
    sleeper_destroy(&b->sleeper);
    pthread_mutex_destroy(&b->lock);
    g_hash_table_unref(b->names);
    g_hash_table_unref(b->unfinished);
    g_free(b);
}
