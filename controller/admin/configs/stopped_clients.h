#pragma once
/* Warns of config writes that stop clients. Such a write loses no message, so -o confirm does not hold it for that. But
 * if the warning is new at the confirmation, the user has not agreed to it, and the confirmation fails. */
#include "controller/admin/configs/configs.h"

/* Checks min.insync.replicas, cordoned.log.dirs and max.connections. With admin.checks_writes it asks the brokers. */
void warn_of_stopped_clients(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* Warns if the config (char* -> char*) of a new topic demands more in-sync replicas than the topic will have. */
void warn_of_new_topic_minimum(
        const struct admin *a, const struct create_topic *op, GHashTable *config, struct plan *plan);
