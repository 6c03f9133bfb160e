#pragma once
/*
 * The hosted brokers answer Kafka's own tools. They speak plaintext at each of their listeners, on loopback or where
 * they are told to, and no answer names another address: the properties of a rehearsal are often production's, and no
 * client must be sent there.
 *
 *   network.c   sockets, and requests as bytes
 *   addresses.c where the brokers listen, and the ports that are kept for them
 *   admission.c which local users may connect
 *   call.c      a request with its answer
 *   apis.c      which requests there are
 *   dispatch.c  faults that delay or drop a request, and the log of requests
 *   gate.c      whether a request may touch a resource; failures.c puts the error into the response
 *   operation.c runs the admin operations that the mount also uses
 *   waiting.c   requests that are answered when the broker has heard of a change
 *   the others  the requests, by what they are about
 *
 * Requests are handled on the network thread, which never waits: what others know is asked for, and the answer comes
 * back as a message.
 */
#include "controller/admin/admin.h"
#include "controller/brokers/faults/faults.h"
#include "fs/base/journal.h"
#include "fs/store/store.h"
#include "fs/tree/mirror.h"

struct server;

struct server_config {
    struct store *store;
    struct mirror *mirror;
    struct settle *settle;
    struct journal *events, *errors, *requests;
    struct faults *faults;
    const char *address;            /* an IP address, or "none" to open no port; NULL: 127.0.0.1 */
    uid_t uid;                      /* -o uid; see admission.h */
    void (*warn)(const char *what); /* also told when a listener does not get its port; may be NULL */
    const char *refusal;            /* why clients may change nothing, static; NULL: they may */
    bool autocreate;                /* auto_creation.h */
    bool is_clone;
};

/* Returns a struct served_request for each request that hosted brokers serve. */
GArray *server_requests(void);
struct server *server_new(const struct server_config *config);
/* For the engine, whose brokers listen here. Any thread. */
struct clients_port server_port(struct server *s);
/* 0 or -errno. All three are asked from now on. */
int server_start(struct server *s, const struct admin *admin, const struct brokers_port *brokers,
        const struct controller_port *controller);
/* Tells the brokers of a commit, before its author learns of it. Store thread. */
void server_feed(struct server *s, const struct commit *commit);
/* Returns when no request is in work: store and engine must still run. */
void server_stop(struct server *s);
void server_free(struct server *s);
