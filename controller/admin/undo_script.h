#pragma once
/* Builds `.state/undo`, a shell script with the undo steps of this mount's changes, newest first. The steps are kept
 * only in memory. Any thread may call these functions. */
#include "fs/tree/mirror.h"

struct undo_script;

/* Returns an empty script. When its steps exceed `max_bytes`, the oldest are dropped, and the script says so. */
struct undo_script *undo_script_new(size_t max_bytes);
void undo_script_free(struct undo_script *s); /* accepts NULL */

enum undo_kind {
    UNDO_OTHER,
    UNDO_MOVES,
    UNDO_THROTTLE,
    /* The throttle or max_moves was set during a move, so the script undoes it after undoing that move. */
    UNDO_LATE_THROTTLE,
};

/* One write of a config file. The script keeps this for the latest write of each file, so that the next write of the
 * same key can replace its step. The script then restores the first value directly, and skips those in between. */
struct config_write {
    char *path;
    char *result;      /* a digest of the topic's id and the file's keys after the write */
    GHashTable *steps; /* key -> struct key_step, for the keys that may be merged */
};
struct key_step {
    char *first;    /* the value that the step restores, or NULL if it removes the key */
    char *lines;    /* the step, as it stands in the script */
    bool is_merged; /* the step replaces the one for this key from the file's previous write */
};
struct config_write *config_write_new(const char *path, const char *result);
void config_write_free(struct config_write *w); /* accepts NULL */
/* Stores a copy of `step` under `key`. */
void config_write_add(struct config_write *w, const char *key, const struct key_step *step);

/* Adds the undo steps of one change, and takes ownership of `write`. `write` is NULL unless the steps undo a config
 * write that is known to have been applied. */
void undo_script_add(struct undo_script *s, enum undo_kind kind, const char *steps, struct config_write *write);
/* Looks for a step for `key` in the latest write of this config, whose `result` must equal `state`. With `of_all`, no
 * other config may have been written since. Returns whether it has found the step, and then sets `*ret_first` to a copy
 * of the value that the step restores. */
bool undo_script_find_step(
        struct undo_script *s, const char *path, const char *key, const char *state, bool of_all, char **ret_first);
/* Prevents merging a later write with the latest write of this config, whose steps stay in the script. */
void undo_script_forget_config(struct undo_script *s, const char *path);
/* Returns whether the script has a step that is more than a comment. */
bool undo_script_has_commands(struct undo_script *s);
/* Returns whether some step contains this text. */
bool undo_script_mentions(struct undo_script *s, const char *text);
/* The combined effect of all recorded writes on the cluster. */
enum cluster_change { CLUSTER_UNCHANGED, CLUSTER_MAY_HAVE_CHANGED, CLUSTER_CHANGED };
void undo_script_note_change(struct undo_script *s, enum cluster_change change);
enum cluster_change undo_script_change(struct undo_script *s);
/* The summary has a line for each change of the cluster, oldest first. This takes ownership of `line`. */
void undo_script_add_to_summary(struct undo_script *s, char *line);
/* Returns the first 20 lines (char *) of the summary, and then one that counts the others. */
GPtrArray *undo_script_summary(struct undo_script *s);
/* Returns the script. It runs `last_step`, which may be NULL, if all its other steps have succeeded. */
struct bytes *undo_script_text(struct undo_script *s, struct mirror *m, const char *last_step);
