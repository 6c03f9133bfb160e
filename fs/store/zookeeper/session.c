#include "fs/store/zookeeper/session.h"

#include <errno.h>
#include <string.h>
#include <time.h>
#include "fs/base/clock.h"
#include "fs/base/time_limit.h"
#include "fs/net/stream.h"
#include "fs/tree/zerr.h"

/* The largest message that is taken: what is asked for at a time is far below it. */
#define MAX_MESSAGE (512u << 20)
#define LOOKUP_MS 20
#define MIN_CONNECT_MS 100
/* A server may want a longer one than was asked for. Whatever it says, its silence is noticed after this time. */
#define TIMEOUT_MAX_MS (3600 * 1000)
/* Between two rounds through the list, at random up to this part of the timeout: many clients come back together. */
#define ROUND_PART 18

/* A server in read-only mode is left after so many timeouts, to see whether another has a quorum by now. */
#define STALE_TIMEOUTS 5

/* Xids that are no request's. */
enum { XID_EVENT = -1, XID_PING = -2, XID_AUTH = -4 };

enum phase { PHASE_WAITING, PHASE_CONNECTING, PHASE_GREETING, PHASE_LOGIN, PHASE_CONNECTED };

struct call {
    int32_t xid;
    reply_fn *answer;
    void *arg;
};

struct session {
    struct session_config config;
    enum phase phase;
    struct stream *stream;
    GByteArray *in, *out;
    guint in_done; /* of `in`: messages that have been dealt with */
    GQueue calls;  /* struct call: sent, to be answered */
    int32_t xid;   /* of the last request */
    guint server;  /* index in the list */
    guint tried;   /* servers in this round */
    unsigned rounds;
    bool same_again;
    char *given_up; /* why */
    /* of servers in read-only mode */
    int stale_server; /* the index of one that this round has passed over; -1: none */
    bool takes_stale; /* this round is the second, and does not pass them over */
    bool stale;       /* this connection is to one */
    /* of the session */
    int64_t id, zxid;
    int64_t ping_zxid; /* in the last answer to a ping on this connection */
    uint8_t password[16];
    int timeout_ms;
    /* of the login */
    guint schemes; /* that were sent */
    struct sasl_talk *talk;
    bool sasl_done;
    /* CLOCK_MONOTONIC */
    int64_t next_ms; /* PHASE_WAITING: when to try again */
    int64_t begun_ms, heard_ms, sent_ms;
};

static const struct server *server_of(const struct session *s)
{
    return g_ptr_array_index(s->config.servers->list, s->server);
}

/* ---- the end of a connection ---- */

static void answer_all(struct session *s)
{
    struct call *c;
    while ((c = g_queue_pop_head(&s->calls))) {
        struct reply lost = {.rc = ZCONNECTIONLOSS, .body.bad = true};
        c->answer(c->arg, &lost);
        g_free(c);
    }
}

static void forget_session(struct session *s)
{
    s->id = 0;
    memset(s->password, 0, sizeof s->password);
}

static void end_round(struct session *s)
{
    s->tried = 0;
    s->takes_stale = s->stale_server >= 0 && !s->takes_stale;
    if (s->takes_stale)
        s->server = (guint)s->stale_server;
    s->stale_server = -1;
    if (s->takes_stale)
        return;
    s->rounds++;
    if (s->config.read_only && s->rounds > 1) /* a server in read-only mode refuses the sessions of the quorum */
        forget_session(s);
    int most = s->timeout_ms / ROUND_PART + 5;
    s->next_ms += g_random_int_range(most / 5, most);
}

/* Each address of a name counts as a server. After a connection that has worked, names are looked up again. */
static void choose_next(struct session *s, bool worked)
{
    guint n = s->config.servers->list->len;
    s->next_ms = monotonic_ms();
    if (s->same_again || (!worked && stream_has_next(s->stream))) {
        stream_reopen(s->stream, s->same_again);
        s->same_again = false;
        return;
    }
    g_clear_pointer(&s->stream, stream_close);
    s->server = (s->server + 1) % n;
    if (worked) {
        s->takes_stale = false;
        s->stale_server = -1;
    }
    if (worked && s->stale) /* a whole round begins, so that it leads back here if no other server will do */
        return;
    if (++s->tried == n)
        end_round(s);
}

