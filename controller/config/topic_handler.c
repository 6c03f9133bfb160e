/* TopicConfigHandler, and what LogManager reads when it makes a log. */
#include <errno.h>
#include "controller/config/config_edit.h"
#include "controller/config/manager_core.h"
#include "controller/config/throttle.h"

enum { TOPICS_SLACK = 1000 };

void topic_state_free(void *state)
{
    struct topic_state *s = state;
    g_hash_table_unref(s->overrides);
    g_free(s);
}

void topic_throttle_free(void *throttle)
{
    struct topic_throttle *t = throttle;
    g_free(t->leader);
    g_free(t->follower);
    g_free(t);
}

/* ---- a topic that was deleted, and may have a successor of the same name ---- */

static gboolean is_state_outdated(gpointer topic, gpointer state, gpointer m)
{
    const struct topic_state *s = state;
    int64_t czxid = manager_topic_czxid(m, topic);
    if (s->hosted && czxid == 0) /* Logs that outlive their znode keep their config until a new topic takes the name. */
        return false;
    return s->czxid != czxid;
}

static gboolean is_throttle_outdated(gpointer topic, gpointer throttle, gpointer m)
{
    const struct topic_throttle *t = throttle;
    return t->czxid != 0 && t->czxid != manager_topic_czxid(m, topic);
}

/* A broker without a replica is not told that a topic was deleted. */
static void forget_deleted(struct config_manager *m)
{
    if (g_hash_table_size(m->topics) < m->topics_full)
        return;
    g_hash_table_foreach_remove(m->topics, is_state_outdated, m);
    g_hash_table_foreach_remove(m->throttles, is_throttle_outdated, m);
    m->topics_full = 2 * g_hash_table_size(m->topics) + TOPICS_SLACK;
}

struct topic_state *topic_state_find(struct config_manager *m, const char *topic)
{
    struct topic_state *s = g_hash_table_lookup(m->topics, topic);
    return s && !is_state_outdated((gpointer)topic, s, m) ? s : NULL;
}

struct topic_throttle *topic_throttle_find(struct config_manager *m, const char *topic)
{
    struct topic_throttle *t = g_hash_table_lookup(m->throttles, topic);
    int64_t czxid = t ? manager_topic_czxid(m, topic) : 0;
    if (t && t->czxid == 0) /* set before there was a topic: it is that of the first one */
        t->czxid = czxid;
    return czxid != 0 && t->czxid == czxid ? t : NULL;
}

/* ---- throttles ---- */

static void throttle_event(
        struct config_manager *m, const char *topic, const char *side, const char *old, const char *now)
{
    if (m->running && g_strcmp0(old, now) != 0)
        m->env.event(m->env.ctx, "broker %d throttle %s %s %s (was %s)", m->config->broker_id, side, topic,
                now ? now : "none", old ? old : "none");
}

static void set_throttle(struct config_manager *m, const char *topic, GHashTable *overrides)
{
    const char *leader = g_hash_table_lookup(overrides, "leader.replication.throttled.replicas");
    const char *follower = g_hash_table_lookup(overrides, "follower.replication.throttled.replicas");
    struct topic_throttle *old = topic_throttle_find(m, topic), *now = g_new0(struct topic_throttle, 1);
    now->leader = leader ? throttle_list_own(leader, m->config->broker_id) : NULL;
    now->follower = follower ? throttle_list_own(follower, m->config->broker_id) : NULL;
    now->czxid = manager_topic_czxid(m, topic);
    throttle_event(m, topic, "leader", old ? old->leader : NULL, now->leader);
    throttle_event(m, topic, "follower", old ? old->follower : NULL, now->follower);
    if (now->leader || now->follower) {
        g_hash_table_insert(m->throttles, g_strdup(topic), now);
    } else {
        g_hash_table_remove(m->throttles, topic);
        topic_throttle_free(now);
    }
}

/* Reads the overrides in the tree: all, or NULL if one is bad. `lenient`: a log that is made now has no older
 * overrides to keep, so it takes the good ones. */
static GHashTable *read_overrides(struct config_manager *m, const char *path, bool lenient)
{
    g_autoptr(GHashTable) config = NULL;
    g_autoptr(GPtrArray) reasons = NULL;
    g_autofree char *why = NULL;
    GHashTable *overrides = NULL;
    if (!manager_read(m, path, &config))
        return lenient ? g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free) : NULL;
    if (!lenient) {
        if (topic_config_parse(&m->env.dialect, config, &overrides, &why) < 0)
            manager_refuse(m, path, why);
        return overrides;
    }
    reasons = topic_config_parse_lenient(&m->env.dialect, config, &overrides);
    manager_refuse_all(m, path, reasons);
    return overrides;
}

