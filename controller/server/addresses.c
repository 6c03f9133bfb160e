#include "controller/server/addresses.h"
#include <arpa/inet.h>
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "controller/kafka/listeners.h"

/* A port stays bound while its broker is down, without listening. Otherwise another cluster could take it, and get the
 * requests of clients that know the address. */
struct reservation {
    char *listener;
    int32_t configured, port;
    int fd;
};

/* The listeners of one broker. */
struct addresses {
    char *rack;                        /* NULL: none */
    struct broker_endpoint *listeners; /* none while it is down */
    size_t n;
    GArray *reservations; /* struct reservation; engine thread only */
};

/* ---- reservations ---- */

static void reservation_clear(void *p)
{
    struct reservation *r = p;
    close(r->fd);
    g_free(r->listener);
}

/* A listening socket can share the port only while this is on. */
static void allow_reuse(int fd, int on)
{
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
}

/* A bound socket, or -errno. `*port` 0: one is chosen, and returned there. */
static int bind_socket(const char *address, int32_t *port)
{
    const struct addrinfo hints = {.ai_flags = AI_NUMERICHOST | AI_NUMERICSERV, .ai_socktype = SOCK_STREAM};
    struct addrinfo *info;
    char service[NI_MAXSERV];
    snprintf(service, sizeof service, "%d", *port);
    if (getaddrinfo(address, service, &hints, &info) != 0)
        return -EINVAL;
    int fd = socket(info->ai_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd >= 0)
        allow_reuse(fd, *port != 0);
    bool bound = fd >= 0 && bind(fd, info->ai_addr, info->ai_addrlen) == 0 &&
                 getsockname(fd, info->ai_addr, &info->ai_addrlen) == 0 &&
                 getnameinfo(info->ai_addr, info->ai_addrlen, NULL, 0, service, sizeof service, NI_NUMERICSERV) == 0;
    int rc = bound ? fd : -errno;
    freeaddrinfo(info);
    if (bound)
        *port = (int32_t)g_ascii_strtoll(service, NULL, 10);
    else if (fd >= 0)
        close(fd);
    return rc;
}

static int listen_at(struct server *s, int32_t id, const struct reservation *r, const struct broker_endpoint *e)
{
    int32_t port = r->port;
    allow_reuse(r->fd, true);
    int rc = network_listen(s->network, id, e->listener, e->security_protocol, s->address, &port);
    allow_reuse(r->fd, false);
    return rc;
}

/* Listens at `port` (0: any) and reserves it. The port, or -errno. */
static int32_t reserve(
        struct server *s, int32_t id, GArray *reservations, const struct broker_endpoint *e, int32_t port)
{
    int fd = bind_socket(s->address, &port);
    if (fd < 0)
        return fd;
    struct reservation r = {.listener = g_strdup(e->listener), .configured = e->port, .port = port, .fd = fd};
    int rc = listen_at(s, id, &r, e);
    if (rc < 0) {
        reservation_clear(&r);
        return rc;
    }
    g_array_append_val(reservations, r);
    return port;
}

static bool is_for(const struct reservation *r, const struct broker_endpoint *e)
{
    return r->configured == e->port && strcmp(r->listener, e->listener) == 0;
}

/* A chosen port is kept: its listener may be a dynamic one, which a starting broker opens later. */
static void release_unconfigured(GArray *reservations, const struct broker_endpoint *listeners, size_t n)
{
    for (guint i = reservations->len; i-- > 0;) {
        const struct reservation *r = &g_array_index(reservations, struct reservation, i);
        bool keep = r->port != r->configured;
        for (size_t k = 0; k < n && !keep; k++)
            keep = is_for(r, &listeners[k]);
        if (!keep)
            g_array_remove_index_fast(reservations, i);
    }
}

/* ---- listeners ---- */

