#include "controller/moves/throttle_ledger.h"

#include <string.h>
#include "fs/base/text.h"

enum { LEADER, FOLLOWER };

/* One key. The sets hold PARTITION:BROKER items of a topic's list, or rates. */
struct side {
    GHashTable *needed, *ours;
    char *original; /* what returns when ours goes: a rate, or an empty list. NULL: no override */
};

struct entity {
    char *path, *id;
    bool is_topic, own_node;
    bool due; /* what it needs has not been seen yet */
    bool starting;
    int64_t doubt_ms;
    struct side sides[THROTTLE_SIDES];
};

struct throttle_ledger {
    GHashTable *entities; /* path -> struct entity */
};

static const char *key_of(const struct entity *e, int side)
{
    static const char *const keys[2][THROTTLE_SIDES] = {
            {"leader.replication.throttled.rate", "follower.replication.throttled.rate"},
            {"leader.replication.throttled.replicas", "follower.replication.throttled.replicas"}};
    return keys[e->is_topic][side];
}

static const char *value_of(const struct entity *e, int side, struct throttle_reading r)
{
    return r.config ? g_hash_table_lookup(r.config, key_of(e, side)) : NULL;
}

/* ---- sets and lists ---- */

static GHashTable *set_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

/* The items of a list, or a rate as the only item. */
static GHashTable *items_of(const char *value)
{
    GHashTable *set = set_new();
    g_auto(GStrv) items = g_strsplit(value ? value : "", ",", -1);
    for (char **item = items; *item; item++)
        if (*g_strstrip(*item))
            g_hash_table_add(set, g_strdup(*item));
    return set;
}

static gboolean is_outside(void *item, void *unused, void *set)
{
    return !g_hash_table_contains(set, item);
}

static bool is_subset(GHashTable *some, GHashTable *all)
{
    return !g_hash_table_find(some, is_outside, all);
}

static void append_item(GString *list, const char *item)
{
    g_string_append_printf(list, "%s%s", list->len > 0 ? "," : "", item);
}

/* Those of `some` that `others` (may be NULL) lacks, as a sorted list. */
static char *list_without(GHashTable *some, GHashTable *others)
{
    g_autoptr(GPtrArray) items = text_sorted_keys(some);
    GString *list = g_string_new(NULL);
    for (guint i = 0; i < items->len; i++)
        if (!others || !g_hash_table_contains(others, items->pdata[i]))
            append_item(list, items->pdata[i]);
    return g_string_free(list, FALSE);
}

static bool is_met(const struct side *s, GHashTable *present)
{
    return g_hash_table_contains(present, "*") || is_subset(s->needed, present);
}

/* ---- entities ---- */

static void entity_free(void *entity)
{
    struct entity *e = entity;
    for (int i = 0; i < THROTTLE_SIDES; i++) {
        g_hash_table_unref(e->sides[i].needed);
        g_hash_table_unref(e->sides[i].ours);
        g_free(e->sides[i].original);
    }
    g_free(e->path);
    g_free(e->id);
    g_free(e);
}

static bool is_needed(const struct entity *e)
{
    return g_hash_table_size(e->sides[LEADER].needed) + g_hash_table_size(e->sides[FOLLOWER].needed) > 0;
}

static bool has_ours(const struct entity *e)
{
    return g_hash_table_size(e->sides[LEADER].ours) + g_hash_table_size(e->sides[FOLLOWER].ours) > 0;
}

static gboolean is_idle(void *path, void *entity, void *unused)
{
    return !is_needed(entity) && !has_ours(entity);
}

struct throttle_ledger *throttle_ledger_new(void)
{
    struct throttle_ledger *l = g_new(struct throttle_ledger, 1);
    l->entities = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, entity_free);
    return l;
}

void throttle_ledger_free(struct throttle_ledger *l)
{
    g_hash_table_unref(l->entities);
    g_free(l);
}

bool throttle_ledger_is_empty(const struct throttle_ledger *l)
{
    return g_hash_table_size(l->entities) == 0;
}

/* ---- what is needed ---- */

/* Takes `path` over. */
static struct entity *need_entity(struct throttle_ledger *l, char *path, enum throttle_urge urge)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    if (!e) {
        e = g_new0(struct entity, 1);
        e->path = g_strdup(path);
        e->is_topic = g_str_has_prefix(path, "/config/topics/");
        for (int i = 0; i < THROTTLE_SIDES; i++)
            e->sides[i] = (struct side){set_new(), set_new(), NULL};
        g_hash_table_insert(l->entities, e->path, e);
    }
    g_free(path);
    e->due |= urge != THROTTLE_KEEP;
    e->starting |= urge == THROTTLE_START;
    return e;
}

