#pragma once
/* The first requests on a connection: ApiVersions, the SASL login, and the cluster id. The caller does the I/O. */
#include "controller/remote/client/security.h"
#include "controller/remote/client/timeouts.h"
#include "controller/kafka/wire/codec.h"

#define GREETING_MAX_KEY 128
#define GREETING_NOT_KAFKA "the server is not a Kafka broker"

/* The state of node_check.h. */
struct node_check {
    bool begun, running;
    bool wrong;               /* another node has answered */
    int32_t expected, actual; /* `actual` is -1 if it is unknown */
    int32_t asked;
    guint tried; /* of the greeting's `brokers` */
};

struct greeting {
    /* set by the caller */
    const struct security *security;
    const char *host;
    struct arena *memory;
    char *token; /* for OAUTHBEARER; owned */
    /* the request to send after each call below; NULL: the greeting is complete */
    const struct wire_message *request;
    int version;
    const void *body;
    /* results */
    char *cluster_id;              /* NULL: the broker does not tell it */
    int64_t renew_ms;              /* CLOCK_MONOTONIC: from then on the session is too near its end to use; 0: never */
    bool uninformed;               /* the broker has no metadata yet */
    bool may_ignore_validate_only; /* the broker may forward to a KRaft controller from before Kafka 3.3 */
    struct node_check node;
    /* private */
    GArray *brokers; /* the ids (int32_t) in its Metadata; may be NULL */
    struct wire_versions versions[GREETING_MAX_KEY];
    struct sasl_talk *talk;
    int64_t login_ms;
};

void greeting_begin(struct greeting *g);
/* Repeats the last step, which shows whether the connection is still open. */
void greeting_ask_cluster(struct greeting *g);
/* Takes the response to `g->request`. 0, or a positive errno with one line. `*ret`: the decoded response, if any. */
int greeting_take(struct greeting *g, struct wire_reader *in, const void **ret, char **ret_why);
/* Forgets the connection. */
void greeting_reset(struct greeting *g);

/* The highest version, at least `min`, that both sides know; -1: none. */
int greeting_version(const struct greeting *g, const struct wire_message *request, int min);
/* The likely cause if the broker closes a new connection instead of responding to `g->request`. */
const char *greeting_why_closed(const struct greeting *g);
/* The kind of response that is due; WAIT_RESPONSE once the greeting is complete. */
enum wait greeting_wait(const struct greeting *g);
