#pragma once
/*
 * Kafka's namespace policy: what its paths look like, which values are possible, what a shell action means. See
 * fs/tree/policy.h for the functions, which thread calls them, and who owns what.
 *
 *   paths.c        one row for each path, with its format, rules and operations
 *   schema.c       checks names and values by a row; values.c and values_cluster.c: which values are possible
 *   config_text.c  `key=value` lines and JSON under /config
 *   actions.c      requests -> transactions or commands, by the rules for all paths and the row's operations
 *   *_actions.c, deletion_marks.c  those operations
 *   live_rules.c   which other writes have no effect, and which a live cluster accepts
 *   plain_edit.c   those writes as an operation, with their undo
 *   copied.c       what a copy of a tree means for nodes that the cluster keeps by itself
 */
#include "controller/admin/decisions.h"
#include "controller/admin/executor.h"
#include "controller/mount/state/health_options.h"
#include "fs/base/journal.h"
#include "fs/tree/policy.h"

struct kafka_policy_config {
    struct mirror *mirror;
    struct controller_port controller;
    struct brokers_port brokers;
    struct readers *readers;
    struct journal *events, *errors;
    struct faults *faults;           /* NULL unless brokers are hosted */
    const struct executor *executor; /* of a cluster in ZooKeeper mode that runs elsewhere */
    struct store *store;             /* these four as in struct mover_config */
    struct settle *settle;
    void (*covered)(void *ctx, const struct commit *commit);
    void *ctx;
    struct decisions decisions;
    bool guard;                /* accidents are refused; only with all decisions */
    bool guards_moves;         /* as in struct policy */
    enum confirm_mode confirm; /* only with all decisions */
    struct health_options health;
    bool waits; /* false with --wait=none */
};
/* The table is owned by the result; free with kafka_policy_free(). */
struct policy *kafka_policy_new(const struct kafka_policy_config *config);
void kafka_policy_free(struct policy *p);
const struct admin *kafka_policy_admin(const struct policy *p);
/* Appends the content of `.state/lost_writes`. */
void kafka_policy_list_lost_writes(const struct policy *p, GString *out);
/* Store thread, for each commit, after mirror_apply(). */
void kafka_policy_feed(struct policy *p, const struct commit *commit);
/* The start is done: `.state/controller/epoch` may appear. */
void kafka_policy_ready(struct policy *p);
