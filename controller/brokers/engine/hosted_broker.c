#include "controller/brokers/engine/hosted_broker.h"
#include "fs/base/relocation.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"
#include "fs/tree/work_report.h"

struct hosted_broker *hosted_new(struct engine *e, int32_t id, const char *file)
{
    struct hosted_broker *h = g_new0(struct hosted_broker, 1);

    h->engine = e;
    h->id = id;
    h->file = g_strdup(file);
    h->starters = g_array_new(FALSE, FALSE, sizeof(struct waiter));
    h->mourners = g_array_new(FALSE, FALSE, sizeof(struct waiter));
    h->undeleted = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    pthread_mutex_lock(&e->lock);
    g_ptr_array_add(e->brokers, h);
    pthread_mutex_unlock(&e->lock);
    return h;
}

void hosted_free(struct hosted_broker *h)
{
    broker_config_free(h->config);
    if (h->defaults)
        g_hash_table_unref(h->defaults);
    g_clear_pointer(&h->log_dirs, g_ptr_array_unref);
    g_array_unref(h->starters);
    g_array_unref(h->mourners);
    g_hash_table_unref(h->undeleted);
    g_free(h->file);
    g_free(h->why);
    g_free(h->fault);
    g_free(h);
}

struct hosted_broker *hosted_find(struct engine *e, int32_t id)
{
    for (guint i = 0; i < e->brokers->len; i++) {
        struct hosted_broker *h = g_ptr_array_index(e->brokers, i);
        if (h->id == id && id >= 0)
            return h;
    }
    return NULL;
}

void hosted_set_id(struct hosted_broker *h, int32_t id)
{
    pthread_mutex_lock(&h->engine->lock);
    h->id = id;
    pthread_mutex_unlock(&h->engine->lock);
}

const char *hosted_state_name(enum hosted_state state)
{
    static const char *const names[] = {"stopped", "starting", "running", "stopping", "failed"};

    return names[state];
}

/* The broker's name in `.state/events`. Without an id it is named after its file. Newly allocated. */
static char *hosted_name(const struct hosted_broker *h)
{
    return h->id >= 0 ? g_strdup_printf("broker %d", h->id) : g_strdup_printf("broker of %s", h->file);
}

void hosted_set_fault(struct hosted_broker *h, const char *why)
{
    pthread_mutex_lock(&h->engine->lock);
    g_free(h->fault);
    h->fault = g_strdup(why);
    pthread_mutex_unlock(&h->engine->lock);
}

void hosted_set_state(struct hosted_broker *h, enum hosted_state state)
{
    g_autofree char *name = hosted_name(h);

    if (state == HOSTED_STARTING)
        hosted_set_fault(h, NULL);
    if (state == HOSTED_STOPPING)
        h->stop_zxid = mirror_zxid(h->engine->config.mirror);
    g_clear_pointer(&h->why, g_free);
    h->state = state;
    journal_event(h->engine->config.events, "%s %s", name, hosted_state_name(state));
}

void hosted_fail(struct hosted_broker *h, int err, char *why)
{
    g_autofree char *path = h->id >= 0 ? g_strdup_printf("/brokers/ids/%d", h->id) : g_strdup(h->file);
    g_autofree char *name = hosted_name(h);

    g_free(h->why);
    h->why = why;
    h->state = HOSTED_FAILED;
    h->engine->has_failed = true;
    if (h->id < 0)
        hosted_note_unused_file(h->engine, h->file, why);
    if (!h->fault) /* a log dir that failed before is the cause */
        hosted_set_fault(h, why);
    journal_event(h->engine->config.events, "%s failed: %s", name, why);
    g_autofree char *text = g_strdup_printf("%s is not running: %s", name, why);
    journal_error(h->engine->config.errors, err, path, "%s", text);
    work_report_drop("/brokers/ids", path_name(path), text);
}

void hosted_note_unused_file(struct engine *e, const char *file, const char *why)
{
    e->has_failed = true;
    pthread_mutex_lock(&e->lock);
    g_hash_table_insert(e->unused, g_strdup(file), g_strdup(why));
    pthread_mutex_unlock(&e->lock);
}

