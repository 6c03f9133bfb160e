#pragma once
/* The context of one write. All operations of the write share it, so that each fact about the cluster is read once. */
#include "controller/admin/admin.h"
#include "controller/admin/topics/usage_preview.h"
#include "controller/admin/readers/fresh_tree.h"

struct write_context {
    const struct request *request; /* the file operation; NULL for a client of the hosted brokers */
    struct query *query;           /* the write's deadline, and what it has read so far */
    struct review *review;         /* NULL if the write cannot be held */
    GArray *started; /* struct reassignment_entry: the moves that the transaction starts; NULL if not known */
    /* What would have no effect is refused. That is not so for the requests of Kafka's clients, which Kafka would carry
     * out, or for the values of a saved tree (namespace/actions.c). */
    bool is_strict;
    bool has_prepared;           /* the write's connections are already being opened, or need not be */
    bool has_notifications;      /* an operation has already added its config change notifications to the transaction */
    unsigned deletion_pauses;    /* how often the write has slept until a deleted topic's name is free */
    int64_t throttled_ms;        /* until when the controller mutation quota delays requests, or 0 if it never has */
    bool is_step;                /* the write is a step of --diff or --apply, and does not wait to see its change */
    bool is_guarded;             /* the user has left the guards on; unlike admin.guard, this also holds for a step */
    bool has_skipped_validation; /* the user has been told that Kafka has not validated the write */
    struct acl_states *acl_states; /* for a step of --diff: all ACLs before and after its changes; otherwise NULL */

    /* These cache results, so that a write of many topics does not compute them again for each topic. */
    struct expected_usage usage;
    struct broker_choice broker_choice;
    struct topic_readers *readers; /* NULL until its first use */
    GHashTable *pings;             /* broker -> Request, which the query owns; NULL until its first use */
    bool knows_topic_ids, uses_topic_ids;

    struct query own_query;
};
/* Initializes `w`, and returns a copy of `shared` that points to it. The write's operations run with that copy. */
struct admin write_begin(
        const struct admin *shared, struct write_context *w, const struct request *request, struct review *review);
/* Like write_begin(), for one step of --diff or --apply (repository/repository.h). The caller polls the tree before the
 * first step and after the last, so the operations skip those polls. Each request has its own deadline. The guard
 * against changing a protected key is off, because somebody reviews the files that are applied. */
struct admin write_begin_step(const struct admin *shared, struct write_context *w);
/* If the write goes to a temporary file, such as F.new, returns the path F, to be freed. Otherwise it returns NULL. */
char *write_original_path(const struct admin *a);
/* Makes the write fail if a hosted cluster drops its work on `name`, which it asks for through `path` (work_report.h).
 */
void write_await(const struct admin *a, const char *path, const char *name);
/* On kafka://, starts to open the connection that will carry the change, so that connecting overlaps with the reads. It
 * does not wait. */
void write_prepare_connections(const struct admin *a);
/* Warns of something that the write can lose. If the write has a review, the warning also counts as a loss there. */
void write_warn_of_loss(const struct admin *a, struct plan *plan, const char *fmt, ...) G_GNUC_PRINTF(3, 4);
void write_end(struct write_context *w);
