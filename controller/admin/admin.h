#pragma once
/*
 * The admin operations: creating and deleting topics, changing configs, ACLs and offsets, and moving partitions. The
 * mount calls them for file operations, and the hosted brokers' server calls them for Kafka requests. Each operation is
 * an op_*.c file, whose steps the runner calls (runner.h).
 *
 * The operations are sorted by subject into topics/ (also elections and deleting records), configs/ (also quotas and
 * SCRAM credentials), acls/, groups/, reassign/ (moves and their limits) and staging/ (what a hosted cluster reports).
 * confirm/ implements -o confirm and -i. This directory has op_unregister_broker.c and the shared code:
 *
 * - runner.h and write.h run an operation. writer.h sends its requests, and write_polls.h refreshes the tree around
 * them.
 * - record.h logs each change. undo.h and undo_script.h build `.state/undo`.
 * - line_fields.h, positions.h and targets.h parse written lines, and resolve the positions in them to offsets.
 * - last_reads.h detects a write that reverts another client's change. topic_index.h finds topics by id or name.
 * - live_brokers.h lets live brokers validate configs. executor.h is the interface for moves on zk://. old_kafka.h
 *   names the changes for which an old Kafka needs zk://.
 *
 * Every operation fills in a zeroed struct plan (fs/tree/policy.h) with a refusal, a transaction, or nothing to do. It
 * borrows its arguments. Without any of its `decisions` it does no I/O, unless its comment says so. With them it
 * waits for brokers. A strict deletion (write.h) can also wait for them.
 *
 * The comments in this directory use these words:
 *
 * - The tree is the cluster's metadata as znodes. `mirror` is the copy of it in memory.
 * - A hosted cluster runs in this process, and a live cluster runs elsewhere. A polled cluster (kafka://) is a live one
 *   whose tree is built from responses. That tree can be stale, and only requests change the cluster.
 * - A write is one file operation or client request. It runs one or more admin operations (write.h).
 * - With -o confirm, operations describe their effect in a review (confirm/review.h). A write is held if the user must
 *   confirm it first. The preview is the review that the user sees.
 * - A confirmation plans the write again, and fails if a fact behind the preview is new or different. To bind a fact is
 *   to add it to this comparison. A term is a bound fact with its name.
 */
#include "controller/admin/confirm/review.h"
#include "controller/admin/decisions.h"
#include "controller/admin/topic_index.h"
#include "controller/config/config_edit.h"
#include "controller/kafka/acl.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/ports.h"
#include "controller/kafka/znodes.h"
#include "controller/admin/plans/usable_brokers.h"
#include "controller/admin/readers/readers.h"
#include "fs/base/journal.h"
#include "fs/tree/policy.h"

struct admin {
    struct mirror *mirror;
    struct dialect dialect; /* the dialect that `mirror` had when the mount started */
    struct topic_index *topics;
    struct brokers_port brokers;
    struct readers *readers;
    const struct executor *executor; /* starts and cancels moves on zk:// (executor.h); NULL for other sources */
    uint32_t (*random)(void *ctx);
    void *random_ctx;
    uint64_t (*memory_limit)(void);      /* fs/base/memory_limit.h; NULL unless brokers are hosted */
    struct journal *events, *errors;     /* `.state/events` and `.state/errors` */
    struct faults *faults;               /* faults/faults.h; NULL unless brokers are hosted */
    struct undo_script *undo;            /* NULL without decisions.records_undo */
    struct mover *mover;                 /* reassign/mover/mover.h; NULL only in tests */
    struct bare_topics *bare_topics;     /* topics/bare_topics.h; NULL only in tests */
    struct last_reads *last_reads;       /* last_reads.h; NULL without decisions.warns */
    struct awaited_deletions *deletions; /* topics/awaited_deletions.h; NULL with --wait=none */
    struct decisions decisions;
    bool guard; /* refuse writes that look like harmful accidents; only with all decisions */

    /* -o confirm (confirm/confirm.h) */
    enum confirm_mode confirm;
    struct held_writes *held;
    struct prepared_configs *prepared_configs; /* topics/inherited_config.h */

