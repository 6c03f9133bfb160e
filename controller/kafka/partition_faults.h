#pragma once
/* The one definition of what can be wrong with a partition. The lists in `.state/partitions`, the metrics,
 * `safe_to_stop` and the rules of health/ all select from these bits. Pure. */
#include <stdbool.h>
#include <stdint.h>

/* They mean what the options of `kafka-topics.sh --describe` mean, so a partition can have several. */
enum partition_fault {
    FAULT_UNAVAILABLE = 1 << 0,
    FAULT_UNDER_REPLICATED = 1 << 1,
    FAULT_UNDER_MIN_ISR = 1 << 2,
    FAULT_AT_MIN_ISR = 1 << 3,
};

struct replica_counts {
    bool has_leader;
    int32_t in_sync;
    int32_t replication_factor; /* without the replicas that a move is adding */
    int32_t min_isr;            /* negative if it is unknown */
};

static inline unsigned faults_of(struct replica_counts n)
{
    unsigned faults = 0;
    if (!n.has_leader)
        faults |= FAULT_UNAVAILABLE;
    if (n.in_sync < n.replication_factor)
        faults |= FAULT_UNDER_REPLICATED;
    if (!n.has_leader || n.in_sync < n.min_isr)
        faults |= FAULT_UNDER_MIN_ISR;
    if (n.in_sync == n.min_isr)
        faults |= FAULT_AT_MIN_ISR;
    return faults;
}
