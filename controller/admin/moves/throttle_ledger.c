#include "controller/admin/moves/throttle_ledger.h"

#include <string.h>
#include "controller/admin/moves/throttle_entity.h"
#include "fs/base/text.h"

struct throttle_ledger {
    GHashTable *entities; /* path -> struct entity */
    GHashTable *uses;     /* The table from throttle_ledger_share(), or NULL before the first call. */
    int64_t now_ms;       /* The time of the last reading. */
};

const char *const throttle_list_keys[] = {
        "leader.replication.throttled.replicas", "follower.replication.throttled.replicas", NULL};
const char *const throttle_rate_keys[] = {
        "leader.replication.throttled.rate", "follower.replication.throttled.rate", NULL};

static const char *key_of(const struct entity *e, int side)
{
    return e->is_topic ? throttle_list_keys[side] : throttle_rate_keys[side];
}

static const char *value_of(const struct entity *e, int side, struct throttle_reading r)
{
    return r.config ? g_hash_table_lookup(r.config, key_of(e, side)) : NULL;
}

/* ---- sets and lists ---- */

GHashTable *throttle_items(const char *value)
{
    GHashTable *set = text_set_new();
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

/* Returns the items of `some` that are not in `others`, sorted and separated by commas. `others` may be NULL. */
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
        g_free(e->sides[i].others_rate);
    }
    g_free(e->path);
    g_free(e->id);
    g_free(e);
}

static gboolean is_idle(void *path, void *entity, void *unused)
{
    const struct entity *e = entity;
    return !entity_is_needed(e) && !entity_has_ours(e) && !e->adopts;
}

struct throttle_ledger *throttle_ledger_new(void)
{
    struct throttle_ledger *l = g_new0(struct throttle_ledger, 1);
    l->entities = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, entity_free);
    return l;
}

void throttle_ledger_free(struct throttle_ledger *l)
{
    g_hash_table_unref(l->entities);
    g_clear_pointer(&l->uses, g_hash_table_unref);
    g_free(l);
}

static gboolean is_in_use(void *path, void *entity, void *unused)
{
    return !is_idle(path, entity, NULL);
}

bool throttle_ledger_is_empty(const struct throttle_ledger *l)
{
    return !g_hash_table_find(l->entities, is_in_use, NULL);
}

/* ---- what is needed ---- */

static struct entity *find_or_add(struct throttle_ledger *l, const char *path)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    if (e)
        return e;
    e = g_new0(struct entity, 1);
    e->path = g_strdup(path);
    for (int i = 0; i < THROTTLE_SIDES; i++)
        e->sides[i] = (struct side){.needed = text_set_new(), .ours = text_set_new()};
    g_hash_table_insert(l->entities, e->path, e);
    return e;
}

static struct entity *topic_entity(struct throttle_ledger *l, const char *topic)
{
    g_autofree char *path = g_strconcat("/config/topics/", topic, NULL);
    struct entity *e = find_or_add(l, path);
    e->is_topic = true;
    return e;
}

static enum throttle_use use_of(const struct throttle_ledger *l, int32_t broker)
{
    return l->uses ? GPOINTER_TO_INT(g_hash_table_lookup(l->uses, GINT_TO_POINTER(broker))) : THROTTLE_UNUSED;
}

static struct entity *broker_entity(struct throttle_ledger *l, int32_t broker)
{
    g_autofree char *path = g_strdup_printf("/config/brokers/%d", broker);
    struct entity *e = find_or_add(l, path);
    e->broker = broker;
    e->use = use_of(l, broker);
    return e;
}

static void note_action(struct entity *e, enum throttle_action action)
{
    e->due |= action != THROTTLE_KEEP;
    e->starting |= action == THROTTLE_START;
}

/* If `rate` is NULL, the replica keeps whatever throttle it has in the cluster. */
static void need_replica(
        struct throttle_ledger *l, const struct throttle_need *n, int side, int32_t id, const char *rate)
{
    struct entity *topic = topic_entity(l, n->topic), *broker = broker_entity(l, id);
    g_hash_table_add(topic->sides[side].needed, g_strdup_printf("%d:%d", n->partition, id));
    if (!rate) {
        broker->kept = true;
        return;
    }
    if (!broker->was_needed)
        broker_begin_need(broker);
    note_action(topic, n->action);
    note_action(broker, n->action);
    for (int i = 0; i < THROTTLE_SIDES; i++)
        g_hash_table_add(broker->sides[i].needed, g_strdup(rate));
}

/* Like kafka-reassign-partitions.sh, this throttles every old replica as a leader, because any of them may lead. A move
 * that adds no replica copies nothing, and needs no throttle. */
