#pragma once
/* Code shared by the operations that set a group's offsets and that delete a group. */
#include "controller/admin/targets.h"
#include "controller/admin/writer.h"

struct group_change {
    struct query *query;
    const char *name; /* the name of the group's directory */
    struct group *group;
    const char *directory; /* relative to the mount's root */
    target_list targets;
};

/* Reads the group's current state. `positions` are the offsets to write, or NULL if the group is to be deleted. Returns
 * false if it has refused the plan, for example because the group's members do not allow the change. */
bool group_change_begin(struct group_change *c, const position_list *positions, struct plan *plan);
/* Call this when the plan's transaction stores the group whose directory is `name`. If the group has existed only in
 * the mount so far, the mount drops its own entry after the commit. */
void group_change_stores(const struct admin *a, const char *name, struct plan *plan);
/* Returns a phrase that says how many messages the change can make the group skip, or NULL if it skips none. */
const char *group_change_skips(const struct group_change *c);
/* Returns a phrase that says how many messages the group would read again, or NULL if there are none. */
const char *group_change_rereads(const struct group_change *c);
/* Adds the commands that restore the old offsets to `.state/undo`: for the partitions in `plan->record->done`, or for
 * all targets if that set is empty. */
void group_change_undo(const struct group_change *c, struct plan *plan);

#define ACTIVE_GROUP_ADVICE "the group has members: stop its consumers first"
