#include "controller/client/peer.h"

#include <errno.h>
#include <string.h>
#include "controller/wire/header.h"
#include "controller/wire/messages.h"
#include "fs/net/stream.h"

/* The largest answer that is taken: the metadata of a million partitions is below it. */
#define MAX_MESSAGE (256u << 20)
#define LOOKUP_MS 20
/* Kafka itself closes a connection after ten minutes. */
#define IDLE_MS 30000
/* The first version that has flexible fields, and so names the program that asks. */
#define VERSIONS_VERSION 3
#define MAX_KEY 128

enum phase { PHASE_CLOSED, PHASE_CONNECTING, PHASE_VERSIONS, PHASE_MECHANISM, PHASE_LOGIN, PHASE_CLUSTER, PHASE_OPEN };

/* A request that has been sent; without a question it belongs to the greeting. */
struct sent {
    struct request_header header;
    struct client_question *question;
    bool abandoned; /* its question has timed out */
};

struct peer {
    const struct security *security;
    char *host, *port;
    enum phase phase;
    struct stream *stream;
    GByteArray *in, *out;
    GQueue waiting; /* struct client_question: to be sent when it is open */
    GQueue sent;    /* struct sent */
    int32_t correlation_id;
    struct wire_versions versions[MAX_KEY]; /* that it offers */
    char *cluster_id;                       /* NULL: it does not tell */
    struct sasl_talk *talk;
    struct arena *memory; /* of the greeting */
    bool used;            /* this connection has brought an answer to a question, or is reused for a write */
    int64_t heard_ms;     /* CLOCK_MONOTONIC: something went on, or was asked after a pause */
    int64_t life;
    char *silent; /* it has been waited for in vain: one line */
    int err;      /* what ends the connection, with `why` */
    char *why;
};

static int64_t now_ms(void)
{
    return g_get_monotonic_time() / 1000;
}

/* ---- the end of a connection ---- */

static void give_up(struct peer *p, int err, const char *fmt, ...) __attribute__((format(printf, 3, 4)));
static void give_up(struct peer *p, int err, const char *fmt, ...)
{
    va_list args;
    if (p->err != 0)
        return;
    va_start(args, fmt);
    p->err = err;
    p->why = g_strdup_vprintf(fmt, args);
    va_end(args);
}

static void fail(struct client_question *q, int err, const char *why)
{
    q->err = err;
    q->answer(q, NULL, err, why);
}

static void fail_all(struct peer *p, int err, const char *why)
{
    GQueue all = p->waiting;
    p->waiting = (GQueue)G_QUEUE_INIT;
    for (struct client_question *q; (q = g_queue_pop_head(&all));)
        fail(q, err, why);
}

/* What was sent waits again, in its old order. */
static void take_back(struct peer *p)
{
    for (struct sent *s; (s = g_queue_pop_tail(&p->sent));) {
        if (s->question)
            g_queue_push_head(&p->waiting, s->question);
        g_free(s);
    }
}

static void close_connection(struct peer *p)
{
    take_back(p);
    g_clear_pointer(&p->stream, stream_close);
    g_clear_pointer(&p->talk, sasl_talk_free);
    g_byte_array_set_size(p->in, 0);
    g_byte_array_set_size(p->out, 0);
    p->phase = PHASE_CLOSED;
    p->used = false;
}

static void fail_sent_writes(struct peer *p, int err, const char *why)
{
    GQueue all = p->waiting;
    p->waiting = (GQueue)G_QUEUE_INIT;
    for (struct client_question *q; (q = g_queue_pop_head(&all));)
        if (q->writes && q->sent)
            fail(q, err, why);
        else
            g_queue_push_tail(&p->waiting, q);
}

/* All of them, unless one has been already. */
static bool may_repeat(struct peer *p)
{
    bool may = true;
    for (const GList *l = p->waiting.head; l; l = l->next) {
        struct client_question *q = l->data;
        may &= !q->repeated;
        q->repeated = true;
    }
    return may;
}

/* A broker closes connections that it takes for idle, also at the moment when a question comes: that is asked again. */
static void end_connection(struct peer *p)
{
    g_autofree char *reason = g_steal_pointer(&p->why), *why = g_strdup_printf("%s:%s: %s", p->host, p->port, reason);
    int err = p->err == ECONNRESET ? ETIMEDOUT : p->err;
    bool was_idle = p->used && p->err == ECONNRESET;
    p->err = 0;
    close_connection(p);
    fail_sent_writes(p, err, why);
    if (!was_idle || !may_repeat(p))
        fail_all(p, err, why);
}

