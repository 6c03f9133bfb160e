#pragma once
/* Resolves positions (positions.h) to targets. A target is a numeric offset for one partition, checked against the
 * partition's start and end. The functions that read offsets block. */
#include "controller/admin/positions.h"
#include "controller/admin/runner.h"
#include "controller/readers/inventory.h"

struct target {
    const char *topic; /* the same pointer for all of one topic */
    int32_t partition;
    const struct position *position;
    int64_t offset;     /* UNKNOWN for `none` */
    int64_t start, end; /* UNKNOWN only where they are not needed: for `none`, and if `unchanged` */
    int32_t leader;
    int64_t committed; /* the group's committed offset, or UNKNOWN */
    const char *committed_metadata;
    bool unchanged; /* the write would change nothing in this partition */
    bool uncounted; /* a hosted topic without staged offsets, whose range is not checked */
    bool stalled;   /* `end` stands still although producers can write; set only for the review of a group */
    bool is_guess;  /* a clone has guessed the offset for a time; such a target is never `unchanged` */
};
typedef WIRE_ARRAY(struct target) target_list;

/* Sets `ret` to the targets, sorted by topic and partition. If several positions name one partition, the last counts.
 * With a `group`, an offset below the start is an error. Returns false if it has refused the plan. */
bool targets_resolve(const struct admin *a, const position_list *positions, const struct group *group, target_list *ret,
        struct plan *plan);
/* Reads each target's `start` again from its leader. A value that cannot be read stays as it is. */
void targets_reread_starts(struct query *q, target_list *targets);

/* Returns the part of `all` that begins at `first` and has the same topic. */
target_list targets_of_topic(const target_list *all, const struct target *first);
#define FOREACH_TOPIC_OF(of_topic, all)                                                                                \
    for (target_list of_topic = targets_of_topic((all), (all)->items); (of_topic).n > 0;                               \
            (of_topic) = targets_of_topic((all), (of_topic).items + (of_topic).n))

/* These return the highest and the lowest offset that the position can stand for. They differ only for a guess, so that
 * a clone never counts too few messages. */
int64_t target_highest(const struct target *t);
int64_t target_lowest(const struct target *t);

/* Returns TOPIC-PARTITION, in the query's memory. */
const char *target_name(struct query *q, const struct target *t);
/* Binds the targets' topics. Unless a target is a guess, it also replaces the text of a held write with the numeric
 * offsets, so that `latest` cannot mean a later offset at the confirmation. */
void targets_pin(const struct admin *a, const target_list *targets);
/* Returns a text such as "T-0 5 -> 20, T-1 ... and 7 more partitions". If there are too many partitions, it names those
 * that move forward furthest. The old offset is the partition's start with `from_start`, or else the committed one. */
const char *targets_describe(struct query *q, const target_list *targets, bool from_start);