static void need_replica(
        struct throttle_ledger *l, const struct throttle_need *n, int side, int32_t id, const char *rate)
{
    struct entity *topic = need_entity(l, g_strconcat("/config/topics/", n->topic, NULL), n->urge);
    struct entity *broker = need_entity(l, g_strdup_printf("/config/brokers/%d", id), n->urge);
    g_hash_table_add(topic->sides[side].needed, g_strdup_printf("%d:%d", n->partition, id));
    for (int i = 0; i < THROTTLE_SIDES; i++)
        g_hash_table_add(broker->sides[i].needed, g_strdup(rate));
}

/* As kafka-reassign-partitions.sh: any old replica may lead. A move that adds none copies nothing. */
static void need_move(struct throttle_ledger *l, const struct throttle_need *n, const char *rate)
{
    struct broker_ids *added = broker_ids_without(n->target, n->origin);
    for (uint32_t i = 0; added->n > 0 && i < n->origin->n; i++)
        need_replica(l, n, LEADER, n->origin->id[i], rate);
    for (uint32_t i = 0; i < added->n; i++)
        need_replica(l, n, FOLLOWER, added->id[i], rate);
    broker_ids_unref(added);
}

static void clear_needs(void *path, void *entity, void *unused)
{
    struct entity *e = entity;
    e->starting = false;
    for (int i = 0; i < THROTTLE_SIDES; i++)
        g_hash_table_remove_all(e->sides[i].needed);
}

void throttle_ledger_need(struct throttle_ledger *l, int64_t rate, const GArray *needs)
{
    g_autofree char *text = g_strdup_printf("%" G_GINT64_FORMAT, rate);
    g_hash_table_foreach(l->entities, clear_needs, NULL);
    for (guint i = 0; rate > 0 && i < needs->len; i++)
        need_move(l, &g_array_index(needs, struct throttle_need, i), text);
    g_hash_table_foreach_remove(l->entities, is_idle, NULL);
}

GPtrArray *throttle_ledger_pending(const struct throttle_ledger *l, bool starting)
{
    g_autoptr(GHashTable) pending = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter it;
    g_hash_table_iter_init(&it, l->entities);
    for (void *entity; g_hash_table_iter_next(&it, NULL, &entity);) {
        const struct entity *e = entity;
        bool differs = e->due;
        for (int i = 0; i < THROTTLE_SIDES; i++)
            differs = differs || !is_subset(e->sides[i].ours, e->sides[i].needed);
        if (starting ? e->starting : differs)
            g_hash_table_add(pending, e->path);
    }
    return text_sorted_keys(pending);
}

/* ---- readings ---- */

void throttle_ledger_observe(struct throttle_ledger *l, const char *path, struct throttle_reading r, int64_t now_ms)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    if (!e)
        return;
    bool recreated = e->id && *e->id && *r.id && strcmp(e->id, r.id) != 0, met = true;
    for (int i = 0; i < THROTTLE_SIDES; i++) {
        struct side *s = &e->sides[i];
        const char *value = value_of(e, i, r);
        g_autoptr(GHashTable) present = items_of(value);
        met = met && is_met(s, present);
        if (recreated || (now_ms >= e->doubt_ms && g_strcmp0(value, s->original) == 0))
            g_hash_table_remove_all(s->ours);
        else if (now_ms >= e->doubt_ms)
            g_hash_table_foreach_remove(s->ours, is_outside, present);
        if (g_hash_table_size(s->ours) == 0)
            g_clear_pointer(&s->original, g_free);
    }
    e->due = e->due && !met;
    e->own_node = e->own_node && has_ours(e);
    if (is_idle(NULL, e, NULL))
        g_hash_table_remove(l->entities, path);
}

void throttle_ledger_doubt(struct throttle_ledger *l, const char *path, int64_t until_ms)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    if (e)
        e->doubt_ms = until_ms;
}

void throttle_ledger_forget(struct throttle_ledger *l, const char *path)
{
    g_hash_table_remove(l->entities, path);
}

/* ---- edits: each sets `op`, `operand` and `after`, or returns false ---- */

static bool replace_with(struct throttle_edit *edit, const char *value)
{
    edit->op = value ? CONFIG_SET : CONFIG_DELETE;
    edit->operand = g_strdup(value);
    edit->after = g_strdup(value);
    return true;
}

static void keep_original(struct side *s, const char *value)
{
    g_free(s->original);
    s->original = g_strdup(value);
}

