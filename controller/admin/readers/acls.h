#pragma once
/* Reads the tree's ACLs into Kafka's model of access (kafka/acl_model.h). These functions do not poll the tree. */
#include "controller/kafka/acl_model.h"
#include "controller/admin/readers/query.h"

/* Puts the files that apply to any name of the resource into the model, and for a topic those of Cluster. `r` has
 * Kafka's name. If the file `except` is not valid, it counts as empty; `except` may be NULL. Returns the failure if any
 * other file cannot be read. */
struct failure acls_read(struct query *q, const struct acl_resource *r, const char *except, AclModel *model);
/* Returns what the cluster does with networks. It asks a broker, unless the tree shows the answer. */
enum acl_networks acls_read_networks(struct query *q);
/* Tells the model whether its networks match, if it has any. Returns the failure if that is unknown. */
struct failure acls_resolve_networks(struct query *q, AclModel *model);