static void report(struct server *s, int32_t id, const struct broker_endpoint *e, int err, int32_t instead)
{
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", id);
    g_autofree char *outcome = instead > 0 ? g_strdup_printf("it uses port %d instead", instead)
                                           : g_strdup("no client can reach this listener");
    g_autofree char *text = g_strdup_printf("broker %d cannot listen on %s:%d (%s): %s; %s", id, s->address, e->port,
            e->listener, strerror(err), outcome);
    journal_error(s->config.errors, 0, path, "%s", text);
    if (s->config.warn)
        s->config.warn(text);
}

/* The port that the listener got; 0: none. */
static int32_t open_listener(struct server *s, int32_t id, GArray *reservations, const struct broker_endpoint *e)
{
    if (strcmp(s->address, "none") == 0)
        return 0;
    for (guint i = 0; i < reservations->len; i++) {
        const struct reservation *r = &g_array_index(reservations, struct reservation, i);
        if (!is_for(r, e))
            continue;
        if (listen_at(s, id, r, e) == 0)
            return r->port;
        g_array_remove_index_fast(reservations, i);
        break;
    }
    int32_t port = reserve(s, id, reservations, e, e->port);
    if (port > 0)
        return port;
    int32_t instead = reserve(s, id, reservations, e, 0);
    report(s, id, e, -port, instead);
    return MAX(instead, 0);
}

/* A wildcard address is none that a client can use; loopback is part of it. */
static char *bound_host(const char *address)
{
    struct in6_addr any;
    if (inet_pton(AF_INET6, address, &any) == 1 && IN6_IS_ADDR_UNSPECIFIED(&any))
        return g_strdup("::1");
    return g_strdup(strcmp(address, "0.0.0.0") == 0 ? "127.0.0.1" : address);
}

static struct addresses *find_or_add(struct server *s, int32_t id)
{
    pthread_mutex_lock(&s->lock);
    struct addresses *a = g_hash_table_lookup(s->addresses, GINT_TO_POINTER(id));
    if (!a) {
        a = g_new0(struct addresses, 1);
        a->reservations = g_array_new(FALSE, FALSE, sizeof(struct reservation));
        g_array_set_clear_func(a->reservations, reservation_clear);
        g_hash_table_insert(s->addresses, GINT_TO_POINTER(id), a);
    }
    pthread_mutex_unlock(&s->lock);
    return a;
}

static void publish(
        struct server *s, struct addresses *a, const char *rack, const struct broker_endpoint *listeners, size_t n)
{
    pthread_mutex_lock(&s->lock);
    broker_endpoints_free(a->listeners, a->n);
    a->listeners = listeners_copy(listeners, n);
    a->n = n;
    g_free(a->rack);
    a->rack = g_strdup(rack);
    pthread_mutex_unlock(&s->lock);
}

void addresses_free(void *p)
{
    struct addresses *a = p;
    broker_endpoints_free(a->listeners, a->n);
    g_array_unref(a->reservations);
    g_free(a->rack);
    g_free(a);
}

void addresses_close(void *server, int32_t id)
{
    struct server *s = server;
    publish(s, find_or_add(s, id), NULL, NULL, 0);
    network_close(s->network, id);
}

void addresses_open(void *server, int32_t id, const char *rack, struct broker_endpoint *listeners, size_t n)
{
    struct server *s = server;
    struct addresses *a = find_or_add(s, id);
    addresses_close(s, id);
    release_unconfigured(a->reservations, listeners, n);
    for (size_t i = 0; i < n; i++) {
        listeners[i].port = open_listener(s, id, a->reservations, &listeners[i]);
        g_free(listeners[i].host);
        listeners[i].host = bound_host(s->address);
    }
    publish(s, a, rack, listeners, n);
}

int32_t addresses_port(struct server *s, int32_t broker, const char *listener, char **ret_rack)
{
    int32_t port = 0;
    pthread_mutex_lock(&s->lock);
    const struct addresses *a = g_hash_table_lookup(s->addresses, GINT_TO_POINTER(broker));
    for (size_t i = 0; a && i < a->n; i++)
        if (strcmp(a->listeners[i].listener, listener) == 0)
            port = a->listeners[i].port;
    if (ret_rack)
        *ret_rack = a ? g_strdup(a->rack) : NULL;
    pthread_mutex_unlock(&s->lock);
    return port;
}
