#pragma once
/* What creating topics and adding partitions share. In op_create_topic.c. */
#include "controller/admin/configs.h"
#include "controller/admin/writer.h"

/* The state of `topic_creation`. */
struct creation {
    const struct create_topic *op;
    struct alter_config alter;
    struct entity_update config; /* unused without op->config */
    struct bytes *assignment;    /* for the znode */
};
extern const struct operation topic_creation;
void creation_init(struct creation *c, const struct create_topic *op);
void creation_clear(struct creation *c);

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

/* Versions of CreateTopics. One before the first would create what it is asked to validate. */
enum { VALIDATE_VERSION = 1, DEFAULT_FACTOR_VERSION = 4 };
/* The replication factor to send in place of the default. 0: the cluster fills it in, or the plan is a refusal. */
int32_t topic_default_factor(const struct admin *a, struct plan *plan);
/* `assignment` and `config` may be NULL. */
void topic_add_to_request(
        Request *r, const struct create_topic *op, const struct topic_assignment *assignment, GHashTable *config);
