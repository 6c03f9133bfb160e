#pragma once
/* The server from inside. */
#include <pthread.h>
#include <stdatomic.h>
#include "controller/server/network.h"
#include "controller/server/server.h"
#include "controller/server/unsupported.h"

struct server {
    struct server_config config;
    struct admin admin;
    struct brokers_port brokers;
    struct controller_port controller;
    struct network *network;
    struct authorizer *authorizer;
    struct unsupported_log unsupported;
    char *address;
    int64_t next_refusal_report_ms; /* This keeps refused connections from flooding `.state/errors`. */
    GPtrArray *waiting;             /* struct call: see waiting.c */
    GPtrArray *stalled;             /* struct call: those that a fault delays or holds, oldest first */
    atomic_uint n_waiting;
    atomic_bool told; /* to look at them again */
    pthread_mutex_t lock;
    GHashTable *addresses; /* broker id -> see addresses.c; protected by `lock` */
};