static void need_move(struct throttle_ledger *l, const struct throttle_need *n, const char *rate)
{
    struct broker_ids *added = broker_ids_without(n->target, n->origin);
    for (uint32_t i = 0; added->n > 0 && i < n->origin->n; i++)
        need_replica(l, n, THROTTLE_LEADER, n->origin->id[i], rate);
    for (uint32_t i = 0; i < added->n; i++)
        need_replica(l, n, THROTTLE_FOLLOWER, added->id[i], rate);
    broker_ids_unref(added);
}

static void clear_needs(void *path, void *entity, void *unused)
{
    struct entity *e = entity;
    e->was_needed = entity_is_needed(e);
    e->starting = e->kept = false;
    for (int i = 0; i < THROTTLE_SIDES; i++)
        g_hash_table_remove_all(e->sides[i].needed);
}

void throttle_ledger_need(struct throttle_ledger *l, int64_t rate, const GArray *needs)
{
    g_autofree char *text = g_strdup_printf("%" G_GINT64_FORMAT, rate);
    g_hash_table_foreach(l->entities, clear_needs, NULL);
    for (guint i = 0; i < needs->len; i++) {
        const struct throttle_need *n = &g_array_index(needs, struct throttle_need, i);
        if (rate > 0 || n->taken_over)
            need_move(l, n, rate > 0 && !n->is_cancelled ? text : NULL);
    }
    g_hash_table_foreach_remove(l->entities, is_idle, NULL);
}

/* ---- other clients ---- */

void throttle_ledger_share(struct throttle_ledger *l, GHashTable *uses)
{
    g_autoptr(GList) all = g_hash_table_get_values(l->entities);
    g_clear_pointer(&l->uses, g_hash_table_unref);
    l->uses = g_hash_table_ref(uses);
    for (const GList *item = all; item; item = item->next) {
        struct entity *e = item->data;
        if (e->is_topic)
            continue;
        e->use = use_of(l, e->broker);
        e->shared |= e->use == THROTTLE_USED;
    }
}

static gboolean involves_others(void *path, void *entity, void *unused)
{
    const struct entity *e = entity;
    return e->use != THROTTLE_UNUSED;
}

bool throttle_ledger_is_shared(const struct throttle_ledger *l)
{
    return g_hash_table_find(l->entities, involves_others, NULL) != NULL;
}

static gboolean is_watched(void *path, void *entity, void *unused)
{
    const struct entity *e = entity;
    return e->contested_ms != 0 || e->linger_ms != 0;
}

bool throttle_ledger_is_watching(const struct throttle_ledger *l)
{
    return g_hash_table_find(l->entities, is_watched, NULL) != NULL;
}

bool throttle_ledger_adopt_item(struct throttle_ledger *l, const char *topic, int side, const char *item, bool is_trial)
{
    GHashTable *ours = topic_entity(l, topic)->sides[side].ours;
    return is_trial ? !g_hash_table_contains(ours, item) : g_hash_table_add(ours, g_strdup(item));
}

bool throttle_ledger_adopt_rates(struct throttle_ledger *l, int32_t broker, bool is_trial)
{
    struct entity *e = broker_entity(l, broker);
    e->adopts |= !is_trial;
    return !entity_has_ours(e);
}

void throttle_ledger_leave(struct throttle_ledger *l)
{
    g_autoptr(GList) all = g_hash_table_get_values(l->entities);
    for (const GList *item = all; item; item = item->next)
        ((struct entity *)item->data)->leaving = true;
}

/* ---- what is to be done ---- */

static bool is_selected(const struct entity *e, enum throttle_selection selection)
{
    if (selection == THROTTLE_STARTING)
        return e->starting;
    if (!e->is_topic)
        return broker_is_pending(e) || (selection == THROTTLE_WATCHED && e->use == THROTTLE_USED && !broker_waits(e));
    bool differs = e->due;
    for (int i = 0; i < THROTTLE_SIDES; i++)
        differs = differs || !is_subset(e->sides[i].ours, e->sides[i].needed);
    return differs;
}

static int compare_backwards(const void *a, const void *b)
{
    return text_compare(b, a);
}

GPtrArray *throttle_ledger_pending(const struct throttle_ledger *l, enum throttle_selection selection)
{
    g_autoptr(GHashTable) pending = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter it;
    g_hash_table_iter_init(&it, l->entities);
    for (void *path, *entity; g_hash_table_iter_next(&it, &path, &entity);)
        if (is_selected(entity, selection))
            g_hash_table_add(pending, path);
    GPtrArray *paths = text_sorted_keys(pending);
    if (selection == THROTTLE_STARTING)
        g_ptr_array_sort(paths, compare_backwards);
    return paths;
}

/* ---- readings ---- */

