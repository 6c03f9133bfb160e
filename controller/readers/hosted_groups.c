#include "controller/readers/hosted_groups.h"

#include <string.h>
#include "fs/tree/path.h"

void hosted_list_groups(struct query *q, const char *wanted, group_list *groups)
{
    g_autoptr(GPtrArray) ids = mirror_children(q->tree, "/consumers");
    *groups = (group_list){0};
    for (guint k = 0; ids && k < ids->len; k++)
        groups_add(q->memory, groups, ids->pdata[k]);
    groups_sort(groups);
}

static struct group_member *add_member(struct query *q, struct group *g, const char *id)
{
    struct group_member *m = wire_add(q->memory, g->members);
    *m = (struct group_member){.id = query_format(q, "%s", id), .client = "", .host = ""};
    return m;
}

static void read_members(struct query *q, struct group *g)
{
    const char *path = query_format(q, "/consumers/%s/ids", g->id);
    g_autoptr(GPtrArray) ids = mirror_children(q->tree, path);
    for (guint k = 0; ids && k < ids->len; k++) {
        g_autoptr(Bytes) data = lookup_data(q->tree, query_format(q, "%s/%s", path, (char *)ids->pdata[k]));
        g_autoptr(cJSON) registration = data ? json_parse_as_kafka(data->data, data->len) : NULL;
        const cJSON *subscription = cJSON_GetObjectItemCaseSensitive(registration, "subscription");
        add_member(q, g, ids->pdata[k]);
        for (const cJSON *topic = cJSON_IsObject(subscription) ? subscription->child : NULL; topic; topic = topic->next)
            *wire_add(q->memory, g->subscribed) = query_format(q, "%s", topic->string);
    }
}

/* An owner is a thread: the id of its consumer, a dash and a number. */
static void add_owner(struct query *q, struct group *g, const char *topic, int32_t partition, const char *owner)
{
    const char *dash = strrchr(owner, '-');
    g_autofree char *consumer = g_strndup(owner, dash ? (gsize)(dash - owner) : 0);
    struct group_member *found = NULL;
    WIRE_FOREACH (m, g->members)
        if (strcmp(m->id, owner) == 0 || (!found && strcmp(m->id, consumer) == 0))
            found = m;
    group_partitions_add(q->memory, &(found ? found : add_member(q, g, owner))->assigned, topic, partition);
}

static void add_offset(struct query *q, struct group *g, const char *topic, int32_t partition, const char *text)
{
    gint64 offset;
    bool valid = g_ascii_string_to_signed(text, 10, 0, INT64_MAX, &offset, NULL);
    group_partitions_add(q->memory, &g->offsets, topic, partition)->committed = valid ? offset : UNKNOWN;
}

/* Calls `add` with the value of each `consumers/G/KIND/TOPIC/PARTITION`. */
static void read_partitions(struct query *q, struct group *g, const char *kind,
        void (*add)(struct query *q, struct group *g, const char *topic, int32_t partition, const char *text))
{
    const char *top = query_format(q, "/consumers/%s/%s", g->id, kind);
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, top);
    for (guint t = 0; topics && t < topics->len; t++) {
        const char *topic = query_format(q, "%s", (char *)topics->pdata[t]);
        g_autofree char *parent = path_join(top, topic);
        g_autoptr(GPtrArray) names = mirror_children(q->tree, parent);
        for (guint p = 0; names && p < names->len; p++) {
            g_autofree char *path = path_join(parent, names->pdata[p]);
            g_autoptr(Bytes) data = lookup_data(q->tree, path);
            g_autofree char *text = g_strstrip(g_strdup(data ? data->data : ""));
            int32_t partition;
            if (path_number(names->pdata[p], &partition))
                add(q, g, topic, partition, text);
        }
    }
}

void hosted_describe_groups(struct query *q, group_list *groups, bool offsets)
{
    WIRE_FOREACH (g, *groups) {
        read_members(q, g);
        read_partitions(q, g, "owners", add_owner);
        if (offsets)
            read_partitions(q, g, "offsets", add_offset);
        g->state = g->members.n > 0 ? "Stable" : "Empty";
    }
}
