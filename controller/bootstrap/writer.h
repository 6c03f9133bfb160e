#pragma once
/* Shared by the operations of the request executor. Planner thread: one operation runs at a time. */
#include "controller/admin/lookup.h"
#include "controller/client/call.h"
#include "controller/bootstrap/request_executor.h"

struct writer {
    struct executor executor; /* first */
    struct poller *poller;
    struct client *client;
    struct journal *errors;
    int32_t broker; /* the last one that was read; -1: none yet */

    /* Of the running operation. */
    int64_t deadline_ms;
    bool applied; /* a part of it has taken effect */
    bool unknown; /* a part may have, or may later */
};

struct writer *writer_of(const struct admin *a);
bool writer_is_kraft(const struct admin *a);
/* For a request's TimeoutMs. */
int32_t writer_timeout_ms(const struct admin *a);

/* Like plan_refuse(), but an earlier refusal in the plan goes to `.state/errors`. */
void writer_refuse(const struct admin *a, struct plan *plan, int err, const char *fmt, ...) G_GNUC_PRINTF(4, 5);
/* Sends a request that changes nothing to a broker of the tree. Any thread. */
void writer_ask(const struct admin *a, int32_t broker, Request *r, int timeout_ms);
/* Sends a request once, and waits. NULL: the plan is a refusal. */
const void *writer_send(const struct admin *a, int32_t broker, Request *r, struct plan *plan);
/* The same for one with ValidateOnly. */
const void *writer_validate(const struct admin *a, int32_t broker, Request *r, struct plan *plan);
/* Takes the result of one item of the response; `subject` (may be NULL) names it. False: the plan is a refusal. */
bool writer_result(
        const struct admin *a, Request *r, int error_code, const char *message, const char *subject, struct plan *plan);
/* False: the response lacks results, and the plan is a refusal. */
bool writer_has_results(const struct admin *a, Request *r, int32_t n, int32_t expected, struct plan *plan);
/* An item over the mutation quota was not applied. True: the throttle time has passed, and it can be sent again. */
bool writer_outwaits_throttle(const struct admin *a, int error_code, int32_t throttle_ms);

typedef bool writer_shows(struct mirror *m, const void *arg);
/* Ends every operation. After a change it reads `path` until `shows` says that the tree has it. */
void writer_finish(const struct admin *a, const char *path, writer_shows *shows, const void *arg, struct plan *plan);

/* write_topics.c */
void write_create_topic(const struct admin *a, const char *topic, struct bytes *assignment,
        const struct entity_update *config, struct plan *plan);
void write_place_topic(
        const struct admin *a, const struct create_topic *op, const struct entity_update *config, struct plan *plan);
void write_add_partitions(const struct admin *a, const struct add_partitions *op, struct plan *plan);
/* write_deletions.c */
void write_delete_topics(const struct admin *a, const struct delete_topics *op, struct plan *plan);
/* write_configs.c */
void write_config(const struct admin *a, const struct entity_update *u, struct plan *plan);
/* write_acls.c */
void write_acls(const struct admin *a, const struct acl_update *u, struct plan *plan);
/* write_partitions.c */
void write_election(const struct admin *a, const GArray *partitions, struct plan *plan);
void write_moves(const struct admin *a, const GArray *moves, struct plan *plan);
