#pragma once
/* A broker on loopback that behaves as a test tells it to. */
#include <glib.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdint.h>
#include "controller/remote/client/request.h"

enum behaviour {
    GOOD,
    OLD,
    SILENT,
    SPEAKS_TLS,
    SPEAKS_HTTP,
    CLOSES_WHEN_IDLE,
    IGNORES_DELETIONS,
    CLOSES,
    UNINFORMED,
    BOASTS
};

struct broker {
    int listener;
    int32_t port;
    pthread_t thread;
    enum behaviour behaviour;
    const char *_Atomic mechanism;
    const char *_Atomic login; /* the SASL message that it accepts, with | for NUL and \001 */
    atomic_int session_ms;
    atomic_int expired;     /* requests that came after their session had ended */
    atomic_int throttle_ms; /* in DeleteTopics responses */
    atomic_int connections;
    atomic_int deletions; /* DeleteTopics requests received */
    atomic_int drops;     /* how many of them close the connection instead of getting a response */
    const struct wire_message *_Atomic ignores;
    atomic_int ignored; /* requests of that kind */
    atomic_bool deaf;   /* it answers nothing more, until it is told otherwise */
};

void broker_start(struct broker *b, enum behaviour behaviour);
/* Waits until the client has closed its connections. */
void broker_stop(struct broker *b);

/* Asks, and waits. NULL with a reason to be freed. */
const void *ask_and_wait(struct client *c, struct client_question *q, char **ret_why);
