#pragma once
/*
 * A definition is one topic, quota or ACL resource, as a directory or a cluster has it. Pure.
 *
 * It has up to three names. Its path is that of its znode. Its label is the PATH that --diff prints and .kafkafsignore
 * matches. A quota or an ACL resource also has a file, which is relative to the directory.
 */
#include "controller/kafka/acl.h"
#include "controller/admin/readers/topic_definition.h"

#define TOPICS_FILE "topics.json"
#define ACCESS_DIRECTORY "access"
#define KEEP_FILE ".gitkeep"

enum definition_type { DEFINES_TOPIC, DEFINES_QUOTA, DEFINES_ACLS };

struct definition {
    enum definition_type type;
    char *path, *label;
    char *origin;               /* The definition's file, as errors name it. NULL for the cluster's definitions. */
    struct topic_counts counts; /* A count that the file leaves out is 0. */
    GHashTable *config;         /* char* -> char*; NULL if a topic's config is left out or was not needed */
    char *topic_id;             /* The id of a cluster's topic, or the value of "delete". It can be empty or NULL. */
    bool deletes;               /* The topic's entry has "delete", so its counts are 0 and its config is NULL. */
    GArray *acls;               /* struct acl, sorted and without repetitions */
};

/* Returns an empty table from paths to definitions, which it owns. */
GHashTable *definitions_new(void);
struct definition *definitions_add(GHashTable *definitions, const char *path);
/* These take ownership of `config` or `acls`. Passwords and throttled replicas are dropped from `config`. */
void definition_set_config(struct definition *d, GHashTable *config);
void definition_set_acls(struct definition *d, GArray *acls);

/* These return the label and the file of the definition with this znode path. The caller frees the result. */
char *definition_label(const char *path);
char *definition_file(const char *path);
/* Returns the path of the quota or ACL resource that a file stands for, or NULL with a reason. If the name was
 * shortened to fit into a file name, the full name is looked up in `tree`. */
char *definition_path_of(struct mirror *tree, const char *file, const char **ret_why);
/* Returns whether a name in the file's path is shortened. --save then writes the full path into PATH_FIELD. */
bool definition_file_is_shortened(const char *file);
/* Returns whether `path` is that of a quota or an ACL resource, and `file` is its file. */
bool definition_has_file(const char *path, const char *file);
/* Returns the paths (char *) of the directories that hold all quotas and ACLs. */
GPtrArray *definition_parents(void);
