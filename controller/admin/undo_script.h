#pragma once
/* Builds `.state/undo`, a shell script with the undo steps of this mount's changes, newest first. The steps are kept
 * only in memory. Any thread may call these functions. */
#include "fs/tree/mirror.h"

struct undo_script;

/* Beyond `max_bytes` the oldest steps are dropped, and the script says so. */
struct undo_script *undo_script_new(size_t max_bytes);
void undo_script_free(struct undo_script *s); /* accepts NULL */

enum undo_kind {
    UNDO_OTHER,
    UNDO_MOVES,
    UNDO_THROTTLE,
    /* The throttle or max_moves was set during a move, so the script undoes it after undoing that move. */
    UNDO_LATE_THROTTLE,
};
void undo_script_add(struct undo_script *s, enum undo_kind kind, const char *steps);
/* The combined effect of all recorded writes on the cluster. */
enum cluster_change { CLUSTER_UNCHANGED, CLUSTER_MAY_HAVE_CHANGED, CLUSTER_CHANGED };
void undo_script_note_change(struct undo_script *s, enum cluster_change change);
enum cluster_change undo_script_change(struct undo_script *s);
char *undo_script_text(struct undo_script *s, struct mirror *m);
