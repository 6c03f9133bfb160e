#include "fs/net/stream.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define READ_SIZE (256u << 10)

/* A name that is being looked up, by a thread of its own: that can take longer than a session lasts. */
struct lookup {
    char *host, *port;
    struct addrinfo *found;
    int rc;
    atomic_bool done;
    atomic_int users; /* the thread and the stream */
};

struct stream {
    const char *host;
    const struct tls *tls;
    struct lookup *lookup;      /* NULL once it is done */
    struct addrinfo *addresses; /* all that were found */
    struct addrinfo *current;   /* the last that was tried */
    struct addrinfo *next;      /* the next to try */
    int fd;
    bool connected, open;
    SSL *ssl;
    short ssl_wants; /* POLLIN or POLLOUT: what the handshake waits for */
};

/* ---- the name ---- */

static void lookup_leave(struct lookup *l)
{
    if (atomic_fetch_sub(&l->users, 1) > 1)
        return;
    if (l->found)
        freeaddrinfo(l->found);
    g_free(l->host);
    g_free(l->port);
    g_free(l);
}

static void *look_up(void *arg)
{
    const struct addrinfo hints = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_ADDRCONFIG};
    struct lookup *l = arg;
    l->rc = getaddrinfo(l->host, l->port, &hints, &l->found);
    atomic_store(&l->done, true);
    lookup_leave(l);
    return NULL;
}

static struct lookup *lookup_begin(const char *host, const char *port)
{
    struct lookup *l = g_new0(struct lookup, 1);
    pthread_t thread;
    l->host = g_strdup(host);
    l->port = g_strdup(port);
    atomic_init(&l->users, 2);
    int err = pthread_create(&thread, NULL, look_up, l);
    if (err == 0) {
        pthread_detach(thread);
    } else {
        errno = err;
        l->rc = EAI_SYSTEM;
        atomic_store(&l->done, true);
        lookup_leave(l);
    }
    return l;
}

/* 1: done, 0: not yet, or -errno. */
static int lookup_work(struct stream *s, char **ret_why)
{
    if (!atomic_load(&s->lookup->done))
        return 0;
    int rc = s->lookup->rc;
    s->addresses = s->next = g_steal_pointer(&s->lookup->found);
    g_clear_pointer(&s->lookup, lookup_leave);
    if (rc == 0)
        return 1;
    *ret_why = g_strdup(gai_strerror(rc));
    return -EHOSTUNREACH;
}

/* ---- connecting ---- */

struct stream *stream_open(const char *host, const char *port, const struct tls *tls)
{
    const struct addrinfo numeric = {.ai_socktype = SOCK_STREAM, .ai_flags = AI_NUMERICHOST};
    struct stream *s = g_new0(struct stream, 1);
    s->host = host;
    s->tls = tls;
    s->fd = -1;
    if (getaddrinfo(host, port, &numeric, &s->addresses) == 0)
        s->next = s->addresses;
    else
        s->lookup = lookup_begin(host, port);
    return s;
}

static void close_socket(struct stream *s)
{
    SSL_free(s->ssl);
    s->ssl = NULL;
    if (s->fd >= 0)
        close(s->fd);
    s->fd = -1;
}

void stream_close(struct stream *s)
{
    if (!s)
        return;
    close_socket(s);
    if (s->lookup)
        lookup_leave(s->lookup);
    if (s->addresses)
        freeaddrinfo(s->addresses);
    g_free(s);
}

bool stream_has_next(const struct stream *s)
{
    return s->next;
}

void stream_reopen(struct stream *s, bool same)
{
    close_socket(s);
    s->connected = s->open = false;
    s->ssl_wants = 0;
    if (same && s->current)
        s->next = s->current;
}

