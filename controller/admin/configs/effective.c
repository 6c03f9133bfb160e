#include "controller/admin/configs/effective.h"

#include <string.h>
#include "controller/admin/configs/min_isr_write.h"
#include "controller/admin/write_polls.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/readers/fallback.h"
#include "controller/admin/readers/settings.h"
#include "controller/admin/readers/unclean.h"
#include "fs/tree/path.h"

/* One broker's default for one key: as stored, as the broker uses it now, and after the write. NULL means unknown. */
struct inherited {
    char *stored, *running, *then;
    bool changes;    /* the write may change this default */
    bool never_told; /* this cluster's brokers never report the key */
    char *why;
};

struct topic {
    GHashTable *before, *after; /* the topic's overrides; NULL if unknown */
    GArray *hosts;              /* int32_t: the brokers that hold the topic, each once */
    const char *name;
    bool was_described;
    const struct DescribeConfigsResponse *described; /* the topic's effective config, once `was_described` */
};

struct effective {
    const struct admin *admin;
    const struct config_entity *changed;
    GHashTable *after;
    GHashTable *topics;    /* name -> struct topic */
    GHashTable *overrides; /* topic -> its overrides; NULL without effective_reread() */
    GHashTable *inherited; /* "BROKER KEY" or "TOPIC/KEY" -> struct inherited */
    GHashTable *silent;    /* broker -> why it did not answer; it is not asked again */
    bool has_defaults;     /* the tree's broker settings have been read again */
    char *no_defaults;     /* why that read has failed */
    int no_defaults_err;
    GArray *deciding; /* the brokers (int32_t) that can become the controller; NULL until they are read */
    char *unknown;
};

static void inherited_free(void *item)
{
    struct inherited *i = item;
    g_free(i->stored);
    g_free(i->running);
    g_free(i->then);
    g_free(i->why);
    g_free(i);
}

static void topic_free(void *item)
{
    struct topic *t = item;
    g_clear_pointer(&t->before, g_hash_table_unref);
    g_clear_pointer(&t->after, g_hash_table_unref);
    g_array_unref(t->hosts);
    g_free(t);
}

struct effective *effective_new(const struct admin *a, const struct config_entity *changed, GHashTable *after)
{
    struct effective *e = g_new(struct effective, 1);
    *e = (struct effective){.admin = a,
            .changed = changed,
            .after = after,
            .topics = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, topic_free),
            .inherited = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, inherited_free),
            .silent = g_hash_table_new(NULL, NULL)};
    return e;
}

void effective_free(struct effective *e)
{
    g_hash_table_unref(e->topics);
    g_hash_table_unref(e->inherited);
    g_hash_table_unref(e->silent);
    g_clear_pointer(&e->overrides, g_hash_table_unref);
    g_clear_pointer(&e->deciding, g_array_unref);
    g_free(e->no_defaults);
    g_free(e->unknown);
    g_free(e);
}

const char *effective_unknown(const struct effective *e)
{
    return e->unknown;
}

static void note_unknown(struct effective *e, const char *why)
{
    if (!e->unknown)
        e->unknown = g_strdup(why);
}

/* ---- brokers ---- */

/* Returns the level of this broker's settings that the write changes, or N_LEVELS if it changes none. */
static enum settings_level changed_level(const struct effective *e, int32_t broker)
{
    int32_t id;
    if (!e->changed || e->changed->kind != ENTITY_BROKER)
        return N_LEVELS;
    return !path_number(e->changed->name, &id) ? FROM_DEFAULT : id == broker ? FROM_OWN : N_LEVELS;
}