    struct write_context *write; /* write.h; NULL in the mount's shared struct, which each write copies */
};

static inline struct cluster_kind admin_kind(const struct admin *a)
{
    return a->readers->config.source.kind;
}

static inline bool admin_is_kraft(const struct admin *a)
{
    return readers_is_kraft(a->readers);
}

/* ---- topics ---- */

struct create_topic {
    const char *name;
    struct bytes *assignment; /* a valid TopicZNode value; NULL: no partitions yet */
    const GArray *config;     /* struct config_edit; NULL: config/topics is not written */
    enum config_scope scope;  /* whether keys that are already stored under this name stay or are removed */
    const int32_t *broker;    /* the hosted broker that has received the client's request; NULL for the mount */
    /* These two are an alternative to `assignment`. A factor of 0 means the cluster's default. */
    int32_t partitions, replication_factor;
};
/* If `op` has partitions, the topic may already exist as a znode that has never had any, as `mkdir` leaves it. */
void admin_create_topic(const struct admin *a, const struct create_topic *op, struct plan *ret);

/* What to do with a listed topic that exists already. */
enum if_existing { EXISTING_IS_UPDATED, EXISTING_IS_REFUSED };

/* Creates the missing topics. Updating a topic adds partitions and replaces overrides. A count or factor of 0 keeps the
 * topic's own, and SCOPE_KEYS keeps its overrides. The configs of an update must not have the throttled-replicas keys,
 * which stay as they are. Nothing is changed unless all topics are valid. */
void admin_apply_topics(
        const struct admin *a, const struct create_topic *wanted, size_t n, enum if_existing mode, struct plan *ret);

struct add_partitions {
    const char *topic;
    struct bytes *assignment; /* the whole new TopicZNode value; existing partitions are unchanged */
    const struct zstat *seen; /* the version of the znode that `assignment` was made from */
    /* Alternative to the two fields above: the new partition count. A polled cluster then places the replicas. */
    int32_t count;
};
void admin_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *ret);

struct delete_topics {
    const char *const *names;
    size_t n;
    struct bytes *marker; /* the data of each znode that is created in /admin/delete_topics; may be NULL */
    const char *topic_id; /* on kafka://, a topic with another id is not deleted; may be NULL */
};
void admin_delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *ret);
/* For a step of --apply: runs `n` deletions, each with its own review and plan, and sends them in one request. */
void admin_delete_each(
        const struct admin *a, const struct delete_topics *ops, struct review *reviews, size_t n, struct plan *ret);

/* `partitions` holds struct reassignment_entry, without replicas. */
void admin_elect_preferred_leaders(const struct admin *a, const GArray *partitions, struct plan *ret);

/* ---- placing replicas (topics/assign.c) ---- */

/* No more partitions than this fit in the znode of a topic, because each takes at least 8 bytes: `"0":[1],` */
#define MAX_TOPIC_PARTITIONS 125000

/* Reads default.replication.factor. Returns 0, or an errno with a reason. EAGAIN means that no broker has responded
 * yet. */
int admin_default_replication_factor(const struct admin *a, int64_t *ret, char **ret_why);
/* Adds partitions to `topic` until it has `n`, and places their replicas as Kafka does. On failure, `*ret_why` is the
 * error message for the client. */
enum kafka_error admin_assign_replicas(const struct admin *a, struct broker_choice *choice,
        struct topic_assignment *topic, int32_t n, int32_t factor, char **ret_why);

/* ---- topic and broker configurations, quotas, SCRAM credentials ---- */

void admin_alter_config(const struct admin *a, const struct alter_config *op, struct plan *ret);
/* For a step of --diff or --apply: changes the quotas of `n` entities in one request, and fills in a plan for each.
 * `reviews` may be NULL. A change that its review stops is only validated, and its plan is refused if it is invalid. */
void admin_alter_quotas(
        const struct admin *a, const struct alter_config *ops, struct review *reviews, size_t n, struct plan *ret);

/* ---- ACLs ---- */

