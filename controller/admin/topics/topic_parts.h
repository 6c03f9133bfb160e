#pragma once
/* Compares the topics that a user has written, as to `.state/admin/topics`, with the cluster. Each difference becomes a
 * "part": one operation (runner.h) that creates a topic, changes its config or adds partitions to it. */
#include "controller/admin/topics/topic_batch.h"

struct topic_part {
    struct topic_change change; /* It comes first, so that a pointer to it can be cast back. */
    const struct operation *type;

    /* `change.state` points to one of these three. */
    struct creation creation;
    struct entity_update update;
    struct add_partitions growth;
    struct alter_config alter; /* the config write that `update.op` points to */
    struct zstat seen;         /* the stat of the topic's znode, which `growth.seen` points to */

    GString *preview; /* what the part would do, in words for the user */
    bool takes;       /* The part takes something away, such as messages, or may do so. */
    int err;          /* The part is refused if this is not 0. */
    char *why;
};

/* Returns the parts (struct topic_part), sorted by topic. A difference that no operation can remove is a refused part.
 * The prepare step has run only for the parts that change a config. This blocks, and refuses the plan if the current
 * state is unknown. The parts borrow `wanted`. */
GPtrArray *topic_parts_find(const struct admin *a, const struct create_topic *wanted, size_t n, struct plan *plan);
/* Like topic_parts_find(), but returns a part that creates each topic, in the given order, even if the topic exists. It
 * reads less from the cluster, because it compares nothing. */
GPtrArray *topic_parts_create(const struct admin *a, const struct create_topic *wanted, size_t n, struct plan *plan);
/* If `verdict` is a refusal, copies its errno and reason to the part that contains `change`. */
void topic_part_copy_refusal(struct topic_change *change, const struct plan *verdict);
/* Returns a batch of the parts that are not refused and whose action is `last` or an earlier one. */
struct topic_batch topic_parts_batch(const GPtrArray *parts, enum topic_action last);
/* Registers the topics whose usage (messages, groups) the previews of the parts will need. The same requests then read
 * the usage of all these topics (usage_preview.h). */
void topic_parts_expect_review(const struct admin *a, const GPtrArray *parts);
/* Sends and logs parts that --apply has already checked. This function is in op_apply_topics.c. */
void topic_parts_send(const struct admin *a, GPtrArray *parts, int32_t default_factor, struct plan *ret);
