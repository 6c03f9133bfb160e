#include "controller/admin/readers/stored_groups.h"

#include <inttypes.h>
#include <string.h>
#include "controller/config/document.h"
#include "fs/tree/path.h"

#define IDS "ids"
#define OWNERS "owners"

/* ---- paths ---- */

char *stored_group_path(const char *id)
{
    if (path_valid_name(id))
        return path_join(CONSUMERS, id);
    g_autofree char *name = group_encode_id(id);
    return path_join(ENCODED_GROUPS, name);
}

static char *child_path(const char *id, const char *child)
{
    g_autofree char *group = stored_group_path(id);
    return path_join(group, child);
}

static char *partition_path(const char *id, const char *child, const char *topic, int32_t partition)
{
    g_autofree char *parent = child_path(id, child);
    return g_strdup_printf("%s/%s/%d", parent, topic, partition);
}

char *stored_offset_path(const char *id, const char *topic, int32_t partition)
{
    return partition_path(id, GROUP_OFFSETS, topic, partition);
}

/* ---- texts ---- */

static const char *copy(struct arena *memory, const char *text)
{
    return arena_text(memory, text, strlen(text));
}

/* Percent-encodes a text that a client has chosen, because it may contain a NUL. The caller frees the result. */
static char *encode(const char *text)
{
    GString *encoded = g_string_new(NULL);
    append_encoded(encoded, text, "%");
    return g_string_free(encoded, FALSE);
}

static const char *decode(struct arena *memory, const char *encoded, const char *fallback)
{
    g_autofree char *text = encoded ? decode_percent(encoded) : NULL;
    return text ? copy(memory, text) : fallback;
}

/* Returns the value without the white space around it. The caller frees the result. */
static char *stripped(const struct bytes *data)
{
    return g_strstrip(g_strdup(data ? data->data : ""));
}

/* ---- reading ---- */

bool stored_group_exists(struct mirror *tree, const char *id)
{
    g_autofree char *path = stored_group_path(id);
    return mirror_exists(tree, path);
}

group_list stored_groups_list(struct mirror *tree, struct arena *memory)
{
    g_autoptr(GPtrArray) ids = mirror_children(tree, CONSUMERS), names = mirror_children(tree, ENCODED_GROUPS);
    group_list groups = {0};
    for (guint k = 0; ids && k < ids->len; k++)
        groups_add(memory, &groups, ids->pdata[k]);
    for (guint k = 0; names && k < names->len; k++) {
        g_autofree char *id = group_decode_id(names->pdata[k]);
        if (id && !path_valid_name(id))
            groups_add(memory, &groups, id);
    }
    groups_sort(&groups);
    return groups;
}

/* Returns the partitions that have a znode below this child of the group's znode. */
static group_partitions list_partitions(struct mirror *tree, struct arena *memory, const char *id, const char *child)
{
    g_autofree char *top = child_path(id, child);
    g_autoptr(GPtrArray) topics = mirror_children(tree, top);
    group_partitions found = {0};
    for (guint t = 0; topics && t < topics->len; t++) {
        const char *topic = copy(memory, topics->pdata[t]);
        g_autofree char *parent = path_join(top, topic);
        g_autoptr(GPtrArray) names = mirror_children(tree, parent);
        for (guint p = 0; names && p < names->len; p++) {
            int32_t partition;
            if (path_number(names->pdata[p], &partition))
                group_partitions_add(memory, &found, topic, partition);
        }
    }
    return found;
}

/* `registration` may be NULL. Only a member that was written through the mount has the fields that are read here. */
static struct group_member *add_member(
        struct arena *memory, struct group *g, const char *znode, const cJSON *registration)
{
    struct group_member *m = wire_add(memory, g->members);
    *m = (struct group_member){.znode = copy(memory, znode)};
    m->id = decode(memory, cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(registration, "member")), m->znode);
    m->client = decode(memory, cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(registration, "client")), "");
    m->host = decode(memory, cJSON_GetStringValue(cJSON_GetObjectItemCaseSensitive(registration, "host")), "");
    return m;
}