/* ---- sending ---- */

static void send_request(struct peer *p, const struct wire_message *request, int version, const void *body,
        struct client_question *question)
{
    struct sent *s = g_new0(struct sent, 1);
    s->header = (struct request_header){.key = request->number,
            .version = (int16_t)version,
            .correlation_id = ++p->correlation_id,
            .client_id = "kafkafs",
            .request = request,
            .response = wire_find(&kafka_responses, request->number)};
    s->question = question;
    g_queue_push_tail(&p->sent, s);
    guint start = p->out->len;
    wire_write_int(p->out, 0, 4);
    request_header_write(&s->header, p->out);
    wire_encode(request, version, body, p->out);
    uint32_t len = GUINT32_TO_BE(p->out->len - start - 4);
    memcpy(p->out->data + start, &len, sizeof len);
    if (p->sent.length == 1)
        p->heard_ms = now_ms();
}

/* The highest version that both know, -1: none. */
static int common_version(const struct peer *p, const struct wire_message *request, int min)
{
    struct wire_versions theirs = p->versions[request->number];
    int version = MIN(theirs.last, request->versions.last);
    return version >= MAX(MAX(theirs.first, request->versions.first), min) ? version : -1;
}

static bool is_late(const struct client_question *q)
{
    return q && q->deadline_ms != 0 && now_ms() >= q->deadline_ms;
}

/* A write is not queued behind a request that may hang: the broker could apply it long after its timeout. */
static bool can_send(const struct peer *p, const struct client_question *q)
{
    return q && p->phase == PHASE_OPEN && !is_late(q) && !(q->writes && p->sent.length > 0);
}

static void send_waiting(struct peer *p)
{
    while (can_send(p, g_queue_peek_head(&p->waiting))) {
        struct client_question *q = g_queue_pop_head(&p->waiting);
        if (q->cluster && p->cluster_id && strcmp(q->cluster, p->cluster_id) != 0) {
            g_autofree char *other = g_strdup_printf(
                    "%s:%s: another cluster answers there (%s, not %s)", p->host, p->port, p->cluster_id, q->cluster);
            fail(q, ETIMEDOUT, other);
            continue;
        }
        int version = common_version(p, q->request, q->min_version);
        if (version >= 0) {
            q->sent = true;
            q->version = version;
            if (q->timeout_ms > 0 && q->deadline_ms == 0)
                q->deadline_ms = now_ms() + q->timeout_ms;
            send_request(p, q->request, version, q->body, q);
            continue;
        }
        g_autofree char *why = g_strdup_printf(
                "%s:%s: it does not know %s in a version that is known here", p->host, p->port, q->request->name);
        fail(q, EOPNOTSUPP, why);
    }
}

/* ---- greeting: versions, login, which cluster it is ---- */

static void ask_versions(struct peer *p, int version)
{
    const struct ApiVersionsRequest body = {.ClientSoftwareName = "kafkafs", .ClientSoftwareVersion = KAFKAFS_VERSION};
    send_request(p, &ApiVersionsRequest_message, version, &body, NULL);
    p->phase = PHASE_VERSIONS;
}

static void open_for_questions(struct peer *p)
{
    p->phase = PHASE_OPEN;
    g_clear_pointer(&p->silent, g_free);
    send_waiting(p);
}

/* An address may lead to another cluster by now: a port that was given away, a copy on the same machine. */
static void ask_cluster(struct peer *p)
{
    const struct MetadataRequest metadata = {0}; /* of no topic */
    const struct DescribeClusterRequest cluster = {.EndpointType = 1};
    int version = common_version(p, &MetadataRequest_message, /* the first that tells it */ 2);
    p->phase = PHASE_CLUSTER;
    if (version >= 0)
        send_request(p, &MetadataRequest_message, version, &metadata, NULL);
    else if ((version = common_version(p, &DescribeClusterRequest_message, 0)) >= 0)
        send_request(p, &DescribeClusterRequest_message, version, &cluster, NULL);
    else
        open_for_questions(p);
}

