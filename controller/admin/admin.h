#pragma once
/*
 * The admin operations. The mount translates file operations into them, and the server Kafka's requests. Each one is an
 * op_*.c file, whose steps the runner calls (runner.h).
 *
 * All fill in a zeroed plan (fs/tree/policy.h) and borrow their arguments. Without `checks_writes` they do no I/O,
 * unless they say so. With it they wait for brokers.
 */
#include "controller/admin/confirm/review.h"
#include "controller/admin/topic_index.h"
#include "controller/config/config_edit.h"
#include "controller/kafka/acl.h"
#include "controller/kafka/dialect.h"
#include "controller/kafka/ports.h"
#include "controller/kafka/znodes.h"
#include "controller/readers/readers.h"
#include "fs/base/journal.h"
#include "fs/tree/policy.h"

struct admin {
    struct mirror *mirror;
    struct dialect dialect; /* of `mirror` at the start */
    struct topic_index *topics;
    struct brokers_port brokers;
    struct readers *readers;
    const struct executor *executor; /* executor.h; NULL: transactions or requests do everything */
    uint32_t (*random)(void *ctx);
    void *random_ctx;
    struct journal *events, *errors; /* these three only with `checks_writes` */
    struct undo_script *undo;
    struct mover *mover; /* mover/mover.h; NULL only in tests */
    /* A write that cannot take effect is refused, and the others are recorded. That holds on a live cluster, and on a
     * hosted one with -o guard or -o confirm. */
    bool checks_writes;
    bool guard; /* accidents are refused; only with `checks_writes` */

    /* -o confirm (confirm.h) */
    enum confirm_mode confirm;
    struct held_writes *held;

    struct write_context *write; /* write.h; NULL in the one that a mount shares */
};

static inline struct cluster_facts admin_facts(const struct admin *a)
{
    return readers_facts(a->readers);
}

/* ---- topics ---- */

struct create_topic {
    const char *name;
    struct bytes *assignment; /* a valid TopicZNode value; NULL: no partitions yet */
    const GArray *config;     /* struct config_edit; NULL: config/topics is not written */
    enum config_scope scope;  /* what happens to a configuration that is already stored under this name */
    const int32_t *broker;    /* as in struct alter_config */
    /* Instead of `assignment`. A factor of 0 is the cluster's default. */
    int32_t partitions, replication_factor;
};
void admin_create_topic(const struct admin *a, const struct create_topic *op, struct plan *ret);

#define NO_TOPICS_DOCUMENT "{\"version\":1,\"topics\":{}}"
/* Each is given by counts. None is created unless all are valid. */
void admin_create_topics(const struct admin *a, const struct create_topic *ops, size_t n, struct plan *ret);

struct add_partitions {
    const char *topic;
    struct bytes *assignment; /* the whole new TopicZNode value; existing partitions are unchanged */
    const struct zstat *seen; /* of the node that it was made from */
    int32_t count;            /* instead of both, for a polled cluster, which places the new partitions itself */
};
void admin_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *ret);

struct delete_topics {
    const char *const *names;
    size_t n;
    struct bytes *marker; /* the markers' data; may be NULL */
};
void admin_delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *ret);

/* `partitions`: struct reassignment_entry without replicas. */
void admin_elect_preferred_leaders(const struct admin *a, const GArray *partitions, struct plan *ret);

/* ---- assign.c ---- */

/* default.replication.factor. 0, or an errno with a reason: EAGAIN if a broker may tell it later. */
int admin_default_replication_factor(const struct admin *a, int64_t *ret, char **ret_why);
/* Adds partitions to `topic` until it has `n`, placed as Kafka places them. The reason is in Kafka's words. */
enum kafka_error admin_assign_replicas(
        const struct admin *a, struct topic_assignment *topic, int32_t n, int32_t factor, char **ret_why);

/* ---- topic and broker configurations, quotas, SCRAM credentials ---- */

void admin_alter_config(const struct admin *a, const struct alter_config *op, struct plan *ret);

/* ---- ACLs ---- */

struct alter_acls {
    struct acl_resource resource;
    const GArray *add, *remove; /* struct acl; either may be NULL */
    const GArray *expected;     /* not NULL: the user has named each change, and these entries must exist */
    bool replace;               /* entries that are not in `add` are removed */
    bool temporary;             /* it removes a temporary file: no guard applies, and undo does not restore it */
};
void admin_alter_acls(const struct admin *a, const struct alter_acls *op, struct plan *ret);
/* Would these entries (struct acl) add one to a resource that cannot exist? Then the plan is a refusal. */
bool admin_refuse_acl_resource(
        const struct admin *a, const struct acl_resource *r, const GArray *acls, struct plan *plan);
/* Kafka's own command that removes all ACLs of a resource. */
char *admin_acl_removal_command(struct mirror *m, const struct acl_resource *r);

/* ---- groups, by the names of their directories, and records ---- */

/* `text`: whole lines of positions (positions.h). */
void admin_set_offsets(const struct admin *a, const char *group, const char *text, struct plan *ret);
/* Only this mount knows the group until it has an offset. */
void admin_create_group(const struct admin *a, const char *group, struct plan *ret);
void admin_delete_group(const struct admin *a, const char *group, struct plan *ret);
/* `text`: such lines, or the JSON of kafka-delete-records.sh. */
void admin_delete_records(const struct admin *a, const char *text, struct plan *ret);

/* ---- what a hosted cluster reports; `text`: whole lines (staged_lines.h). These block. ---- */

void admin_stage_offsets(const struct admin *a, const char *topic, const char *text, struct plan *ret);
void admin_stage_sizes(const struct admin *a, const char *text, struct plan *ret);
void admin_stage_disks(const struct admin *a, const char *text, struct plan *ret);
/* `group`: the name of its directory. */
void admin_stage_members(const struct admin *a, const char *group, const char *text, struct plan *ret);

/* ---- brokers ---- */

/* Only for a KRaft cluster on kafka://. */
void admin_unregister_broker(const struct admin *a, int32_t broker, struct plan *ret);

/* ---- moves ---- */

/* `text`: whole lines. */
void admin_set_throttle(const struct admin *a, const char *text, struct plan *ret);
void admin_set_max_moves(const struct admin *a, const char *text, struct plan *ret);

/* `entries`: struct reassignment_entry; one without replicas cancels. Other moves continue. NULL cancels every move
 * that admin/reassign_partitions lists. */
void admin_reassign(const struct admin *a, const GArray *entries, struct plan *ret);
/* The same for a client of the hosted brokers, or a copied assignment. The moves go into the transaction at once. */
void admin_reassign_at_once(const struct admin *a, const GArray *entries, struct plan *ret);

/* Would one of the entries start a move that names a cordoned broker? Then the plan is a refusal. `space` has what the
 * brokers have just reported, and may be NULL. */
struct space;
bool admin_refuse_cordoned(const struct admin *a, const GArray *entries, struct space *space, struct plan *plan);

/* For a valid plan of a write: NULL if its log_dirs change nothing, or else the reason, to be freed. It blocks. */
char *admin_why_log_dirs_matter(const struct admin *a, const cJSON *plan);
