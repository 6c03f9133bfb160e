#pragma once
/* Reads from the tree what defines a topic on any cluster: its partition count, its replication factor and its
 * overrides. The functions return 0, or an errno with a reason that does not name the topic. */
#include "controller/kafka/dialect.h"
#include "controller/kafka/lookup.h"

struct topic_counts {
    int32_t partitions;
    int32_t replication_factor; /* that of partition 0, after its move; 0 if the cluster does not tell */
    int32_t moving_factor;      /* the factor that a running move changes from or to the one above; 0 if none does */
    int32_t other_factor;       /* that of the first partition which has neither; 0 if there is none */
    char topic_id[23];          /* empty if the topic has none */
};

/* Returns whether the topic has this replication factor. While a move changes it, it has the old and the new one. */
bool topic_counts_have_factor(const struct topic_counts *counts, int32_t factor);

/* Fails if the tree does not show which topics exist, or which are being deleted. */
int topic_definition_check_list(struct mirror *m, char **ret_why);
/* `targets` is from reassignment_targets(). Returns ENOENT, without a reason, if the topic is absent or bare. */
int topic_definition_counts(
        struct mirror *m, const char *topic, GHashTable *targets, struct topic_counts *ret, char **ret_why);
/* Gets the overrides (char* -> char*) of an existing topic, unless `ret` is NULL. The caller frees them. */
int topic_definition_config(struct mirror *m, const char *topic, GHashTable **ret, char **ret_why);

/* Returns whether the replication factor may count the old and the new replicas of a move that this user cannot see. */
bool topic_definition_is_doubtful(struct mirror *m, const char *topic, const struct topic_counts *counts);

#define TOPICS_BEGINNING "{\"topics\":{"
#define TOPICS_END "\n}}\n"
/* Appends the topic's line to a file of topics, which has at least its beginning. */
void topic_definition_append(GString *out, const struct dialect *d, const char *topic,
        const struct topic_counts *counts, GHashTable *config);
