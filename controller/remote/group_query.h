#pragma once
/*
 * The stages of a query about groups. Each takes one or more rounds, and calls `done` even if it fails.
 *
 * A group's coordinator is the broker that lists it. FindCoordinator is never sent: it creates __consumer_offsets.
 */
#include "controller/remote/group.h"
#include "controller/remote/query.h"

struct group_query {
    struct query query;              /* first */
    WIRE_ARRAY(struct group) groups; /* sorted by id */
    query_step *done;                /* of the current stage */
};

/* group_list.c */
/* Sets `groups`. If some may be missing, the query fails, and `groups` has the others. */
void groups_list(struct group_query *g, query_step *done);
/* Sets `groups` to the group with this file name, if a very recent listing had it. */
bool groups_recall(struct group_query *g, const char *name);
struct group *groups_find(const struct group_query *g, const char *id);
/* Calls `add` with batches (struct group) of one type and one coordinator. */
void groups_in_batches(struct group_query *g, void (*add)(struct query *q, const GPtrArray *batch));

/* group_members.c: sets the state and the members. Fails for a group that no longer exists. */
void groups_describe(struct group_query *g, query_step *done);
/* group_offsets.c: sets the committed offsets. A group that no longer exists has none. */
void groups_fetch_offsets(struct group_query *g, query_step *done);
/* group_lag.c: sets the end offsets of the first group. */
void groups_fetch_end_offsets(struct group_query *g, query_step *done);
