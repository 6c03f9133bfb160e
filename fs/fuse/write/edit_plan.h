#pragma once
/* The steps of an edit that never hand it to another thread: making its plan, and deciding its outcome. For edit.c. */
#include "fs/fuse/write/edit.h"

/* The path that a line is about. For a rename that is the target, unless the plan refuses the source. */
const char *edit_subject(const struct edit *e);
void edit_log_warnings(const struct edit *e);
/* For an outcome whose reason has been logged already. */
enum edit_state edit_decide_quietly(struct edit *e, int err);
/* Each failure gets one line in `.state/errors`. If `why` is NULL, that has the general words for the errno. */
enum edit_state edit_decide(struct edit *e, int err, const char *why);
void edit_log_failure(struct edit *e);
bool edit_depends_on_node(const struct edit *e);
/* Sets e->shown. */
void edit_read_shown(struct edit *e);
/* Asks the policy, and returns the next state. */
enum edit_state edit_make_plan(struct edit *e);
