#pragma once
/*
 * The marks in /admin/delete_topics, each of which asks for a topic to be deleted. They act alike in every mount.
 *
 * The controller writes a mark once, before the first replica goes (deletion_client_take_marks()). So a version above 0
 * says that the deletion has begun, to this policy and to every later controller. Only the controller writes marks.
 */
#include <cjson/cJSON.h>
#include "controller/mount/namespace/actions.h"

/* The topic that a mark is for, inside `path`; NULL: it is no mark. */
const char *marked_topic(const char *path);
/* Returns true if it has refused this rename, which may involve no mark. */
bool refuse_mark_rename(const struct actions *a, const struct request *r, struct plan *ret);

/* ---- operations of paths.c ---- */
bool plan_mark(const struct actions *a, const struct request *r, struct plan *ret);
void plan_new_mark(const struct actions *a, const struct request *r, struct plan *ret);
/* A list of topics that is written to `.data` of the directory of marks marks them all, and is not kept. */
bool plan_marks(const struct actions *a, const struct request *r, cJSON *doc, struct bytes *stored, struct plan *ret);
