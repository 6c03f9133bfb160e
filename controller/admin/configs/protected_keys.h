#pragma once
/* The protected keys: the configs that decide how many messages Kafka keeps, and how safely. A value is worse than
 * another if it keeps fewer messages, or keeps them less safely. A key's fallback is the value that applies without the
 * override. */
#include "controller/admin/admin.h"

/* What a worse value can cost: only safety, the messages beyond an age or a size, those that a new cleanup.policy or
 * earlier compaction removes, or any message. */
enum key_risk { RISK_SAFETY, RISK_AGE, RISK_SIZE, RISK_POLICY, RISK_COMPACTION, RISK_ALL };

/* A topic key. Its broker-level synonyms come from the definitions. */
struct protected_key {
    const char *name;
    bool (*is_worse)(const char *now, const char *then);
    const char *safest; /* a value that no other is safer than, to stand for an unknown `now`; may be invalid */
    enum key_risk risk;
};
enum { N_PROTECTED_KEYS = 13 };
extern const struct protected_key protected_keys[N_PROTECTED_KEYS];

/* Returns whether `then` is worse than `now`. NULL means unknown, and the result is true if `then` could be worse. */
bool protected_is_worse(const struct dialect *d, const struct protected_key *k, const char *now, const char *then);
/* Like protected_is_worse(), for a key of a topic or broker. Returns false if the key is not protected. */
bool protected_value_is_worse(const struct config_entity *e, const char *key, const char *now, const char *then);
/* Returns why the override must not be removed implicitly: it is a secret, or its fallback is worse or unknown. Returns
 * NULL if it may be removed. The caller frees the text. It asks the brokers. */
char *protected_reason(const struct admin *a, const struct config_entity *e, const char *key, const char *value);
/* Returns whether this override would be worse than the fallback, or true if that is unknown. For a topic that does not
 * exist, it returns false. It asks the brokers. */
bool protected_override_is_worse(
        const struct admin *a, const struct config_entity *e, const char *key, const char *value);
/* Returns whether `value` is worse than the fallback, or true if that is unknown. The topic need not exist yet. */
bool protected_value_is_worse_than_default(
        const struct admin *a, const struct config_entity *e, const char *key, const char *value);
/* Returns whether the guards must refuse this change of a config, because it gives a compacted internal topic a
 * cleanup.policy with `delete`, or may do so. It may ask the brokers. */
bool protected_compaction_ends(
        const struct admin *a, const struct config_entity *e, GHashTable *before, GHashTable *after);
/* Returns the dynamic broker key that supplies the fallback of a protected key, or NULL if there is none. */
const char *protected_fallback_key(const struct config_entity *e, const char *key);
/* Returns whether the value must stay out of logs. As in Kafka, that includes unknown broker keys, which may be a
 * plugin's password. */
bool protected_is_secret(const struct config_entity *e, const char *key);
