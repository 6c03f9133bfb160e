/* Warns of moves to a broker with worse defaults. A moved replica gets the defaults of its new broker, which may keep
 * fewer messages than those of the old brokers. */
#include "controller/admin/configs/protected_keys.h"
#include "controller/admin/reassign/reassign.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/settings.h"
#include "fs/base/text.h"

/* One broker's defaults for the configs that decide how messages are kept (protected_keys). NULL means unknown. */
struct defaults {
    char *values[N_PROTECTED_KEYS];
};

/* A key whose default is `now` on an old broker, but the worse `then` on the new `broker`. The strings are borrowed. */
struct worsening {
    const char *key, *now, *then;
    int32_t broker;
};

static void free_defaults(void *item)
{
    struct defaults *d = item;
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++)
        g_free(d->values[k]);
    g_free(d);
}

static const struct config_def *config_def_of(const struct admin *a, size_t k)
{
    return config_def_find(config_release(&a->dialect)->topic, protected_keys[k].name);
}

/* Returns the old and the new brokers (int32_t) of the moves that add a replica. */
static GArray *find_brokers(const struct admin *a, const struct batch *b)
{
    g_autoptr(GHashTable) ids = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct broker_ids *old = partition_of(a, b, m)->replicas;
        g_autoptr(BrokerIds) added = broker_ids_without(m->target, old);
        for (uint32_t k = 0; k < added->n; k++)
            g_hash_table_add(ids, GINT_TO_POINTER(added->id[k]));
        for (uint32_t k = 0; added->n > 0 && k < old->n; k++)
            g_hash_table_add(ids, GINT_TO_POINTER(old->id[k]));
    }
    return ids_sorted_keys(ids);
}

/* Returns a map from broker id to struct defaults, for the brokers that report them. */
static GHashTable *read_defaults(const struct admin *a, const struct batch *b, struct plan *plan)
{
    GHashTable *all = g_hash_table_new_full(NULL, NULL, NULL, free_defaults);
    g_autoptr(GPtrArray) keys = g_ptr_array_new();
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++)
        for (const struct config_synonym *s = config_def_of(a, k)->synonyms; s && s->key; s++)
            g_ptr_array_add(keys, (char *)s->key);
    g_ptr_array_add(keys, NULL);
    g_autoptr(GArray) ids = find_brokers(a, b);
    g_autoptr(GArray) settings = settings_of_brokers(a->write->query, ids, (const char *const *)keys->pdata);
    for (guint i = 0; i < settings->len; i++) {
        const struct broker_settings *s = &g_array_index(settings, struct broker_settings, i);
        if (s->err == ETIMEDOUT)
            g_hash_table_add(b->facts.silent, GINT_TO_POINTER(s->id));
        if (!s->effective) {
            plan_warn(plan,
                    "a moved replica gets the defaults of its new broker, such as the retention, and those of "
                    "broker %d could not be compared: %s",
                    s->id, s->why);
            continue;
        }
        struct defaults *d = g_new(struct defaults, 1);
        for (size_t k = 0; k < N_PROTECTED_KEYS; k++)
            d->values[k] = fallback_of_settings(s->effective, config_def_of(a, k));
        g_hash_table_insert(all, GINT_TO_POINTER(s->id), d);
    }
    return all;
}

/* Adds `w` to the topic's array in `worse`, unless that array already has the same key for the same broker. */
static void add_worsening(GHashTable *worse, const char *topic, struct worsening w)
{
    GArray *list = g_hash_table_lookup(worse, topic);
    if (!list) {
        list = g_array_new(FALSE, FALSE, sizeof w);
        g_hash_table_insert(worse, (char *)topic, list);
    }
    for (guint i = 0; i < list->len; i++) {
        const struct worsening *other = &g_array_index(list, struct worsening, i);
        if (other->key == w.key && other->broker == w.broker)
            return;
    }
    g_array_append_val(list, w);
}

