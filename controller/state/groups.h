#pragma once
/* Who uses which topic. */
#include "controller/state/inventory.h"

/* All groups, with their members and offsets. False after failing the query. */
bool read_all_groups(struct query *q, group_list *ret);
/* Fails the query if the group may use topics that it does not show. */
void check_topics_known(struct query *q, const struct group *g);