/* 0 or -errno: begins with the next address. */
static int begin_next(struct stream *s)
{
    const struct addrinfo *a = s->next;
    const int on = 1;
    if (!a)
        return -EHOSTUNREACH;
    s->current = s->next;
    s->next = a->ai_next;
    s->fd = socket(a->ai_family, a->ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, a->ai_protocol);
    if (s->fd < 0)
        return -errno;
    setsockopt(s->fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    return connect(s->fd, a->ai_addr, a->ai_addrlen) == 0 || errno == EINPROGRESS ? 0 : -errno;
}

/* 1: connected, 0: not yet, -errno. */
static int check_connected(const struct stream *s)
{
    struct pollfd p = {.fd = s->fd, .events = POLLOUT};
    int err = 0;
    socklen_t len = sizeof err;
    if (poll(&p, 1, 0) <= 0)
        return 0;
    if (getsockopt(s->fd, SOL_SOCKET, SO_ERROR, &err, &len) < 0)
        err = errno;
    return err == 0 ? 1 : -err;
}

static int connect_tcp(struct stream *s, char **ret_why)
{
    int rc = s->fd < 0 ? begin_next(s) : 0;
    if (rc == 0)
        rc = check_connected(s);
    while (rc < 0 && s->next) {
        close_socket(s);
        rc = begin_next(s);
    }
    if (rc < 0)
        *ret_why = g_strdup(g_strerror(-rc));
    return rc;
}

/* What SSL_get_error() says of a call that did not do all. 0: it waits, or -errno. */
static int after_ssl(struct stream *s, int rc, char **ret_why)
{
    int err = SSL_get_error(s->ssl, rc);
    s->ssl_wants = err == SSL_ERROR_WANT_READ ? POLLIN : err == SSL_ERROR_WANT_WRITE ? POLLOUT : 0;
    if (s->ssl_wants)
        return 0;
    if (err != SSL_ERROR_ZERO_RETURN)
        *ret_why = tls_why(s->ssl, rc);
    ERR_clear_error(); /* or the thread's other connections would fail with this error */
    return -ECONNRESET;
}

static int connect_tls(struct stream *s, char **ret_why)
{
    if (!s->ssl)
        s->ssl = tls_begin(s->tls, s->host, s->fd);
    if (!s->ssl)
        return -ENOMEM;
    int rc = SSL_do_handshake(s->ssl);
    return rc == 1 ? 1 : after_ssl(s, rc, ret_why);
}

enum stream_stage stream_stage(const struct stream *s)
{
    return s->lookup ? STREAM_LOOKUP : s->connected ? STREAM_CONNECTED : STREAM_CONNECTING;
}

int stream_connect(struct stream *s, char **ret_why)
{
    int rc = 1;
    if (s->lookup)
        rc = lookup_work(s, ret_why);
    if (rc == 1 && !s->connected)
        rc = connect_tcp(s, ret_why);
    s->connected |= rc == 1;
    if (rc == 1 && s->tls)
        rc = connect_tls(s, ret_why);
    s->open = rc == 1;
    return rc;
}

/* ---- bytes ---- */

int stream_fd(const struct stream *s)
{
    return s->fd;
}

short stream_events(const struct stream *s, bool writes)
{
    if (!s->open)
        return s->ssl_wants ? s->ssl_wants : POLLOUT;
    return writes ? POLLIN | POLLOUT : POLLIN;
}

char *stream_own_subject(const struct stream *s)
{
    return s->ssl ? tls_own_subject(s->ssl) : NULL;
}

static int result_of(ssize_t n)
{
    return n > 0 ? 1 : n < 0 && (errno == EAGAIN || errno == EINTR) ? 0 : n < 0 ? -errno : -ECONNRESET;
}

int stream_read(struct stream *s, GByteArray *in, char **ret_why)
{
    guint before = in->len;
    int rc, n;
    g_byte_array_set_size(in, before + READ_SIZE);
    if (s->ssl) {
        n = SSL_read(s->ssl, in->data + before, READ_SIZE);
        rc = n > 0 ? 1 : after_ssl(s, n, ret_why);
    } else {
        n = (int)recv(s->fd, in->data + before, READ_SIZE, 0);
        rc = result_of(n);
    }
    g_byte_array_set_size(in, before + (guint)MAX(n, 0));
    if (rc < 0 && rc != -ECONNRESET)
        *ret_why = g_strdup(g_strerror(-rc));
    return rc;
}

int stream_write(struct stream *s, GByteArray *out, char **ret_why)
{
    guint done = 0;
    int rc = 1;
    while (rc == 1 && done < out->len) {
        int n;
        if (s->ssl) {
            n = SSL_write(s->ssl, out->data + done, (int)(out->len - done));
            rc = n > 0 ? 1 : after_ssl(s, n, ret_why);
        } else {
            n = (int)send(s->fd, out->data + done, out->len - done, MSG_NOSIGNAL);
            rc = result_of(n);
        }
        done += (guint)MAX(n, 0);
    }
    if (done > 0)
        g_byte_array_remove_range(out, 0, done);
    return MIN(rc, 0);
}
