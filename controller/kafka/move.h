#pragma once
/* One partition of a reassignment that has been checked against the tree. */
#include "controller/kafka/znodes.h"
#include "fs/tree/zstat.h"

struct move {
    const char *topic;
    int32_t partition;
    struct broker_ids *target; /* for a cancellation: the replicas before the move */
    bool cancels;
    bool in_progress;  /* the partition is moving already */
    bool unregistered; /* it adds a replica on a broker that is not registered */
    struct zstat seen; /* of the topic */
};
