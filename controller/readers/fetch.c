#include "controller/readers/fetch.h"

#include <malloc.h>

enum {
    BUDGET_NODES = 200000, /* a reading needs about 1 KB for each node of the tree */
    TRIM_NODES = 20000,
    /* A second one lets a new reader begin while the first waits for a silent broker. */
    MAX_RUNNING_FOR_KEY = 2,
};

enum stage { WAITING, RUNNING, PUBLISHED };

struct fetch {
    struct fetches *all;
    char *key;
    unsigned users;
    enum stage stage;
    struct bytes *text;
    int err;
    char *why;
};

struct fetches {
    struct mirror *tree;
    pthread_mutex_t lock; /* protects the queues, and the users and stage of each fetch */
    pthread_cond_t changed;
    GQueue waiting, running; /* struct fetch, oldest first */
};

struct fetches *fetches_new(struct mirror *tree)
{
    struct fetches *all = g_new0(struct fetches, 1);
    all->tree = tree;
    pthread_mutex_init(&all->lock, NULL);
    pthread_cond_init(&all->changed, NULL);
    return all;
}

void fetches_free(struct fetches *all)
{
    pthread_cond_destroy(&all->changed);
    pthread_mutex_destroy(&all->lock);
    g_free(all);
}

static bool has_key(const struct fetch *f, const char *key)
{
    return key && g_strcmp0(f->key, key) == 0;
}

static bool key_is_busy(const struct fetches *all, const char *key)
{
    unsigned n = 0;
    for (const GList *l = all->running.head; l; l = l->next)
        n += has_key(l->data, key);
    return n >= MAX_RUNNING_FOR_KEY;
}

static bool may_begin(const struct fetches *all, const struct fetch *f, uint64_t nodes)
{
    if (all->running.length > 0 && (all->running.length + 1) * nodes > BUDGET_NODES)
        return false;
    for (const GList *l = all->waiting.head; l; l = l->next)
        if (!key_is_busy(all, ((const struct fetch *)l->data)->key))
            return l->data == f;
    return false;
}

static struct fetch *find_waiting(const struct fetches *all, const char *key)
{
    for (const GList *l = all->waiting.head; l; l = l->next)
        if (has_key(l->data, key))
            return l->data;
    return NULL;
}

struct fetch *fetch_join(struct query *q, const char *key)
{
    struct fetches *all = q->readers->fetches;
    uint64_t nodes = mirror_count(all->tree);
    pthread_mutex_lock(&all->lock);
    struct fetch *f = find_waiting(all, key);
    if (f) {
        f->users++;
        while (f->stage != PUBLISHED)
            pthread_cond_wait(&all->changed, &all->lock);
    } else {
        f = g_new(struct fetch, 1);
        *f = (struct fetch){.all = all, .key = g_strdup(key), .users = 1};
        g_queue_push_tail(&all->waiting, f);
        while (!may_begin(all, f, nodes))
            pthread_cond_wait(&all->changed, &all->lock);
        g_queue_remove(&all->waiting, f);
        g_queue_push_tail(&all->running, f);
        f->stage = RUNNING;
        pthread_cond_broadcast(&all->changed); /* the next one is first now */
    }
    pthread_mutex_unlock(&all->lock);
    return f;
}

bool fetch_is_due(const struct fetch *f)
{
    return f->stage == RUNNING;
}

void fetch_publish(struct fetch *f, const struct query *q, struct bytes *text)
{
    f->text = bytes_ref(text);
    f->err = q->failure.err;
    f->why = g_strdup(q->failure.why);
    pthread_mutex_lock(&f->all->lock);
    f->stage = PUBLISHED;
    pthread_cond_broadcast(&f->all->changed);
    pthread_mutex_unlock(&f->all->lock);
}

struct bytes *fetch_result(const struct fetch *f, struct query *q)
{
    query_fail_with(q, (struct failure){f->err, f->why ? query_format(q, "%s", f->why) : NULL});
    return bytes_ref(f->text);
}

void fetch_leave(struct fetch *f, bool was_due)
{
    if (!f)
        return;
    struct fetches *all = f->all;
    /* Each thread has its own heap, which would keep what the responses have taken. */
    if (was_due && mirror_count(all->tree) > TRIM_NODES)
        malloc_trim(0);
    pthread_mutex_lock(&all->lock);
    if (was_due) {
        g_queue_remove(&all->running, f);
        pthread_cond_broadcast(&all->changed);
    }
    bool is_last = --f->users == 0;
    pthread_mutex_unlock(&all->lock);
    if (!is_last)
        return;
    bytes_unref(f->text);
    g_free(f->key);
    g_free(f->why);
    g_free(f);
}
