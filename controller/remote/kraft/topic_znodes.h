#pragma once
/* The partitions of a KRaft topic as znodes, and read from there again. Pure. */
#include "controller/remote/kraft/topics.h"

/* /brokers/topics/T */
struct bytes *topic_assignment_data(const struct topic_image *topic, const GArray *partitions);
/* /kraft/topics/T: what ZooKeeper never had of its partitions */
struct bytes *topic_extra_data(const GArray *partitions);
/* /brokers/topics/T/partitions/P/state; its version is the partition's epoch */
struct bytes *partition_state_data(const struct partition_image *p);

/* An empty list of struct partition_image. */
GArray *partitions_new(void);
/* What those znodes say. */
GArray *partitions_read(struct mirror *m, const char *topic);
