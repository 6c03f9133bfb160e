#pragma once
/* Reading from live brokers: the stages of live_reader (inventory.h), and further checks that callers use directly. */
#include "controller/admin/readers/hidden_topics.h"

/* ---- live_topics.c ---- */
bool live_topics(struct query *q, struct inventory *v, const topic_names *names);
/* Asks a second broker for the topics, because a broker's metadata cache can lag. For each partition it keeps the state
 * with the higher leader epoch or, if the epochs are equal, with the smaller ISR. */
void live_second_opinion(struct query *q, struct inventory *v);
/* Adds the named topics as `broker` describes them, except those that it says do not exist. */
void live_add_topics(struct query *q, struct inventory *v, int32_t broker, const topic_names *names);
/* Removes each of the named topics that some responding broker does not know. */
void live_drop_unknown_topics(struct query *q, struct inventory *v, const topic_names *names);

/* ---- live_logs.c ---- */
void live_logs(struct query *q, struct inventory *v);
/* The two halves of live_logs(), so that the caller can send other requests before it waits. */
GPtrArray *live_logs_send(struct query *q, struct inventory *v);
void live_logs_read(struct query *q, struct inventory *v, const GPtrArray *requests);

/* ---- live_partitions.c ---- */
/* `requests` maps each broker to one request. The first function creates that at its first use. The second sends them
 * all, and adds them to `sent`. */
Request *live_request_for(GHashTable *requests, int32_t broker, const struct wire_message *message, int min_version);
void live_send_all(struct query *q, GHashTable *requests, bool large, GPtrArray *sent);
void live_offsets(struct query *q, struct inventory *v, unsigned which);
/* Sets `stalled` for each partition whose high watermark is, or may be, stuck. It works on a hosted cluster too. Call
 * it after `offsets`. It does not fail the query. */
void live_find_stalled(struct query *q, struct inventory *v);
/* Sets `moving` and `adding` as the controller has them now. If it cannot, it fails the query and returns false. */
bool live_moves(struct query *q, struct inventory *v);
/* Its two halves, so that the caller can send other requests before it waits. */
Request *live_moves_send(struct query *q, const struct inventory *v);
bool live_moves_read(struct query *q, struct inventory *v, Request *r);

/* ---- quorum.c ---- */
/* Returns the KRaft quorum, with its voters and observers sorted by id. If it cannot, it fails the query and returns
 * NULL. */
const struct DescribeQuorumResponse_PartitionData *quorum_describe(struct query *q);
/* Its two halves, for a caller that already knows a broker which responds. */
Request *quorum_send(struct query *q, int32_t broker);
const struct DescribeQuorumResponse_PartitionData *quorum_read(struct query *q, Request *r);
/* Returns whether the voter's last fetch is too long before `now_ms`, which is on the leader's clock. */
bool quorum_voter_is_absent(const struct DescribeQuorumResponse_ReplicaState *voter, int64_t now_ms);
/* Returns NULL if the node is not a voter. */
const struct DescribeQuorumResponse_ReplicaState *quorum_find_voter(
        const struct DescribeQuorumResponse_PartitionData *quorum, int32_t id);
/* Calls of quorum_check_without() share this, so that a query waits only once for the voters to fetch. Zero it before
 * the first call. */
struct quorum_watch {
    const struct DescribeQuorumResponse_PartitionData *latest;
    struct failure failure; /* why `latest` is NULL */
    int64_t began_ms;       /* on the leader's clock */
    int64_t deadline_ms;
};
/* Fails the query unless a majority of the voters would still respond without `broker`. Call it after `logs`. */
void quorum_check_without(struct query *q, struct quorum_watch *w, const struct inventory *v, int32_t broker);

/* ---- groups. Reading sends no FindCoordinator, because that creates __consumer_offsets. ---- */
/* group_lookup.c: sets `groups` to the group with this file name, if a coordinator describes it. Otherwise it returns
 * false, which does not prove that the group is absent, and does not fail the query. */
bool live_find_group(struct query *q, const char *name, group_list *groups);
/* group_list.c */
void live_list_groups(struct query *q, const char *wanted, group_list *groups);
/* Records a group that was found by its name, so that the next two functions treat it as listed. Also removes it from
 * `new_groups`. */
void live_remember_group(const struct query *q, const struct group *group);
/* Sets `groups` to the group with this file name, if it was listed within the last two seconds. Its coordinator may
 * have changed since. */
bool live_recall_group(struct query *q, const char *name, group_list *groups);
/* Returns whether the group was listed within the last second, and in the query's epoch. */
bool live_has_just_listed(struct query *q, const char *name);
/* Splits the groups into batches (struct group*) of one type and one coordinator, and sends the request that `make`
 * builds for each batch. Returns the requests. */
GPtrArray *live_send_batches(
        struct query *q, const group_list *groups, Request *(*make)(struct query *q, const GPtrArray *batch));
/* group_members.c: fails the query for a group that no longer exists. */
void live_describe_groups(struct query *q, group_list *groups, bool offsets);
/* Asks the coordinator whether the id is a consumer, share or streams group. Returns GROUP_UNKNOWN if it is none of
 * them. */
enum group_type live_find_other_type(struct query *q, int32_t coordinator, const char *id);
/* group_offsets.c: requests the committed offsets. A group that no longer exists seems to have none. */
GPtrArray *group_offsets_send(struct query *q, const group_list *groups);
/* Reads the responses to those requests. Returns false if it had to send further requests, as it must before Kafka
 * 3.0. */
bool group_offsets_read(struct query *q, const group_list *groups, GPtrArray *requests);
/* Finds the coordinator of a group that is about to be created, and fetches the group's offsets there. On failure,
 * fails the query and returns false. */
bool live_find_coordinator(struct query *q, struct group *g);
