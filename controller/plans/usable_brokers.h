#pragma once
/* The brokers that can take replicas, as arrays of struct placement_broker. Pure. */
#include <glib.h>
#include "controller/plans/placement.h"
#include "fs/tree/mirror.h"

GArray *registered_brokers(struct mirror *m);
/* Those that are not cordoned, or all if fewer than `needed` remain: a cluster of znodes accepts replicas on any. */
GArray *usable_brokers(struct mirror *m, int64_t needed);
