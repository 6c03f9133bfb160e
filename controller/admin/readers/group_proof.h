#pragma once
/*
 * Shows that the brokers' lists of groups are complete.
 *
 * ListGroups omits, without an error, the groups that ACLs hide, and those of a partition of __consumer_offsets that no
 * coordinator has. Metadata cannot rule out the second: a broker updates it before it tells its coordinator.
 *
 * So each ListGroups stands between two probes on the same connection. A probe is a DescribeGroups request with made-up
 * group ids, one for each partition that the broker is expected to lead. The lists are complete if every id is covered:
 * some broker has answered both probes as its loaded coordinator. With this proof, a broker that does not respond has
 * no groups.
 *
 * A coordinator that is loaded can still hide the latest commits, so a barrier (group_barrier.h) precedes the list.
 *
 * A user who may not describe these ids gets a weaker check. The list is compared with one that was made just before,
 * and the groups that it has lost are probed by their own ids. If the number of partitions is unknown, both checks are
 * made, and the probes assume Kafka's default.
 */
#include "controller/admin/readers/group_barrier.h"
#include "controller/admin/readers/offsets_topic.h"

struct broker_listing {
    Request *metadata, *list;
    Request *before, *after; /* the probes; NULL if there was nothing to probe */
    struct barrier barrier;
};

/* What can help after a try has failed. */
enum proof_retry {
    RETRY_AFTER_PAUSE,
    RETRY_AT_ONCE, /* the next try sends other requests */
    RETRY_NEVER,   /* the coordinator has already been waited for */
};

/* The state of the proof, which lasts for all tries of one listing. Its arrays are in the query's memory. */
struct group_proof {
    int32_t partitions;       /* the number of partitions of the offsets topic, as far as is known */
    partition_leaders routes; /* the broker to probe for each partition; if empty, all brokers are probed */
    bool has_located;         /* locate_coordinators() has run */
    bool has_topic;           /* the tree or earlier probes have shown that the topic exists */
    bool topic_is_denied;     /* the user may not describe the topic; brokers log each denial, so no try names it */
    bool denied;              /* the user may not describe the probes' ids, so none is sent */
    bool compared;            /* an earlier try has run the weaker check */
    group_ids lost;           /* the groups that the weaker check has found missing from the list */

    /* These describe the last try. */
    group_ids probed; /* the made-up ids, one for each partition */
    WIRE_ARRAY(struct broker_listing) brokers;
    struct failure unreachable; /* the failure of the first broker that is left out of `brokers` */
    Request *cluster;
    enum proof_retry retry;
};

struct group_proof group_proof_begin(struct query *q);
/* Sends the requests of one try to all brokers, and waits for their lists. */
void group_proof_send(struct query *q, struct group_proof *p);
/* Fails the query unless `groups`, the sorted union of the lists, is complete. */
void group_proof_check(struct query *q, struct group_proof *p, const group_list *groups);
