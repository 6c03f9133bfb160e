#pragma once
/* The cluster's ACLs before and after a write, as models that answer who may do what (kafka/acl_model.h). */
#include "controller/admin/admin.h"
#include "controller/kafka/acl_model.h"

/* A change of one file. The arrays hold struct acl. */
struct acl_file_change {
    struct acl_resource resource; /* It has Kafka's name, not that of the znode. */
    const char *path;
    const GArray *before, *after;
};

typedef struct acl_states {
    AclModel *before, *after;
    const char *why_incomplete; /* Why the models may lack entries or misjudge networks, or NULL. */
} AclStates;

/* Returns the states around a change of one file, with the files that overlap it. On kafka://, this reads all ACLs
 * again, and blocks. In a step of --diff, it returns `a->write->acl_states`, which has all changes of the directory. */
AclStates *acl_states_of_change(const struct admin *a, const struct acl_file_change *change);
/* Returns the states of all the tree's ACLs around these changes (struct acl_file_change). */
AclStates *acl_states_of_all(const struct admin *a, const GArray *changes);
void acl_states_unref(AclStates *s);
G_DEFINE_AUTOPTR_CLEANUP_FUNC(AclStates, acl_states_unref)
