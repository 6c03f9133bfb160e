#include "controller/server/network.h"
#include <errno.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>
#include "fs/base/clock.h"

#define MAX_CONNECTIONS 512
#define READ_SIZE ((size_t)64 << 10)
#define USUAL_SIZE 4096

enum source_type { SOURCE_WAKE, SOURCE_LISTENER, SOURCE_CONNECTION };

struct listener {
    enum source_type type; /* first */
    int fd;                /* -1: closed; protected by network->lock */
    int32_t broker;
    char *name;
    const char *protocol; /* interned */
};

struct connection {
    enum source_type type; /* first */
    struct network *network;
    unsigned refs; /* one of the network, until it is closed */
    int fd;        /* -1: closed */
    struct listener *listener;
    char address[INET6_ADDRSTRLEN + 16], peer[INET6_ADDRSTRLEN + 16];
    int32_t peer_port;
    struct login login;
    size_t oversized;
    GByteArray *in, *out;
    size_t sent;
    bool busy;       /* a request has been handed over */
    bool stepping;   /* step() runs, and goes on after an answer */
    bool has_unread; /* More has arrived while it is busy. Most clients wait, so the awaited events rarely change. */
    bool has_ended;  /* The client has closed its sending side while it is busy. It may have gone, or may still read. */
    uint32_t awaited_events;
};

struct posted {
    void (*fn)(void *arg);
    void *arg;
};

struct network {
    struct network_config config;
    enum source_type wake; /* the source of `event_fd` */
    int epoll_fd, event_fd;
    pthread_t thread;
    bool runs, has_logins;
    GPtrArray *connections; /* open ones */
    guint alive;            /* those that somebody refers to */
    /* protected by `lock` */
    pthread_mutex_t lock;
    bool ended;
    GArray *posted;
    GPtrArray *listeners, *closed; /* `closed` may still be in the events that the thread has in hand */
};

bool network_ended(struct network *n)
{
    pthread_mutex_lock(&n->lock);
    bool ended = n->ended;
    pthread_mutex_unlock(&n->lock);
    return ended;
}

static void listener_clear(void *p)
{
    struct listener *l = p;
    if (l->fd >= 0)
        close(l->fd);
    g_free(l->name);
}

static void listener_free(void *p)
{
    g_atomic_rc_box_release_full(p, listener_clear);
}

/* ---- connections ---- */

int32_t connection_broker(const struct connection *c)
{
    return c->listener->broker;
}

const char *connection_listener(const struct connection *c)
{
    return c->listener->name;
}

struct login *connection_login(struct connection *c)
{
    return &c->login;
}

const char *connection_address(const struct connection *c)
{
    return c->address;
}

const char *connection_peer(const struct connection *c, int32_t *ret_port)
{
    *ret_port = c->peer_port;
    return c->peer;
}

size_t connection_oversized(const struct connection *c)
{
    return c->oversized;
}

bool connection_is_open(const struct connection *c)
{
    return c->fd >= 0;
}

bool connection_is_served(const struct connection *c)
{
    pthread_mutex_lock(&c->network->lock);
    bool is_served = c->listener->fd >= 0 && !c->network->ended;
    pthread_mutex_unlock(&c->network->lock);
    return is_served;
}

struct connection *connection_ref(struct connection *c)
{
    c->refs++;
    return c;
}

void connection_unref(struct connection *c)
{
    if (--c->refs > 0)
        return;
    c->network->alive--;
    g_free(c->login.transcript);
    g_free(c->login.principal);
    g_byte_array_unref(c->in);
    g_byte_array_unref(c->out);
    listener_free(c->listener);
    g_free(c);
}

static void close_connection(struct connection *c)
{
    if (c->fd < 0)
        return;
    close(c->fd);
    c->fd = -1;
    g_ptr_array_remove_fast(c->network->connections, c);
    connection_unref(c);
}

static size_t request_size(const GByteArray *in)
{
    uint32_t size;
    memcpy(&size, in->data, sizeof size);
    return ntohl(size);
}

/* Removes the first bytes. A buffer that is then empty keeps no more memory than a usual request needs. */
static void take_off(GByteArray **buffer, size_t n)
{
    g_byte_array_remove_range(*buffer, 0, (guint)n);
    if ((*buffer)->len > 0 || n < USUAL_SIZE)
        return;
    g_byte_array_unref(*buffer);
    *buffer = g_byte_array_new();
}