static void read_registrations(struct mirror *tree, struct arena *memory, struct group *g)
{
    g_autofree char *parent = child_path(g->id, IDS);
    g_autoptr(GPtrArray) ids = mirror_children(tree, parent);
    for (guint k = 0; ids && k < ids->len; k++) {
        g_autofree char *path = path_join(parent, ids->pdata[k]);
        g_autoptr(Bytes) data = lookup_data(tree, path);
        g_autoptr(cJSON) registration = data ? json_parse_as_kafka(data->data, data->len) : NULL;
        const cJSON *subscription = cJSON_GetObjectItemCaseSensitive(registration, "subscription");
        struct group_member *m = add_member(memory, g, ids->pdata[k], registration);
        if (!cJSON_IsObject(subscription))
            continue;
        for (const cJSON *topic = subscription->child; topic; topic = topic->next) {
            const char *name = copy(memory, topic->string);
            *wire_add(memory, m->subscribed) = name;
            *wire_add(memory, g->subscribed) = name;
        }
    }
}

/* An owner is a consumer, or one of its threads: the consumer's name, a dash and a number. `places` maps the name of
 * each member's znode to its index plus one. */
static struct group_member *find_owner(struct arena *memory, struct group *g, GHashTable *places, const char *owner)
{
    const char *dash = strrchr(owner, '-');
    g_autofree char *consumer = g_strndup(owner, dash ? (gsize)(dash - owner) : 0);
    int place = GPOINTER_TO_INT(g_hash_table_lookup(places, owner) ?: g_hash_table_lookup(places, consumer));
    if (place > 0)
        return &g->members.items[place - 1];
    struct group_member *m = add_member(memory, g, owner, NULL);
    g_hash_table_insert(places, (char *)m->znode, GINT_TO_POINTER(g->members.n));
    return m;
}

void stored_group_read_members(struct mirror *tree, struct arena *memory, struct group *g)
{
    read_registrations(tree, memory, g);
    g_autoptr(GHashTable) places = g_hash_table_new(g_str_hash, g_str_equal);
    for (int32_t k = 0; k < g->members.n; k++)
        g_hash_table_insert(places, (char *)g->members.items[k].znode, GINT_TO_POINTER(k + 1));
    const group_partitions owned = list_partitions(tree, memory, g->id, OWNERS);
    WIRE_FOREACH (p, owned) {
        g_autofree char *path = partition_path(g->id, OWNERS, p->topic, p->partition);
        g_autoptr(Bytes) data = NULL;
        if (mirror_get(tree, path, &data, NULL) != ZOK)
            continue;
        g_autofree char *owner = stripped(data);
        struct group_member *m = find_owner(memory, g, places, owner);
        *wire_add(memory, m->assigned) = *p;
    }
    g->state = g->members.n > 0 ? "Stable" : "Empty";
}

static int64_t parse_offset(const struct bytes *data)
{
    g_autofree char *text = stripped(data);
    gint64 offset;
    if (!g_ascii_string_to_signed(text, 10, 0, INT64_MAX, &offset, NULL))
        return UNKNOWN;
    return offset;
}

bool stored_offset_read(struct mirror *tree, struct arena *memory, const char *id, struct group_partition *p)
{
    g_autofree char *offset_path = stored_offset_path(id, p->topic, p->partition);
    g_autofree char *commit_path = partition_path(id, GROUP_COMMITS, p->topic, p->partition);
    mirror_rdlock(tree); /* Both znodes must be seen as of the same transaction. */
    const struct znode *offset = mirror_find(tree, offset_path), *commit = mirror_find(tree, commit_path);
    if (offset) {
        p->committed = parse_offset(znode_data(offset));
        p->metadata = "";
    }
    if (offset && commit && znode_data(commit) && commit_is_current(znode_stat(commit), znode_stat(offset)))
        p->metadata = decode(memory, znode_data(commit)->data, "");
    mirror_unlock(tree);
    return offset != NULL;
}

void stored_group_read_offsets(struct mirror *tree, struct arena *memory, struct group *g)
{
    const group_partitions listed = list_partitions(tree, memory, g->id, GROUP_OFFSETS);
    WIRE_FOREACH (p, listed)
        if (stored_offset_read(tree, memory, g->id, p))
            *wire_add(memory, g->offsets) = *p;
}

/* ---- writing offsets ---- */

