#pragma once
/* What others ask of the brokers: the shell, the controller, and the end of a former life. */
#include "controller/brokers/engine/hosted_broker.h"

/* Starts a broker by its id; `answer` may be NULL. */
void hosted_start(struct engine *e, int32_t id, void (*answer)(void *arg, int err), void *arg, gen_t gen);
/* Controlled shutdown. */
void hosted_stop(struct hosted_broker *h, gen_t gen);
/* engine.part_ended */
void commands_part_ended(struct hosted_broker *h, gen_t gen);

/* For struct broker_link. A broker that does not run gives no answer. */
void commands_request(void *engine, int32_t controller_id, int32_t broker_id, int64_t broker_epoch,
        struct control_request *request, gen_t gen);
void commands_respond(void *engine, struct broker_request *request, gen_t gen);
/* For struct brokers_port. */
void commands_start(void *engine, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg);
void commands_kill(void *engine, int32_t id, gen_t gen, void (*answer)(void *arg, int err), void *arg);

/* Brokers ignore numbers up to that of this notification. Without -o raw, later ones therefore get higher numbers. */
void commands_number_above(struct engine *e, const char *notification);
