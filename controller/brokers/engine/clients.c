#include "controller/brokers/engine/clients.h"
#include <string.h>
#include "controller/kafka/listeners.h"

/* ---- ports ---- */

static void open_listeners(struct incarnation *inc, const char *listeners, const char *protocol_map)
{
    const struct clients_port *port = &inc->engine->config.clients;
    const char *list = listeners && *listeners ? listeners : "PLAINTEXT://:9092";
    struct broker_endpoint *endpoints;
    size_t n;

    if (g_strcmp0(list, inc->listeners) == 0 ||
            listeners_parse(list, protocol_map && *protocol_map ? protocol_map : NULL, "", true, &endpoints, &n, NULL) <
                    0)
        return;
    port->open(port->ctx, inc->broker->id, inc->config->rack, endpoints, n);
    broker_endpoints_free(inc->ports, inc->n_ports);
    inc->ports = endpoints;
    inc->n_ports = n;
    g_free(inc->listeners);
    inc->listeners = g_strdup(list);
}

struct broker_endpoint *clients_open(struct incarnation *inc, const char *listeners, const char *protocol_map,
        const struct broker_endpoint *advertised, size_t n_advertised, size_t *ret_n)
{
    g_autofree struct broker_endpoint *bound = g_new(struct broker_endpoint, n_advertised);

    open_listeners(inc, listeners, protocol_map);
    *ret_n = 0;
    for (size_t i = 0; i < n_advertised; i++)
        for (size_t k = 0; k < inc->n_ports; k++)
            if (inc->ports[k].port > 0 && strcmp(inc->ports[k].listener, advertised[i].listener) == 0)
                bound[(*ret_n)++] = inc->ports[k];
    return listeners_copy(bound, *ret_n);
}

void clients_close(struct incarnation *inc)
{
    const struct clients_port *port = &inc->engine->config.clients;

    if (inc->listeners)
        port->close(port->ctx, inc->broker->id);
}

/* ---- questions ---- */

struct visit {
    struct engine *engine;
    int32_t id;
    void (*read)(void *arg, const struct running_broker *b);
    void *arg;
};

/* Engine thread. */
static void run_visit(void *arg)
{
    g_autofree struct visit *v = arg;
    const struct hosted_broker *h = hosted_find(v->engine, v->id);
    const struct incarnation *inc = h ? h->now : NULL;

    if (inc && inc->core)
        v->read(v->arg, &(struct running_broker){
                                inc->core, inc->configs, inc->paths, inc->n_dirs, v->engine->config.full_logs});
    else
        v->read(v->arg, NULL);
}

void clients_visit(void *engine, int32_t id, void (*read)(void *arg, const struct running_broker *b), void *arg)
{
    struct visit *v = g_new0(struct visit, 1);

    *v = (struct visit){engine, id, read, arg};
    if (queue_ask(v->engine->queue, run_visit, v))
        return;
    g_free(v);
    read(arg, NULL);
}