static void read_inherited(struct effective *e, const struct config_def *def, int32_t broker, struct inherited *ret)
{
    __attribute__((cleanup(fallback_clear))) struct fallback f = {0};
    enum settings_level level = changed_level(e, broker);
    if (!e->has_defaults && def->synonyms)
        e->no_defaults_err = query_reread_unknown(e->admin->write->query, "/config/brokers",
                "/config/brokers/" ENTITY_DEFAULT, "broker defaults", &e->no_defaults);
    e->has_defaults |= def->synonyms != NULL;
    ret->changes = level != N_LEVELS;
    if (e->no_defaults && def->synonyms) {
        ret->why = g_strdup(e->no_defaults);
        ret->never_told = e->no_defaults_err == EOPNOTSUPP;
        return;
    }
    fallback_read(e->admin->write->query, def, broker, g_hash_table_lookup(e->silent, GINT_TO_POINTER(broker)), &f);
    ret->stored = fallback_stored(&f, FROM_OWN);
    ret->running = fallback_running(&f) ?: g_strdup(ret->stored);
    if (level != N_LEVELS) {
        g_clear_pointer(&f.levels[level], g_hash_table_unref);
        f.levels[level] = g_hash_table_ref(e->after);
    }
    ret->then = fallback_stored(&f, FROM_OWN);
    ret->changes &= !ret->then || g_strcmp0(ret->stored, ret->then) != 0;
    if (f.why) {
        g_autofree char *prefix = g_strdup_printf("broker %d has not told its settings: ", broker);
        ret->why = g_strconcat(prefix, f.why, NULL);
        ret->never_told = f.never_told;
        if (!f.never_told) /* A broker that only omits this key is still asked for other keys. */
            g_hash_table_insert(e->silent, GINT_TO_POINTER(broker), ret->why + strlen(prefix));
    }
}

/* Asks the brokers for their settings without waiting, so that the tree can be read again in the meantime. */
static void ask_brokers(const struct effective *e, const char *key, const GArray *brokers)
{
    if (config_def_find(config_release(&e->admin->dialect)->topic, key)->synonyms)
        settings_ask(e->admin->write->query, brokers);
}

static const struct inherited *read_of_broker(struct effective *e, const char *key, int32_t broker)
{
    g_autofree char *name = g_strdup_printf("%d %s", broker, key);
    struct inherited *i = g_hash_table_lookup(e->inherited, name);
    if (!i) {
        i = g_new0(struct inherited, 1);
        read_inherited(e, config_def_find(config_release(&e->admin->dialect)->topic, key), broker, i);
        g_hash_table_insert(e->inherited, g_steal_pointer(&name), i);
    }
    return i;
}

/* Reads a default from the topic's own DescribeConfigs response, which shows it if the topic has no override. Returns
 * NULL if the response does not show it. */
static const struct inherited *read_of_topic(struct effective *e, const char *key, struct topic *t)
{
    if (!t->was_described)
        t->described = settings_of_topic(e->admin->write->query, t->name);
    t->was_described = true;
    const char *value = settings_inherited_value(t->described, key);
    if (!value)
        return NULL;
    g_autofree char *name = g_strdup_printf("%s/%s", t->name, key);
    struct inherited *i = g_hash_table_lookup(e->inherited, name);
    if (!i) {
        i = g_new(struct inherited, 1);
        *i = (struct inherited){.stored = g_strdup(value), .running = g_strdup(value), .then = g_strdup(value)};
        g_hash_table_insert(e->inherited, g_steal_pointer(&name), i);
    }
    return i;
}

/* Returns the broker's default. If brokers never report the key, the description of the topic `t` (may be NULL) is used
 * instead. That shows only one broker's value, so it is not used for a broker that is merely down. */
static const struct inherited *read_default(struct effective *e, const char *key, int32_t broker, struct topic *t)
{
    const struct inherited *i = read_of_broker(e, key, broker);
    bool changes_brokers = e->changed && e->changed->kind == ENTITY_BROKER;
    const struct inherited *of_topic = i->never_told && t && !changes_brokers ? read_of_topic(e, key, t) : NULL;
    return of_topic ? of_topic : i;
}

static const struct inherited *find_inherited(struct effective *e, const char *key, int32_t broker, struct topic *t)
{
    const struct inherited *i = read_default(e, key, broker, t);
    if (!i->stored || !i->then)
        note_unknown(e, i->why);
    return i;
}

/* ---- topics ---- */

