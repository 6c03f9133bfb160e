#pragma once
/* Nodes that a cluster has once, each with a table of its own. */
#include "controller/diagnosis/check/rule.h"

struct node {
    bool exists;
    struct bytes *data;
    struct zstat stat;
    struct document doc;
};

/* Looks at one; of what is missing the rules are asked only if it should be there by now. */
void look_at_node(struct check *c, const char *path, const struct rule *rules, size_t n);
#define LOOK_AT_NODE(c, path, rules) look_at_node(c, path, rules, G_N_ELEMENTS(rules))

/* The integer of a member; `fallback` if it has none. */
int64_t node_number(const struct node *n, const char *key, int64_t fallback);

/* ---- for the tables ---- */
bool node_is_missing(struct look *l);
bool node_is_null(struct look *l);
