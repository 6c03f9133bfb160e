#pragma once
/* What the line forms under `.state` have in common. Each function returns false with a reason, to be freed. Pure. */
#include "controller/wire/codec.h"

#define TIME_EXAMPLE "2026-12-26T08:00:00Z"

/* What `*` stands for. */
enum { ALL_PARTITIONS = -1, ALL_BROKERS = -1 };

typedef bool line_parser(struct arena *memory, const char *const *fields, guint n, void *list, char **ret_why);

/* Cuts a line without leading white space into its fields, and passes them to `parse`. */
bool line_parse(struct arena *memory, const char *line, line_parser *parse, void *list, char **ret_why);
/* The same for each line but blank ones and comments. The reason quotes the line. */
bool lines_parse(struct arena *memory, const char *text, line_parser *parse, void *list, char **ret_why);

bool field_topic(struct arena *memory, const char *text, const char **ret, char **ret_why);
/* A number or `*`. `what`: its name in the reason, such as "partition number". */
bool field_id(const char *text, const char *what, int32_t *ret, char **ret_why);
/* Does it begin as a time does? */
bool field_is_time(const char *text);
/* RFC 3339. */
bool field_time(const char *text, int64_t *ret_ms, char **ret_why);
