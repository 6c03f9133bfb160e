#pragma once
/*
 * Which names and values are possible for a path, by its row in paths.c. Pure functions of path and value, any thread.
 */
#include "controller/mount/namespace/paths.h"

/* A file that begins with its first value. As a directory it would stand in the way of that. */
bool schema_needs_value(const char *path);

/* Does the cluster make and write this node by itself? It makes none of an impossible name. */
bool schema_is_kept(const struct path_row *row, const char *path);
/* For a path that means nothing to Kafka, returns the one that it misses by a final s or by a dash, or NULL. The caller
 * frees it. */
char *schema_meant_path(const char *path);

/* May a node have this name? 0, or EINVAL with the reason (a topic name, a partition number, a notification). */
int schema_check_name(const char *path, char **ret_why);
/* Why a node that has a format, or its `data` (of a directory), cannot be made empty, and what to do instead. To be
 * freed. */
char *schema_why_needed(const char *path, bool data);
/* The field in which --save keeps the full path of a quota or ACL file whose name is shortened. */
#define PATH_FIELD "path"
/* Returns the first member of `doc` that a write to `path` would not carry out, with a reason, or else NULL. A member
 * that `stored` has with the same value asks for nothing, so it is allowed. `stored` may be NULL. */
const cJSON *schema_find_unsupported(const char *path, const cJSON *doc, const struct bytes *stored, char **ret_why);
/* Is `value` possible for `path` by itself, in the format of the path? 0 with the bytes to be stored (one new
 * reference): JSON as written and numbers without the final newline, all else as it is. Or EINVAL or EFBIG with a
 * reason. `ret_doc` (may be NULL): the parsed document of FORMAT_JSON, to be freed. FORMAT_CONFIG: see config_text.h.
 */
int schema_check_value(const struct dialect *d, const char *path, const struct bytes *value, struct bytes **ret_stored,
        cJSON **ret_doc, char **ret_why);
