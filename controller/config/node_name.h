#pragma once
/*
 * Kafka's names as znode names, one to one. KRaft takes names that no znode can have, such as `a/b` or `..`. Real names
 * are UTF-8 with TEXT_NUL. All results are newly allocated. Pure.
 */
#include "controller/kafka/dialect.h"

/* ---- ACL resources, groups and addresses: encoded only where they must be ---- */

/* Percent-encodes a name that no znode can have, and a name that looks like the result: `a/b` is `a%2Fb`, which in turn
 * is `a%252Fb`. */
char *resource_node_name(const char *name);
/* The reverse, if the tree has such names. ZooKeeper-mode brokers take the name of a znode as it is. */
char *resource_real_name(const struct dialect *d, const char *node);
/* If `node` is not encoded, but looks like an attempt to encode a name: the node of that name. Else NULL. */
char *resource_meant_node(const char *node);

/* ---- users and client ids: always encoded ---- */

/* The empty name, which only a tree with `escaped_names` has. */
#define QUOTA_EMPTY_NAME "%"

/* As Kafka's Sanitizer, but also for the empty name, `.` and `..`. NULL gives the default entity. */
char *quota_node_name(const char *name);
/* The reverse. Like Java, it reads bytes that are not UTF-8 as U+FFFD. */
char *quota_real_name(const char *node);
/* The node for a name that a person has typed, encoded or not. A `+` is a plus, not a space as for Kafka. */
char *quota_typed_node(const struct dialect *d, const char *typed);
