#pragma once
/*
 * Undoes the removals of a process whose replacement has failed (RULING_RESTORE). The failed edit waits while each file
 * gets its old value back through an edit of its own, and then its reason tells what was restored.
 *
 * No list of the programs that remove a file before they write it would be complete. So the mount remembers each
 * process's removals (history.h), and restores them whenever it refuses that process's write.
 */
#include "fs/fuse/edit.h"

/* Returns the path of the next file to restore for this edit, or NULL. With `only_target`, no other file than the
 * written one is returned. */
const char *restoration_next(struct edit *e, bool only_target, struct removed_file *ret);
/* Notes how the edit for that file has ended. */
void restoration_note(struct edit *e, const struct edit *done);
/* Returns the sentences that go before the reason of the failure, to be freed, or NULL. */
char *restoration_summary(const struct edit *e);
