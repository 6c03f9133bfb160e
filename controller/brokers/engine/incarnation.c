#include "controller/brokers/engine/incarnation.h"

struct incarnation *inc_new(struct hosted_broker *h)
{
    struct incarnation *inc = g_new0(struct incarnation, 1);

    inc->engine = h->engine;
    inc->broker = h;
    inc->key = ++h->engine->next_key;
    inc->refs = 1;
    inc->config = g_steal_pointer(&h->config);
    inc->n_dirs = inc->config->log_dirs->len;
    inc->dirs = g_new0(struct inc_dir, inc->n_dirs);
    inc->paths = g_new0(char *, inc->n_dirs);
    for (size_t i = 0; i < inc->n_dirs; i++) {
        inc->dirs[i].path = inc->paths[i] = g_strdup(g_ptr_array_index(inc->config->log_dirs, i));
        g_queue_init(&inc->dirs[i].outstanding);
    }
    for (int i = 0; i < BROKER_TIMER_N; i++)
        inc->timers[i] = -1;
    inc->look_ms = -1;
    inc->holds = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, NULL);
    g_queue_init(&inc->early);
    g_ptr_array_add(h->engine->incs, inc);
    h->now = inc;
    return inc;
}

static void inc_free(struct incarnation *inc)
{
    broker_free(inc->core);
    config_manager_free(inc->configs);
    broker_config_free(inc->config);
    for (size_t i = 0; i < inc->n_dirs; i++) {
        g_free(inc->dirs[i].path);
        g_free(inc->dirs[i].why);
        g_queue_clear(&inc->dirs[i].outstanding);
        if (inc->dirs[i].meta)
            g_hash_table_unref(inc->dirs[i].meta);
        found_logs_free(inc->dirs[i].found);
    }
    g_free(inc->dirs);
    g_free(inc->paths);
    g_hash_table_unref(inc->holds);
    broker_endpoints_free(inc->endpoints, inc->n_endpoints);
    broker_endpoints_free(inc->ports, inc->n_ports);
    g_free(inc->listeners);
    g_free(inc);
}

struct incarnation *inc_ref(struct incarnation *inc)
{
    inc->refs++;
    return inc;
}

void inc_unref(struct incarnation *inc)
{
    if (--inc->refs > 0)
        return;
    g_ptr_array_remove_fast(inc->engine->incs, inc);
    inc_free(inc);
}

struct incarnation *inc_find(struct engine *e, uint64_t key)
{
    for (guint i = 0; i < e->incs->len; i++) {
        struct incarnation *inc = g_ptr_array_index(e->incs, i);
        if (inc->key == key)
            return inc->dead ? NULL : inc;
    }
    return NULL;
}

struct broker *hosted_core(struct hosted_broker *h, struct engine_msg *m)
{
    struct incarnation *inc = h ? h->now : NULL;

    if (!inc || inc->core)
        return inc ? inc->core : NULL;
    if (!inc->session) /* it has not been registered, so the message is for its former life */
        return NULL;
    settle_hold(inc->engine->config.settle, m->item.gen);
    m->kept = true;
    g_queue_push_tail(&inc->early, m);
    return NULL;
}

void inc_empty_early(struct incarnation *inc, bool deliver)
{
    struct engine *e = inc->engine;
    gen_t gen = e->gen;
    struct engine_msg *m;

    while ((m = g_queue_pop_head(&inc->early))) {
        m->kept = false;
        e->gen = m->item.gen;
        if (deliver)
            m->run(e, m);
        settle_release(e->config.settle, m->item.gen);
        engine_msg_free(m);
    }
    e->gen = gen;
}

/* ---- generations ---- */

gen_t inc_gen(struct incarnation *inc, gen_t gen)
{
    return gen < inc->gen_floor ? inc->engine->gen : gen;
}

static bool any_dir_silent(const struct incarnation *inc)
{
    for (size_t i = 0; i < inc->n_dirs; i++)
        if (inc->dirs[i].silent)
            return true;
    return false;
}

gen_t inc_held_as(struct incarnation *inc, gen_t gen)
{
    for (size_t i = 0; i < inc->n_dirs; i++)
        if (inc->dirs[i].hangs)
            return settle_background(gen);
    return gen;
}

static void add_hold(struct incarnation *inc, gen_t key)
{
    guint n = GPOINTER_TO_UINT(g_hash_table_lookup(inc->holds, &key));

    settle_hold(inc->engine->config.settle, key);
    g_hash_table_replace(inc->holds, g_memdup2(&key, sizeof key), GUINT_TO_POINTER(n + 1));
}

/* Nobody waits for a silent disk, nor for what the core has still to do after it. */
void inc_hold(void *incarnation, gen_t gen)
{
    struct incarnation *inc = incarnation;

    if (gen >= inc->gen_floor && !any_dir_silent(inc))
        add_hold(inc, inc_held_as(inc, gen));
}

void inc_release(void *incarnation, gen_t gen)
{
    struct incarnation *inc = incarnation;
    gen_t key = g_hash_table_contains(inc->holds, &gen) ? gen : settle_background(gen);
    guint n = GPOINTER_TO_UINT(g_hash_table_lookup(inc->holds, &key));

    if (n == 0)
        return;
    if (n == 1)
        g_hash_table_remove(inc->holds, &key);
    else
        g_hash_table_replace(inc->holds, g_memdup2(&key, sizeof key), GUINT_TO_POINTER(n - 1));
    settle_release(inc->engine->config.settle, key);
}

void inc_demote_holds(struct incarnation *inc)
{
    struct settle *settle = inc->engine->config.settle;
    g_autoptr(GHashTable) old = inc->holds;
    GHashTableIter it;
    gpointer key, n;

    inc->holds = g_hash_table_new_full(g_int64_hash, g_int64_equal, g_free, NULL);
    g_hash_table_iter_init(&it, old);
    while (g_hash_table_iter_next(&it, &key, &n))
        for (guint i = 0; i < GPOINTER_TO_UINT(n); i++) {
            add_hold(inc, settle_background(*(gen_t *)key));
            settle_release(settle, *(gen_t *)key);
        }
}

void inc_drop_holds(struct incarnation *inc)
{
    struct settle *settle = inc->engine->config.settle;
    GHashTableIter it;
    gpointer key, n;

    g_hash_table_iter_init(&it, inc->holds);
    while (g_hash_table_iter_next(&it, &key, &n))
        for (guint i = 0; i < GPOINTER_TO_UINT(n); i++)
            settle_release(settle, (gen_t) * (gint64 *)key);
    g_hash_table_remove_all(inc->holds);
    inc->gen_floor = settle_begin(settle);
}
