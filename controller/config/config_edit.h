#pragma once
/* Changes to the keys of one entity below /config: their validation and their result. Pure. */
#include "controller/config/credential.h"
#include "controller/config/entity.h"
#include "fs/tree/bytes.h"
#include "fs/tree/zstat.h"

/* AlterConfigOp.OpType */
enum config_op { CONFIG_SET, CONFIG_DELETE, CONFIG_APPEND, CONFIG_SUBTRACT };

struct config_edit {
    enum config_op op;
    char *key, *value;
    struct credential *credential; /* owned: `value` is its stored form; NULL: the value is not made of a password */
    bool must_exist;               /* CONFIG_DELETE: it is a user's line `-KEY`, which fails if the key is not set */
};
GArray *config_edits_new(void);
/* Copies both texts. CONFIG_DELETE needs no value. */
void config_edits_add(GArray *edits, enum config_op op, const char *key, const char *value);

/* What happens to the keys that no edit names. */
enum config_scope {
    SCOPE_KEYS,     /* they stay */
    SCOPE_LINES,    /* they go, but the guard keeps protected ones: this writer would not see an error */
    SCOPE_DOCUMENT, /* they go, and the guard refuses that for protected ones */
    SCOPE_NODE,     /* the same, and the node goes too */
};

struct alter_config {
    const char *path; /* of the znode */
    enum config_scope scope;
    const GArray *edits;      /* may be NULL */
    struct bytes *document;   /* SCOPE_DOCUMENT: the edits as the user wrote them, stored unchanged; may be NULL */
    const struct zstat *seen; /* the version of the node that the edits were made from; may be NULL */
    const int32_t *broker;    /* the hosted broker that a client has asked; NULL for the mount */
    bool temporary;           /* it removes a temporary file: no guard applies, and undo does not restore it */
    bool validate_only;       /* the plan is a refusal, or nothing */
};

/* Returns whether the edits, which may be NULL, do more than remove keys. */
bool config_edits_set_keys(const GArray *edits);
/* Returns whether an edit removes this key. A key that a replacement merely leaves out does not count. */
bool config_removes_on_purpose(const struct alter_config *op, const char *key);
/* Returns whether the key is one of this entity's lists of throttled replicas, or one of its throttled rates. */
bool config_is_throttle(const struct config_entity *e, const char *key);
/* What the edits make of a password for this key, or NULL. */
const struct credential *config_credential(const struct alter_config *op, const char *key);

/* The pairs (char* -> char*) of a node's data, which may be NULL. A value that is not a string is read as its JSON
 * text, so that the guard also protects a document that needs repair. */
GHashTable *config_pairs(const struct bytes *stored);
/* Returns the pairs of the node at `path`. There are none if the node is missing or cannot be read. */
GHashTable *config_pairs_at(struct mirror *m, const char *path);
/* Returns whether the data is null, empty, or a version 1 document with string values. */
bool config_is_well_formed(const struct bytes *stored);
/* The sorted keys whose values differ. */
GPtrArray *config_changed_keys(GHashTable *before, GHashTable *after);

/* The pairs after the edits, without validation. */
GHashTable *config_merge(const struct config_entity *e, GHashTable *before, const struct alter_config *op);
/* These two return 0, or an errno with a reason. What `before` has already is never refused. */
int config_check_pair(
        const struct config_entity *e, GHashTable *before, const char *key, const char *value, char **ret_why);
int config_check(const struct config_entity *e, GHashTable *before, GHashTable *after, char **ret_why);
/* Does a polled cluster validate this entity instead? Its keys differ between releases; quotas are sent as numbers. */
static inline bool config_cluster_judges(const struct config_entity *e)
{
    return e->kind == ENTITY_TOPIC || e->kind == ENTITY_BROKER;
}
/* The node's new data. With SCOPE_KEYS, the rest of `stored` stays as it is. */
int config_encode(const struct dialect *d, const struct bytes *stored, GHashTable *after, const struct alter_config *op,
        struct bytes **ret, char **ret_why);

/* The path with user and client names percent-encoded as Kafka does it; NULL: they are so already. */
char *config_encoded_path(const struct dialect *d, const char *path);
