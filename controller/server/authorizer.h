#pragma once
/* The ACLs of the tree, as a model that all hosted brokers share. It is built for the first question, and then follows
 * the store's commits. Any thread. */
#include "controller/kafka/acl_model.h"
#include "fs/tree/mirror.h"

struct authorizer;

struct authorizer *authorizer_new(struct mirror *tree);
void authorizer_free(struct authorizer *a);
void authorizer_feed(struct authorizer *a, const struct commit *commit);

/* Returns the set of the operations that Kafka's AclAuthorizer allows to a principal who is no super user.
 * `allows_everyone` is allow.everyone.if.no.acl.found. If a Deny applies to `operation`, `*ret_deny` gets the path of
 * its znode, which the caller frees. */
unsigned authorizer_allowed(
        struct authorizer *a, const struct acl_question *q, bool allows_everyone, int8_t operation, char **ret_deny);
