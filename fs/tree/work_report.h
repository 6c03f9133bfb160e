#pragma once
/*
 * What the cluster has made of a change after its commit. A writer reads its report when the work is done, and so never
 * learns of another writer's failure. A failure reaches the report in one of two ways:
 *
 *   - A transaction carries the report to the brokers, which handle each notification by itself.
 *   - The controller merges its events, so the writer says beforehand what it asks for, such as the move of orders-0.
 *
 * Each reason is a whole sentence for the writer. Any thread may call these functions, and a report may be NULL.
 */

struct work_report;

struct work_report *work_report_new(void);
struct work_report *work_report_ref(struct work_report *r);
void work_report_unref(struct work_report *r);
/* Notes why a part of the work was refused, or that it was done if `why` is NULL. This replaces an earlier note about
 * the same part, because one line of a write can repair what the line before it has broken. */
void work_report_note(struct work_report *r, const char *part, const char *why);
/* Says that the writer asks for work on `name`, a topic, partition or broker, through the znode `path`. */
void work_report_await(struct work_report *r, const char *path, const char *name);
/* Notes in each report that awaits this work why it was dropped. */
void work_report_drop(const char *path, const char *name, const char *why);
/* Returns the reason for one of the refused parts, or NULL. The caller frees it. */
char *work_report_refusal(struct work_report *r);