static bool edit_rate(struct side *s, bool due, const char *now, struct throttle_edit *edit)
{
    g_autofree char *rate = list_without(s->needed, NULL);
    bool is_ours = now && g_hash_table_contains(s->ours, now);
    if (!*rate)
        return is_ours && g_strcmp0(now, s->original) != 0 && replace_with(edit, s->original);
    if (g_strcmp0(now, rate) == 0 || !(due || is_ours))
        return false;
    if (!is_ours)
        keep_original(s, now);
    g_hash_table_add(s->ours, g_strdup(rate));
    return replace_with(edit, rate);
}

static bool extend_list(struct side *s, const char *now, struct throttle_edit *edit)
{
    g_autoptr(GHashTable) present = items_of(now);
    if (is_met(s, present))
        return false;
    g_autofree char *missing = list_without(s->needed, present);
    g_auto(GStrv) items = g_strsplit(missing, ",", -1);
    for (char **item = items; *item; item++)
        g_hash_table_add(s->ours, g_strdup(*item));
    if (g_hash_table_size(present) == 0) { /* Kafka 2.8 would append to an empty item */
        keep_original(s, now);
        return replace_with(edit, missing);
    }
    edit->op = CONFIG_APPEND;
    edit->after = g_strconcat(now, ",", missing, NULL);
    edit->operand = g_steal_pointer(&missing);
    return true;
}

static bool reduce_list(const struct side *s, const char *now, struct throttle_edit *edit)
{
    g_auto(GStrv) items = g_strsplit(now ? now : "", ",", -1);
    g_autoptr(GString) kept = g_string_new(NULL), removed = g_string_new(NULL);
    for (char **item = items; *item; item++) {
        g_autofree char *bare = g_strstrip(g_strdup(*item));
        if (*bare)
            append_item(
                    g_hash_table_contains(s->ours, bare) && !g_hash_table_contains(s->needed, bare) ? removed : kept,
                    *item);
    }
    if (removed->len == 0)
        return false;
    if (kept->len == 0) /* SUBTRACT would leave an empty override */
        return replace_with(edit, s->original);
    edit->op = CONFIG_SUBTRACT;
    edit->operand = g_strdup(removed->str);
    edit->after = g_strdup(kept->str);
    return true;
}

struct throttle_change *throttle_ledger_change(struct throttle_ledger *l, const char *path, struct throttle_reading r)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    struct throttle_change c = {0};
    for (int i = 0; e && i < THROTTLE_SIDES; i++) {
        struct side *s = &e->sides[i];
        struct throttle_edit *edit = &c.edits[c.n];
        const char *now = value_of(e, i, r);
        if (e->is_topic ? (e->due && extend_list(s, now, edit)) || reduce_list(s, now, edit)
                        : edit_rate(s, e->due, now, edit)) {
            edit->key = key_of(e, i);
            edit->before = g_strdup(now);
            c.n++;
        }
    }
    if (c.n == 0)
        return NULL;
    g_free(e->id);
    e->id = g_strdup(r.id);
    e->own_node |= !r.config;
    c.own_node = e->own_node;
    c.path = g_strdup(path);
    return g_memdup2(&c, sizeof c);
}

void throttle_change_free(void *change)
{
    struct throttle_change *c = change;
    for (unsigned i = 0; i < c->n; i++) {
        g_free(c->edits[i].operand);
        g_free(c->edits[i].before);
        g_free(c->edits[i].after);
    }
    g_free(c->path);
    g_free(c);
}

GPtrArray *throttle_ledger_leftovers(const struct throttle_ledger *l)
{
    g_autoptr(GPtrArray) paths = text_sorted_keys(l->entities);
    GPtrArray *lines = g_ptr_array_new_with_free_func(g_free);
    for (guint i = 0; i < paths->len * THROTTLE_SIDES; i++) {
        const struct entity *e = g_hash_table_lookup(l->entities, paths->pdata[i / THROTTLE_SIDES]);
        const struct side *s = &e->sides[i % THROTTLE_SIDES];
        const char *key = key_of(e, (int)(i % THROTTLE_SIDES));
        g_autofree char *ours = list_without(s->ours, NULL), *file = text_shell_word(e->path + 1);
        g_autofree char *line = g_strconcat(key, "=", s->original, NULL), *word = text_shell_word(line);
        if (*ours)
            g_ptr_array_add(lines, e->is_topic ? g_strdup_printf("remove %s from %s in %s", ours, key, file)
                                               : g_strdup_printf("echo %s >> %s", word, file));
    }
    return lines;
}
