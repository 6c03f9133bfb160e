#include "fs/net/stream.h"

#include <errno.h>
#include <netdb.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <poll.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "fs/base/explain.h"
#include "fs/net/addresses.h"
#include "fs/net/shortage.h"
#include "fs/net/socks.h"

#define READ_SIZE (256u << 10)

/* What has been sent to the proxy and awaits its reply. */
enum proxy_step { PROXY_NOTHING, PROXY_GREETING, PROXY_CONNECT };

struct stream {
    const char *host; /* as advertised, which TLS checks */
    const struct tls *tls;
    struct addresses direct; /* what the socket connects to: the server, or the proxy */
    int fd;
    bool has_socket_peer, connected, open;
    SSL *ssl;
    short wants; /* POLLIN or POLLOUT: what a handshake waits for */

    const struct detour *proxy;            /* NULL: there is none */
    const char *target_host, *target_port; /* after --connect-to */
    struct addresses targets;              /* if the name is resolved here, and not by the proxy */
    enum proxy_step step;
    uint8_t reply[SOCKS_MAX_REPLY];
    size_t reply_len;
};

/* ---- connecting ---- */

struct stream *stream_open(const char *host, const char *port, const struct tls *tls, const struct detour *detour)
{
    struct stream *s = g_new(struct stream, 1);
    *s = (struct stream){.host = host, .tls = tls, .fd = -1, .target_host = host, .target_port = port};
    detour_apply(detour, &s->target_host, &s->target_port);
    if (!detour || !detour->proxy_host) {
        addresses_begin(&s->direct, s->target_host, s->target_port);
        return s;
    }
    s->proxy = detour;
    addresses_begin(&s->direct, detour->proxy_host, detour->proxy_port);
    if (!detour->proxy_resolves)
        addresses_begin(&s->targets, s->target_host, s->target_port);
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
    addresses_clear(&s->direct);
    addresses_clear(&s->targets);
    g_free(s);
}

bool stream_has_next(const struct stream *s)
{
    return s->proxy ? s->connected && s->targets.next : s->direct.next != NULL;
}

int stream_count_addresses(const struct stream *s)
{
    int n = 0;
    for (const struct addrinfo *a = s->proxy ? s->targets.all : s->direct.all; a; a = a->ai_next)
        n++;
    return MAX(n, 1);
}

void stream_reopen(struct stream *s, bool same)
{
    close_socket(s);
    s->has_socket_peer = s->connected = s->open = false;
    s->wants = 0;
    s->step = PROXY_NOTHING;
    if (same || s->proxy)
        addresses_repeat(&s->direct);
    if (same)
        addresses_repeat(&s->targets);
}

/* 0 or -errno: begins with the next address. */
static int begin_next(struct stream *s)
{
    const struct addrinfo *a = addresses_take(&s->direct);
    const int on = 1;
    if (!a)
        return -EHOSTUNREACH;
    s->fd = socket(a->ai_family, a->ai_socktype | SOCK_NONBLOCK | SOCK_CLOEXEC, a->ai_protocol);
    if (s->fd < 0) {
        shortage_note(errno);
        return -errno;
    }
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
    while (rc < 0 && s->direct.next) {
        close_socket(s);
        rc = begin_next(s);
    }
    if (rc < 0)
        *ret_why = g_strconcat(s->proxy ? "the proxy is not reachable: " : "", g_strerror(-rc), NULL);
    s->has_socket_peer = rc == 1;
    return rc;
}

static int look_up(struct stream *s, char **ret_why)
{
    g_autofree char *why = NULL;
    int rc = addresses_await(&s->direct, &why);
    if (rc < 0)
        return explain(rc, ret_why, "%s%s", s->proxy ? "the proxy's name is not resolved: " : "", why);
    if (rc == 1)
        rc = addresses_await(&s->targets, &why);
    return rc < 0 ? explain(rc, ret_why, "%s; with socks5h:// the proxy resolves the name", why) : rc;
}

/* ---- the proxy ---- */

static int write_connect(struct stream *s, GByteArray *out, char **ret_why)
{
    char host[NI_MAXHOST];
    uint16_t port = (uint16_t)g_ascii_strtoull(s->target_port, NULL, 10);
    if (s->proxy->proxy_resolves)
        return socks_write_connect(out, s->target_host, port, ret_why);
    const struct addrinfo *a = addresses_take(&s->targets);
    if (!a || getnameinfo(a->ai_addr, a->ai_addrlen, host, sizeof host, NULL, 0, NI_NUMERICHOST) != 0)
        return explain(-EHOSTUNREACH, ret_why, "the name has no other address");
    return socks_write_connect(out, host, port, ret_why);
}