/* `old` is NULL if this broker knew no overrides. */
static void note_changes(struct config_manager *m, const char *path, GHashTable *old, GHashTable *now)
{
    const struct config_table *table = config_release(&m->env.dialect)->topic;
    for (size_t i = 0; m->running && i < table->n; i++) {
        const struct config_def *def = &table->defs[i];
        if (!(old && g_hash_table_contains(old, def->name)) && !g_hash_table_contains(now, def->name))
            continue;
        g_autofree char *before = topic_config_value(m->broker, old, def->name);
        g_autofree char *after = topic_config_value(m->broker, now, def->name);
        manager_changed(m, path, def->name, def, before, after);
    }
}

/* Takes the warning over; NULL: none. */
static void warn(struct config_manager *m, const char *path, char *warning)
{
    if (warning)
        manager_complain(m, 0, path, warning);
    g_free(warning);
}

/* `mzxid`: looked at before the overrides were read, as they may have changed since. */
static void put_state(struct config_manager *m, const char *topic, int64_t mzxid, GHashTable *overrides, bool hosted)
{
    forget_deleted(m);
    struct topic_state *s = g_new0(struct topic_state, 1);
    s->overrides = overrides;
    s->hosted = hosted;
    s->czxid = manager_topic_czxid(m, topic);
    s->mzxid = mzxid;
    g_hash_table_insert(m->topics, g_strdup(topic), s);
}

void topic_handler_apply(struct config_manager *m, const struct config_entity *e, bool start)
{
    struct topic_state *s = topic_state_find(m, e->name);
    int64_t mzxid = manager_topic_mzxid(m, e->name);
    g_autoptr(GHashTable) overrides = read_overrides(m, e->path, start);
    if (!overrides)
        return; /* what is in force stays, the throttle too */
    warn(m, e->path, topic_config_format_warning(m->broker, overrides));
    if (s && s->hosted)
        warn(m, e->path, topic_config_retention_warning(overrides));
    if (s || manager_topic_czxid(m, e->name) != 0) {
        note_changes(m, e->path, s ? s->overrides : NULL, overrides);
        put_state(m, e->name, mzxid, g_hash_table_ref(overrides), s && s->hosted);
    }
    set_throttle(m, e->name, overrides);
    const char *unclean = g_hash_table_lookup(overrides, "unclean.leader.election.enable");
    if (!start && g_strcmp0(unclean, "true") == 0)
        m->env.unclean_enabled(m->env.ctx, e->name);
}

void config_manager_topic_created(struct config_manager *m, const char *topic)
{
    struct topic_state *s = topic_state_find(m, topic);
    int64_t mzxid = manager_topic_mzxid(m, topic);
    g_autofree char *path = g_strconcat("topics/", topic, NULL);
    if (s && s->mzxid == mzxid) { /* nothing new to read */
        if (!s->hosted)
            warn(m, path, topic_config_retention_warning(s->overrides));
        s->hosted = true;
        return;
    }
    put_state(m, topic, mzxid, read_overrides(m, path, /* lenient= */ true), /* hosted= */ true);
}

char *config_manager_topic_value(struct config_manager *m, const char *topic, const char *key)
{
    const struct topic_state *s = topic_state_find(m, topic);
    return topic_config_value(m->broker, s ? s->overrides : NULL, key);
}

bool config_manager_topic_is_behind(struct config_manager *m, const char *topic)
{
    const struct topic_state *s = topic_state_find(m, topic);
    if (!s || !s->hosted || s->mzxid == manager_topic_mzxid(m, topic))
        return false;
    /* read_overrides() would report invalid values, and a view must add nothing to .state/errors. */
    g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
    g_autoptr(Bytes) data = NULL;
    m->env.get(m->env.ctx, path, &data, NULL);
    g_autoptr(GHashTable) stored = config_pairs(data), overrides = NULL;
    g_ptr_array_unref(topic_config_parse_lenient(&m->env.dialect, stored, &overrides));
    GHashTableIter iter;
    g_hash_table_iter_init(&iter, overrides);
    for (gpointer key, value; g_hash_table_iter_next(&iter, &key, &value);)
        if (g_strcmp0(value, g_hash_table_lookup(s->overrides, key)) != 0)
            return true;
    return g_hash_table_size(overrides) != g_hash_table_size(s->overrides);
}

void config_manager_find_topics_behind(struct config_manager *m, GHashTable *topics)
{
    GHashTableIter iter;
    g_hash_table_iter_init(&iter, m->topics);
    for (gpointer topic; g_hash_table_iter_next(&iter, &topic, NULL);)
        if (!g_hash_table_contains(topics, topic) && config_manager_topic_is_behind(m, topic))
            g_hash_table_add(topics, g_strdup(topic));
}

void config_manager_topic_removed(struct config_manager *m, const char *topic)
{
    g_hash_table_remove(m->topics, topic);
    g_hash_table_remove(m->throttles, topic);
}
