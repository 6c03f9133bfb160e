#pragma once
/* What peer.c, peer_end.c, peer_receive.c and handshakes.c share. */
#include "controller/remote/client/early.h"
#include "controller/remote/client/greeting.h"
#include "controller/remote/client/peer.h"
#include "controller/kafka/wire/header.h"

/* How often to check on the token command, or on a stream without a descriptor. */
#define CHECK_MS 20

enum phase { PHASE_CLOSED, PHASE_TOKEN, PHASE_CONNECTING, PHASE_GREETING, PHASE_OPEN };

/* A request that has been sent; without a question it belongs to the greeting. */
struct sent {
    struct request_header header;
    struct client_question *question;
    bool abandoned; /* its question has timed out */
    int64_t sent_us;
    int remote_reads; /* those of its question */
};

struct peer {
    struct peer_context *context;
    char *host, *port;
    enum phase phase;
    struct stream *stream;
    GByteArray *in, *out;
    GQueue waiting; /* struct client_question: to be sent when it is open */
    GQueue sent;    /* struct sent */
    int32_t correlation_id;
    struct greeting greeting;
    bool old_token;    /* the token was fetched for an earlier connection */
    int relogins;      /* since the last response to a question */
    int cut_checks;    /* how many connections in a row were closed during the check of the node id */
    bool sends_singly; /* until no question is left, because a request may have made the server close the connection */
    uint64_t connection; /* as in struct client_question */
    bool confirmed;      /* the broker has responded since the last write was queued */
    int64_t answered_ms; /* when it last did */
    struct early early;
    int64_t first_byte_us, last_byte_us; /* of the response that is arriving; of the one before it */
    int64_t round_trip_us;               /* the shortest on this connection; 0: none has ended */
    int64_t throttled_ms;                /* until when */
    int64_t asked_ms;
    int abandoned_reads; /* the remote reads of closed connections, which the broker may still work on */
    int64_t abandoned_until_ms;
    bool used;        /* this connection has brought an answer to a question, or is reused for a write */
    int64_t heard_ms; /* CLOCK_MONOTONIC: something went on, or was asked after a pause */
    int64_t life;
    char *silent; /* it has been waited for in vain: one line */
    bool patient; /* as the timeouts were at the last question */
    int err;      /* what ends the connection, with `why` */
    char *why;
};

/* Makes peer_work() end the connection. The first reason is kept. */
void peer_give_up(struct peer *p, int err, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
bool peer_can_move_on(const struct peer *p);
/* Tries the next address of the host name. */
void peer_move_on(struct peer *p);
/* Closes the connection. What was sent waits again. */
void peer_close(struct peer *p);
/* The same after peer_give_up(), but questions may fail. With `silent`, later ones fail at once too. */
void peer_end_connection(struct peer *p, bool silent);
void peer_fail_all(struct peer *p, int err, const char *why);
bool peer_session_is_ending(const struct peer *p);
/* HOST:PORT, to be freed. */
char *peer_address(const struct peer *p);
/* Sends the greeting's next request, or opens the connection for questions. */
void peer_continue_greeting(struct peer *p);
void question_fail(struct client_question *q, int err, const char *why);

/* Handles the complete responses in `p->in`. */
void peer_take_messages(struct peer *p);

/* ---- remote_reads.c ---- */

/* Call this for a request whose connection closes before its response. */
void remote_reads_abandon(struct peer *p, const struct sent *s);
/* Returns whether the question can be sent now. */
bool remote_reads_fit(const struct peer *p, const struct client_question *q);
/* Returns whether it would not fit even after all responses on this connection. */
bool remote_reads_are_blocked(const struct peer *p, const struct client_question *q);