/* The socket's buffer is empty and far larger than a request, so it takes all of one. */
static int ask_proxy(struct stream *s, enum proxy_step step, char **ret_why)
{
    g_autoptr(GByteArray) out = g_byte_array_new();
    int rc = 0;
    if (step == PROXY_GREETING)
        socks_write_greeting(out);
    else
        rc = write_connect(s, out, ret_why);
    if (rc == 0 && send(s->fd, out->data, out->len, MSG_NOSIGNAL) != (ssize_t)out->len)
        rc = explain(-EPROTO, ret_why, "the proxy closed the connection");
    s->step = step;
    s->reply_len = 0;
    return rc;
}

/* 1: the proxy has agreed, 0: its reply is not complete, or -errno. */
static int await_proxy(struct stream *s, char **ret_why)
{
    enum socks_reply reply = s->step == PROXY_GREETING ? SOCKS_METHOD_REPLY : SOCKS_CONNECT_REPLY;
    for (;;) {
        int missing = socks_read_reply(reply, s->reply, s->reply_len, ret_why);
        if (missing <= 0)
            return missing == 0 ? 1 : missing;
        ssize_t n = recv(s->fd, s->reply + s->reply_len, (size_t)missing, 0);
        if (n < 0 && (errno == EAGAIN || errno == EINTR))
            return 0;
        if (n <= 0 && reply == SOCKS_METHOD_REPLY)
            return explain(-EPROTO, ret_why, "the proxy closed the connection at once; is it a SOCKS5 proxy?");
        if (n <= 0) /* This is how ssh -D reports any failure. */
            return explain(-EHOSTUNREACH, ret_why, "the proxy closed the connection: it cannot reach this address");
        s->reply_len += (size_t)n;
    }
}

static int connect_through_proxy(struct stream *s, char **ret_why)
{
    int rc = s->step == PROXY_NOTHING ? ask_proxy(s, PROXY_GREETING, ret_why) : 0;
    if (rc == 0)
        rc = await_proxy(s, ret_why);
    if (rc == 1 && s->step == PROXY_GREETING)
        rc = ask_proxy(s, PROXY_CONNECT, ret_why);
    s->wants = rc == 0 ? POLLIN : 0;
    return rc;
}

/* Until the socket leads to the server. */
static int connect_server(struct stream *s, char **ret_why)
{
    int rc = s->has_socket_peer ? 1 : connect_tcp(s, ret_why);
    if (rc != 1 || !s->proxy)
        return rc;
    rc = connect_through_proxy(s, ret_why);
    if (rc != -EHOSTUNREACH || !s->targets.next)
        return rc;
    g_clear_pointer(ret_why, g_free);
    stream_reopen(s, /* same= */ false);
    return connect_server(s, ret_why);
}

/* ---- TLS ---- */

/* What SSL_get_error() says of a call that did not do all. 0: it waits, or -errno. */
static int after_ssl(struct stream *s, int rc, char **ret_why)
{
    int err = SSL_get_error(s->ssl, rc);
    s->wants = err == SSL_ERROR_WANT_READ ? POLLIN : err == SSL_ERROR_WANT_WRITE ? POLLOUT : 0;
    if (s->wants)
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
    if (s->direct.lookup || s->targets.lookup)
        return STREAM_LOOKUP;
    if (s->connected)
        return STREAM_CONNECTED;
    return s->step == PROXY_GREETING ? STREAM_GREETING_PROXY : STREAM_CONNECTING;
}

int stream_connect(struct stream *s, char **ret_why)
{
    int rc = look_up(s, ret_why);
    if (rc == 1 && !s->connected)
        rc = connect_server(s, ret_why);
    s->connected |= rc == 1;
    if (rc == 1 && s->tls)
        rc = connect_tls(s, ret_why);
    s->open = rc == 1;
    return rc;
}

/* ---- bytes ---- */

int stream_fd(const struct stream *s)
{
    if (s->direct.lookup)
        return addresses_fd(&s->direct);
    return s->targets.lookup ? addresses_fd(&s->targets) : s->fd;
}

short stream_events(const struct stream *s, bool writes)
{
    if (stream_stage(s) == STREAM_LOOKUP)
        return POLLIN;
    if (!s->open)
        return s->wants ? s->wants : POLLOUT;
    return writes ? POLLIN | POLLOUT : POLLIN;
}

char *stream_own_subject(const struct stream *s)
{
    return s->ssl ? tls_own_subject(s->ssl) : NULL;
}

const SSL *stream_ssl(const struct stream *s)
{
    return s->ssl;
}

void stream_shutdown(struct stream *s)
{
    if (s->ssl && SSL_shutdown(s->ssl) < 0)
        ERR_clear_error();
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
