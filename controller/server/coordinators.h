#pragma once
/*
 * Which broker answers for a group. The tree decides, so all brokers agree. Network thread.
 *
 * A clone has __consumer_offsets, and there it is the leader of the group's partition, as in Kafka. Without that topic,
 * the broker that has run longest has all groups. So a broker that starts takes none, and a client that does not know
 * of it yet still gets a complete list.
 */
#include "controller/server/call.h"

struct coordinators {
    struct call *call;
    int32_t partitions; /* of __consumer_offsets; 0: there is no such topic */
    int32_t oldest;     /* of the brokers that the client can reach; -1: there is none */
};

struct coordinators coordinators_read(struct call *call);
/* Is the broker that was called the coordinator of this group? */
bool coordinators_is_local(const struct coordinators *c, const char *group);
