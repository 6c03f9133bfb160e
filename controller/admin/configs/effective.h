#pragma once
/* Finds the effective values of a topic's protected keys before and after a config write: the topic's override, or else
 * its brokers' defaults. Each broker is asked once. These functions block. */
#include "controller/admin/configs/protected_keys.h"

struct effective;

/* `changed` is the topic or broker whose config becomes `after`. Both are borrowed. They may be NULL if nothing
 * changes, but effective_shift() and effective_default_shift() need them. */
struct effective *effective_new(const struct admin *a, const struct config_entity *changed, GHashTable *after);
void effective_free(struct effective *e);
typedef struct effective Effective;
G_DEFINE_AUTOPTR_CLEANUP_FUNC(Effective, effective_free)

/* Reads the overrides of `keys` (ended by NULL) for all `topics` (char*) from the cluster. Without this call, the
 * overrides come from the tree. */
void effective_reread(struct effective *e, const GPtrArray *topics, const char *const *keys);

/* A key's effective value before (`now`) and after (`then`) the write. The strings belong to the struct effective, and
 * are NULL if unknown. */
struct shift {
    const char *now, *then;
    bool now_inherited, then_inherited; /* the topic has no override */
    bool worse;
};
/* Brokers can have different defaults, so this returns the worst change on any broker that holds the topic. */
struct shift effective_shift(struct effective *e, const char *topic, const struct protected_key *k);
/* Returns the worst change on any broker for a topic without overrides. That is the effect on topics that the tree may
 * lack. */
struct shift effective_default_shift(struct effective *e, const struct protected_key *k);
/* Returns the values (char*, NULL if unknown) that the key has after the write on the brokers that hold the topic. The
 * array is never empty. */
GPtrArray *effective_values(struct effective *e, const char *topic, const char *key);
/* Returns the default that the topic's running brokers have for the key, or NULL if they differ or one does not report
 * it. This function never sets the reason that effective_unknown() returns. */
const char *effective_default(struct effective *e, const char *topic, const char *key);
/* Returns whether the topic's cleanup.policy contains `policy` after the write. An unknown policy counts as true. */
bool effective_has_policy(struct effective *e, const char *topic, const char *policy);
/* Returns the first reason why a value was unknown, or NULL if all were known. */
const char *effective_unknown(const struct effective *e);
