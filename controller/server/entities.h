#pragma once
/* Users, clients and addresses, as requests name them and as the tree does (Sanitizer, ClientQuotaEntity). */
#include "controller/server/call.h"

/* What quotas are set for: up to two of these; NULL: not a part of it, "<default>": the default of its kind. As they
 * stand in the tree. */
struct quota_entity {
    const char *user, *client, *ip;
};

/* The name in the tree; NULL is the default. */
const char *entity_in_tree(const struct call *call, const char *name);
const char *entity_ip_in_tree(const struct call *call, const char *name);
/* And back: NULL for the default. */
const char *entity_name(const struct call *call, const char *in_tree);
/* Below /config: users/<u>/clients/<c>; NULL: there is no such combination. */
const char *entity_path(const struct call *call, const struct quota_entity *e);
