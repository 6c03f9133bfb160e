#include "controller/bootstrap/bare_topics.h"

#include <pthread.h>
#include "controller/kafka/lookup.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define TOPICS "/brokers/topics"

enum { PATIENCE_MS = 2000 };

struct bare_topic {
    int64_t due_ms;
    char *name;
    GList link;
};

struct bare_topics {
    struct mirror *mirror;
    struct journal *errors;
    pthread_mutex_t lock; /* protects all below */
    GHashTable *by_name;  /* owns them */
    GQueue by_time;
};

static void bare_topic_free(void *topic)
{
    struct bare_topic *t = topic;
    g_free(t->name);
    g_free(t);
}

struct bare_topics *bare_topics_new(struct mirror *mirror, struct journal *errors)
{
    struct bare_topics *b = g_new0(struct bare_topics, 1);
    b->mirror = mirror;
    b->errors = errors;
    b->by_name = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, bare_topic_free);
    pthread_mutex_init(&b->lock, NULL);
    return b;
}

void bare_topics_free(struct bare_topics *b)
{
    g_hash_table_unref(b->by_name);
    pthread_mutex_destroy(&b->lock);
    g_free(b);
}

/* With the lock. False: it was not noted. */
static bool drop(struct bare_topics *b, const char *name)
{
    struct bare_topic *t = g_hash_table_lookup(b->by_name, name);
    if (t)
        g_queue_unlink(&b->by_time, &t->link);
    return g_hash_table_remove(b->by_name, name);
}

/* With the lock. */
static void add(struct bare_topics *b, const char *name, int64_t now_ms)
{
    struct bare_topic *t = g_new(struct bare_topic, 1);
    *t = (struct bare_topic){.due_ms = now_ms + PATIENCE_MS, .name = g_strdup(name), .link.data = t};
    drop(b, name);
    g_hash_table_insert(b->by_name, t->name, t);
    g_queue_push_tail_link(&b->by_time, &t->link);
}

void bare_topics_note(struct bare_topics *b, const struct txn *txn, int64_t now_ms)
{
    pthread_mutex_lock(&b->lock);
    for (size_t i = 0; i < txn->n_ops; i++) {
        const char *name = path_child_of(txn->ops[i].path, TOPICS);
        if (name && txn->ops[i].type == OP_CREATE)
            add(b, name, now_ms);
    }
    pthread_mutex_unlock(&b->lock);
}

void bare_topics_defer(struct bare_topics *b, const char *path, int64_t now_ms)
{
    g_autofree char *name = path_is_under(path, TOPICS) ? path_component(path, 2) : NULL;
    pthread_mutex_lock(&b->lock);
    if (name && drop(b, name))
        add(b, name, now_ms);
    pthread_mutex_unlock(&b->lock);
}

void bare_topics_forget(struct bare_topics *b, const char *topic)
{
    pthread_mutex_lock(&b->lock);
    drop(b, topic);
    pthread_mutex_unlock(&b->lock);
}

int64_t bare_topics_due(struct bare_topics *b)
{
    pthread_mutex_lock(&b->lock);
    const struct bare_topic *first = g_queue_peek_head(&b->by_time);
    int64_t due_ms = first ? first->due_ms : INT64_MAX;
    pthread_mutex_unlock(&b->lock);
    return due_ms;
}

/* The name, to be freed, or NULL. */
static char *take_due(struct bare_topics *b, int64_t until_ms)
{
    char *name = NULL;
    pthread_mutex_lock(&b->lock);
    const struct bare_topic *first = g_queue_peek_head(&b->by_time);
    if (first && first->due_ms <= until_ms) {
        name = g_strdup(first->name);
        drop(b, name);
    }
    pthread_mutex_unlock(&b->lock);
    return name;
}

/* The directory may have been removed since, or another client may have created the topic. */
static void warn_if_bare(struct bare_topics *b, const char *name)
{
    g_autofree char *path = path_join(TOPICS, name), *word = text_shell_word(name);
    g_autoptr(Bytes) assignment = NULL;
    if (mirror_get(b->mirror, path, &assignment, NULL) == ZOK && !assignment)
        journal_error(b->errors, 0, path,
                "nothing was created in the cluster, because a topic needs a partition: this directory exists only in "
                "the mount. To create the topic: mkdir -p brokers/topics/%s/partitions/0",
                word);
}

void bare_topics_warn(struct bare_topics *b, int64_t until_ms)
{
    for (char *name; (name = take_due(b, until_ms)); g_free(name))
        warn_if_bare(b, name);
}
