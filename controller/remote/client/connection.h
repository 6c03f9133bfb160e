#pragma once
/*
 * Chooses the broker that is read. Each broker answers from its own copy of the metadata, so reading stays with one
 * until it fails. On KRaft, the next one must have reached the same metadata offset.
 *
 * One thread; all functions block. Those that return an int return 0, or an errno with a reason.
 */
#include "controller/remote/client/messages.h"
#include "controller/remote/client/refusals.h"
#include "controller/remote/client/results.h"
#include "controller/kafka/dialect.h"

enum { SMALL_TIMEOUT_MS = 4000 }; /* for a response of a few bytes */

struct broker_address {
    int32_t id, port;
    char *host;
};

struct connection {
    struct client *client;
    GArray *servers, *brokers; /* struct broker_address: as typed, and as last advertised */
    const char *origin;        /* of the servers, as in connection_init() */
    char *cluster_id;          /* NULL: not known */
    int32_t broker;            /* the one that is read; -1: none is chosen */
    int32_t controller;        /* as in Metadata; on KRaft, a random broker */
    Request *versions;         /* the chosen broker's last ApiVersions */
    bool kraft;
    int64_t offset;  /* the newest metadata offset that was read; -1: not known */
    int64_t work_us; /* the sum of that of the requests that were answered */
    struct permissions permissions;
    GPtrArray *abandoned; /* requests that may still be in flight */
};

/* `servers`: HOST[:PORT],... `origin` is borrowed, and names their key and file in errors; it is NULL if they are from
 * the command line. `cluster_id` may be NULL. Clear the connection even after a failure. */
int connection_init(struct connection *c, struct client *client, const char *servers, const char *origin,
        const char *cluster_id, char **ret_why);
void connection_clear(struct connection *c);

/* Takes over an ApiVersions request to the chosen broker, and waits. False: the broker is no longer the one to read. */
bool connection_confirm(struct connection *c, Request *versions);
/* Asks the bootstrap servers. On KRaft it then takes a broker without comparing it with the others, which spares a
 * round trip and the wait for a dead one. The caller must have the controller confirm that it is current. */
int connection_guess(struct connection *c, char **ret_why);
/* Checks that the chosen broker answers, or chooses another. */
int connection_ensure(struct connection *c, char **ret_why);
/* Waits until the chosen broker has applied the metadata log up to `offset`. */
int connection_await_offset(struct connection *c, int64_t offset, char **ret_why);
/* Takes the brokers' addresses from a response, unless it is of another cluster. */
int connection_learn(struct connection *c, const struct MetadataResponse *m, char **ret_why);
/* NULL: not among the live brokers. */
const struct broker_address *connection_find(const struct connection *c, int32_t broker);

void connection_send(struct connection *c, int32_t broker, Request *r, int timeout_ms);
/* Would a request that was sent to this broker still go to the same address? */
bool connection_leads_to(const struct connection *c, int32_t broker, const Request *sent);
/* Takes over a request whose response is no longer wanted, without waiting for it. Accepts NULL. */
void connection_abandon(struct connection *c, Request *r);
const void *connection_wait(struct connection *c, Request *r);
/* Both, with the chosen broker. */
const void *connection_call(struct connection *c, Request *r, int timeout_ms);
