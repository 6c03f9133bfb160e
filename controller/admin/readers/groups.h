#pragma once
/* Reads groups with their members, offsets and lag, from live or from hosted brokers. */
#include "controller/admin/readers/inventory.h"

/* Lists all groups, including those that mkdir has made and only this mount knows. If some may be missing, it fails the
 * query, and `ret` has those that were found. */
void list_all_groups(struct query *q, group_list *ret);
/* Reads all groups that the cluster lists, with their members and offsets. If it cannot, it fails the query and returns
 * false. */
bool read_all_groups(struct query *q, group_list *ret);
/* Reads all groups for a caller that can accept gaps, such as a table. `with_ends` adds their offsets and the
 * partitions' end offsets. If groups may be missing, it fails the query and returns false. It can also return true with
 * a failed query: the failure is then about the groups whose `state` is NULL or, with `with_ends`, whose `ends_known`
 * is false. */
bool survey_groups(struct query *q, group_list *ret, bool with_ends);
/* Works as survey_groups() with ends, but goes on with the groups of an incomplete list, and returns why it is
 * incomplete. It does not look for hidden topics. `known` may have the leaders of a live cluster's partitions, which
 * saves a request, or is NULL. */
struct failure read_visible_groups(struct query *q, const struct inventory *known, group_list *ret);
/* Adds the end offsets to groups that have their commits. `known` is as above. */
void read_group_ends(struct query *q, const group_list *groups, const struct inventory *known);
/* A broker that has just started may not know a topic that exists, so this consults the tree too. */
bool topic_is_deleted(const struct query *q, const struct topic_info *t);
/* Returns the total lag of a group whose end offsets are known. It fails the query if the total would mislead, for
 * example if it is 0 although a partition with messages has no committed offset. */
int64_t group_lag(struct query *q, const struct group *g);
/* Fails the query if the group may use topics that it does not show. */
void check_topics_known(struct query *q, const struct group *g);
/* A stricter check, for use before reporting that no group reads a topic. It fails the query for any group that is
 * rebalancing, because that group may have just subscribed to the topic. */
void check_subscriptions_known(struct query *q, const group_list *groups);

/* Warns if the group's coordinator may be stale (group_barrier.h). If the answer is `reassuring`, such as "no members"
 * or a lag of 0, it fails the query instead. */
void group_require_current(struct query *q, const struct group *g, bool reassuring);

/* ---- one group, by the name of its directory ---- */

void check_group_exists(struct query *q, const char *name);
/* Reads the group with its members and, if `offsets` is set, its offsets. If it cannot, it fails the query and returns
 * NULL. */
struct group *read_group(struct query *q, const char *name, bool offsets);
/* Also reads the end offsets of the group's partitions. If only some of those are unknown, it fails the query but still
 * returns the group. */
struct group *read_group_with_ends(struct query *q, const char *name);
/* For mkdir: creates a group that only this mount knows. Fails the query if the group exists, or may exist. */
void add_new_group(struct query *q, const char *name);
/* Removes the group from the mount's cache and from its new groups. Any thread may call this. */
void forget_group(struct readers *readers, const char *name);
