#pragma once
/*
 * What every path of Kafka's tree looks like (kafka.zk.ZkData): directory or file, format, sequential children,
 * secrets, and which values are possible. Pure functions of path and value, any thread.
 */
#include <cjson/cJSON.h>
#include "controller/kafka/dialect.h"
#include "fs/tree/policy.h"

/* For struct policy; `unused` is its ctx. */
enum node_format kafka_format(void *unused, const char *path);
bool kafka_created_empty(void *unused, const char *path);
bool kafka_is_request(void *unused, const char *path);
bool kafka_kept(void *unused, const char *path, bool data);
const char *kafka_sequential_prefix(void *unused, const char *parent);
bool kafka_sensitive(void *unused, const char *path);

/* The persistent roots with what is above them, `controller_epoch`, `cluster/id`, and ZooKeeper's own nodes: not to be
 * written or removed. */
bool schema_protected(const char *path);
/* Implements `stays` of struct policy. A topic's `.data`, its assignment, is removed only with the topic's
 * directory. */
bool schema_stays(const char *path, bool data);
/* Of those, what Kafka makes with null data: it may be made again, by mkdir. */
bool schema_is_root(const char *path);

/* A file that begins with its first value. As a directory it would stand in the way of that. */
bool schema_needs_value(const char *path);

/* The names of all nodes in the root that have a meaning, ended by NULL. */
const char *const *schema_roots(void);
/* Is it the root, one of those nodes, or below one? */
bool schema_is_kafkas(const char *path);
/* For a path that means nothing to Kafka, returns the one that it misses by a final s or by a dash, or NULL. The caller
 * frees it. */
char *schema_meant_path(const char *path);

/* May a node have this name? 0, or EINVAL with the reason (a topic name, a partition number, a notification). */
int schema_check_name(const char *path, char **ret_why);
/* Why a node that has a format, or its `data` (of a directory), cannot be made empty, and what to do instead. To be
 * freed. */
char *schema_why_needed(const char *path, bool data);
/* Is `value` possible for `path` by itself, in the format of the path? 0 with the bytes to be stored (one new
 * reference): JSON as written and numbers without the final newline, all else as it is. Or EINVAL or EFBIG with a
 * reason. `ret_doc` (may be NULL): the parsed document of FORMAT_JSON, to be freed. FORMAT_CONFIG: see config_text.h.
 */
int schema_check_value(const struct dialect *d, const char *path, const struct bytes *value, struct bytes **ret_stored,
        cJSON **ret_doc, char **ret_why);