/* Hands the next request over, if it has arrived. */
static bool handle_next(struct connection *c)
{
    if (c->fd < 0 || c->busy || c->out->len > 0 || c->in->len < 4)
        return false;
    size_t size = request_size(c->in);
    if (size > (c->login.deadline_ms > 0 ? MAX_LOGIN_REQUEST : MAX_REQUEST)) {
        c->oversized = size;
        c->network->config.handle(c->network->config.ctx, c, c->in->data + 4, c->in->len - 4);
        close_connection(c);
        return false;
    }
    if (c->in->len - 4 < size)
        return false;
    c->busy = true;
    c->network->config.handle(c->network->config.ctx, c, c->in->data + 4, size);
    take_off(&c->in, size + 4);
    return true;
}

static void send_out(struct connection *c)
{
    while (c->fd >= 0 && c->sent < c->out->len) {
        ssize_t n = send(c->fd, c->out->data + c->sent, c->out->len - c->sent, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR)
            continue;
        if (n < 0 && errno != EAGAIN)
            close_connection(c);
        if (n < 0)
            return;
        c->sent += (size_t)n;
    }
    if (c->login.has_failed)
        close_connection(c);
    take_off(&c->out, c->out->len);
    c->sent = 0;
}

/* Sends answers and handles requests until one of them has to wait. */
static void step(struct connection *c)
{
    if (c->stepping)
        return;
    connection_ref(c);
    c->stepping = true;
    do
        send_out(c);
    while (handle_next(c));
    c->stepping = false;
    if (c->fd >= 0) {
        /* While a request is in work nothing is read, but it is noticed if the client stops sending. */
        struct epoll_event ev = {.data.ptr = c};
        ev.events = c->out->len > 0 ? EPOLLOUT : !c->has_unread ? EPOLLIN : c->has_ended ? EPOLLHUP : EPOLLRDHUP;
        if (ev.events != c->awaited_events && epoll_ctl(c->network->epoll_fd, EPOLL_CTL_MOD, c->fd, &ev) == 0)
            c->awaited_events = ev.events;
    }
    connection_unref(c);
}

void connection_answer(struct connection *c, GByteArray *answer)
{
    c->busy = c->has_unread = false;
    if (!answer) {
        close_connection(c);
        return;
    }
    if (c->fd >= 0) {
        uint32_t size = htonl(answer->len);
        g_byte_array_append(c->out, (const uint8_t *)&size, sizeof size);
        g_byte_array_append(c->out, answer->data, answer->len);
        step(c);
    }
    g_byte_array_unref(answer);
}

static void read_in(struct connection *c)
{
    uint8_t data[READ_SIZE];
    ssize_t n = recv(c->fd, data, sizeof data, 0);
    g_byte_array_append(c->in, data, (guint)MAX(n, 0));
    if (n == 0 || (n < 0 && errno != EAGAIN && errno != EINTR))
        close_connection(c);
}

static void on_connection(struct connection *c, uint32_t events)
{
    connection_ref(c);
    if (events & (EPOLLERR | EPOLLHUP))
        close_connection(c);
    else if (events & EPOLLRDHUP)
        c->has_ended = true;
    else if ((events & EPOLLIN) && c->busy)
        c->has_unread = true;
    else if (events & EPOLLIN)
        read_in(c);
    step(c);
    connection_unref(c);
}

static int32_t port_in(const struct sockaddr_storage *at)
{
    return ntohs(at->ss_family == AF_INET6 ? ((const struct sockaddr_in6 *)at)->sin6_port
                                           : ((const struct sockaddr_in *)at)->sin_port);
}

/* At the limit, a connection whose client may have gone gives way. */
static bool make_room(struct network *n)
{
    for (guint i = 0; n->connections->len >= MAX_CONNECTIONS && i < n->connections->len; i++)
        if (((struct connection *)n->connections->pdata[i])->has_ended)
            close_connection(n->connections->pdata[i]);
    return n->connections->len < MAX_CONNECTIONS;
}

