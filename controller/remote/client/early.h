#pragma once
/*
 * Reads that follow the check of the cluster id and of the node id at once, which saves two round trips on each new
 * connection. Responses come in order, so both checks have ended before such a read is answered. If either finds
 * anything unusual, the connection is dropped with those responses, and the next one greets step by step. The caller
 * does the I/O.
 */
#include "controller/remote/client/client.h"
#include "controller/remote/client/greeting.h"

struct early {
    bool begun;    /* questions have been sent before the greeting has ended */
    bool cautious; /* that has gone wrong, so this connection greets step by step */
    /* What those questions expect. */
    char *cluster;
    bool names_node;
    int32_t node;
    bool check_was_sent; /* the first request of the node check is in flight too */
};

/* On a new connection: may this question follow the greeting's last requests without waiting for their responses? */
bool early_admits(const struct early *e, const struct greeting *g, const struct client_question *q);
/* Call it before such a question is sent. True: first send the request of `*ret_check`, as part of the greeting. */
bool early_prepare(
        struct early *e, const struct greeting *g, const struct client_question *q, struct greeting *ret_check);

/* The check of the node id has just been sent for this question, on a connection that was open. The question and its
 * like may follow it. */
void early_follow_check(struct early *e, const struct greeting *g, const struct client_question *q);

enum early_step {
    EARLY_GO_ON,  /* the greeting goes on as usual */
    EARLY_WAIT,   /* its next request has been sent already */
    EARLY_FAILED, /* drop the connection */
};
/* After each response of the greeting. */
enum early_step early_continue(struct early *e, struct greeting *g);
/* Forgets the connection. */
void early_reset(struct early *e);
