#pragma once
/* The lines `RULE SUBJECT` of --ignore, in which both fields are shell patterns. The same file can have the lines `RULE
 * PATH` of --check. A path begins with a slash, and a subject never does. Pure. */
#include <glib.h>
#include <stdbool.h>

#define MAX_IGNORE_FILE ((size_t)64 << 20)

/* Returns the patterns, or NULL with a reason if a line is malformed. A line that matches no rule may be meant for a
 * later release, so it only sets `*ret_why`, as a warning. */
GArray *ignore_parse(const char *text, char **ret_why);
/* `subject` is as in the table. */
bool ignore_matches(const GArray *patterns, const char *rule, const char *subject);
/* Returns the line, in plain ASCII, that ignores exactly this. The caller frees it. */
char *ignore_line(const char *rule, const char *subject);
/* Overwrites the lines for these rules with spaces, so that --check skips them and counts the same line numbers. */
void ignore_blank_lines(char *text);