static void compare_brokers(
        const struct admin *a, GHashTable *defaults, const char *topic, int32_t from, int32_t to, GHashTable *worse)
{
    const struct defaults *old = g_hash_table_lookup(defaults, GINT_TO_POINTER(from));
    const struct defaults *new = g_hash_table_lookup(defaults, GINT_TO_POINTER(to));
    for (size_t k = 0; old && new && k < N_PROTECTED_KEYS; k++) {
        const struct protected_key *key = &protected_keys[k];
        const char *now = old->values[k], *then = new->values[k];
        bool differs = now && then && strcmp(now, then) != 0;
        bool of_controller = strcmp(key->name, UNCLEAN) == 0;
        if (differs && !of_controller && protected_is_worse(&a->dialect, key, now, then))
            add_worsening(worse, topic, (struct worsening){key->name, now, then, to});
    }
}

/* Removes from `worse` the keys that a topic overrides. An override that cannot be read counts as absent. */
static void drop_overridden(const struct admin *a, GHashTable *worse)
{
    const char *keys[N_PROTECTED_KEYS + 1] = {NULL};
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++)
        keys[k] = protected_keys[k].name;
    g_autoptr(GPtrArray) topics = text_sorted_keys(worse);
    g_autoptr(GHashTable) reread = query_reread_overrides(a->write->query, topics, keys, NULL);
    for (guint i = 0; i < topics->len; i++) {
        GHashTable *overrides = g_hash_table_lookup(reread, topics->pdata[i]);
        GArray *list = g_hash_table_lookup(worse, topics->pdata[i]);
        for (guint k = list->len; overrides && k-- > 0;)
            if (g_hash_table_contains(overrides, g_array_index(list, struct worsening, k).key))
                g_array_remove_index(list, k);
        if (list->len == 0)
            g_hash_table_remove(worse, topics->pdata[i]);
    }
}

static void warn_of_topic(const struct admin *a, const struct topic_usage *t, const GArray *list, struct plan *plan)
{
    g_autofree char *messages = usage_messages(t->uncounted, t->messages, t->at_least);
    for (guint i = 0; i < list->len; i++) {
        const struct worsening *w = &g_array_index(list, struct worsening, i);
        g_autofree char *term = g_strdup_printf("the default %s of topic %s on broker %d", w->key, t->name, w->broker);
        write_warn_of_loss(a, plan,
                "topic %s gets the default of broker %d, %s %s -> %s, which puts %s at risk. "
                "To keep the value, set it in config/topics/%s",
                t->name, w->broker, w->key, w->now, w->then, messages, t->name);
        review_bind(a->write->review, term, "%s", w->then);
    }
}

void reassign_check_defaults(const struct admin *a, const struct batch *b, struct plan *plan)
{
    g_autoptr(GHashTable) defaults = read_defaults(a, b, plan);
    g_autoptr(GHashTable) worse = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, (GDestroyNotify)g_array_unref);
    for (guint i = 0; i < b->moves->len; i++) {
        const struct move *m = &g_array_index(b->moves, struct move, i);
        const struct broker_ids *old = partition_of(a, b, m)->replicas;
        g_autoptr(BrokerIds) added = broker_ids_without(m->target, old);
        for (uint32_t to = 0; to < added->n; to++)
            for (uint32_t from = 0; from < old->n; from++)
                compare_brokers(a, defaults, m->topic, old->id[from], added->id[to], worse);
    }
    if (g_hash_table_size(worse) == 0)
        return;
    drop_overridden(a, worse);
    g_autoptr(GPtrArray) topics = text_sorted_keys(worse);
    __attribute__((cleanup(usage_clear))) struct usage u;
    usage_init(&u, USAGE_MESSAGES);
    for (guint i = 0; i < topics->len; i++)
        usage_add(&u, topics->pdata[i]);
    usage_read(a->write->query, &u);
    for (guint i = 0; i < u.topics->len; i++) {
        const struct topic_usage *t = &g_array_index(u.topics, struct topic_usage, i);
        if (!t->empty)
            warn_of_topic(a, t, g_hash_table_lookup(worse, t->name), plan);
    }
}
