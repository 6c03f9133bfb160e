#pragma once
/* Lists the brokers that can take the replicas of new partitions, as arrays of struct placement_broker. Pure. */
#include <glib.h>
#include "controller/admin/plans/placement.h"
#include "fs/tree/mirror.h"

GArray *registered_brokers(struct mirror *m);
/* Returns the registered brokers that are not cordoned. If there are fewer than `needed`, it returns all registered
 * ones, because a cluster that is stored in znodes accepts replicas on any broker. */
GArray *usable_brokers(struct mirror *m, int64_t needed);

/* Keeps the last result of usable_brokers(), so that a request for many topics decodes the registrations once. */
struct broker_choice {
    int64_t needed;
    GArray *brokers; /* NULL at first; the owner releases it */
};
const GArray *usable_brokers_cached(struct broker_choice *choice, struct mirror *m, int64_t needed);