static void on_listener(struct network *n, struct listener *l)
{
    struct sockaddr_storage at = {0};
    socklen_t len = sizeof at;
    pthread_mutex_lock(&n->lock);
    errno = 0;
    int fd = l->fd < 0 ? -1 : accept4(l->fd, (struct sockaddr *)&at, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
    pthread_mutex_unlock(&n->lock);
    if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS))
        g_usleep(10000); /* it stays at the door, and would be announced again at once */
    if (fd < 0)
        return;
    if (!n->config.admits(n->config.ctx, l->broker, fd) || !make_room(n)) {
        close(fd);
        return;
    }
    int on = 1;
    setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    struct connection *c = g_new0(struct connection, 1);
    *c = (struct connection){.type = SOURCE_CONNECTION, .network = n, .refs = 1, .fd = fd};
    c->login.protocol = l->protocol;
    c->login.deadline_ms = strcmp(l->protocol, "PLAINTEXT") == 0 ? 0 : monotonic_ms() + LOGIN_STEP_MS;
    n->has_logins |= c->login.deadline_ms > 0;
    c->listener = g_atomic_rc_box_acquire(l);
    c->in = g_byte_array_new();
    c->out = g_byte_array_new();
    g_ptr_array_add(n->connections, c);
    n->alive++;
    getnameinfo((struct sockaddr *)&at, len, c->peer, sizeof c->peer, NULL, 0, NI_NUMERICHOST);
    c->peer_port = port_in(&at);
    len = sizeof at;
    if (getsockname(fd, (struct sockaddr *)&at, &len) == 0)
        getnameinfo((struct sockaddr *)&at, len, c->address, sizeof c->address, NULL, 0, NI_NUMERICHOST);
    struct epoll_event ev = {.events = EPOLLIN, .data.ptr = c};
    if (epoll_ctl(n->epoll_fd, EPOLL_CTL_ADD, fd, &ev) < 0)
        close_connection(c);
}

/* ---- the thread ---- */

static void close_connections(struct network *n, const GPtrArray *listeners)
{
    for (guint i = 0; i < listeners->len; i++) {
        const struct listener *l = g_ptr_array_index(listeners, i);
        for (guint k = n->connections->len; k-- > 0;) {
            struct connection *c = g_ptr_array_index(n->connections, k);
            if (c->listener == l)
                close_connection(c);
        }
    }
}

static void run_posted(struct network *n)
{
    pthread_mutex_lock(&n->lock);
    if (n->posted->len == 0 && n->closed->len == 0 && !n->ended) {
        pthread_mutex_unlock(&n->lock);
        return;
    }
    g_autoptr(GArray) posted = n->posted;
    g_autoptr(GPtrArray) closed = n->closed;
    bool ended = n->ended;
    n->posted = g_array_new(FALSE, FALSE, sizeof(struct posted));
    n->closed = g_ptr_array_new_with_free_func(listener_free);
    pthread_mutex_unlock(&n->lock);
    for (guint i = 0; i < posted->len; i++) {
        const struct posted *p = &g_array_index(posted, struct posted, i);
        p->fn(p->arg);
    }
    close_connections(n, closed);
    while (ended && n->connections->len > 0)
        close_connection(g_ptr_array_index(n->connections, 0));
}

static void dispatch(struct network *n, const struct epoll_event *ev)
{
    switch (*(enum source_type *)ev->data.ptr) {
    case SOURCE_WAKE: /* It is edge-triggered, so it need not be read. */
        break;
    case SOURCE_LISTENER:
        on_listener(n, ev->data.ptr);
        break;
    case SOURCE_CONNECTION:
        on_connection(ev->data.ptr, ev->events);
        break;
    }
}

/* Returns how long the thread may sleep, which is at most a second while a client logs in. */
static int close_late_logins(struct network *n, int sleep_ms)
{
    guint i = n->has_logins ? n->connections->len : 0;
    n->has_logins = false;
    while (i-- > 0) {
        struct connection *c = g_ptr_array_index(n->connections, i);
        n->has_logins |= c->login.deadline_ms > 0;
        if (c->login.deadline_ms > 0 && !c->busy && monotonic_ms() >= c->login.deadline_ms)
            close_connection(c);
    }
    return n->has_logins && (sleep_ms < 0 || sleep_ms > 1000) ? 1000 : sleep_ms;
}

static void *run(void *arg)
{
    struct network *n = arg;
    struct epoll_event events[64];
    pthread_setname_np(pthread_self(), "network");
    for (;;) {
        run_posted(n);
        if (network_ended(n) && n->alive == 0)
            return NULL;
        int sleep_ms = close_late_logins(n, n->config.tick(n->config.ctx));
        int count = epoll_wait(n->epoll_fd, events, G_N_ELEMENTS(events), sleep_ms);
        for (int i = 0; i < count; i++)
            dispatch(n, &events[i]);
    }
}

void network_post(struct network *n, void (*fn)(void *arg), void *arg)
{
    struct posted p = {fn, arg};
    pthread_mutex_lock(&n->lock);
    g_array_append_val(n->posted, p);
    pthread_mutex_unlock(&n->lock);
    eventfd_write(n->event_fd, 1);
}

