#pragma once
/* The values that protected keys have for topics before and after a config write. Each broker is asked once. Blocks. */
#include "controller/admin/protected_keys.h"

struct effective;

/* `changed` (may be NULL): the topic or broker whose pairs become `after`. Both are borrowed. */
struct effective *effective_new(const struct admin *a, const struct config_entity *changed, GHashTable *after);
void effective_free(struct effective *e);
typedef struct effective Effective;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Effective, effective_free)

/* Reads these keys (ended by NULL) of many topics (char*) again. Otherwise the tree is taken as current. */
void effective_reread(struct effective *e, const GPtrArray *topics, const char *const *keys);

/* The values belong to the struct effective. NULL: unknown. */
struct shift {
    const char *now, *then;
    bool now_inherited, then_inherited; /* the topic does not set it */
    bool worse;
};
/* Brokers can differ. These are the values of the worst one that holds the topic. */
struct shift effective_shift(struct effective *e, const char *topic, const struct protected_key *k);
/* The same for a topic without overrides on any broker, for topics that the tree may lack. */
struct shift effective_default_shift(struct effective *e, const struct protected_key *k);
/* The values (char*, or NULL) that the key has afterwards, on each broker that holds the topic. Not empty. */
GPtrArray *effective_values(struct effective *e, const char *topic, const char *key);
/* The value that the topic's running brokers give a key which it does not set. NULL if they differ, or if one does not
 * tell. That is no reason for effective_unknown(). */
const char *effective_default(struct effective *e, const char *topic, const char *key);
/* May the topic's cleanup.policy contain `policy` afterwards? */
bool effective_has_policy(struct effective *e, const char *topic, const char *policy);
/* Why a value was unknown; NULL: none was. */
const char *effective_unknown(const struct effective *e);
