#pragma once
/* Functions shared by the operations that create topics and add partitions. Most are in op_create_topic.c. */
#include "controller/admin/configs/configs.h"
#include "controller/admin/writer.h"

/* The state of the operation `topic_creation`, which creates one topic. */
struct creation {
    const struct create_topic *op;
    struct alter_config alter;
    struct entity_update config; /* unused without op->config */
    struct bytes *assignment;    /* the replica assignment to store in the topic's znode; NULL on kafka:// */
};
extern const struct operation topic_creation;
void creation_init(struct creation *c, const struct create_topic *op);
void creation_clear(struct creation *c);

/* Returns what to append to a message that says that a topic is being deleted. It can be empty. */
const char *topic_deletion_advice(const struct admin *a);
/* Returns the reason to refuse a creation, to be freed, if a topic of this name is being deleted. Otherwise NULL. */
char *topic_why_name_is_not_free(const struct admin *a, const char *topic);
/* Refuses the plan and returns true if the assignment is too large for a znode. */
bool topic_refuse_size(const struct bytes *assignment, struct plan *plan);
/* Warns of unregistered brokers among the replicas of the new partitions, which begin at index `from`. */
void topic_warn_of_unregistered(const struct admin *a, const struct bytes *assignment, guint from, struct plan *plan);
/* Returns the preview of a new topic, without its config. A `factor` of 0 is left out. */
GString *topic_creation_words(const char *topic, guint partitions, int64_t factor);
/* Returns the znode data that a real controller needs for `assignment`, which may be NULL. */
struct bytes *topic_value_for_controller(const struct admin *a, struct bytes *assignment);
guint topic_count_partitions(struct mirror *m, const char *topic);
void topic_await_partitions(const struct admin *a, const char *topic, guint partitions, struct plan *plan);
/* If a partition of the assignment has no running broker, returns the reason and the remedy, to be freed. Otherwise it
 * returns NULL. Only for a polled cluster (assign.c). */
char *topic_why_leaderless(const struct admin *a, const struct create_topic *op);
/* Sends CreateTopics. `config` (char* -> char*) may be NULL. Without `apply` the cluster only validates it. */
void topic_send_creation(
        const struct admin *a, const struct create_topic *op, GHashTable *config, bool apply, struct plan *plan);

/* The first versions of CreateTopics that have ValidateOnly and the default replication factor. Version 0 would create
 * a topic that it is only meant to validate. */
enum { VALIDATE_VERSION = 1, DEFAULT_FACTOR_VERSION = 4 };
/* Returns the default replication factor if the broker is too old to fill it in. Otherwise it returns 0, as it does
 * after refusing the plan. */
int32_t topic_default_factor(const struct admin *a, struct plan *plan);
/* Adds a topic to the CreateTopics request `r`. `assignment` and `config` may be NULL. */
void topic_add_to_request(
        Request *r, const struct create_topic *op, const struct topic_assignment *assignment, GHashTable *config);

/* ---- op_add_partitions.c ---- */

/* The operation that adds partitions to one topic. Its state is a struct add_partitions. */
extern const struct operation topic_growth;
/* Registers the topic if the preview of its new partitions needs its usage, which is then read in bulk
 * (usage_preview.h). */
void partitions_expect_review(const struct admin *a, const char *topic);
/* Returns a CreatePartitions request without topics. */
Request *partitions_request(const struct admin *a, bool apply);
/* Adds a topic whose new replicas the cluster places. */
struct CreatePartitionsRequest_CreatePartitionsTopic *partitions_add_to_request(
        Request *r, const char *topic, int32_t count);