/* ---- listeners ---- */

static int32_t port_of(int fd)
{
    struct sockaddr_storage at = {0};
    socklen_t len = sizeof at;
    return getsockname(fd, (struct sockaddr *)&at, &len) == 0 ? port_in(&at) : 0;
}

/* A listening socket, or -errno. */
static int open_socket(const char *address, int32_t port)
{
    const struct addrinfo hints = {
            .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV | AI_PASSIVE, .ai_socktype = SOCK_STREAM};
    struct addrinfo *info;
    char service[12];
    snprintf(service, sizeof service, "%d", port);
    if (getaddrinfo(address, service, &hints, &info) != 0)
        return -EINVAL;
    int on = 1, fd = socket(info->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int rc = fd < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on) < 0 ||
                             bind(fd, info->ai_addr, info->ai_addrlen) < 0 || listen(fd, 64) < 0
                     ? -errno
                     : fd;
    if (rc < 0 && fd >= 0)
        close(fd);
    freeaddrinfo(info);
    return rc;
}

int network_listen(
        struct network *n, int32_t broker, const char *name, const char *protocol, const char *address, int32_t *port)
{
    int fd = open_socket(address, *port);
    if (fd < 0)
        return fd;
    struct listener *l = g_atomic_rc_box_new0(struct listener);
    *l = (struct listener){.type = SOURCE_LISTENER, .fd = fd, .broker = broker, .name = g_strdup(name)};
    l->protocol = g_intern_string(protocol);
    struct epoll_event ev = {.events = EPOLLIN, .data.ptr = l};
    pthread_mutex_lock(&n->lock);
    g_ptr_array_add(n->listeners, l);
    int rc = epoll_ctl(n->epoll_fd, EPOLL_CTL_ADD, fd, &ev) < 0 ? -errno : 0;
    pthread_mutex_unlock(&n->lock);
    *port = port_of(fd);
    return rc;
}

void network_close(struct network *n, int32_t broker)
{
    bool any = false;
    pthread_mutex_lock(&n->lock);
    for (guint i = n->listeners->len; i-- > 0;) {
        struct listener *l = g_ptr_array_index(n->listeners, i);
        if (l->broker != broker)
            continue;
        close(l->fd);
        l->fd = -1;
        g_ptr_array_add(n->closed, g_ptr_array_steal_index_fast(n->listeners, i));
        any = true;
    }
    pthread_mutex_unlock(&n->lock);
    if (any)
        eventfd_write(n->event_fd, 1);
}

/* ---- life ---- */

struct network *network_new(const struct network_config *config)
{
    struct network *n = g_new0(struct network, 1);
    n->config = *config;
    n->epoll_fd = n->event_fd = -1;
    pthread_mutex_init(&n->lock, NULL);
    n->connections = g_ptr_array_new();
    n->posted = g_array_new(FALSE, FALSE, sizeof(struct posted));
    n->listeners = g_ptr_array_new_with_free_func(listener_free);
    n->closed = g_ptr_array_new_with_free_func(listener_free);
    return n;
}

int network_start(struct network *n)
{
    struct epoll_event ev = {.events = EPOLLIN | EPOLLET, .data.ptr = &n->wake};
    n->epoll_fd = epoll_create1(EPOLL_CLOEXEC);
    n->event_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (n->epoll_fd < 0 || n->event_fd < 0 || epoll_ctl(n->epoll_fd, EPOLL_CTL_ADD, n->event_fd, &ev) < 0)
        return -errno;
    int rc = -pthread_create(&n->thread, NULL, run, n);
    n->runs = rc == 0;
    return rc;
}

void network_stop(struct network *n)
{
    pthread_mutex_lock(&n->lock);
    n->ended = true;
    pthread_mutex_unlock(&n->lock);
    if (n->runs) {
        eventfd_write(n->event_fd, 1);
        pthread_join(n->thread, NULL);
        n->runs = false;
    }
}

void network_free(struct network *n)
{
    if (!n)
        return;
    g_ptr_array_unref(n->connections);
    g_ptr_array_unref(n->listeners);
    g_ptr_array_unref(n->closed);
    g_array_unref(n->posted);
    if (n->epoll_fd >= 0)
        close(n->epoll_fd);
    if (n->event_fd >= 0)
        close(n->event_fd);
    pthread_mutex_destroy(&n->lock);
    g_free(n);
}
