#pragma once
/* Splits and parses the lines that are written to files under `.state`. On failure, a parser returns false and sets
 * `*ret_why`, which the caller frees. Pure. */
#include "controller/kafka/wire/codec.h"

#define TIME_EXAMPLE "2026-12-26T08:00:00Z"

/* field_id() returns these for `*`. */
enum { ALL_PARTITIONS = -1, ALL_BROKERS = -1 };

/* A cursor over the fields of a line that no parser has taken yet. */
struct fields {
    const char *const *next;
    guint left;
};
/* Takes the next `n` fields, or returns NULL if there are fewer. */
const char *const *fields_take(struct fields *f, guint n);
/* Drops a comment, which is the rest of the line from the first field that begins with `#`. */
void fields_drop_comment(struct fields *f);

typedef bool line_parser(struct arena *memory, struct fields *f, void *list, char **ret_why);

/* Cuts a line without leading white space into its fields, and passes them to `parse`. Fails if that leaves a field,
 * because the rest could change the meaning, as in "7 days ago" or "5 GB". */
bool line_parse(struct arena *memory, const char *line, line_parser *parse, void *list, char **ret_why);
/* Passes the fields of each line to `parse`, skipping blank lines and comments. An error quotes the bad line. */
bool lines_parse(struct arena *memory, const char *text, line_parser *parse, void *list, char **ret_why);

bool field_topic(struct arena *memory, const char *text, const char **ret, char **ret_why);
/* Parses a number or `*`. `what` names the field in the error, for example "partition number". */
bool field_id(const char *text, const char *what, int32_t *ret, char **ret_why);
/* Returns whether the text begins like a time, with a year and a dash. */
bool field_is_time(const char *text);
/* Parses a time in RFC 3339 format. */
bool field_time(const char *text, int64_t *ret_ms, char **ret_why);