static GHashTable *copy_values(GHashTable *values)
{
    GHashTable *copy = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    GHashTableIter it;
    gpointer k, v;

    g_hash_table_iter_init(&it, values);
    while (g_hash_table_iter_next(&it, &k, &v))
        g_hash_table_insert(copy, g_strdup(k), g_strdup(v));
    return copy;
}

void hosted_set_config(struct hosted_broker *h, struct broker_config *config)
{
    GHashTable *defaults = copy_values(config->values), *old;

    broker_config_free(h->config);
    h->config = config;
    g_clear_pointer(&h->log_dirs, g_ptr_array_unref);
    h->log_dirs = g_ptr_array_ref(config->log_dirs);
    g_free(h->file);
    h->file = g_strdup(config->file);
    pthread_mutex_lock(&h->engine->lock);
    g_hash_table_remove(h->engine->unused, h->file);
    old = h->defaults;
    h->defaults = defaults;
    pthread_mutex_unlock(&h->engine->lock);
    if (old)
        g_hash_table_unref(old);
}

/* ---- who waits ---- */

void waiters_add(GArray *list, void (*answer)(void *arg, int err), void *arg)
{
    struct waiter w = {.answer = answer, .arg = arg};

    g_array_append_val(list, w);
}

void waiters_answer(GArray **list, int err)
{
    g_autoptr(GArray) waiters = *list;

    *list = g_array_new(FALSE, FALSE, sizeof(struct waiter)); /* an answer may add the next one */
    for (guint i = 0; i < waiters->len; i++) {
        const struct waiter *w = &g_array_index(waiters, struct waiter, i);
        w->answer(w->arg, err);
    }
}

/* ---- any thread ---- */

bool engine_has_failed(const struct engine *e)
{
    return e->has_failed;
}

int64_t hosted_default_int(void *engine, const char *key, int64_t fallback)
{
    struct engine *e = engine;
    struct hosted_broker *lowest = NULL;
    gint64 v = fallback;

    pthread_mutex_lock(&e->lock);
    for (guint i = 0; i < e->brokers->len; i++) {
        struct hosted_broker *h = g_ptr_array_index(e->brokers, i);
        if (h->defaults && (!lowest || h->id < lowest->id))
            lowest = h;
    }
    const char *text = lowest ? g_hash_table_lookup(lowest->defaults, key) : NULL;
    if (text && !g_ascii_string_to_signed(text, 10, INT64_MIN, INT64_MAX, &v, NULL))
        v = fallback;
    pthread_mutex_unlock(&e->lock);
    return v;
}

char *hosted_file_value(void *engine, int32_t id, const char *key)
{
    struct engine *e = engine;
    pthread_mutex_lock(&e->lock);
    const struct hosted_broker *h = hosted_find(e, id);
    char *value = h && h->defaults ? g_strdup(g_hash_table_lookup(h->defaults, key)) : NULL;
    pthread_mutex_unlock(&e->lock);
    return value;
}

char *hosted_find_fault(void *engine, int32_t id)
{
    struct engine *e = engine;
    pthread_mutex_lock(&e->lock);
    const struct hosted_broker *h = hosted_find(e, id);
    char *fault = h ? g_strdup(h->fault) : NULL;
    pthread_mutex_unlock(&e->lock);
    return fault;
}

char *hosted_unused_file(void *engine)
{
    struct engine *e = engine;

    pthread_mutex_lock(&e->lock);
    g_autoptr(GHashTable) unused = copy_values(e->unused);
    pthread_mutex_unlock(&e->lock);
    g_autoptr(GPtrArray) files = text_sorted_keys(unused);
    for (guint i = 0; i < files->len; i++) {
        g_autofree char *file = relocated_path(files->pdata[i]);
        if (g_file_test(file, G_FILE_TEST_EXISTS))
            return g_strdup_printf("%s: %s", file, (char *)g_hash_table_lookup(unused, files->pdata[i]));
    }
    return NULL;
}
