#pragma once
/* What creating a topic and adding partitions share. In op_create_topic.c. */
#include "controller/admin/writer.h"

/* True: the value is too large for a znode, and the plan is a refusal. */
bool topic_refuse_size(const struct bytes *assignment, struct plan *plan);
/* The partitions from `from` on are new. */
void topic_warn_of_unregistered(const struct admin *a, const struct bytes *assignment, guint from, struct plan *plan);
/* The value that a real controller needs for this assignment, which may be NULL. */
struct bytes *topic_value_for_controller(const struct admin *a, struct bytes *assignment);
guint topic_count_partitions(struct mirror *m, const char *topic);
void topic_await_partitions(const struct admin *a, const char *topic, guint partitions, struct plan *plan);
/* Sends CreateTopics. `config` (char* -> char*) may be NULL. Without `apply` the cluster only validates it. */
void topic_send_creation(
        const struct admin *a, const struct create_topic *op, GHashTable *config, bool apply, struct plan *plan);