struct alter_acls {
    struct acl_resource resource;
    const GArray *add, *remove; /* struct acl; either may be NULL */
    /* The entries that must already exist. It is NULL unless the user has named each change in a line of its own. */
    const GArray *expected;
    bool replace;   /* entries that are not in `add` are removed */
    bool temporary; /* a temporary file is removed: no guard applies, and undo does not restore it */
};
void admin_alter_acls(const struct admin *a, const struct alter_acls *op, struct plan *ret);
/* Refuses the plan and returns true if `acls` (struct acl) would add an entry to a resource that cannot exist, or with
 * `strict` an entry that matches nobody. */
bool admin_refuse_new_acls(const struct admin *a, const struct acl_resource *r, const GArray *acls, struct plan *plan);
/* Returns the shell command that removes all ACLs of a resource. The caller frees it. */
char *admin_acl_removal_command(struct mirror *m, const struct acl_resource *r);

/* ---- groups and records; `group` is the name of the group's directory ---- */

/* Sets the committed offsets. `text` has complete lines of TOPIC PARTITION POSITION (positions.h). */
void admin_set_offsets(const struct admin *a, const char *group, const char *text, struct plan *ret);
/* The new group exists only in this mount until it has an offset. */
void admin_create_group(const struct admin *a, const char *group, struct plan *ret);
void admin_delete_group(const struct admin *a, const char *group, struct plan *ret);
/* `text` has lines of TOPIC PARTITION POSITION (positions.h), or the JSON of kafka-delete-records.sh. */
void admin_delete_records(const struct admin *a, const char *text, struct plan *ret);

/* ---- staging: setting what a hosted cluster reports (staging/staged_lines.h describes `text`); these block ---- */

void admin_stage_offsets(const struct admin *a, const char *topic, const char *text, struct plan *ret);
void admin_stage_sizes(const struct admin *a, const char *text, struct plan *ret);
void admin_stage_disks(const struct admin *a, const char *text, struct plan *ret);
/* `group` is the name of the group's directory. */
void admin_stage_members(const struct admin *a, const char *group, const char *text, struct plan *ret);

/* ---- brokers ---- */

/* The cluster must be a KRaft cluster on kafka://. */
void admin_unregister_broker(const struct admin *a, int32_t broker, struct plan *ret);

/* ---- moves ---- */

/* These set the limits for moves. `text` has the complete lines written to .state/admin/throttle or max_moves. */
void admin_set_throttle(const struct admin *a, const char *text, struct plan *ret);
void admin_set_max_moves(const struct admin *a, const char *text, struct plan *ret);

/* Starts the moves in `entries` (struct reassignment_entry). An entry without replicas cancels the move of its
 * partition. Other moves continue. If `entries` is NULL, it cancels every move that admin/reassign_partitions lists. */
void admin_reassign(const struct admin *a, const GArray *entries, struct plan *ret);
/* Like admin_reassign(), for a client of the hosted brokers or for an assignment that is copied into the mount. All
 * moves go into the transaction at once, regardless of max_moves. */
void admin_reassign_at_once(const struct admin *a, const GArray *entries, struct plan *ret);

/* Returns a table from TOPIC-PARTITION to the target replicas (struct broker_ids) of each running or queued move. */
GHashTable *admin_move_targets(const struct admin *a);

struct space;
/* Returns whether all log dirs of the broker are cordoned. `space` has what the brokers reported, and may be NULL. */
bool admin_is_cordoned(const struct admin *a, struct space *space, int32_t broker);
/* Refuses the plan and returns true if an entry would start a move whose target has a cordoned broker. `space` has what
 * the brokers have just reported, and may be NULL. */
bool admin_refuse_cordoned(const struct admin *a, const GArray *entries, struct space *space, struct plan *plan);

/* Checks the log_dirs of a reassignment plan that is otherwise valid. Returns NULL if they would move no replica
 * between log dirs. Otherwise it returns the reason to refuse them, which the caller frees. It blocks. */
char *admin_why_log_dirs_change(const struct admin *a, const cJSON *plan);
