#pragma once
/* The nodes below /config (kafka.zk.ConfigEntityZNode), for the rules of config.c and quota.c. */
#include "controller/diagnosis/check/rule.h"
#include "controller/config/entity.h"

struct entity {
    const struct dialect *dialect;
    enum entity_kind kind;
    const char *name; /* the last component */
    struct document doc;
    const cJSON *config; /* its object of keys and values; NULL: none, which is an empty one */
};
/* One key of it. */
struct setting {
    const struct entity *entity;
    const char *key, *value;
};

/* Looks at one node: asks `names` about the entity, whether its values are strings, and `settings` (may be NULL) about
 * each that is. */
struct rule_table {
    const struct rule *rules;
    size_t n;
};
#define RULE_TABLE(rules) ((struct rule_table){rules, G_N_ELEMENTS(rules)})
void check_entity(struct check *c, enum entity_kind kind, const char *parent, const char *name, struct rule_table names,
        struct rule_table settings);

/* For the functions of `settings`: gives the facts `key` and, unless it may be a secret, `value`. Returns true. */
bool give_setting(struct look *l, bool with_value);
