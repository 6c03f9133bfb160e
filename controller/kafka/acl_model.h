#pragma once
/*
 * Decides from ACLs what a principal may do, as Kafka's StandardAuthorizer and AclAuthorizer do. It does not know super
 * users or allow.everyone.if.no.acl.found. Pure.
 *
 * The files are indexed by resource, and their entries by principal. So the cost of a question depends on the length
 * of the name, and hardly on the number of ACLs. A resource has Kafka's name here, not the name of its znode.
 *
 * A question can have a pattern in place of a name: a prefix, the resource `*`, `User:*`, the host `*` or a network. It
 * then asks about those members of the pattern that no narrower entry names.
 */
#include "controller/kafka/acl.h"

#define ACL_ANY_PRINCIPAL "User:*"

struct acl_file {
    struct acl_resource resource;
    char *path;                         /* The path of its znode. */
    GArray *acls;                       /* struct acl, sorted by principal */
    unsigned operations[ACL_ALLOW + 1]; /* For each permission, the set of the operations that its entries apply to. */
};

struct acl_question {
    struct acl_resource resource;
    const char *principal, *host;
};

/* The answer for all operations. An operation that no entry decides is in neither set. It has a file only if that file
 * of Cluster denies it. */
struct acl_decision {
    unsigned operations[ACL_ALLOW + 1];         /* For each permission, the set of the operations that get it. */
    const struct acl_file *files[N_OPERATIONS]; /* The file with the narrowest resource that has a deciding entry. */
    bool has_files;                             /* The resource has an entry, for whatever principal and operation. */
};

typedef struct acl_model AclModel;
AclModel *acl_model_new(void);
AclModel *acl_model_copy(const AclModel *m);
void acl_model_free(AclModel *m);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(AclModel, acl_model_free)

/* Replaces the entries of a resource by a copy of `acls` (struct acl), which may be NULL or empty. */
void acl_model_put(AclModel *m, const struct acl_resource *r, const char *path, const GArray *acls);
/* Returns whether the host of any entry that was ever put is a network. */
bool acl_model_has_networks(const AclModel *m);
/* Lets networks match their addresses, as on brokers since Kafka 4.4. */
void acl_model_enable_networks(AclModel *m);
/* Lets an Allow on Cluster count for every topic where Kafka's request handlers use it: Create, ClusterAction for Read,
 * and on KRaft Delete. It wins over a Deny on the topic, because Kafka then does not check the topic. A Deny on Cluster
 * only cancels such an Allow. */
void acl_model_count_cluster(AclModel *m, const struct dialect *d);
/* Returns the files (struct acl_file *) of Cluster that count for this type of resource. */
GPtrArray *acl_model_cluster_files(const AclModel *m, int8_t type);
/* Returns the set of the operations on every topic that these operations on Cluster allow. */
unsigned acl_model_on_topics(const AclModel *m, unsigned on_cluster);
/* Returns whether an entry with this host can match any client. */
bool acl_model_host_matches(const AclModel *m, const char *host);

struct acl_decision acl_model_decide(const AclModel *m, const struct acl_question *q);

/* Returns whether the resource is a prefix or `*`, and so stands for many names. */
bool acl_resource_is_pattern(const struct acl_resource *r);
/* Returns the files (struct acl_file *) that apply to all of the resource, the narrowest first. With `also_narrower`,
 * the files that apply to only some of a pattern's names follow. */
GPtrArray *acl_model_files(const AclModel *m, const struct acl_resource *r, bool also_narrower);

/* What an entry of `file` has in common with another entry. */
struct acl_overlap {
    struct acl_question question;
    unsigned operations;
    const struct acl_file *file;
};
/* Returns a struct acl_overlap for each entry with this permission that applies to a part of `scope` and to any of
 * `operations`. The result borrows from `m` and `scope`. */
GArray *acl_model_overlaps(const AclModel *m, const struct acl_question *scope, unsigned operations, int8_t permission);

/* Returns the set of the operations that an entry applies to. An Allow also covers those that its operation implies. */
unsigned acl_covered_operations(int8_t operation, int8_t permission);