static void take_cluster(struct peer *p, const struct sent *s, const void *response)
{
    const char *id = s->header.request == &MetadataRequest_message
                             ? ((const struct MetadataResponse *)response)->ClusterId
                             : ((const struct DescribeClusterResponse *)response)->ClusterId;
    g_free(p->cluster_id);
    p->cluster_id = id && *id ? g_strdup(id) : NULL;
    open_for_questions(p);
}

static void send_token(struct peer *p, struct bytes *token)
{
    struct SaslAuthenticateRequest body = {.AuthBytes = {.items = (int8_t *)token->data, .n = (int32_t)token->len}};
    int version = common_version(p, &SaslAuthenticateRequest_message, 0);
    if (version < 0)
        give_up(p, EOPNOTSUPP, "it knows no login that is known here (its version is below 1.0)");
    else
        send_request(p, &SaslAuthenticateRequest_message, version, &body, NULL);
    bytes_unref(token);
}

static void take_versions(struct peer *p, const struct sent *s, struct wire_reader *in)
{
    struct wire_reader ahead = *in;
    int64_t error = wire_read_int(&ahead, 2);
    bool refused = error == KERR_UNSUPPORTED_VERSION; /* and so answered in version 0 */
    if (refused && s->header.version > 0) {
        ask_versions(p, 0);
        return;
    }
    const struct ApiVersionsResponse *r = wire_decode(s->header.response, s->header.version, in, p->memory);
    if (!r || error != KERR_NONE) {
        give_up(p, EPROTO, "what answers there is no Kafka broker");
        return;
    }
    for (int i = 0; i < MAX_KEY; i++)
        p->versions[i] = (struct wire_versions){1, 0};
    for (int32_t i = 0; i < r->ApiKeys.n; i++) {
        int key = r->ApiKeys.items[i].ApiKey, first = r->ApiKeys.items[i].MinVersion,
            last = r->ApiKeys.items[i].MaxVersion;
        if (key >= 0 && key < MAX_KEY)
            p->versions[key] = (struct wire_versions){(int8_t)CLAMP(first, 0, 127), (int8_t)CLAMP(last, -1, 127)};
    }
    if (!p->security->login) {
        ask_cluster(p);
        return;
    }
    const struct SaslHandshakeRequest body = {.Mechanism = sasl_login_mechanism(p->security->login)};
    send_request(p, &SaslHandshakeRequest_message, 1, &body, NULL);
    p->phase = PHASE_MECHANISM;
}

static void take_mechanism(struct peer *p, const struct SaslHandshakeResponse *r)
{
    g_autofree char *why = NULL;
    struct bytes *token = NULL;
    if (r->ErrorCode != KERR_NONE) {
        g_autoptr(GString) offered = g_string_new(NULL);
        for (int32_t i = 0; i < r->Mechanisms.n; i++)
            g_string_append_printf(offered, "%s%s", i > 0 ? ", " : "", r->Mechanisms.items[i]);
        give_up(p, EACCES, "its listener takes another sasl.mechanism (%s)", offered->str);
        return;
    }
    p->talk = sasl_talk_begin(p->security->login, p->security->service, p->host, &token, &why);
    p->phase = PHASE_LOGIN;
    if (p->talk)
        send_token(p, token);
    else
        give_up(p, EACCES, "%s", why);
}

static void take_token(struct peer *p, const struct SaslAuthenticateResponse *r)
{
    g_autofree char *why = NULL;
    struct bytes *next = NULL;
    if (r->ErrorCode != KERR_NONE) {
        give_up(p, EACCES, "the login is refused: %s",
                r->ErrorMessage ? r->ErrorMessage : kafka_error_name(r->ErrorCode));
        return;
    }
    struct bytes *token = bytes_new(r->AuthBytes.items, (size_t)MAX(r->AuthBytes.n, 0));
    if (sasl_talk_next(p->talk, token, &next, &why) < 0)
        give_up(p, EACCES, "the login is refused: %s", why);
    else if (next)
        send_token(p, next);
    else
        ask_cluster(p);
    bytes_unref(token);
}

/* ---- what comes ---- */

static void take_answer(struct peer *p, const struct sent *s, struct wire_reader *in)
{
    struct client_question *q = s->question;
    const void *response = wire_decode(s->header.response, s->header.version, in, q->memory);
    p->used = true;
    if (response) {
        q->answer(q, response, 0, NULL);
        return;
    }
    g_autofree char *why =
            g_strdup_printf("%s:%s: its %s cannot be read: %s", p->host, p->port, s->header.response->name, in->why);
    fail(q, EPROTO, why);
}