static void disconnect(struct session *s, const char *why)
{
    g_autofree char *way = detour_describe(s->config.detour, server_of(s)->host, server_of(s)->port);
    g_autofree char *line = g_strdup_printf("%s%s: %s", server_of(s)->name, way, why);
    bool worked = s->phase == PHASE_CONNECTED;
    if (s->stale) /* no other server knows it */
        forget_session(s);
    g_clear_pointer(&s->talk, sasl_talk_free);
    g_clear_pointer(&s->given_up, g_free);
    g_byte_array_set_size(s->in, 0);
    g_byte_array_set_size(s->out, 0);
    s->in_done = 0;
    s->phase = PHASE_WAITING;
    answer_all(s);
    s->config.disconnected(s->config.ctx, line);
    choose_next(s, worked);
}

void session_give_up(struct session *s, const char *why)
{
    if (!s->given_up)
        s->given_up = g_strdup(why);
}

void session_same_again(struct session *s)
{
    s->same_again = true;
}

/* ---- sending ---- */

static void send_message(struct session *s, const int32_t *xid, enum zookeeper_op type, const GByteArray *record)
{
    jute_put_int(s->out, (int32_t)(record ? record->len : 0) + (xid ? 8 : 0));
    if (xid) {
        jute_put_int(s->out, *xid);
        jute_put_int(s->out, type);
    }
    if (record)
        g_byte_array_append(s->out, record->data, record->len);
    s->sent_ms = monotonic_ms();
}

/* A session that all servers refuse, though its time is over, has seen what they no longer have: an ensemble that was
 * set up again from a backup. */
static bool begins_anew(const struct session *s)
{
    return s->rounds > 1 && monotonic_ms() - s->heard_ms > 2 * s->timeout_ms;
}

static void greet(struct session *s)
{
    g_autoptr(GByteArray) r = g_byte_array_new();
    if (begins_anew(s))
        s->zxid = s->id = 0;
    jute_put_int(r, 0);
    jute_put_long(r, s->zxid);
    jute_put_int(r, s->config.timeout_ms);
    jute_put_long(r, s->id);
    jute_put_buffer(r, s->password, sizeof s->password);
    /* A writer asks only to learn why it is refused. It must not risk its session, which orders its lost writes. */
    jute_put_bool(r, s->config.read_only || s->id == 0);
    send_message(s, NULL, 0, r);
    s->phase = PHASE_GREETING;
}

void session_request(struct session *s, enum zookeeper_op type, const GByteArray *record, reply_fn *answer, void *arg)
{
    struct call *c = g_new(struct call, 1);
    s->xid = s->xid == INT32_MAX ? 1 : s->xid + 1;
    *c = (struct call){s->xid, answer, arg};
    g_queue_push_tail(&s->calls, c);
    send_message(s, &c->xid, type, record);
}

/* ---- login ---- */

static void login_next(struct session *s);

static void sasl_answered(void *arg, struct reply *reply)
{
    struct session *s = arg;
    g_autofree char *why = NULL;
    struct bytes *token = NULL, *next = NULL;
    if (reply->rc == ZCONNECTIONLOSS)
        return;
    if (reply->rc == ZOK)
        token = jute_bytes(&reply->body);
    int rc = reply->rc == ZOK ? sasl_talk_next(s->talk, token, &next, &why) : -EACCES;
    bytes_unref(token);
    if (rc < 0) {
        g_autofree char *line = login_why_refused(s->config.login, why);
        session_give_up(s, line);
    } else if (next) {
        g_autoptr(GByteArray) r = g_byte_array_new();
        jute_put_buffer(r, next->data, next->len);
        session_request(s, ZOP_SASL, r, sasl_answered, s);
    } else {
        s->sasl_done = true;
        login_next(s);
    }
    bytes_unref(next);
}

static void begin_sasl(struct session *s)
{
    g_autofree char *why = NULL;
    struct bytes *token = NULL;
    const struct sasl_login *login = login_sasl(s->config.login);
    /* The digest is over a name that Java's server makes up. */
    bool digest = strcmp(sasl_login_mechanism(login), "DIGEST-MD5") == 0;
    s->talk = sasl_talk_begin(login, "zookeeper", digest ? "zk-sasl-md5" : server_of(s)->host, &token, &why);
    s->begun_ms = monotonic_ms(); /* the KDC may have taken long */
    if (!s->talk) {
        session_give_up(s, why);
        return;
    }
    g_autoptr(GByteArray) r = g_byte_array_new();
    jute_put_buffer(r, token->data, token->len);
    session_request(s, ZOP_SASL, r, sasl_answered, s);
    bytes_unref(token);
}