void effective_reread(struct effective *e, const GPtrArray *topics, const char *const *keys)
{
    g_autofree char *why = NULL;
    e->overrides = query_reread_overrides(e->admin->write->query, topics, keys, &why);
    note_unknown(e, why);
}

/* Returns the topic's overrides, or NULL if they are unknown. */
static GHashTable *read_overrides(struct effective *e, const char *topic)
{
    if (e->overrides) {
        GHashTable *told = g_hash_table_lookup(e->overrides, topic);
        return told ? g_hash_table_ref(told) : NULL;
    }
    g_autofree char *path = path_join("/config/topics", topic), *why = NULL;
    int err = tree_unreadable(e->admin->mirror, path, "topic configs", &why);
    note_unknown(e, why);
    return err == 0 ? config_pairs_at(e->admin->mirror, path) : NULL;
}

static struct topic *find_topic(struct effective *e, const char *name)
{
    struct mirror *m = e->admin->mirror;
    struct topic *t = g_hash_table_lookup(e->topics, name);
    if (t)
        return t;
    t = g_new0(struct topic, 1);
    t->name = g_strdup(name);
    g_hash_table_insert(e->topics, (char *)t->name, t);
    bool written = e->changed && e->changed->kind == ENTITY_TOPIC && strcmp(e->changed->name, name) == 0;
    t->before = read_overrides(e, name);
    t->after = t->before ? g_hash_table_ref(written ? e->after : t->before) : NULL;

    g_autoptr(GHashTable) hosts = g_hash_table_new(NULL, NULL);
    fallback_add_hosts(hosts, m, name);
    t->hosts = g_hash_table_size(hosts) > 0 ? ids_sorted_keys(hosts) : lookup_brokers(m);
    return t;
}

static struct shift mark_if_worse(const struct effective *e, const struct protected_key *k, struct shift s)
{
    s.worse = protected_is_worse(&e->admin->dialect, k, s.now, s.then);
    return s;
}

/* Returns the worst change on `brokers`. `now` and `then` are the topic's overrides, or NULL. `t` may be NULL. */
static struct shift worst_shift(struct effective *e, const struct protected_key *k, struct topic *t,
        const GArray *brokers, const char *now, const char *then)
{
    const struct shift own = {.now = now, .then = then, .now_inherited = !now, .then_inherited = !then};
    bool by_broker = e->changed->kind == ENTITY_BROKER;
    if (!by_broker && !now && !then)
        return own;
    if (now && then)
        return strcmp(now, then) == 0 ? own : mark_if_worse(e, k, own);
    if (then && !protected_is_worse(&e->admin->dialect, k, NULL, then)) /* No default is safer than `then`. */
        return own;
    if (brokers->len == 0) {
        note_unknown(e, "no broker is registered");
        return mark_if_worse(e, k, own);
    }
    struct shift worst = own, rise = {0};
    bool falls = false;
    ask_brokers(e, k->name, brokers);
    for (guint b = 0; b < brokers->len; b++) {
        const struct inherited *i = find_inherited(e, k->name, g_array_index(brokers, int32_t, b), t);
        const char *values[] = {i->stored, i->running};
        for (size_t v = 0; v < G_N_ELEMENTS(values) && (i->changes || !by_broker); v++) {
            struct shift s = own;
            s.now = now ? now : values[v];
            s.then = then ? then : by_broker ? i->then : values[v];
            s = mark_if_worse(e, k, s);
            falls |= s.worse && s.now && s.then;
            if (s.now && s.then && protected_is_worse(&e->admin->dialect, k, s.then, s.now))
                rise = s;
            if (!worst.worse ||
                    (s.worse && worst.then && protected_is_worse(&e->admin->dialect, k, worst.then, s.then)))
                worst = s;
        }
    }
    /* If min.insync.replicas rises on some broker and is known to fall on none, the rise is returned. People raise it
     * for safety, so the unknown value of a broker that is down must not make that look like a loss. */
    bool raises_minimum = rise.then && !falls && strcmp(k->name, MIN_ISR) == 0;
    return raises_minimum ? rise : worst;
}