static void take_greeting(struct peer *p, const struct sent *s, struct wire_reader *in)
{
    if (p->phase == PHASE_VERSIONS) {
        take_versions(p, s, in);
    } else {
        const void *response = wire_decode(s->header.response, s->header.version, in, p->memory);
        if (!response)
            give_up(p, EPROTO, "its %s cannot be read: %s", s->header.response->name, in->why);
        else if (p->phase == PHASE_MECHANISM)
            take_mechanism(p, response);
        else if (p->phase == PHASE_LOGIN)
            take_token(p, response);
        else
            take_cluster(p, s, response);
    }
    arena_clear(p->memory);
}

static void take_message(struct peer *p, const uint8_t *data, size_t len)
{
    struct wire_reader in = wire_reader_of(data, len);
    g_autofree struct sent *s = g_queue_pop_head(&p->sent);
    if (s && response_header_read(&s->header, &in)) {
        if (s->question)
            take_answer(p, s, &in);
        else if (!s->abandoned)
            take_greeting(p, s, &in);
        return;
    }
    if (s && s->question)
        g_queue_push_head(&p->waiting, s->question);
    give_up(p, EPROTO, "what answers there is no Kafka broker");
}

/* An alert of TLS, in answer to plaintext. */
static bool is_tls_alert(const struct peer *p)
{
    return p->phase == PHASE_VERSIONS && p->in->len >= 2 && p->in->data[0] == 0x15 && p->in->data[1] == 0x03;
}

static void take_messages(struct peer *p)
{
    size_t done = 0;
    if (is_tls_alert(p))
        give_up(p, EPROTO, "TLS is spoken there: --command-config=FILE with security.protocol=SSL says how");
    while (p->err == 0 && p->in->len - done >= 4) {
        struct wire_reader in = wire_reader_of(p->in->data + done, 4);
        int64_t len = wire_read_int(&in, 4);
        if (len < 0 || len > (int64_t)MAX_MESSAGE) {
            give_up(p, EPROTO, "what answers there is no Kafka broker");
        } else if (p->in->len - done - 4 < (size_t)len) {
            break;
        } else {
            take_message(p, p->in->data + done + 4, (size_t)len);
            done += 4 + (size_t)len;
        }
    }
    if (done > 0)
        g_byte_array_remove_range(p->in, 0, (guint)done);
}

/* ---- the course of things ---- */

/* Who closes the connection may want another protocol. */
static const char *guess_why(const struct peer *p)
{
    return p->phase == PHASE_CONNECTING        ? "it speaks no TLS (security.protocol)"
           : p->phase < PHASE_OPEN && !p->used ? "it closes the connection at once: is this its security.protocol?"
                                               : "it has closed the connection";
}

static void transfer(struct peer *p)
{
    g_autofree char *why = NULL;
    int rc = stream_write(p->stream, p->out, &why);
    while (rc == 0 && p->err == 0 && (rc = stream_read(p->stream, p->in, &why)) == 1) {
        p->heard_ms = now_ms();
        take_messages(p);
        rc = p->err == 0 ? stream_write(p->stream, p->out, &why) : 0;
    }
    if (rc < 0)
        give_up(p, ECONNRESET, "%s", why ? why : guess_why(p));
}

static void begin(struct peer *p)
{
    p->heard_ms = now_ms();
    p->stream = stream_open(p->host, p->port, p->security->tls);
    p->phase = PHASE_CONNECTING;
}

static bool is_waited_for(const struct peer *p)
{
    return p->phase != PHASE_CLOSED && (p->phase != PHASE_OPEN || p->sent.length > 0);
}

/* A broker responds in order, so the oldest request decides. */
static int timeout_ms(const struct peer *p)
{
    const struct sent *s = p->sent.head ? p->sent.head->data : NULL;
    if (s && s->question && s->question->timeout_ms > 0)
        return INT_MAX; /* expire() ends the wait */
    return s && s->question && s->question->writes ? CLIENT_WRITE_MS : CLIENT_SILENCE_MS;
}

static void time_out(const struct peer *p, struct client_question *q)
{
    g_autofree char *why = g_strdup_printf("%s:%s: %s %s within %g s", p->host, p->port, q->request->name,
            q->sent ? "got no response" : "could not be sent", q->timeout_ms / 1000.0);
    fail(q, ETIMEDOUT, why);
}

