#include "controller/remote/client/address.h"

#include <errno.h>
#include <string.h>
#include "controller/kafka/znodes.h"

static const char *find_cluster_id(struct mirror *tree, struct arena *memory)
{
    g_autofree char *id = NULL;
    struct bytes *data = NULL;
    bool found = mirror_get(tree, "/cluster/id", &data, NULL) == ZOK && cluster_id_decode(data, &id, NULL);
    bytes_unref(data);
    return found ? arena_text(memory, id, strlen(id)) : NULL;
}

int address_find(
        const struct client *client, struct mirror *tree, int32_t broker, struct client_question *q, char **ret_why)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", broker);
    struct broker_registration *registration;
    struct bytes *data = NULL;
    struct zstat stat;
    if (mirror_get(tree, path, &data, &stat) != ZOK)
        return ENOENT;
    bool readable = broker_registration_decode(data, &registration, ret_why);
    bytes_unref(data);
    if (!readable)
        return EIO;
    const struct broker_endpoint *e =
            client_endpoint(client, registration->endpoints, registration->n_endpoints, ret_why);
    if (e) {
        q->host = arena_text(q->memory, e->host, strlen(e->host));
        q->port = e->port;
        q->names_node = true;
        q->node = broker;
        q->life = stat.czxid;
        q->cluster = find_cluster_id(tree, q->memory);
    }
    broker_registration_free(registration);
    return e ? 0 : EOPNOTSUPP;
}
