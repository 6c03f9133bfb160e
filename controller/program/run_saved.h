#pragma once
/* The files that --run leaves in the user's state directory. Their names are PREFIX-TIME-SOURCE-RANDOM and a suffix. */

struct saved_kind {
    const char *what; /* This is for an error message. With NULL, a failure is silent. */
    const char *prefix, *suffix;
};

/* Returns the path of a new file that only the user can read, or NULL after saying why. */
char *run_save(const char *source, const struct saved_kind *kind, const char *text);
/* Returns the path of the newest such file of the source that is at most `days` old, or NULL. */
char *run_find_saved(const char *source, const struct saved_kind *kind, int days);
