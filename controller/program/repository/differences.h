#pragma once
/* Compares the definitions of a directory with those of a cluster. Each difference is one line of --diff. Pure. */
#include "controller/config/config_edit.h"
#include "controller/program/repository/definitions.h"

/* The lines are printed in this order. --apply leaves a manual difference to the user. Every other difference is called
 * a change. */
enum difference_kind { KIND_RISKY, KIND_CHANGE, KIND_MANUAL, N_DIFFERENCE_KINDS };
extern const char *const difference_kinds[N_DIFFERENCE_KINDS];

enum { ID_DIGITS = 16 };

struct difference {
    enum difference_kind kind;
    char id[ID_DIGITS + 1];
    /* This is the ID as the two definitions give it. The preview changes only `id`, and only for some deletions. */
    char id_of_values[ID_DIGITS + 1];
    const struct definition *old, *wanted; /* The cluster's and the directory's. One of them may be NULL. */
    const struct definition *subject;      /* This is `wanted`, or else `old`. */
    char *effect;                          /* The line's description. For a change, it is NULL until the preview. */

    /* apply.c tracks its progress in these fields. */
    guint steps_left;
    bool is_begun, in_doubt;
};

struct cluster_identity {
    const char *id;
    struct dialect dialect;
};

/* Returns the differences (struct difference *), sorted by path. They borrow the definitions. */
GPtrArray *differences_find(const struct cluster_identity *cluster, GHashTable *current, GHashTable *wanted);
void differences_sort_by_kind(GPtrArray *differences);
/* Returns a table from the ID of each change to that change. */
GHashTable *differences_by_id(const GPtrArray *differences);
/* Returns the line that --diff prints for `d`, without a newline. The caller frees it. */
char *difference_line(const struct difference *d);
/* Returns the change of only those keys of a quota that differ. The caller frees its `edits`. */
struct alter_config difference_quota_change(const struct dialect *dialect, const struct difference *d);
bool difference_deletes(const struct difference *d);
/* Gives a deletion the ID that it has while its topic is known to have no messages. */
void difference_note_empty_topic(struct difference *d);
/* Returns whether `current` lacks anything that `wanted` sets. Either is NULL if it does not exist. */
bool definitions_differ(
        const struct dialect *dialect, const struct definition *current, const struct definition *wanted);
bool has_overrides(const struct definition *d);
/* Returns a list of the topic's overrides if they stay because `wanted` lacks "config", or NULL. The caller frees it.
 */
char *unmanaged_overrides(const struct definition *current, const struct definition *wanted);
/* Returns whether the change with this ID and label leads to `current`, which is NULL if the cluster lacks it. For a
 * topic that has been deleted, pass its entry with "delete". */
bool difference_leads_to(
        const struct cluster_identity *cluster, const char *id, const char *label, const struct definition *current);
