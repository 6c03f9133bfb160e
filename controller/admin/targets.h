#pragma once
/* Resolves positions (positions.h) to targets. A target is a numeric offset for one partition, checked against the
 * partition's start and end. The functions that read offsets block. */
#include "controller/admin/positions.h"
#include "controller/admin/runner.h"
#include "controller/admin/readers/inventory.h"

struct target {
    const char *topic; /* all targets of one topic share this pointer */
    int32_t partition;
    const struct position *position;
    int64_t offset;     /* the offset that `position` stands for; UNKNOWN for `none` */
    int64_t start, end; /* the partition's offsets; they can be UNKNOWN only for `none` or if `unchanged` */
    int32_t leader;
    int64_t committed; /* the group's committed offset, or UNKNOWN */
    const char *committed_metadata;
    bool unchanged; /* the write would change nothing in this partition */
    bool uncounted; /* the topic is hosted and nobody has set its offsets, so `offset` is not checked against them */
    bool stalled;   /* `end` may be stuck while producers go on writing; set only when a group's change is reviewed */
    bool is_guess;  /* a clone of a cluster has estimated the offset for a time; the target is then never `unchanged` */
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

/* These return the highest and the lowest offset that the position can stand for. For a guess (`is_guess`) they are the
 * end and the start of the partition, so that a count of affected messages is never too low. */
int64_t target_highest(const struct target *t);
int64_t target_lowest(const struct target *t);

/* Returns TOPIC-PARTITION, in the query's memory. */
const char *target_name(struct query *q, const struct target *t);
/* Makes the confirmation of a held write fail if one of these topics has been replaced. Unless a target is a guess, it
 * also replaces the write's text with numeric offsets, so that `latest` cannot mean a later offset by then. */
void targets_pin(const struct admin *a, const target_list *targets);
/* Returns a text such as "T-0 5 -> 20, T-1 ... and 7 more partitions". If there are too many partitions, it names those
 * that move forward furthest. The old offset is the partition's start with `from_start`, or else the committed one. */
const char *targets_describe(struct query *q, const target_list *targets, bool from_start);