/* Scheme after scheme, then SASL; then it is connected. */
static void login_next(struct session *s)
{
    const char *scheme, *credentials;
    s->phase = PHASE_LOGIN;
    if (login_scheme(s->config.login, s->schemes, &scheme, &credentials)) {
        g_autoptr(GByteArray) r = g_byte_array_new();
        const int32_t xid = XID_AUTH;
        s->schemes++;
        jute_put_int(r, 0);
        jute_put_string(r, scheme);
        jute_put_buffer(r, credentials, strlen(credentials));
        send_message(s, &xid, ZOP_AUTH, r);
    } else if (login_sasl(s->config.login) && !s->sasl_done) {
        begin_sasl(s);
    } else {
        s->phase = PHASE_CONNECTED;
        s->tried = s->rounds = 0;
        s->config.connected(s->config.ctx);
    }
}

/* ---- what comes ---- */

/* Since 3.7, a server in read-only mode answers the greeting with this error, unless it has local sessions. */
static bool lacks_local_sessions(struct jute_reader r)
{
    jute_int(&r);
    jute_long(&r);
    return jute_int(&r) == ZNOTREADONLY && r.at == r.end;
}

static void take_greeting(struct session *s, struct jute_reader *r)
{
    if (lacks_local_sessions(*r)) {
        session_give_up(s, "the server has no quorum, and accepts read-only clients only with "
                           "localSessionsEnabled=true in zoo.cfg");
        return;
    }
    jute_int(r);
    int timeout = jute_int(r);
    int64_t id = jute_long(r);
    struct bytes *password = jute_bytes(r);
    s->stale = timeout > 0 && r->at < r->end && jute_bool(r);
    if (r->bad || (timeout > 0 && (!password || password->len != sizeof s->password))) {
        session_give_up(s, "the server is not a ZooKeeper server");
    } else if (timeout <= 0) {
        forget_session(s);
        session_give_up(s, "the session has expired");
        session_same_again(s);
        s->config.expired(s->config.ctx);
    } else if (s->stale && !s->config.read_only) {
        session_give_up(s, "the server has no quorum and is in read-only mode: mount it without -o write");
    } else if (s->stale && !s->takes_stale) {
        s->stale_server = (int)s->server;
        session_give_up(s, "the server has no quorum and is in read-only mode");
    } else {
        s->timeout_ms = MIN(timeout, TIMEOUT_MAX_MS);
        s->id = id;
        memcpy(s->password, password->data, sizeof s->password);
        s->schemes = 0;
        s->sasl_done = false;
        login_next(s);
    }
    bytes_unref(password);
}

static void take_event(struct session *s, struct jute_reader *r, int64_t zxid)
{
    int type = jute_int(r);
    jute_int(r); /* state */
    g_autofree char *path = jute_string(r);
    if (r->bad || !path)
        session_give_up(s, "malformed watch event");
    else if (type >= ZEVENT_CREATED && type <= ZEVENT_CHILD)
        s->config.event(s->config.ctx, (enum zookeeper_event)type, path, MAX(zxid, 0));
}

static void take_message(struct session *s, struct jute_reader *r)
{
    if (s->phase == PHASE_GREETING) {
        take_greeting(s, r);
        return;
    }
    int32_t xid = jute_int(r);
    struct reply reply = {.zxid = jute_long(r)};
    reply.rc = jute_int(r);
    reply.body = *r;
    const struct call *first = g_queue_peek_head(&s->calls);
    if (r->bad)
        session_give_up(s, "a response is too short");
    else if (xid == XID_EVENT)
        take_event(s, r, reply.zxid);
    else if (reply.rc == ZLOGINREQUIRED && s->phase == PHASE_CONNECTED)
        session_give_up(
                s, "the server requires a SASL login: pass --zk-auth-file=FILE, a JAAS file with a section Client");
    else if (xid == XID_AUTH && reply.rc != ZOK)
        session_give_up(s, LOGIN_REFUSED);
    else if (xid == XID_AUTH)
        login_next(s);
    else if (xid == XID_PING)
        s->ping_zxid = reply.zxid;
    else if (!first || first->xid != xid)
        session_give_up(s, "a response arrived out of order");
    else {
        g_autofree struct call *c = g_queue_pop_head(&s->calls);
        s->zxid = MAX(s->zxid, reply.zxid);
        c->answer(c->arg, &reply);
    }
}

