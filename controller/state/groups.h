#pragma once
/* Groups, and the topics that they use. */
#include "controller/state/inventory.h"

/* All groups, with their members and offsets. False after failing the query. */
bool read_all_groups(struct query *q, group_list *ret);
/* Fails the query if the group may use topics that it does not show. */
void check_topics_known(struct query *q, const struct group *g);
/* The stricter check before a topic is said to have no group. A group that has offsets in other topics may be
 * rebalancing because it has just subscribed to this one. */
void check_subscriptions_known(struct query *q, const group_list *groups);

/* ---- the group of the path ---- */

/* With its members. NULL after failing the query. */
struct group *read_own_group(struct query *q, bool offsets);
/* Makes it exist in this mount, or fails the query. */
void add_new_group(struct query *q);
/* Drops what this mount remembers of it. */
void forget_group(struct query *q);
