#include "controller/admin/readers/group.h"

#include <inttypes.h>
#include <string.h>
#include "controller/kafka/wire/messages.h"
#include "fs/base/text.h"
#include "fs/tree/file_name.h"

/* ---- names ---- */

char *group_encode_id(const char *id)
{
    GString *name = g_string_new(*id ? "" : "%");
    append_encoded(name, id, strcmp(id, ".") == 0 || strcmp(id, "..") == 0 ? "." : "%/");
    return g_string_free(name, FALSE);
}

char *group_decode_id(const char *name)
{
    g_autofree char *id = strcmp(name, "%") == 0 ? g_strdup("") : decode_percent(name);
    g_autofree char *again = id ? group_encode_id(id) : NULL;
    return g_strcmp0(again, name) == 0 ? g_steal_pointer(&id) : NULL;
}

char *group_file_name(const char *id)
{
    g_autofree char *name = group_encode_id(id);
    char shortened[NAME_MAX_BYTES + 1];
    if (strlen(name) > NAME_MAX_BYTES)
        return g_strdup(name_shorten(name, id, shortened));
    return g_steal_pointer(&name);
}

char *group_id_of(const char *name)
{
    if (strlen(name) > NAME_MAX_BYTES)
        return NULL;
    return group_decode_id(name);
}

struct group *groups_add(struct arena *memory, group_list *groups, const char *id)
{
    g_autofree char *name = group_file_name(id);
    struct group *g = wire_add(memory, *groups);
    *g = (struct group){.id = arena_text(memory, id, strlen(id)), .name = arena_text(memory, name, strlen(name))};
    return g;
}

static int compare_ids(const void *a, const void *b)
{
    return strcmp(((const struct group *)a)->id, ((const struct group *)b)->id);
}

void groups_sort(const group_list *groups)
{
    WIRE_SORT(*groups, compare_ids);
}

struct group *groups_find(const group_list *groups, const char *id)
{
    return WIRE_SEARCH(*groups, &(struct group){.id = id}, compare_ids);
}

/* ---- partitions ---- */

struct group_partition *group_partitions_add(
        struct arena *memory, group_partitions *list, const char *topic, int32_t partition)
{
    struct group_partition *p = wire_add(memory, *list);
    *p = (struct group_partition){topic, partition, UNKNOWN, UNKNOWN, UNKNOWN, UNKNOWN, .metadata = NULL};
    return p;
}

/* Decodes every version as version 0, because later versions only add fields at the end. */
static const void *decode_embedded(
        struct arena *memory, const struct wire_message *message, struct wire_reader *in, int64_t *ret_version)
{
    *ret_version = wire_read_int(in, 2);
    return *ret_version < 0 || in->why ? NULL : wire_decode(message, 0, in, memory);
}

static void add_partitions(struct arena *memory, const struct ConsumerProtocolAssignment *a, group_partitions *ret)
{
    WIRE_FOREACH (t, a->AssignedPartitions) {
        WIRE_FOREACH (p, t->Partitions) {
            group_partitions_add(memory, ret, t->Topic, *p);
        }
    }
}

bool group_parse_assignment(struct arena *memory, const void *data, size_t len, group_partitions *ret)
{
    struct wire_reader in = wire_reader_of(data, len);
    int64_t version;
    const struct ConsumerProtocolAssignment *a =
            decode_embedded(memory, &ConsumerProtocolAssignment_message, &in, &version);
    if (!a)
        return len == 0;
    add_partitions(memory, a, ret);
    return true;
}

/* Since version 1, the topics are followed by the assignor's own data, and then by the owned partitions in the form of
 * an assignment. Some clients state that version without sending them, so the topics count in any case. */
void group_parse_subscription(
        struct arena *memory, const void *data, size_t len, struct group *g, struct group_member *m)
{
    struct wire_reader in = wire_reader_of(data, len);
    int64_t version;
    const struct ConsumerProtocolSubscription *s =
            decode_embedded(memory, &ConsumerProtocolSubscription_message, &in, &version);
    for (int32_t k = 0; s && k < s->Topics.n; k++)
        *wire_add(memory, g->subscribed) = s->Topics.items[k];
    if (!s || version < 1)
        return;
    int64_t user_data_length = wire_read_int(&in, 4);
    if (user_data_length > 0)
        wire_read_bytes(&in, (size_t)user_data_length);
    const struct ConsumerProtocolAssignment *owned =
            in.why ? NULL : wire_decode(&ConsumerProtocolAssignment_message, 0, &in, memory);
    if (owned)
        add_partitions(memory, owned, &m->owned);
}

