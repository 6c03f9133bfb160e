#pragma once
/* The files that --run leaves in the user's state directory. Their names are PREFIX-TIME-SOURCE-RANDOM and a suffix. */

struct saved_kind {
    const char *what; /* what an error message calls the file; NULL makes a failure silent */
    const char *prefix, *suffix;
};

/* Saves `text` in a new file that only the user can read. Returns its path, or NULL after printing why. */
char *run_save(const char *source, const struct saved_kind *kind, const char *text);
/* Returns the path of the newest saved file of this source and kind that is at most `days` old, or NULL. */
char *run_find_saved(const char *source, const struct saved_kind *kind, int days);
