/* `config` and `config_source`: what is in force for a topic or a broker, and where each value comes from. */
#include <string.h>
#include "controller/mount/state/files.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

/* With its org.apache.kafka.common.config.ConfigResource.Type; 0: brokers tell nothing of them. */
static const struct kind {
    const char *name;
    int8_t type;
} kinds[] = {{"brokers", RESOURCE_BROKER}, {"clients", 0}, {"ips", 0}, {"topics", RESOURCE_TOPIC}, {"users", 0}};

#define CLUSTER_WIDE "<default>"

static const struct kind *find_kind(const char *name)
{
    for (size_t k = 0; k < G_N_ELEMENTS(kinds); k++)
        if (strcmp(kinds[k].name, name) == 0)
            return &kinds[k];
    return NULL;
}

static void list_entities(struct state_file *f)
{
    if (f->n == 0) {
        state_directory(&f->content, NULL, STATE_DIRECTORY);
        for (size_t k = 0; k < G_N_ELEMENTS(kinds); k++)
            g_ptr_array_add(f->content.names, g_strdup(kinds[k].name));
    } else if (strcmp(f->names[0], "topics") == 0) {
        state_directory(&f->content, mirror_children(f->query->tree, "/brokers/topics"), STATE_FILE);
        unlist_bare_topics(f);
    } else {
        state_directory(&f->content, NULL, STATE_FILE);
        g_ptr_array_add(f->content.names, g_strdup_printf("%d", f->broker));
        g_ptr_array_add(f->content.names, g_strdup(CLUSTER_WIDE));
    }
}

/* DescribeConfigsResponse.ConfigSource */
static const char *source_name(int source)
{
    static const char *const names[] = {"UNKNOWN", "DYNAMIC_TOPIC_CONFIG", "DYNAMIC_BROKER_CONFIG",
            "DYNAMIC_DEFAULT_BROKER_CONFIG", "STATIC_BROKER_CONFIG", "DEFAULT_CONFIG", "DYNAMIC_BROKER_LOGGER_CONFIG"};
    return names[source > 0 && source < (int)G_N_ELEMENTS(names) ? source : 0];
}

typedef struct DescribeConfigsResponse_DescribeConfigsResourceResult entry_result;

static int compare_entries(const void *a, const void *b)
{
    return strcmp(((const entry_result *)a)->Name, ((const entry_result *)b)->Name);
}

static void show_entries(struct state_file *f, const struct DescribeConfigsResponse_DescribeConfigsResult *result)
{
    bool source = strcmp(f->file, "config_source") == 0;
    WIRE_SORT(result->Configs, compare_entries);
    WIRE_FOREACH (e, result->Configs) {
        const char *value = e->IsSensitive ? "[hidden]" : e->Value ? e->Value : "";
        text_append_pair(f->text, e->Name, source ? source_name(e->ConfigSource) : value);
    }
}

static void read_entity(struct state_file *f, const struct kind *kind)
{
    const char *name = f->names[1];
    bool of_broker = kind->type == RESOURCE_BROKER, cluster_wide = of_broker && strcmp(name, CLUSTER_WIDE) == 0;
    int32_t id;
    if (of_broker && !cluster_wide && !(path_number(name, &id) && id == f->broker))
        return;
    const char *resource = cluster_wide ? "" : name;
    const struct DescribeConfigsResponse *r =
            await_own_broker(f, broker_ask_configs(f->query, f->broker, kind->type, &resource, 1));
    if (!r || !check_own_broker(f, r->Results.n == 1 ? r->Results.items->ErrorCode : KERR_UNKNOWN_SERVER_ERROR))
        return;
    show_entries(f, r->Results.items);
    state_file(&f->content, g_strdup(f->text->str));
}

void read_config(struct state_file *f)
{
    const struct kind *kind = f->n > 0 ? find_kind(f->names[0]) : NULL;
    if (!f->query->kind.remote_brokers || (kind && kind->type == 0))
        read_tree_configs(f);
    else if (f->n == 0 || (kind && f->n == 1))
        list_entities(f);
    else if (kind && f->n == 2)
        read_entity(f, kind);
}

void sweep_configs(struct state_file *f)
{
    enum { SLICE = 250 };
    struct query *q = f->query;
    g_autoptr(GPtrArray) topics =
            strcmp(f->names[0], "topics") == 0 ? mirror_children(q->tree, "/brokers/topics") : NULL;
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    for (guint first = 0; topics && first < topics->len; first += SLICE) {
        const char *const *slice = (const char *const *)topics->pdata + first;
        g_ptr_array_add(
                requests, broker_ask_configs(q, f->broker, RESOURCE_TOPIC, slice, MIN(SLICE, topics->len - first)));
    }
    for (guint k = 0; k < requests->len; k++) {
        const struct DescribeConfigsResponse *r = request_wait(requests->pdata[k]);
        if (!r)
            return;
        WIRE_FOREACH (result, r->Results) {
            if (result->ErrorCode != KERR_NONE)
                continue;
            show_entries(f, result);
            keep_swept(f, result->ResourceName);
        }
    }
}