static void observe_list(const struct entity *e, struct side *s, const char *value, bool recreated, int64_t now_ms)
{
    g_autoptr(GHashTable) present = throttle_items(value);
    if (recreated || (now_ms >= e->in_doubt_until_ms && g_strcmp0(value, s->original) == 0))
        g_hash_table_remove_all(s->ours);
    else if (now_ms >= e->in_doubt_until_ms)
        g_hash_table_foreach_remove(s->ours, is_outside, present);
    if (g_hash_table_size(s->ours) == 0)
        g_clear_pointer(&s->original, g_free);
}

/* Returns whether one side has the values that it needs. On a shared broker, the right rate may belong to another
 * client's move. The entity then stays due until broker_edit() has recorded the rate as ours too. */
static bool is_settled(const struct entity *e, int side, const char *value)
{
    const struct side *s = &e->sides[side];
    g_autoptr(GHashTable) present = throttle_items(value);
    return is_met(s, present) && (e->is_topic || !e->shared || is_subset(s->needed, s->ours));
}

unsigned throttle_ledger_observe(struct throttle_ledger *l, const char *path, struct throttle_reading r, int64_t now_ms)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    unsigned restored = 0;
    if (!e)
        return 0;
    l->now_ms = now_ms;
    const char *const now[] = {value_of(e, THROTTLE_LEADER, r), value_of(e, THROTTLE_FOLLOWER, r)};
    bool recreated = e->id && *e->id && *r.id && strcmp(e->id, r.id) != 0, met = true;
    if (!e->is_topic) {
        broker_adopt(e, now);
        restored = broker_observe(e, now, now_ms);
    }
    for (int i = 0; i < THROTTLE_SIDES; i++) {
        if (e->is_topic)
            observe_list(e, &e->sides[i], now[i], recreated, now_ms);
        met = met && is_settled(e, i, now[i]);
    }
    if (!e->id) /* Adopted items belong to the topic that has this id, and not to a later one of the same name. */
        e->id = g_strdup(r.id);
    e->due = e->due && (!met || now_ms < e->in_doubt_until_ms); /* A removal of ours may still arrive. */
    e->own_node = e->own_node && entity_has_ours(e);
    if (is_idle(NULL, e, NULL))
        g_hash_table_remove(l->entities, path);
    return restored;
}

void throttle_ledger_mark_in_doubt(struct throttle_ledger *l, const char *path, int64_t until_ms)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    if (e)
        e->in_doubt_until_ms = until_ms;
}

void throttle_ledger_forget(struct throttle_ledger *l, const char *path)
{
    g_hash_table_remove(l->entities, path);
}

/* ---- edits: each function sets `op`, `operand` and `after`, or returns false if no edit is needed ---- */

static bool extend_list(struct side *s, const char *now, struct throttle_edit *edit)
{
    g_autoptr(GHashTable) present = throttle_items(now);
    if (is_met(s, present))
        return false;
    g_autofree char *missing = list_without(s->needed, present);
    g_auto(GStrv) items = g_strsplit(missing, ",", -1);
    for (char **item = items; *item; item++)
        g_hash_table_add(s->ours, g_strdup(*item));
    if (g_hash_table_size(present) == 0) { /* With APPEND, Kafka 2.8 would keep an empty item in the list. */
        keep_text(&s->original, now);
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

static gboolean may_get_unneeded_rate(void *path, void *entity, void *ledger)
{
    const struct entity *e = entity;
    return !e->is_topic && !entity_is_needed(e) &&
           ((const struct throttle_ledger *)ledger)->now_ms < e->in_doubt_until_ms;
}

/* The items of ended moves are kept while moves start, and while an edit of a rate has an unknown outcome. The rates
 * may not have been removed yet, and only the items would tell the next mount about them. */
static bool edit_list(
        struct throttle_ledger *l, const struct entity *e, struct side *s, const char *now, struct throttle_edit *edit)
{
    if (e->due && extend_list(s, now, edit))
        return true;
    return !e->starting && !g_hash_table_find(l->entities, may_get_unneeded_rate, l) && reduce_list(s, now, edit);
}

struct throttle_change *throttle_ledger_change(struct throttle_ledger *l, const char *path, struct throttle_reading r)
{
    struct entity *e = g_hash_table_lookup(l->entities, path);
    struct throttle_change c = {0};
    for (int i = 0; e && i < THROTTLE_SIDES; i++) {
        struct side *s = &e->sides[i];
        struct throttle_edit *edit = &c.edits[c.n];
        const char *now = value_of(e, i, r);
        if (e->is_topic ? edit_list(l, e, s, now, edit) : broker_edit(e, s, now, edit)) {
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
        g_autofree char *line = s->original ? g_strconcat(key, "=", s->original, NULL) : g_strconcat("-", key, NULL);
        g_autofree char *word = text_shell_word(line);
        if (*ours && e->linger_ms == 0)
            g_ptr_array_add(lines, e->is_topic ? g_strdup_printf("remove %s from %s in %s", ours, key, file)
                                               : g_strdup_printf("echo %s >> %s", word, file));
    }
    return lines;
}