GHashTable *group_subscribed_topics(const struct group *g)
{
    GHashTable *topics = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (name, g->subscribed)
        g_hash_table_add(topics, (gpointer)*name);
    WIRE_FOREACH (m, g->members)
        WIRE_FOREACH (p, m->assigned)
            g_hash_table_add(topics, (gpointer)p->topic);
    return topics;
}

GHashTable *group_topics(const struct group *g)
{
    GHashTable *topics = group_subscribed_topics(g);
    WIRE_FOREACH (p, g->offsets)
        g_hash_table_add(topics, (gpointer)p->topic);
    return topics;
}

static int compare_partitions(const void *a, const void *b)
{
    const struct group_partition *x = a, *y = b;
    int order = strcmp(x->topic, y->topic);
    return order != 0 ? order : (x->partition > y->partition) - (x->partition < y->partition);
}

void group_sort_offsets(const struct group *g)
{
    WIRE_SORT(g->offsets, compare_partitions);
}

void group_merge_assignments(struct arena *memory, struct group *g)
{
    WIRE_FOREACH (m, g->members) {
        WIRE_FOREACH (p, m->assigned) {
            group_partitions_add(memory, &g->offsets, p->topic, p->partition);
        }
    }
    group_sort_offsets(g);
    int32_t kept = 0;
    WIRE_FOREACH (p, g->offsets) {
        if (kept == 0 || compare_partitions(&g->offsets.items[kept - 1], p) != 0)
            g->offsets.items[kept++] = *p;
        else if (p->committed >= 0)
            g->offsets.items[kept - 1] = *p;
    }
    g->offsets.n = kept;
    WIRE_FOREACH (m, g->members)
        WIRE_FOREACH (p, m->assigned)
            group_find_offset(g, p->topic, p->partition)->is_assigned = true;
}

struct group_partition *group_find_offset(const struct group *g, const char *topic, int32_t partition)
{
    const struct group_partition key = {.topic = topic, .partition = partition};
    return WIRE_SEARCH(g->offsets, &key, compare_partitions);
}

GHashTable *group_index_members(const group_members *members)
{
    GHashTable *by_id = g_hash_table_new(g_str_hash, g_str_equal);
    WIRE_FOREACH (m, *members)
        g_hash_table_insert(by_id, (char *)m->id, m);
    return by_id;
}

bool group_partition_is_processed(const struct group_partition *p)
{
    return p->lag == 0;
}

/* ---- files ---- */

static int compare_members(const void *a, const void *b)
{
    return strcmp(((const struct group_member *)a)->id, ((const struct group_member *)b)->id);
}

void group_append_members(const struct group *g, GString *out)
{
    WIRE_SORT(g->members, compare_members);
    WIRE_FOREACH (m, g->members) {
        append_field(out, m->id, " ");
        append_field(out, m->client, " ");
        append_field(out, m->host, m->assigned.n > 0 ? " " : " -\n");
        WIRE_SORT(m->assigned, compare_partitions);
        for (int32_t k = 0; k < m->assigned.n; k++) {
            append_field(out, m->assigned.items[k].topic, "-");
            append_number(out, m->assigned.items[k].partition, k + 1 < m->assigned.n ? "," : "\n");
        }
    }
}

bool group_has_commit(const struct group *g)
{
    WIRE_FOREACH (p, g->offsets)
        if (p->committed >= 0)
            return true;
    return false;
}

bool group_partition_lag(const struct group_partition *p, int64_t *ret)
{
    bool known = p->committed >= 0 && p->end >= 0;
    *ret = p->lag < 0 && known ? p->end - p->committed : p->lag;
    return known || p->lag >= 0;
}

bool group_looks_caught_up(const struct group *g)
{
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        if (!group_partition_lag(p, &lag) || lag != 0)
            return false;
    }
    return true;
}

void group_append_offsets(const struct group *g, const char *prefix, GString *out)
{
    WIRE_FOREACH (p, g->offsets) {
        int64_t lag;
        g_string_append(out, prefix);
        append_field(out, p->topic, " ");
        append_number(out, p->partition, " ");
        append_number(out, p->committed, " ");
        append_number(out, p->end, " ");
        if (group_partition_lag(p, &lag))
            g_string_append_printf(out, "%" PRId64 "\n", lag);
        else
            append_number(out, UNKNOWN, "\n");
    }
}
