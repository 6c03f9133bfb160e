#pragma once
/* `.state/undo`: the undo steps of this mount's changes, newest first. Kept in memory. Any thread. */
#include "fs/tree/mirror.h"

struct undo_script;

/* Beyond `max_bytes` the oldest steps are dropped, and the script says so. */
struct undo_script *undo_script_new(size_t max_bytes);
void undo_script_free(struct undo_script *s); /* accepts NULL */
void undo_script_add(struct undo_script *s, const char *steps);
char *undo_script_text(struct undo_script *s, struct mirror *m);
