#pragma once
/* The stages of live_reader (inventory.h), and what only a live cluster has. */
#include "controller/readers/inventory.h"

/* ---- live_topics.c ---- */
bool live_topics(struct query *q, struct inventory *v, const topic_names *names);
/* A broker's cache can lag. Asks a second one, and keeps the newer state of each partition, or else the worse. */
void live_second_opinion(struct query *q, struct inventory *v);
/* Adds those of the topics that exist, as `broker` describes them. */
void live_add_topics(struct query *q, struct inventory *v, int32_t broker, const topic_names *names);
/* Drops those of the topics that some responding broker does not know. */
void live_drop_unknown_topics(struct query *q, struct inventory *v, const topic_names *names);
/* May this user not describe a topic of an arbitrary name? Then Kafka may omit topics without a word. */
bool live_hides_topics(struct query *q);
/* Fails the query unless it can show that no topic is missing. After `logs`. */
void live_check_complete(struct query *q, const struct inventory *v);

/* ---- live_logs.c ---- */
void live_logs(struct query *q, struct inventory *v);
/* Its two halves, so that other requests can travel with these. */
GPtrArray *live_logs_send(struct query *q, struct inventory *v);
void live_logs_read(struct query *q, struct inventory *v, const GPtrArray *requests);

/* ---- live_partitions.c ---- */
void live_offsets(struct query *q, struct inventory *v, unsigned which);
void live_min_isr(struct query *q, struct inventory *v, int32_t broker);
/* Sets `stalled`, also where that is unknown, and also on a hosted cluster. Call it after `offsets`. It does not fail
 * the query. */
void live_find_stalled(struct query *q, struct inventory *v);
/* Sets `moving` and `adding` as the controller has them now. False after failing the query. */
bool live_moves(struct query *q, struct inventory *v);

/* ---- quorum.c ---- */
/* With its voters and observers sorted. NULL after failing the query. */
const struct DescribeQuorumResponse_PartitionData *quorum_describe(struct query *q);
/* NULL: it is no voter. */
const struct DescribeQuorumResponse_ReplicaState *quorum_find_voter(
        const struct DescribeQuorumResponse_PartitionData *quorum, int32_t id);
/* The checks of one query wait only once for the voters to show themselves. It starts zeroed. */
struct quorum_watch {
    const struct DescribeQuorumResponse_PartitionData *latest;
    struct failure failure; /* why there is none */
    int64_t began_ms;       /* on the leader's clock */
    int64_t deadline_ms;
};
/* Fails the query unless a majority of the voters responds without this broker. After `logs`. */
void quorum_check_without(struct query *q, struct quorum_watch *w, const struct inventory *v, int32_t broker);

/* ---- groups. Reading sends no FindCoordinator, because that creates __consumer_offsets. ---- */
/* group_lookup.c: sets `groups` to the group with this file name, if a coordinator describes it. False does not show
 * that it is absent, and does not fail the query. */
bool live_find_group(struct query *q, const char *name, group_list *groups);
/* group_list.c */
void live_list_groups(struct query *q, const char *wanted, group_list *groups);
/* A group that was found by its name counts as listed for the next two functions, and is no longer new. */
void live_remember_group(const struct query *q, const struct group *group);
/* Sets `groups` to the group with this file name, if a very recent listing had it. Its coordinator may have changed. */
bool live_recall_group(struct query *q, const char *name, group_list *groups);
/* Had a listing within the last second, and in the query's epoch, the group? */
bool live_has_just_listed(struct query *q, const char *name);
/* Sends what `make` returns for each batch (struct group) of one type and one coordinator. Returns the requests. */
GPtrArray *live_send_batches(
        struct query *q, const group_list *groups, Request *(*make)(struct query *q, const GPtrArray *batch));
/* group_members.c: fails for a group that no longer exists. */
void live_describe_groups(struct query *q, group_list *groups, bool offsets);
/* For a group that is not classic. GROUP_UNKNOWN: the coordinator describes none of this id. */
enum group_type live_find_other_type(struct query *q, int32_t coordinator, const char *id);
/* group_offsets.c: a group that no longer exists has none. */
GPtrArray *group_offsets_send(struct query *q, const group_list *groups);
/* False: it has had to send more requests. */
bool group_offsets_read(struct query *q, const group_list *groups, GPtrArray *requests);
/* For a group that is about to be created: finds its coordinator, and fetches its offsets there. False after failing
 * the query. */
bool live_find_coordinator(struct query *q, struct group *g);
