#pragma once
/* The words of an ACL (kafka.security.authorizer.AclEntry). Kafka reads an unknown one as UNKNOWN, which is nobody's
 * and nothing's. Capitals do not count. Pure. */
#include <glib.h>
#include "controller/kafka/dialect.h"
#include "fs/tree/bytes.h"

/* TYPE:NAME (SecurityUtils.parseKafkaPrincipal) */
bool acl_is_principal(const char *text);
/* `Any` is neither: it is for questions. TwoPhaseCommit depends on the dialect. Both accept a NULL text. */
bool acl_is_operation(const struct dialect *d, const char *text);
bool acl_is_permission(const char *text);

/* ---- ACLs in the tree (kafka.zk.ZkAclStore) ---- */

/* Numbers are those of messages: ResourceType, PatternType, AclOperation, AclPermissionType. */
enum { ACL_ANY = 1, ACL_DENY = 2, ACL_ALLOW = 3 };
enum { ACL_RESOURCE_TOPIC = 2, ACL_RESOURCE_GROUP = 3, ACL_RESOURCE_CLUSTER = 4, ACL_RESOURCE_TRANSACTIONAL_ID = 5 };
enum { PATTERN_MATCH = 2, PATTERN_LITERAL = 3, PATTERN_PREFIXED = 4, N_RESOURCE_TYPES = 8 };
enum {
    OPERATION_ALL = 2,
    OPERATION_READ,
    OPERATION_WRITE,
    OPERATION_CREATE,
    OPERATION_DELETE,
    OPERATION_ALTER,
    OPERATION_DESCRIBE,
    OPERATION_CLUSTER_ACTION,
    OPERATION_DESCRIBE_CONFIGS,
    OPERATION_ALTER_CONFIGS,
    OPERATION_IDEMPOTENT_WRITE,
    OPERATION_CREATE_TOKENS,
    OPERATION_DESCRIBE_TOKENS,
    OPERATION_TWO_PHASE_COMMIT,
    N_OPERATIONS
};

/* A set of operations has one bit for each, as in Kafka's responses. */
#define OPERATION_BIT(operation) (1U << (operation))
#define FOREACH_OPERATION(name, set)                                                                                   \
    for (int8_t name = OPERATION_READ; name < (int8_t)N_OPERATIONS; name++)                                            \
        if ((set) & OPERATION_BIT(name))

struct acl {
    char *principal, *host; /* owned */
    int8_t operation, permission;
};
struct acl_resource {
    int8_t type, pattern;
    const char *name; /* of its node, which may be encoded (config/node_name.h) */
};

/* The entries (struct acl) of a node, which may be NULL. What Kafka could not read is left out. */
GArray *acls_decode(const struct bytes *data);
/* Has acls_decode() left nothing of `data` out? */
bool acls_are_all(const GArray *acls, const struct bytes *data);
struct bytes *acls_encode(const struct dialect *d, const GArray *acls);
/* Returns the JSON of one entry. The caller frees it. */
char *acl_encode(const struct acl *a);
bool acls_contain(const GArray *acls, const struct acl *acl); /* false for NULL */
void acls_add(GArray *acls, const struct acl *acl);           /* a copy */
bool acls_remove(GArray *acls, const struct acl *acl);        /* false: it is not there */
/* NULL: there is no such operation. */
const char *acl_operation_name(int8_t operation);
/* Returns Kafka's name of a type of resource, such as Topic. */
const char *acl_resource_type_name(int8_t type);
/* Returns the set of the operations that Kafka checks on this type of resource. All is not one of them. */
unsigned acl_operations_of(int8_t type);
/* The same for one cluster. KRaft also checks Delete on the resource Cluster, although kafka-acls.sh rejects it. */
unsigned acl_operations_in(const struct dialect *d, int8_t type);
/* Returns the names of a set of operations, joined by the separator. The caller frees the text. */
char *acl_operation_names(unsigned set, const char *separator);
/* 0: there is no such word. */
int8_t acl_operation_number(const char *text);
int8_t acl_permission_number(const char *text);
/* PERMISSION OPERATION HOST PRINCIPAL, newly allocated. */
char *acl_line(const struct acl *acl);

/* The cluster resource has one name. */
#define ACL_THE_CLUSTER ((struct acl_resource){ACL_RESOURCE_CLUSTER, PATTERN_LITERAL, "kafka-cluster"})
bool acl_has_wrong_cluster_name(const struct acl_resource *r);

/* Paths, newly allocated. The first is NULL for a resource that cannot exist. */
char *acl_path(const struct acl_resource *r);
char *acl_parent(int8_t type, int8_t pattern);
/* False: no resource has this path. The name points into `path`. */
bool acl_resource_of(const char *path, struct acl_resource *ret);
/* The notification for authorizers: the value of a sequential node with the prefix `*ret_path`. */
struct bytes *acl_notification(const struct acl_resource *r, const char **ret_path);
