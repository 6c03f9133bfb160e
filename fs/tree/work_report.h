#pragma once
/*
 * What the cluster has made of a change after its commit. A writer reads its report when the work is done, and so never
 * learns of another writer's failure. A failure reaches the report in one of three ways:
 *
 *   - A transaction carries the report to the brokers, which handle each notification by itself.
 *   - The controller merges its events, so the writer says beforehand what it asks for, such as the move of orders-0.
 *   - The writer cannot know which disks it needs, so each broker says so when the work reaches it.
 *
 * Each reason is a whole sentence for the writer. Any thread may call these functions, and a report may be NULL.
 */
#include "fs/base/settle.h"

struct work_report;

/* `gen` is the generation of the writer's change. */
struct work_report *work_report_new(gen_t gen);
struct work_report *work_report_ref(struct work_report *r);
void work_report_unref(struct work_report *r);
/* Notes why a part of the work was refused, or that it was done if `why` is NULL. This replaces an earlier note about
 * the same part, because one line of a write can repair what the line before it has broken. */
void work_report_note(struct work_report *r, const char *part, const char *why);
/* Says that the writer asks for work on `name`, a topic, partition or broker, through the znode `path`. */
void work_report_await(struct work_report *r, const char *path, const char *name);
/* The same for each writer that may have caused work of generation `gen`. Work with several causes takes the oldest
 * one's generation, so these are the present writers of that generation and of later ones. */
void work_report_await_for(gen_t gen, const char *path, const char *name);
/* Notes in each report that awaits this work why it is not done. `err` is a positive errno. */
void work_report_fail(int err, const char *path, const char *name, const char *why);
/* The same with EINVAL, for work that was refused. */
void work_report_drop(const char *path, const char *name, const char *why);
/* Returns the reason for one of the parts that were not done, and its errno, or NULL. The caller frees it. */
char *work_report_refusal(struct work_report *r, int *ret_err);
