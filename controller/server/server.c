#include "controller/server/server.h"
#include <string.h>
#include "controller/server/addresses.h"
#include "controller/server/admission.h"
#include "controller/server/apis.h"
#include "controller/server/authorizer.h"
#include "controller/server/dispatch.h"
#include "controller/server/login.h"
#include "controller/server/server_core.h"
#include "controller/server/waiting.h"

static bool admits(void *ctx, int32_t broker, int fd)
{
    return admission_allows(ctx, broker, fd);
}

static void handle(void *ctx, struct connection *c, const uint8_t *data, size_t len)
{
    g_autoptr(GByteArray) request = login_wrap_token(c, data, len);
    apis_handle(ctx, c, request ? request->data : data, request ? request->len : len);
}

static int tick(void *ctx)
{
    int stalled = dispatch_tick(ctx), waiting = waiting_tick(ctx);
    return stalled < 0 || (waiting >= 0 && waiting < stalled) ? waiting : stalled;
}

static void look(void *arg)
{
    struct server *s = arg;
    atomic_store(&s->told, false);
    waiting_look(s);
}

/* Engine thread. */
static void updated(void *ctx)
{
    struct server *s = ctx;
    if (atomic_load(&s->n_waiting) > 0 && !atomic_exchange(&s->told, true))
        network_post(s->network, look, s);
}

struct fault_change {
    struct server *server;
    gen_t gen; /* held */
};

/* Lets the calls go on whose line has been removed. */
static void release_calls(void *fault_change)
{
    g_autofree struct fault_change *change = fault_change;
    while (dispatch_tick(change->server) == 0)
        continue;
    settle_release(change->server->config.settle, change->gen);
}

static void faults_changed(void *ctx, gen_t gen)
{
    struct server *s = ctx;
    settle_hold(s->config.settle, gen);
    network_post(s->network, release_calls, g_memdup2(&(struct fault_change){s, gen}, sizeof(struct fault_change)));
}

struct clients_port server_port(struct server *s)
{
    return (struct clients_port){.ctx = s,
            .open = addresses_open,
            .close = addresses_close,
            .updated = updated,
            .listens = strcmp(s->address, "none") != 0};
}

struct server *server_new(const struct server_config *config)
{
    struct server *s = g_new0(struct server, 1);
    s->config = *config;
    s->address = g_strdup(config->address ? config->address : "127.0.0.1");
    pthread_mutex_init(&s->lock, NULL);
    s->addresses = g_hash_table_new_full(g_direct_hash, g_direct_equal, NULL, addresses_free);
    s->waiting = g_ptr_array_new();
    s->stalled = g_ptr_array_new();
    s->authorizer = authorizer_new(config->mirror);
    faults_observe(config->faults, faults_changed, s);
    s->network = network_new(&(struct network_config){.ctx = s, .admits = admits, .handle = handle, .tick = tick});
    return s;
}

int server_start(struct server *s, const struct admin *admin, const struct brokers_port *brokers,
        const struct controller_port *controller)
{
    s->admin = *admin;
    /* a request is explicit, and Kafka would carry it out */
    s->admin.decisions = (struct decisions){0};
    s->admin.guard = false;
    s->brokers = *brokers;
    s->controller = *controller;
    return network_start(s->network);
}

void server_feed(struct server *s, const struct commit *commit)
{
    authorizer_feed(s->authorizer, commit);
}

void server_stop(struct server *s)
{
    network_stop(s->network);
}

void server_free(struct server *s)
{
    if (!s)
        return;
    network_free(s->network);
    g_ptr_array_unref(s->waiting);
    g_ptr_array_unref(s->stalled);
    authorizer_free(s->authorizer);
    g_hash_table_unref(s->addresses);
    pthread_mutex_destroy(&s->lock);
    g_free(s->address);
    g_free(s);
}
