#pragma once
/* Groups, and the topics that they use. */
#include "controller/readers/inventory.h"

/* Also those that only this mount knows. If some may be missing, the query fails, and `ret` has the others. */
void list_all_groups(struct query *q, group_list *ret);
/* All groups, with their members and offsets. False after failing the query. */
bool read_all_groups(struct query *q, group_list *ret);
/* The same for a reader who can do without some. False after failing the query: groups may be missing. Otherwise a
 * failure is about groups whose `state` is NULL or, `with_ends`, whose `ends_known` is false. */
bool survey_groups(struct query *q, group_list *ret, bool with_ends);
/* The sum over a group whose ends are known. It fails the query if that would mislead. */
int64_t group_lag(struct query *q, const struct group *g);
/* Fails the query if the group may use topics that it does not show. */
void check_topics_known(struct query *q, const struct group *g);
/* The stricter check before a topic is said to have no group. A group that has offsets in other topics may be
 * rebalancing because it has just subscribed to this one. */
void check_subscriptions_known(struct query *q, const group_list *groups);

/* What is shown may be stale, which needs a warning. An answer of "none" or 0 is `reassuring`, and fails instead. */
void group_require_current(struct query *q, const struct group *g, bool reassuring);

/* ---- one group, by the name of its directory ---- */

void check_group_exists(struct query *q, const char *name);
/* With its members. NULL after failing the query. */
struct group *read_group(struct query *q, const char *name, bool offsets);
/* With its offsets, and the ends of their partitions. If only some ends are unknown, it returns the group and fails the
 * query. */
struct group *read_group_with_ends(struct query *q, const char *name);
/* Makes it exist in this mount, or fails the query. */
void add_new_group(struct query *q, const char *name);
/* Drops what this mount remembers of it. Any thread. */
void forget_group(struct readers *readers, const char *name);
