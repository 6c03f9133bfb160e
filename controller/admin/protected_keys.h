#pragma once
/* The configuration keys that decide how many messages Kafka keeps, and how safely. */
#include "controller/admin/admin.h"

/* What a worse value can cost. */
enum key_risk { RISK_SAFETY, RISK_AGE, RISK_SIZE, RISK_POLICY, RISK_COMPACTION, RISK_ALL };

/* A topic key. Its broker-level synonyms come from the definitions. */
struct protected_key {
    const char *name;
    bool (*is_worse)(const char *now, const char *then);
    const char *safest; /* for `is_worse`; it need not be valid */
    enum key_risk risk;
};
enum { N_PROTECTED_KEYS = 13 };
extern const struct protected_key protected_keys[N_PROTECTED_KEYS];

/* As the next function. A value that is NULL is unknown. */
bool protected_is_worse(const struct dialect *d, const struct protected_key *k, const char *now, const char *then);
/* Would the change from `now` to `then` keep fewer messages, or keep them less safely? True if that cannot be told. */
bool protected_value_is_worse(const struct config_entity *e, const char *key, const char *now, const char *then);
/* Why the override must not be dropped implicitly: it is a secret, or its fallback is worse or unknown. To be freed.
 * NULL: it is not protected. Asks the brokers. */
char *protected_reason(const struct admin *a, const struct config_entity *e, const char *key, const char *value);
/* The reverse: would adding this override be worse than the fallback? True if that is unknown. Asks the brokers. */
bool protected_override_is_worse(
        const struct admin *a, const struct config_entity *e, const char *key, const char *value);
/* The dynamic broker key that supplies the fallback of such a key; NULL: there is none. */
const char *protected_fallback_key(const struct config_entity *e, const char *key);
/* Must the value stay out of logs? As in Kafka, that includes unknown broker keys, which may be a plugin's password. */
bool protected_is_secret(const struct config_entity *e, const char *key);
