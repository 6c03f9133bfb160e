#pragma once
/* The audit record of one change: lines in `.state/events` and the system log, and steps in `.state/undo`. Only a mount
 * with decisions.records_undo keeps records. A record is written when the operation and its transaction have ended,
 * unless nothing can have changed. */
#include "controller/admin/admin.h"
#include "controller/admin/undo_script.h"

struct record {
    struct journal *events;
    struct undo_script *undo;
    uid_t user;
    bool confirmed; /* the write was held, and `confirmer` has confirmed it */
    uid_t confirmer;
    GPtrArray *changes;         /* char*, such as "created /brokers/topics/orders" */
    char *heading;              /* the same for the file that the user has written, without the first slash */
    GPtrArray *details;         /* char*, see record_detail(); may be NULL */
    GHashTable *done, *unknown; /* the topics or partitions that have changed, and that may have changed */
    bool sent;                  /* the operation has sent a change outside the plan's transaction */
    bool applied, in_doubt;     /* some of the change has taken effect outside the transaction, or may have */
    bool contradicted;          /* the cluster says that the change is already made, perhaps by another client */
    bool alters_cluster;        /* false if no value changes, or only a setting of the mount */
    bool has_effect;            /* something changes in the cluster or the mount, so the record is written */
    enum undo_kind kind;
    char *command, *steps;             /* the undo for the log and for the script; if NULL, nothing is recorded */
    struct config_write *config_write; /* for a write of a config; otherwise NULL */
    GPtrArray *parts;                  /* the undo steps of each topic in a write of many topics; may be NULL */
    char *first_step; /* a step that goes to the top of the script, even if `kind` puts `steps` further down */
};

struct record *record_begin(const struct admin *a, struct plan *plan);
/* Adds a topic or partition to the record's `done`. Use it for names that are not in the written path. It does nothing
 * if `name` is NULL or the plan has no record. */
void record_name(struct plan *plan, const char *name);
/* Adds a line to the summary that --run prints, such as "segment.ms 1 -> 2". It must contain no secret. Call it from an
 * operation's `undo` step, because record_forget_undo() drops these lines too. */
void record_detail(struct plan *plan, const char *fmt, ...) G_GNUC_PRINTF(2, 3);
/* Adds the undo steps of `part`, the record of one topic in a write of many topics, to the plan's record. The steps get
 * their own entry in the script, so that a later write of that topic's config can replace them. */
void record_add_part(struct plan *plan, const char *topic, struct record *part);
void record_forget_undo(struct record *r);
/* Completes the plan's record with the user and the changed paths. Call it when the plan for `request` is complete. The
 * record is written now, or at the end of the transaction if the outcome depends on the transaction. */
void record_close(const struct request *request, struct plan *plan);
