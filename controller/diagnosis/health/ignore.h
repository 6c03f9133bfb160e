#pragma once
/* The lines `RULE SUBJECT [LIMIT]` of --ignore, whose first two fields are shell patterns. The same file can have the
 * lines `RULE PATH` of --check. A path begins with a slash, and a subject never does. Pure. */
#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

#define MAX_IGNORE_FILE ((size_t)64 << 20)

typedef struct ignore_list IgnoreList;

/* What all lines that match a rule and a subject allow together. It is all zero if none matches. */
struct ignore_limits {
    bool is_unlimited;
    int64_t age_ms, offsets;
};

/* Returns the lines, or NULL with a reason if one is malformed. A line that matches no rule may be meant for a later
 * release, so it only sets `*ret_why`, as a warning. */
IgnoreList *ignore_parse(const char *text, char **ret_why);
void ignore_free(IgnoreList *list);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(IgnoreList, ignore_free)

/* `subject` is as in the table. */
struct ignore_limits ignore_find(const IgnoreList *list, const char *rule, const char *subject);
/* Returns the line, in plain ASCII, that ignores exactly this. The caller frees it. */
char *ignore_line(const char *rule, const char *subject);
/* Reads the file for --check. Each key of `findings` is `RULE PATH`, and its value becomes true if a line names it.
 * Returns false with a reason if a line is wrong. A line that names no finding only sets `*ret_why`, as a warning. */
bool ignore_mark_findings(const char *text, GHashTable *findings, char **ret_why);
