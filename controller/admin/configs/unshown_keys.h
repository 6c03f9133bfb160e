#pragma once
/* Detects config keys that a Kafka service accepts but never shows, so that a write does not wait for them to appear.
 * Apache Kafka describes every key that it knows. */
#include "controller/admin/configs/configs.h"

/* Adds the written keys that the cluster will not show to the set `unshown`, which owns them, and warns of each new
 * one. Call it after the write has been sent and the tree read again. It asks a broker only if the tree lacks a key. */
void find_unshown_keys(const struct admin *a, const struct entity_update *u, GHashTable *unshown, struct plan *plan);
