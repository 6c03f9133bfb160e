#pragma once
/*
 * What the cluster has made of a change after its commit. A writer that wants to know gives one to each of its
 * transactions, and reads it when their work is done. So it never learns of another writer's failure.
 *
 * All functions may be called by any thread, and accept NULL.
 */

struct work_report;

struct work_report *work_report_new(void);
struct work_report *work_report_ref(struct work_report *r);
void work_report_unref(struct work_report *r);
/* Notes why a part of the work was refused, or that it was done if `why` is NULL. This replaces an earlier note about
 * the same part, because one line of a write can repair what the line before it has broken. */
void work_report_note(struct work_report *r, const char *part, const char *why);
/* Returns the reason for one of the refused parts, or NULL. The caller frees it. */
char *work_report_refusal(struct work_report *r);
