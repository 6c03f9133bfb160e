#pragma once
/* Positions as numbers, one for each partition, checked against the partitions' ends. These functions block. */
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
    int64_t committed; /* by the group; UNKNOWN: nothing */
    const char *committed_metadata;
    bool unchanged;
    bool uncounted; /* as in struct topic_info: no range is checked */
    bool stalled;   /* as in struct partition_info; set only for the review of a group */
    bool is_guess;  /* as in struct partition_info; such a target is never `unchanged` */
};
typedef WIRE_ARRAY(struct target) target_list;

/* Sets `ret`, sorted. Of several positions for one partition the last counts. With a group, an offset below the start
 * is an error. False: the plan is a refusal. */
bool targets_resolve(const struct admin *a, const position_list *positions, const struct group *group, target_list *ret,
        struct plan *plan);
/* The leaders' start offsets now, in `start`. They stay where they cannot be read. */
void targets_reread_starts(struct query *q, target_list *targets);

/* Those of the topic that `first` begins. */
target_list targets_of_topic(const target_list *all, const struct target *first);
#define FOREACH_TOPIC_OF(of_topic, all)                                                                                \
    for (target_list of_topic = targets_of_topic((all), (all)->items); (of_topic).n > 0;                               \
            (of_topic) = targets_of_topic((all), (of_topic).items + (of_topic).n))

/* The highest and the lowest offset that the position can stand for, so that a clone never counts too few messages. */
int64_t target_highest(const struct target *t);
int64_t target_lowest(const struct target *t);

/* TOPIC-PARTITION, in the query's memory. */
const char *target_name(struct query *q, const struct target *t);
/* Binds a held write to the topics and to these numbers, which replace its text unless one is a guess. */
void targets_pin(const struct admin *a, const target_list *targets);
/* "T-0 5 -> 20, T-1 ... and 7 more partitions". Those that pass the most messages are named. `from_start`: instead of
 * the committed offset. */
const char *targets_describe(struct query *q, const target_list *targets, bool from_start);
