#include "controller/readers/stored_groups.h"

#include <inttypes.h>
#include <string.h>
#include "controller/kafka/znode_edits.h"
#include "fs/tree/path.h"

#define CONSUMERS "/consumers"

/* ---- reading ---- */

static const char *copy(struct arena *memory, const char *text)
{
    return arena_text(memory, text, strlen(text));
}

bool stored_group_exists(struct mirror *tree, const char *id)
{
    g_autofree char *path = path_join(CONSUMERS, id);
    return path_valid_name(id) && mirror_exists(tree, path);
}

group_list stored_groups_list(struct mirror *tree, struct arena *memory)
{
    g_autoptr(GPtrArray) ids = mirror_children(tree, CONSUMERS);
    group_list groups = {0};
    for (guint k = 0; ids && k < ids->len; k++)
        groups_add(memory, &groups, ids->pdata[k]);
    groups_sort(&groups);
    return groups;
}

static struct group_member *add_member(struct arena *memory, struct group *g, const char *id)
{
    struct group_member *m = wire_add(memory, g->members);
    *m = (struct group_member){.id = copy(memory, id), .client = "", .host = ""};
    return m;
}

static void read_registrations(struct mirror *tree, struct arena *memory, struct group *g)
{
    g_autofree char *parent = g_strdup_printf(CONSUMERS "/%s/ids", g->id);
    g_autoptr(GPtrArray) ids = mirror_children(tree, parent);
    for (guint k = 0; ids && k < ids->len; k++) {
        g_autofree char *path = path_join(parent, ids->pdata[k]);
        g_autoptr(Bytes) data = lookup_data(tree, path);
        g_autoptr(cJSON) registration = data ? json_parse_as_kafka(data->data, data->len) : NULL;
        const cJSON *subscription = cJSON_GetObjectItemCaseSensitive(registration, "subscription");
        struct group_member *m = add_member(memory, g, ids->pdata[k]);
        if (!cJSON_IsObject(subscription))
            continue;
        for (const cJSON *topic = subscription->child; topic; topic = topic->next) {
            const char *name = copy(memory, topic->string);
            *wire_add(memory, m->subscribed) = name;
            *wire_add(memory, g->subscribed) = name;
        }
    }
}

/* An owner is a thread: the id of its consumer, a dash and a number. */
static void add_owner(struct arena *memory, struct group *g, const char *topic, int32_t partition, const char *owner)
{
    const char *dash = strrchr(owner, '-');
    g_autofree char *consumer = g_strndup(owner, dash ? (gsize)(dash - owner) : 0);
    struct group_member *found = NULL;
    WIRE_FOREACH (m, g->members)
        if (strcmp(m->id, owner) == 0 || (!found && strcmp(m->id, consumer) == 0))
            found = m;
    if (!found)
        found = add_member(memory, g, owner);
    group_partitions_add(memory, &found->assigned, topic, partition);
}

static int64_t parse_offset(const char *text)
{
    gint64 offset;
    if (!g_ascii_string_to_signed(text, 10, 0, INT64_MAX, &offset, NULL))
        return UNKNOWN;
    return offset;
}

static void add_offset(struct arena *memory, struct group *g, const char *topic, int32_t partition, const char *text)
{
    group_partitions_add(memory, &g->offsets, topic, partition)->committed = parse_offset(text);
}

/* The value without the white space around it, to be freed. NULL: there is no such znode. */
static char *read_text(struct mirror *tree, const char *path)
{
    g_autoptr(Bytes) data = NULL;
    if (mirror_get(tree, path, &data, NULL) != ZOK)
        return NULL;
    return g_strstrip(g_strdup(data ? data->data : ""));
}

/* Calls `add` with the value of each `consumers/G/KIND/TOPIC/PARTITION`. */
static void read_partitions(struct mirror *tree, struct arena *memory, struct group *g, const char *kind,
        void (*add)(struct arena *memory, struct group *g, const char *topic, int32_t partition, const char *text))
{
    g_autofree char *top = g_strdup_printf(CONSUMERS "/%s/%s", g->id, kind);
    g_autoptr(GPtrArray) topics = mirror_children(tree, top);
    for (guint t = 0; topics && t < topics->len; t++) {
        const char *topic = copy(memory, topics->pdata[t]);
        g_autofree char *parent = path_join(top, topic);
        g_autoptr(GPtrArray) names = mirror_children(tree, parent);
        for (guint p = 0; names && p < names->len; p++) {
            g_autofree char *path = path_join(parent, names->pdata[p]);
            g_autofree char *text = read_text(tree, path);
            int32_t partition;
            if (text && path_number(names->pdata[p], &partition))
                add(memory, g, topic, partition, text);
        }
    }
}

void stored_group_read_members(struct mirror *tree, struct arena *memory, struct group *g)
{
    read_registrations(tree, memory, g);
    read_partitions(tree, memory, g, "owners", add_owner);
    g->state = g->members.n > 0 ? "Stable" : "Empty";
}

void stored_group_read_offsets(struct mirror *tree, struct arena *memory, struct group *g)
{
    read_partitions(tree, memory, g, "offsets", add_offset);
}

char *stored_offset_path(const char *id, const char *topic, int32_t partition)
{
    return g_strdup_printf(CONSUMERS "/%s/offsets/%s/%d", id, topic, partition);
}

bool stored_offset_read(struct mirror *tree, const char *path, int64_t *ret)
{
    g_autofree char *text = read_text(tree, path);
    if (text)
        *ret = parse_offset(text);
    return text != NULL;
}

/* ---- writing ---- */

GHashTable *stored_parents_new(void)
{
    return g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
}

void stored_offset_put(struct mirror *tree, const char *path, int64_t offset, GHashTable *parents, struct txn *txn)
{
    struct zstat seen;
    bool exists = mirror_get(tree, path, NULL, &seen) == ZOK;
    for (const char *slash = path; !exists && (slash = strchr(slash + 1, '/'));) {
        g_autofree char *parent = g_strndup(path, (size_t)(slash - path));
        if (!mirror_exists(tree, parent) && g_hash_table_add(parents, g_strdup(parent)))
            txn_create(txn, parent, NULL, 0);
    }
    if (offset >= 0) {
        g_autofree char *text = g_strdup_printf("%" PRId64, offset);
        znode_put(txn, path, bytes_from_string(text), exists ? &seen : NULL);
    } else if (exists) {
        txn_expect(txn, txn_delete(txn, path, -1), &seen);
    }
}

static void delete_subtree(struct mirror *tree, const char *path, struct txn *txn)
{
    struct zstat seen;
    g_autoptr(GPtrArray) names = mirror_children(tree, path);
    for (guint k = 0; names && k < names->len; k++) {
        g_autofree char *child = path_join(path, names->pdata[k]);
        delete_subtree(tree, child, txn);
    }
    if (mirror_get(tree, path, NULL, &seen) == ZOK)
        txn_expect(txn, txn_delete(txn, path, -1), &seen);
}

void stored_group_delete(struct mirror *tree, const char *id, struct txn *txn)
{
    g_autofree char *path = path_join(CONSUMERS, id);
    delete_subtree(tree, path, txn);
}
