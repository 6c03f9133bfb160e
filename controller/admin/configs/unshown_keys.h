#pragma once
/* Handles the keys that a write names and its file does not show. A Kafka service can accept a key and never show it,
 * so a write must not wait for it to appear. Apache Kafka describes every key that it knows. */
#include "controller/admin/configs/configs.h"

/* Adds the written keys that the cluster will not show to the set `unshown`, which owns them, and warns of each new
 * one. Call it after the write has been sent and the tree read again. It asks a broker only if the tree lacks a key. */
void find_unshown_keys(const struct admin *a, const struct entity_update *u, GHashTable *unshown, struct plan *plan);
/* Refuses a line `-KEY` with ENOENT if the file lacks the key, and returns whether it has refused. The key of a
 * throttle may be absent, because a mount removes it by itself when its moves end. So may a key that the cluster never
 * shows. */
bool refuse_absent_keys(const struct admin *a, const struct entity_update *u, struct plan *plan);