/* The next whole message; false: there is none. */
static bool next_message(struct session *s, struct jute_reader *ret)
{
    struct jute_reader r = {.at = s->in->data + s->in_done, .end = s->in->data + s->in->len};
    if (r.end - r.at < 4)
        return false;
    bool tls_alert = s->phase == PHASE_GREETING && *r.at == 0x15;
    uint32_t len = (uint32_t)jute_int(&r);
    if (len > MAX_MESSAGE && s->phase != PHASE_GREETING) {
        g_autofree char *why =
                g_strdup_printf("its response has %u bytes; the limit is %u MiB", len, MAX_MESSAGE >> 20);
        session_give_up(s, why);
        return false;
    }
    if (len > MAX_MESSAGE || tls_alert) {
        session_give_up(s, tls_alert ? "the port uses TLS: pass --zk-tls-config-file=FILE"
                                     : "the server is not a ZooKeeper server");
        return false;
    }
    if ((size_t)(r.end - r.at) < len)
        return false;
    r.end = r.at + len;
    s->in_done += 4 + len;
    *ret = r;
    return true;
}

static void take_messages(struct session *s)
{
    struct jute_reader r;
    while (!s->given_up && next_message(s, &r)) {
        s->heard_ms = monotonic_ms();
        take_message(s, &r);
    }
    if (s->in_done > 0)
        g_byte_array_remove_range(s->in, 0, s->in_done);
    s->in_done = 0;
}

/* ---- the course of things ---- */

static int connect_ms(const struct session *s)
{
    int ms = s->timeout_ms / (int)(s->config.servers->list->len + 1);
    if (time_limit_ms() != 0 && s->stream) /* The round must end in time, however many addresses a name has. */
        ms /= stream_count_addresses(s->stream);
    return MAX(ms, MIN_CONNECT_MS);
}

/* When silence is the end, or the next ping is due. */
static int64_t silent_at(const struct session *s)
{
    if (s->phase == PHASE_CONNECTING && stream_stage(s->stream) == STREAM_LOOKUP)
        return s->begun_ms + STREAM_LOOKUP_MS;
    return s->phase == PHASE_CONNECTED ? s->heard_ms + s->timeout_ms * 2 / 3 : s->begun_ms + connect_ms(s);
}

static int64_t ping_at(const struct session *s)
{
    return s->phase == PHASE_CONNECTED ? s->sent_ms + s->timeout_ms / 3 : INT64_MAX;
}

/* The other side has just closed the connection. Why it may have. */
static const char *guess_why(const struct session *s)
{
    if (s->phase == PHASE_CONNECTING)
        return "the port does not use TLS; is it the clientPort instead of the secureClientPort?";
    if (s->phase == PHASE_GREETING)
        return "the server closed the connection without a response: it has no quorum, or the port uses TLS "
               "(--zk-tls-config-file=FILE) or is a Kafka listener";
    return "the connection was closed";
}

static int work_connected(struct session *s, char **ret_why)
{
    g_autofree char *write_why = NULL;
    int got = 1, put = 0;
    while (got == 1 && !s->given_up) {
        if (put == 0)
            put = stream_write(s->stream, s->out, &write_why);
        /* also after a failed write: the server may have said why it closes the connection */
        if ((got = stream_read(s->stream, s->in, ret_why)) == 1)
            take_messages(s);
    }
    if (!*ret_why)
        *ret_why = g_steal_pointer(&write_why);
    return MIN(got, put);
}

static bool should_seek_quorum(const struct session *s)
{
    return s->phase == PHASE_CONNECTED && s->stale &&
           monotonic_ms() - s->begun_ms > (int64_t)STALE_TIMEOUTS * s->timeout_ms;
}

static void begin(struct session *s)
{
    s->begun_ms = monotonic_ms();
    s->stale = false;
    s->ping_zxid = 0;
    if (!s->stream)
        s->stream = stream_open(server_of(s)->host, server_of(s)->port, s->config.tls, s->config.detour);
    s->phase = PHASE_CONNECTING;
}

