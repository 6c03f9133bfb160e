#pragma once
/*
 * Finds out whether a topic that does not set unclean.leader.election.enable can have an unclean election.
 *
 * The active controller applies its own value, whatever the topic's brokers show. Any KRaft voter can become active,
 * and in ZooKeeper mode any broker, so `true` on one of them counts. The functions that take a query block.
 */
#include "controller/admin/readers/query.h"
#include "fs/tree/policy.h"

#define UNCLEAN "unclean.leader.election.enable"

struct unclean_default {
    bool read;     /* unclean_default_read() has filled it in */
    bool on;       /* a node that can become the controller has `true` */
    char *unknown; /* why the value of such a node could not be read, or NULL */
};

void unclean_default_read(struct query *q, struct unclean_default *ret);
void unclean_default_clear(struct unclean_default *d);
/* Gives a warning if the write passes only on the assumption that the unknown values are `false`. */
void unclean_default_warn(const struct unclean_default *d, struct plan *plan);
/* Returns the running brokers (int32_t) that can become the controller, or all if that is unknown. */
GArray *unclean_deciding_brokers(struct query *q);
