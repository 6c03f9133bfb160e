#pragma once
/* Broker settings that the tree does not hold. These block; only for `live`. */
#include "controller/admin/admin.h"

/* The effective value on one broker, to be freed; NULL: unknown. */
char *settings_of_broker(const struct admin *a, int32_t broker, const char *key);
/* The value on the first broker, by id, that tells it. 0, or the last error of brokers_port.describe(). */
int settings_of_cluster(const struct admin *a, const char *key, char **ret, char **ret_why);

struct broker_settings {
    int32_t id;
    GHashTable *effective; /* char* -> char*; NULL: unknown */
    int err;               /* as from brokers_port.describe() */
    char *why;
};
/* Asks the brokers (int32_t) for `keys` (ended by NULL), all at once. Returns a struct broker_settings for each. */
GArray *settings_of_brokers(const struct admin *a, const GArray *ids, const char *const *keys);
