#pragma once
/* Finds the dead brokers that hold replicas of a topic which is deleted on kafka://. */
#include "controller/admin/admin.h"

/* Returns an empty table from a broker id to its Request. */
GHashTable *probes_new(void);
/* Sends ApiVersions to each broker that holds a replica, because a dead broker stays in Metadata for some seconds. */
void probe_holders(const struct admin *a, const struct topic_assignment *t, GHashTable *probes);
/* Returns a warning (char *) for each broker that holds a replica and has not answered its probe. It blocks. */
GPtrArray *find_dead_holders(
        const struct admin *a, const char *name, const struct topic_assignment *t, GHashTable *probes);
bool has_unregistered_holder(struct mirror *m, const struct topic_assignment *t);