/* Returns the worst change of unclean.leader.election.enable. It also checks the controller's default, which counts no
 * matter which brokers hold the topic. If the controllers cannot be asked, only the brokers' defaults are used. */
static struct shift unclean_shift(
        struct effective *e, const struct protected_key *k, struct topic *t, const char *now, const char *then)
{
    if (!e->deciding)
        e->deciding = unclean_deciding_brokers(e->admin->write->query);
    g_autoptr(GArray) brokers = g_array_copy(t->hosts);
    g_array_append_vals(brokers, e->deciding->data, e->deciding->len);
    struct shift s = worst_shift(e, k, t, brokers, now, then);
    bool turns_off = then && !protected_is_worse(&e->admin->dialect, k, NULL, then);
    if (s.worse || turns_off || e->changed->kind != ENTITY_TOPIC)
        return s;
    __attribute__((cleanup(unclean_default_clear))) struct unclean_default inherited;
    unclean_default_read(e->admin->write->query, &inherited);
    if (!then && inherited.on)
        s.then = "true";
    if (!now && !inherited.on && !inherited.unknown)
        s.now = "false";
    return mark_if_worse(e, k, s);
}

struct shift effective_shift(struct effective *e, const char *topic, const struct protected_key *k)
{
    struct topic *t = find_topic(e, topic);
    const char *now = t->before ? g_hash_table_lookup(t->before, k->name) : NULL;
    const char *then = t->after ? g_hash_table_lookup(t->after, k->name) : NULL;
    if (strcmp(k->name, UNCLEAN) == 0 && !(now && then))
        return unclean_shift(e, k, t, now, then);
    return worst_shift(e, k, t, t->hosts, now, then);
}

struct shift effective_default_shift(struct effective *e, const struct protected_key *k)
{
    g_autoptr(GArray) brokers = lookup_brokers(e->admin->mirror);
    return worst_shift(e, k, NULL, brokers, NULL, NULL);
}

GPtrArray *effective_values(struct effective *e, const char *topic, const char *key)
{
    struct topic *t = find_topic(e, topic);
    GPtrArray *values = g_ptr_array_new();
    char *own = t->after ? g_hash_table_lookup(t->after, key) : NULL;
    if (t->after && !own)
        ask_brokers(e, key, t->hosts);
    for (guint b = 0; t->after && !own && b < t->hosts->len; b++) {
        const struct inherited *i = find_inherited(e, key, g_array_index(t->hosts, int32_t, b), t);
        g_ptr_array_add(values, i->then);
        if (!i->changes)
            g_ptr_array_add(values, i->running);
    }
    if (values->len == 0)
        g_ptr_array_add(values, own);
    return values;
}

const char *effective_default(struct effective *e, const char *topic, const char *key)
{
    struct topic *t = find_topic(e, topic);
    const GArray *hosts = t->hosts;
    g_autoptr(GArray) running = g_array_new(FALSE, FALSE, sizeof(int32_t));
    const char *value = NULL;
    if (!config_def_find(config_release(&e->admin->dialect)->topic, key) || strcmp(key, UNCLEAN) == 0)
        return NULL; /* The key is unknown, or it is UNCLEAN, for which the controllers' default counts. */
    for (guint b = 0; b < hosts->len; b++)
        if (lookup_is_registered(e->admin->mirror, g_array_index(hosts, int32_t, b)))
            g_array_append_val(running, g_array_index(hosts, int32_t, b));
    ask_brokers(e, key, running);
    for (guint b = 0; b < running->len; b++) {
        const char *own = read_default(e, key, g_array_index(running, int32_t, b), t)->running;
        if (!own || (value && strcmp(own, value) != 0))
            return NULL;
        value = own;
    }
    return value;
}

bool effective_has_policy(struct effective *e, const char *topic, const char *policy)
{
    g_autoptr(GPtrArray) values = effective_values(e, topic, "cleanup.policy");
    for (guint i = 0; i < values->len; i++)
        if (!values->pdata[i] || strstr(values->pdata[i], policy))
            return true;
    return false;
}
