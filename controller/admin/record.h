#pragma once
/* The audit record of one change: lines in `.state/events` and the system log, and steps in `.state/undo`. Only a mount
 * with admin.checks_writes keeps records. A record is written when the operation and its transaction have ended, unless
 * nothing can have changed. */
#include "controller/admin/admin.h"
#include "controller/admin/undo_script.h"

struct record {
    struct journal *events;
    struct undo_script *undo;
    uid_t user;
    bool confirmed; /* the write was held, and `confirmer` has confirmed it */
    uid_t confirmer;
    GPtrArray *changes;         /* char*, such as "created /brokers/topics/orders" */
    GHashTable *done, *unknown; /* the topics or partitions that have changed, and that may have changed */
    bool sent;                  /* the operation has sent a change outside the plan's transaction */
    bool applied, in_doubt;     /* a part has taken effect outside the transaction, or may have */
    bool contradicted;          /* the change is there, but another client may have made it */
    bool alters_cluster;        /* false if no value changes, or only a setting of the mount */
    bool has_effect;            /* something changes, if only in the mount; this or `alters_cluster` gets it logged */
    bool is_restoration;        /* the write gives a removed file its old value back (CONTEXT_RESTORATION) */
    enum undo_kind kind;
    char *command, *steps;             /* the two forms of undo (undo.h); if NULL, the change is not recorded */
    struct config_write *config_write; /* for a write of a config; otherwise NULL */
    GPtrArray *parts;                  /* the steps from record_add_part(); may be NULL */
    char *first_step; /* a step that goes to the top of the script, even if `kind` puts `steps` further down */
};

struct record *record_begin(const struct admin *a, struct plan *plan);
/* Adds a topic or partition that the written path does not name to `done`. It does nothing if `name` is NULL or the
 * plan has no record. */
void record_name(struct plan *plan, const char *name);
/* Adds the undo steps in `part`, for one topic of a write of many. They get their own entry in the script, so that a
 * later write of the same config can replace them. */
void record_add_part(struct plan *plan, const char *topic, struct record *part);
void record_forget_undo(struct record *r);
/* Call this when the plan for `request` is complete. It writes the record now, or when the transaction has ended if the
 * outcome depends on that. */
void record_close(const struct request *request, struct plan *plan);
