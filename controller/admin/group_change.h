#pragma once
/* What setting a group's offsets and deleting a group share. */
#include "controller/admin/targets.h"
#include "controller/admin/writer.h"

struct group_change {
    struct query *query;
    const char *name; /* of the group's directory */
    struct group *group;
    const char *directory; /* relative to the mount's root */
    target_list targets;
};

/* Reads the group anew. False: the plan is a refusal, as for a group with members. */
bool group_change_begin(struct group_change *c, struct plan *plan);
/* The plan's transaction stores the group with this file name, which so far only the mount may know. */
void group_change_stores(const struct admin *a, const char *name, struct plan *plan);
/* How many messages the group can miss through the targets, in words. NULL: none. */
const char *group_change_skips(const struct group_change *c);
/* How many it reads a second time, likewise. */
const char *group_change_rereads(const struct group_change *c);
/* Adds the steps that restore the targets that the record names, or all if it names none. */
void group_change_undo(const struct group_change *c, struct plan *plan);

/* For writer_results(). */
#define ACTIVE_GROUP_ADVICE "the group has members: stop its consumers first"