void stored_commit_znodes(const char *id, const struct group_partition *p,
        void (*put)(void *arg, const char *path, struct bytes *value), void *arg)
{
    g_autofree char *offset_path = stored_offset_path(id, p->topic, p->partition);
    g_autofree char *commit_path = partition_path(id, GROUP_COMMITS, p->topic, p->partition);
    g_autofree char *offset = g_strdup_printf("%" PRId64, p->committed);
    g_autofree char *metadata = encode(p->metadata ? p->metadata : "");
    put(arg, offset_path, bytes_from_string(offset));
    put(arg, commit_path, bytes_from_string(metadata));
}

static void put_in_edit(void *edit, const char *path, struct bytes *value)
{
    tree_edit_put(edit, path, value);
}

void stored_offset_commit(struct tree_edit *e, const char *id, const struct group_partition *p)
{
    if (p->committed >= 0) {
        stored_commit_znodes(id, p, put_in_edit, e);
        return;
    }
    g_autofree char *group = stored_group_path(id);
    g_autofree char *offset_path = stored_offset_path(id, p->topic, p->partition);
    g_autofree char *commit_path = partition_path(id, GROUP_COMMITS, p->topic, p->partition);
    tree_edit_mkdir(e, group);
    tree_edit_remove(e, offset_path);
    tree_edit_remove(e, commit_path);
}

void stored_group_delete(struct mirror *tree, const char *id, struct txn *txn)
{
    AUTO_TREE_EDIT edit = tree_edit_begin(tree, txn);
    g_autofree char *path = stored_group_path(id);
    tree_edit_remove(&edit, path);
}

/* ---- writing members ---- */

static void add_encoded(cJSON *object, const char *key, const char *text)
{
    g_autofree char *encoded = encode(text);
    cJSON_AddStringToObject(object, key, encoded);
}

static struct bytes *encode_registration(const struct group_member *m)
{
    g_autoptr(cJSON) registration = cJSON_CreateObject();
    cJSON_AddNumberToObject(registration, "version", 1);
    cJSON *subscription = cJSON_AddObjectToObject(registration, "subscription");
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (p, m->assigned)
        if (g_hash_table_add(seen, (char *)p->topic))
            cJSON_AddNumberToObject(subscription, p->topic, 1);
    WIRE_FOREACH (topic, m->subscribed)
        if (g_hash_table_add(seen, (char *)*topic))
            cJSON_AddNumberToObject(subscription, *topic, 1);
    add_encoded(registration, "member", m->id);
    add_encoded(registration, "client", m->client);
    add_encoded(registration, "host", m->host);
    return document_print(registration);
}

static void remove_member(struct tree_edit *e, const char *id, const struct group_member *m)
{
    g_autofree char *ids = child_path(id, IDS);
    g_autofree char *registration = path_join(ids, m->znode);
    if (path_valid_name(m->znode)) /* An owner without a registration can be any text. */
        tree_edit_remove(e, registration);
    WIRE_FOREACH (p, m->assigned) {
        g_autofree char *owner = partition_path(id, OWNERS, p->topic, p->partition);
        tree_edit_remove(e, owner);
    }
}

/* Spaces in the znode's name are encoded, because the value of an owner znode is stripped when it is read. */
void stored_member_znodes(const char *id, const struct group_member *m,
        void (*put)(void *arg, const char *path, struct bytes *value), void *arg)
{
    g_autofree char *encoded = group_encode_id(m->id);
    g_autoptr(GString) name = g_string_new(NULL);
    append_encoded(name, encoded, " ");
    g_autofree char *ids = child_path(id, IDS);
    g_autofree char *registration = path_join(ids, name->str);
    put(arg, registration, encode_registration(m));
    WIRE_FOREACH (p, m->assigned) {
        g_autofree char *owner = partition_path(id, OWNERS, p->topic, p->partition);
        put(arg, owner, bytes_from_string(name->str));
    }
}

void stored_members_put(struct tree_edit *e, const struct group *g, const group_members *members)
{
    g_autoptr(GHashTable) replaced = group_index_members(members);
    WIRE_FOREACH (old, g->members)
        if (g_hash_table_contains(replaced, old->id))
            remove_member(e, g->id, old);
    WIRE_FOREACH (m, *members)
        stored_member_znodes(g->id, m, put_in_edit, e);
}

void stored_members_remove(struct tree_edit *e, const char *id)
{
    g_autofree char *ids = child_path(id, IDS), *owners = child_path(id, OWNERS);
    tree_edit_remove(e, ids);
    tree_edit_remove(e, owners);
}