void session_work(struct session *s)
{
    g_autofree char *why = NULL;
    int rc = 0;
    if (s->phase == PHASE_WAITING && monotonic_ms() >= s->next_ms)
        begin(s);
    if (s->phase == PHASE_CONNECTING) {
        bool looks_up = stream_stage(s->stream) == STREAM_LOOKUP;
        rc = stream_connect(s->stream, &why);
        if (looks_up && stream_stage(s->stream) != STREAM_LOOKUP) /* a slow name server is not this server's fault */
            s->begun_ms = monotonic_ms();
        if (rc == 1)
            greet(s);
    }
    if (s->phase > PHASE_CONNECTING && rc >= 0)
        rc = work_connected(s, &why);
    if (s->phase == PHASE_WAITING)
        return;
    if (s->given_up) {
        g_free(why);
        why = g_steal_pointer(&s->given_up);
        disconnect(s, why);
    } else if (rc < 0) {
        disconnect(s, why ? why : guess_why(s));
    } else if (monotonic_ms() >= silent_at(s) && stream_why_stalled(s->stream)) {
        disconnect(s, stream_why_stalled(s->stream));
    } else if (monotonic_ms() >= silent_at(s)) {
        disconnect(s, s->phase == PHASE_GREETING ? "the server does not respond; is it a Kafka listener?"
                                                 : "the server does not respond");
    } else if (should_seek_quorum(s)) {
        disconnect(s, "the server is in read-only mode; looking for one that has a quorum");
    } else if (monotonic_ms() >= ping_at(s)) {
        const int32_t xid = XID_PING;
        send_message(s, &xid, ZOP_PING, NULL);
    }
}

int session_poll(const struct session *s, struct pollfd *ret)
{
    *ret = (struct pollfd){.fd = -1};
    int64_t now = monotonic_ms(), due = s->next_ms;
    if (s->phase != PHASE_WAITING) {
        ret->fd = stream_fd(s->stream);
        ret->events = stream_events(s->stream, s->out->len > 0);
        due = ret->fd < 0 || stream_stage(s->stream) == STREAM_LOOKUP ? now + LOOKUP_MS : MIN(silent_at(s), ping_at(s));
    }
    return (int)CLAMP(due - now, 0, 60000);
}

/* ---- the rest ---- */

struct session *session_new(const struct session_config *config)
{
    struct session *s = g_new0(struct session, 1);
    s->config = *config;
    s->in = g_byte_array_new();
    s->out = g_byte_array_new();
    s->timeout_ms = config->timeout_ms;
    s->stale_server = -1;
    s->server = (guint)g_random_int_range(0, (gint32)config->servers->list->len);
    return s;
}

static void ignore(void *arg, struct reply *reply)
{
}

void session_free(struct session *s)
{
    if (!s)
        return;
    if (s->phase == PHASE_CONNECTED) {
        g_autofree char *why = NULL;
        session_request(s, ZOP_CLOSE, NULL, ignore, NULL);
        stream_write(s->stream, s->out, &why);
    }
    answer_all(s);
    stream_close(s->stream);
    sasl_talk_free(s->talk);
    g_byte_array_unref(s->in);
    g_byte_array_unref(s->out);
    g_free(s->given_up);
    g_free(s);
}

bool session_is_connected(const struct session *s)
{
    return s->phase == PHASE_CONNECTED;
}

char *session_user(const struct session *s)
{
    const struct sasl_login *login = login_sasl(s->config.login);
    if (s->config.login) /* the server accepts a digest with any password */
        return login ? g_strdup(sasl_login_user(login)) : NULL;
    return stream_own_subject(s->stream);
}

bool session_is_stale(const struct session *s)
{
    return s->stale;
}

const char *session_server(const struct session *s)
{
    return server_of(s)->name;
}

unsigned session_rounds(const struct session *s)
{
    return s->rounds;
}

int session_timeout(const struct session *s)
{
    return s->timeout_ms;
}

int64_t session_server_zxid(const struct session *s)
{
    return MAX(s->zxid, s->ping_zxid);
}

int64_t session_zxid(const struct session *s)
{
    return s->zxid;
}

int64_t session_heard_ms(const struct session *s)
{
    return s->heard_ms;
}
