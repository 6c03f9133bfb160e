/* `config` and `config_source`: what is in force for a topic or a broker, and where each value comes from. */
#include <string.h>
#include "controller/remote/remote_core.h"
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

static bool list_entities(const struct inquiry *i, struct state_content *ret)
{
    GPtrArray *names;
    if (i->n == 0) {
        names = state_names_new();
        for (size_t k = 0; k < G_N_ELEMENTS(kinds); k++)
            g_ptr_array_add(names, g_strdup(kinds[k].name));
        return state_directory(ret, names, STATE_DIRECTORY);
    }
    if (strcmp(i->path[0], "topics") == 0) {
        names = mirror_children(i->remote->config.mirror, "/brokers/topics");
    } else {
        names = state_names_new();
        g_ptr_array_add(names, g_strdup_printf("%d", i->broker));
        g_ptr_array_add(names, g_strdup(CLUSTER_WIDE));
    }
    return state_directory(ret, names, STATE_FILE);
}

static bool ask_config(struct inquiry *i, struct state_content *ret)
{
    const struct kind *kind = i->n > 0 ? find_kind(i->path[0]) : NULL;
    int32_t id;
    if (i->n > 0 && !kind)
        return false;
    if (kind && kind->type == 0)
        return ask_whether_it_runs(i, ret);
    if (i->n > 2)
        return false;
    if (i->n < 2)
        return list_entities(i, ret);
    const char *name = i->path[1];
    bool of_broker = strcmp(kind->name, "brokers") == 0, cluster_wide = of_broker && strcmp(name, CLUSTER_WIDE) == 0;
    if (of_broker && !cluster_wide && !(path_number(name, &id) && id == i->broker))
        return false;
    i->request = describe_configs_request();
    describe_configs_add(i->request, kind->type, cluster_wide ? "" : name, NULL);
    return true;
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

static int read_entries(const struct inquiry *i, const void *response, bool source, struct state_content *ret)
{
    if (i->request->question.request != &DescribeConfigsRequest_message)
        return read_tree_configs(i, response, ret);
    const struct DescribeConfigsResponse *r = response;
    if (r->Results.n != 1)
        return KERR_UNKNOWN_SERVER_ERROR;
    const struct DescribeConfigsResponse_DescribeConfigsResult *result = &r->Results.items[0];
    if (result->ErrorCode != KERR_NONE)
        return result->ErrorCode;
    GString *text = g_string_new(NULL);
    if (result->Configs.n > 1)
        qsort(result->Configs.items, (size_t)result->Configs.n, sizeof *result->Configs.items, compare_entries);
    for (int32_t k = 0; k < result->Configs.n; k++) {
        const entry_result *e = &result->Configs.items[k];
        const char *value = e->IsSensitive ? "[hidden]" : e->Value ? e->Value : "";
        text_append_pair(text, e->Name, source ? source_name(e->ConfigSource) : value);
    }
    state_file(ret, g_string_free(text, FALSE));
    return 0;
}

static int read_values(const struct inquiry *i, const void *response, struct state_content *ret)
{
    return read_entries(i, response, false, ret);
}

static int read_sources(const struct inquiry *i, const void *response, struct state_content *ret)
{
    return read_entries(i, response, true, ret);
}

const struct subject config_subject = {"config", ask_config, read_values};
const struct subject config_source_subject = {"config_source", ask_config, read_sources};
