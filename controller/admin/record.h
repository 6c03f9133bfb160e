#pragma once
/*
 * What a live mount keeps of a change: lines in `.state/events` and the system log, and steps in `.state/undo`. Nothing
 * else writes them. A record is written when the outcome is known, unless nothing can have changed.
 */
#include "controller/admin/admin.h"
#include "controller/admin/undo_script.h"

struct record {
    struct journal *events;
    struct undo_script *undo;
    uid_t user;
    bool confirmed; /* it was held */
    uid_t confirmer;
    GPtrArray *changes;         /* char*, such as "created /brokers/topics/orders" */
    GHashTable *done, *unknown; /* sets of the names of topics or partitions */
    bool sent;                  /* the operation has worked outside the plan's transaction */
    bool applied, in_doubt;     /* a part of that work has taken effect; a part may have */
    bool contradicted;          /* if the part in doubt has taken effect, that may be the work of another client */
    bool alters_cluster;        /* false: no value changes, or only a setting of the mount */
    enum undo_kind kind;
    char *command, *steps; /* undo.h; NULL: the change is not recorded */
    char *first_step;      /* It comes before the steps of all older changes, wherever `kind` puts the others. */
};

struct record *record_begin(const struct admin *a, struct plan *plan);
/* Names a topic or partition that the path does not name. Accepts NULL, and a plan without a record. */
void record_name(struct plan *plan, const char *name);
void record_forget_undo(struct record *r);
/* The plan for `request` is complete. Writes its record, unless that must wait for the transaction. */
void record_close(const struct request *request, struct plan *plan);
