#pragma once
/* Warns of config writes that stop clients. Such a write loses no message, so the warning is no reason for -o confirm
 * to hold it. But the confirmation of a held write fails if it finds a lack of replicas or of uncordoned brokers that
 * the preview did not show. */
#include "controller/admin/configs/configs.h"

/* Checks min.insync.replicas, cordoned.log.dirs and max.connections. With decisions.asks_brokers it asks the brokers.
 */
void warn_of_stopped_clients(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* Warns if the config (char* -> char*, or NULL) of a new topic demands more in-sync replicas than the topic will have.
 * For a preview, it also considers the brokers' defaults and the brokers that are down. */
void warn_of_new_topic_minimum(
        const struct admin *a, const struct create_topic *op, GHashTable *config, struct plan *plan);
