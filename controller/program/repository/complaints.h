#pragma once
/* Collects errors and warnings, so that the user learns of all faults at once. Pure. */
#include <glib.h>

/* This ends the subject of a file that is reached through a symbolic link. A pull request can link to a secret, so a
 * message about such a subject has only the fixed text of its format, and the line number that it begins with. */
#define THROUGH_A_LINK " (through a link)"

/* A zeroed struct has no complaints. */
struct complaints {
    GHashTable *by_cause;
    GQueue all;
    guint errors;
};

/* The first adds an error, and the second a warning. `subject` names a file or topic, and may be NULL. Subjects with
 * the same message share one line. */
void complain(struct complaints *c, const char *subject, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
void complaints_warn(struct complaints *c, const char *subject, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* Removes the complaints, and returns them as lines (char *). It does not reset `errors`. */
GPtrArray *complaints_take(struct complaints *c);
void complaints_clear(struct complaints *c);
