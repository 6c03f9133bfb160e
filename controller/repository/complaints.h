#pragma once
/* Collects errors and warnings, so that the user learns of all faults at once. Pure. */
#include <glib.h>

/* A zeroed one is empty. */
struct complaints {
    GHashTable *by_cause;
    GQueue all;
    guint errors;
};

/* Subjects with the same cause share one line. `subject` may be NULL. */
void complain(struct complaints *c, const char *subject, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
void complaints_warn(struct complaints *c, const char *subject, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
/* Removes the lines (char *) and returns them. `errors` goes on counting. */
GPtrArray *complaints_take(struct complaints *c);
void complaints_clear(struct complaints *c);