/* Fails the questions that are past their deadline. Those stuck behind one move to a new connection. */
static void expire(struct peer *p)
{
    for (GList *l = p->sent.head; l; l = l->next) {
        struct sent *s = l->data;
        if (is_late(s->question)) {
            s->abandoned = true;
            time_out(p, g_steal_pointer(&s->question));
        }
    }
    for (GList *l = p->waiting.head, *next; l; l = next) {
        next = l->next;
        if (is_late(l->data)) {
            time_out(p, l->data);
            g_queue_delete_link(&p->waiting, l);
        }
    }
    const struct sent *oldest = g_queue_peek_head(&p->sent);
    if (oldest && oldest->abandoned && p->err == 0)
        close_connection(p);
}

static int64_t earlier(int64_t due, const struct client_question *q)
{
    return q && q->deadline_ms != 0 ? MIN(due, q->deadline_ms) : due;
}

void peer_work(struct peer *p)
{
    if (p->phase == PHASE_CLOSED && p->waiting.length > 0)
        begin(p);
    if (p->phase == PHASE_CONNECTING) {
        g_autofree char *why = NULL;
        int rc = stream_connect(p->stream, &why);
        if (rc == 1)
            ask_versions(p, VERSIONS_VERSION);
        else if (rc < 0)
            give_up(p, ETIMEDOUT, "%s", why ? why : guess_why(p));
    }
    if (p->phase > PHASE_CONNECTING && p->err == 0)
        transfer(p);
    expire(p);
    if (p->err == 0)
        send_waiting(p);
    if (p->phase == PHASE_CLOSED)
        return;
    int64_t quiet_ms = now_ms() - p->heard_ms;
    if (p->err == 0 && is_waited_for(p) && quiet_ms >= timeout_ms(p)) {
        give_up(p, ETIMEDOUT, "it does not answer");
        g_free(p->silent);
        p->silent = g_strdup_printf("%s:%s: %s", p->host, p->port, p->why);
    }
    if (p->err != 0)
        end_connection(p);
    else if (!is_waited_for(p) && quiet_ms >= IDLE_MS)
        close_connection(p);
}

int peer_poll(const struct peer *p, struct pollfd *ret)
{
    *ret = (struct pollfd){.fd = -1};
    if (p->phase == PHASE_CLOSED)
        return p->waiting.length > 0 ? 0 : -1;
    ret->fd = stream_fd(p->stream);
    ret->events = stream_events(p->stream, p->out->len > 0);
    if (ret->fd < 0)
        return LOOKUP_MS;
    int64_t due = p->heard_ms + (is_waited_for(p) ? timeout_ms(p) : IDLE_MS);
    for (const GList *l = p->sent.head; l; l = l->next)
        due = earlier(due, ((const struct sent *)l->data)->question);
    for (const GList *l = p->waiting.head; l; l = l->next)
        due = earlier(due, l->data);
    due -= now_ms();
    return (int)MAX(due, 0);
}

void peer_ask(struct peer *p, struct client_question *q)
{
    if (q->life != p->life) /* it has been started again */
        g_clear_pointer(&p->silent, g_free);
    p->life = q->life;
    if (p->silent) {
        if (p->phase == PHASE_CLOSED)
            begin(p); /* the next question may be answered */
        fail(q, ETIMEDOUT, p->silent);
        return;
    }
    g_queue_push_tail(&p->waiting, q);
    if (q->writes && p->phase == PHASE_OPEN) {
        /* The broker may have closed the connection. Find out with a request that can be repeated. */
        p->used = true;
        ask_cluster(p);
    }
    send_waiting(p);
}

/* ---- life ---- */

struct peer *peer_new(const struct security *security, const char *host, int32_t port)
{
    struct peer *p = g_new0(struct peer, 1);
    p->security = security;
    p->host = g_strdup(host);
    p->port = g_strdup_printf("%d", port);
    p->in = g_byte_array_new();
    p->out = g_byte_array_new();
    p->memory = arena_new();
    return p;
}

void peer_free(struct peer *p)
{
    close_connection(p);
    fail_all(p, ESHUTDOWN, "the mount is ending");
    g_byte_array_unref(p->in);
    g_byte_array_unref(p->out);
    arena_free(p->memory);
    g_free(p->host);
    g_free(p->port);
    g_free(p->cluster_id);
    g_free(p->silent);
    g_free(p->why);
    g_free(p);
}
