#pragma once
/*
 * A ZooKeeper session over whatever connection there is: one server of the list after the other, greeting, login,
 * pings, requests and their answers in order. It goes on for ever by itself; a session that has expired is followed by
 * a new one. One thread; nothing here waits.
 */
#include <poll.h>
#include "fs/net/detour.h"
#include "fs/net/tls.h"
#include "fs/store/zookeeper/jute.h"
#include "fs/store/zookeeper/login.h"
#include "fs/store/zookeeper/servers.h"

/* ZooDefs.OpCode */
enum zookeeper_op {
    ZOP_ERROR = -1,
    ZOP_CREATE = 1,
    ZOP_DELETE = 2,
    ZOP_GET_DATA = 4,
    ZOP_SET_DATA = 5,
    ZOP_GET_ACL = 6,
    ZOP_GET_CHILDREN = 8,
    ZOP_SYNC = 9,
    ZOP_PING = 11,
    ZOP_CHECK = 13,
    ZOP_MULTI = 14,
    ZOP_MULTI_READ = 22,
    ZOP_AUTH = 100,
    ZOP_SASL = 102,
    ZOP_ADD_WATCH = 106,
    ZOP_CLOSE = -11,
};

/* KeeperException.Code: the session is at another server now, and what was asked was not done. */
#define ZSESSIONMOVED (-118)

/* The server takes no request before a login (enforce.auth.enabled, sessionRequireClientSASLAuth). */
#define ZLOGINREQUIRED (-124)

/* EventType */
enum zookeeper_event { ZEVENT_CREATED = 1, ZEVENT_DELETED = 2, ZEVENT_CHANGED = 3, ZEVENT_CHILD = 4 };

/* An answer. `rc` is ZCONNECTIONLOSS if none came; `body` is what follows the header, and is good during the call. */
struct reply {
    int rc;
    int64_t zxid;
    struct jute_reader body;
};
typedef void reply_fn(void *arg, struct reply *reply);

struct session;

struct session_config {
    struct servers *servers;
    const struct tls *tls;       /* may be NULL */
    const struct detour *detour; /* may be NULL */
    const struct login *login;   /* may be NULL */
    int timeout_ms;              /* of the session, as it is asked for */
    bool read_only;              /* if no server has a quorum, one in read-only mode will do */
    void *ctx;
    void (*connected)(void *ctx);
    /* The connection is over, or could not be made; what was asked has been answered with ZCONNECTIONLOSS. */
    void (*disconnected)(void *ctx, const char *why);
    /* The session has ended; a new one begins. */
    void (*expired)(void *ctx);
    /* `zxid`: of the change (ZooKeeper 3.9 and later), or 0. */
    void (*event)(void *ctx, enum zookeeper_event type, const char *path, int64_t zxid);
};

struct session *session_new(const struct session_config *config);
/* Ends the session at the server too, if it is connected. What was asked is answered with ZCONNECTIONLOSS. */
void session_free(struct session *s);

/* Sends a request; `record` is copied. Answered once, in the order of the requests. Only while connected. */
void session_request(struct session *s, enum zookeeper_op type, const GByteArray *record, reply_fn *answer, void *arg);
bool session_is_connected(const struct session *s);
/* While connected: who has logged in, to be freed; NULL: not known. */
char *session_user(const struct session *s);
/* Is its server in read-only mode? Then that is cut off from the quorum, and its tree may be old. */
bool session_is_stale(const struct session *s);
/* HOST:PORT of the server that it is connected to, or tries. */
const char *session_server(const struct session *s);
/* What an answer says cannot be right: gives this connection up. Takes effect with the next session_work(). */
void session_give_up(struct session *s, const char *why);
/* Of disconnected(): tries the same server again, at once. */
void session_same_again(struct session *s);
/* How many times the whole list was tried in vain since the last connection. */
unsigned session_rounds(const struct session *s);
/* As the server granted it; before that as it was asked for. */
int session_timeout(const struct session *s);
/* The highest zxid that an answer has told. */
int64_t session_zxid(const struct session *s);
/* The same, or what the server has said with the answer to a ping. */
int64_t session_server_zxid(const struct session *s);
/* CLOCK_MONOTONIC of the last message that came from a server; 0: none has. */
int64_t session_heard_ms(const struct session *s);

/* What to poll for, and for how long at most (ms). */
int session_poll(const struct session *s, struct pollfd *ret);
/* Does what can be done now. */
void session_work(struct session *s);
