#pragma once
/* Compares the topics of a document with the cluster. Each difference is a part of the write, which one of the
 * operations for a single topic carries out. */
#include "controller/admin/topics/topic_batch.h"

struct topic_part {
    struct topic_change change; /* It comes first, so that a pointer to it can be cast back. */
    const struct operation *type;

    /* `change.state` points to one of these three. */
    struct creation creation;
    struct entity_update update;
    struct add_partitions growth;
    struct alter_config alter; /* of `update` */
    struct zstat seen;         /* of `growth` */

    GString *preview; /* the part's clauses of the review */
    bool takes;       /* as in struct review */
    int err;          /* The part is refused if this is not 0. */
    char *why;
};

/* Returns the parts (struct topic_part), sorted by topic. A difference that no operation can remove is a refused part.
 * The prepare step has run only for the parts that change a config. This blocks, and refuses the plan if the current
 * state is unknown. The parts borrow `wanted`. */
GPtrArray *topic_parts_find(const struct admin *a, const struct create_topic *wanted, size_t n, struct plan *plan);
/* If `verdict` is a refusal, the part is refused for the same reason. */
void topic_part_copy_refusal(struct topic_change *change, const struct plan *verdict);
/* Returns a batch of the parts that are not refused, up to the action `last`. */
struct topic_batch topic_parts_batch(const GPtrArray *parts, enum topic_action last);
/* Calls usage_expect() for what the review steps of those parts will read. */
void topic_parts_expect_review(const struct admin *a, const GPtrArray *parts);
/* Sends and records parts that have passed their checks in an earlier write. It is in op_apply_topics.c. */
void topic_parts_send(const struct admin *a, GPtrArray *parts, int32_t default_factor, struct plan *ret);
