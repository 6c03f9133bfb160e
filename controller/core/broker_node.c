/* The registration of a broker, /brokers/ids/N. */
#include "controller/core/nodes.h"
#include "fs/tree/path.h"

struct broker_registration *broker_read(struct controller *c, const char *id, int32_t *ret_id, int64_t *ret_epoch)
{
    g_autofree char *path = g_strconcat("/brokers/ids/", id, NULL);
    struct bytes *data = NULL;
    struct zstat stat;
    if (!path_number(id, ret_id)) {
        complain(c, EINVAL, path, "not a broker id");
        return NULL;
    }
    if (c->env.get(c->env.ctx, path, &data, &stat) != ZOK) {
        return NULL;
    }
    struct broker_registration *registration = NULL;
    g_autofree char *why = NULL;
    if (broker_registration_decode(data, &registration, &why)) {
        *ret_epoch = stat.czxid;
    } else {
        complain(c, EINVAL, path, "the broker's registration is invalid and was ignored: %s", why);
    }
    bytes_unref(data);
    return registration;
}

void brokers_load(struct controller *c, struct context *x)
{
    g_autoptr(GPtrArray) ids = c->env.children(c->env.ctx, "/brokers/ids");
    for (guint i = 0; ids && i < ids->len; i++) {
        int32_t id;
        int64_t epoch;
        struct broker_registration *registration = broker_read(c, ids->pdata[i], &id, &epoch);
        if (registration) {
            context_broker_add(x, id, epoch, registration);
        }
    }
}
