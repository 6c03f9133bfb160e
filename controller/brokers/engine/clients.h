#pragma once
/* What the clients of a broker need of it: ports at which it listens, and what they ask about it. */
#include "controller/brokers/engine/incarnation.h"

/* Listens as `listeners` says (NULL or empty: Kafka's default), unless it does so already. Returns the endpoints to
 * register, newly allocated: the advertised listeners, each with the address that is bound. The configured address may
 * be another cluster's. */
struct broker_endpoint *clients_open(struct incarnation *inc, const char *listeners, const char *protocol_map,
        const struct broker_endpoint *advertised, size_t n_advertised, size_t *ret_n);
void clients_close(struct incarnation *inc);

/* brokers_port.visit */
void clients_visit(void *engine, int32_t id, void (*read)(void *arg, const struct running_broker *b), void *arg);
