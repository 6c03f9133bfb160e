#include "controller/admin/readers/fetch.h"

#include <malloc.h>

enum {
    BUDGET_NODES = 200000, /* a fetch needs about 1 KB for each node of the tree */
    TRIM_NODES = 20000,
    /* A second fetch lets a new caller begin while the first one waits for a silent broker. */
    MAX_RUNNING_FOR_KEY = 2,
};

enum stage { WAITING, RUNNING, PUBLISHED };

struct result {
    int32_t broker;
    struct bytes *text;
    int err;
    char *why;
};

struct fetch {
    struct fetches *all;
    char *key;
    unsigned users;
    enum stage stage;
    GArray *results; /* struct result; it grows only while the fetch is waiting */
    guint answered;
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

static void clear_result(void *result)
{
    struct result *r = result;
    bytes_unref(r->text);
    g_free(r->why);
}

static const struct result *find_result(const struct fetch *f, int32_t broker)
{
    for (guint k = 0; k < f->results->len; k++)
        if (g_array_index(f->results, struct result, k).broker == broker)
            return &g_array_index(f->results, struct result, k);
    return NULL;
}

static void add_user(struct fetch *f, int32_t broker)
{
    f->users++;
    if (!find_result(f, broker))
        g_array_append_vals(f->results, &(struct result){.broker = broker}, 1);
}

struct fetch *fetch_join(struct query *q, const char *key, int32_t broker)
{
    struct fetches *all = q->readers->fetches;
    uint64_t nodes = mirror_count(all->tree);
    pthread_mutex_lock(&all->lock);
    struct fetch *f = find_waiting(all, key);
    if (f) {
        add_user(f, broker);
        while (f->stage != PUBLISHED)
            pthread_cond_wait(&all->changed, &all->lock);
    } else {
        f = g_new(struct fetch, 1);
        *f = (struct fetch){
                .all = all, .key = g_strdup(key), .results = g_array_new(FALSE, FALSE, sizeof(struct result))};
        g_array_set_clear_func(f->results, clear_result);
        add_user(f, broker);
        g_queue_push_tail(&all->waiting, f);
        while (!may_begin(all, f, nodes))
            pthread_cond_wait(&all->changed, &all->lock);
        g_queue_remove(&all->waiting, f);
        g_queue_push_tail(&all->running, f);
        f->stage = RUNNING;
        pthread_cond_broadcast(&all->changed); /* the next waiting fetch may be able to begin too */
    }
    pthread_mutex_unlock(&all->lock);
    return f;
}

bool fetch_must_read(const struct fetch *f)
{
    return f->stage == RUNNING;
}

bool fetch_next(const struct fetch *f, int32_t *ret_broker)
{
    if (f->answered == f->results->len)
        return false;
    *ret_broker = g_array_index(f->results, struct result, f->answered).broker;
    return true;
}

void fetch_answer(struct fetch *f, struct query *q, const GString *text)
{
    struct result *r = &g_array_index(f->results, struct result, f->answered++);
    struct failure failure = query_take_failure(q);
    r->text = bytes_new(text->str, text->len);
    r->err = failure.err;
    r->why = g_strdup(failure.why);
    if (f->answered < f->results->len)
        return;
    pthread_mutex_lock(&f->all->lock);
    f->stage = PUBLISHED;
    pthread_cond_broadcast(&f->all->changed);
    pthread_mutex_unlock(&f->all->lock);
}

struct bytes *fetch_result(const struct fetch *f, struct query *q, int32_t broker)
{
    const struct result *r = find_result(f, broker);
    query_fail_with(q, (struct failure){r->err, r->why ? query_format(q, "%s", r->why) : NULL});
    return bytes_ref(r->text);
}

void fetch_leave(struct fetch *f, bool has_read)
{
    if (!f)
        return;
    struct fetches *all = f->all;
    /* Each thread has its own malloc arena, which would keep the memory of the freed responses. */
    if (has_read && mirror_count(all->tree) > TRIM_NODES)
        malloc_trim(0);
    pthread_mutex_lock(&all->lock);
    if (has_read) {
        g_queue_remove(&all->running, f);
        pthread_cond_broadcast(&all->changed);
    }
    bool is_last = --f->users == 0;
    pthread_mutex_unlock(&all->lock);
    if (!is_last)
        return;
    g_array_unref(f->results);
    g_free(f->key);
    g_free(f);
}
