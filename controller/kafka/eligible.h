#pragma once
/* The replicas that KRaft may elect when a partition's ISR is empty, as /kraft/topics lists them. */
#include "controller/kafka/znodes.h"
#include "fs/tree/mirror.h"

enum eligibility { ELIGIBLE_NONE, ELIGIBLE_SOME, ELIGIBLE_UNKNOWN };

/* The last known leader counts too. */
enum eligibility eligible_leaders(struct mirror *tree, const char *topic, int32_t partition);
