#include "controller/kafka/service.h"

#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"

/* docs/reference/services.md has the sources. */
static const struct {
    const char *cluster_id_prefix;
    struct service service;
} services[] = {
        {"redpanda.", {.applies_validations = true, .hides_isr = true, .group_hash = GROUP_HASH_REDPANDA}},
        {"lkc-", {.numbers_principals = true}}, /* Confluent Cloud */
};

struct service service_of(const char *cluster_id)
{
    for (size_t i = 0; cluster_id && i < G_N_ELEMENTS(services); i++)
        if (g_str_has_prefix(cluster_id, services[i].cluster_id_prefix))
            return services[i].service;
    return (struct service){0};
}

struct service service_of_tree(struct mirror *tree)
{
    g_autoptr(Bytes) data = dialect_of(tree).admin_api ? lookup_data(tree, "/cluster/id") : NULL;
    g_autofree char *id = NULL;
    if (data)
        cluster_id_decode(data, &id, NULL);
    return service_of(id);
}
