#pragma once
/* Sends the requests of an operation, and reports each result to the runner. These functions block. */
#include "controller/admin/write_polls.h"
#include "controller/admin/runner.h"
#include "controller/remote/client/messages.h"
#include "controller/kafka/lookup.h"

/* Refuses the plan and returns true if `text` is longer than MAX_PROTOCOL_STRING. `what` names it in the error. */
bool writer_refuse_overlong(const char *text, const char *what, struct plan *plan);

/* Returns a TimeoutMs for a request. It expires shortly before the write's deadline. */
int32_t writer_timeout_ms(const struct admin *a);
/* Sends ApiVersions to the broker that the tree is read from. Returns the request with its response, which the caller
 * frees, or NULL on failure. */
Request *writer_api_versions(const struct admin *a);

/* Sends a request that changes `n` items, and reports their results. `names` has the topic or partition of each item,
 * and may be NULL. */
void writer_send(
        const struct admin *a, int32_t broker, Request *r, size_t n, const char *const *names, struct plan *plan);

/* Sends the request and returns the results (struct result) of its items, for an operation that interprets them itself.
 * If the whole request fails, it reports that and returns an empty array. */
GArray *writer_call(
        const struct admin *a, int32_t broker, Request *r, size_t n, const char *const *names, struct plan *plan);
/* Like writer_call(), with a plan for each item, and at least one. Neighbours can share a plan. */
GArray *writer_call_each(const struct admin *a, int32_t broker, Request *r, size_t n, const char *const *names,
        struct plan *const *plans);
/* Reports the result of one item, which is NULL if the response lacks it. Returns false if the item has failed. */
bool writer_result(const struct admin *a, Request *r, const struct result *result, const char *name, struct plan *plan);

struct error_advice {
    int code;
    const char *text;
};
/* Reports all results, with one message for each error code. The text in `advice` for that code is appended to the
 * message. `advice` ends with a NULL text. */
void writer_results(
        const struct admin *a, Request *r, const GArray *results, const struct error_advice *advice, struct plan *plan);

/* Notes in the write until when the controller mutation quota delays requests. Returns whether it has refused items. */
bool writer_note_throttle(const struct admin *a, const Request *r, const GArray *results);
/* Does the same, waits, and returns whether the refused items can be sent again. It returns false at once if the
 * write's deadline is too near. Under --apply, the caller of the operation waits instead. */
bool writer_outwait_quota(const struct admin *a, const Request *r, const GArray *results);

/* Sends a request that has ValidateOnly set, and refuses the plan unless the cluster accepts it. If the cluster
 * might ignore that flag, the write gets a warning instead. */
void writer_validate(const struct admin *a, int32_t broker, Request *r, struct plan *plan);

/* These three serve a caller that sends a validation itself, to get a result for each item. The first returns a route
 * with a shorter deadline. The second refuses the plan for a request without a response. The third refuses the plan if
 * `result` is an error or NULL. */
struct route writer_validation_route(const struct admin *a, int32_t broker);
void writer_refuse_unvalidated(const struct admin *a, const Request *r, struct plan *plan);
void writer_judge_validation(const struct admin *a, Request *r, const struct result *result, struct plan *plan);

/* Returns whether the client has not sent this validation, because the cluster might carry it out (client/peer.c). If
 * so, it warns that Kafka has not validated the write. */
bool writer_skipped_validation(const struct admin *a, const Request *r, struct plan *plan);
/* Makes the checks that need no Kafka on the topic at `index` of such a request, and may refuse the plan. */
void writer_check_skipped(const struct admin *a, const Request *r, size_t index, struct plan *plan);

/* Returns whether CreateTopics may have refused this topic only because an earlier deletion is unfinished. In ZooKeeper
 * mode, a deleted topic leaves Metadata before its name is free, and no request shows when it is free. */
bool writer_suspects_deletion(const struct admin *a, const struct result *result);
/* Sleeps briefly and returns true if an unfinished deletion may explain a refused topic in the response. The caller
 * then sends the request again. One write sleeps for three seconds at most. */
bool writer_outwait_deletion(const struct admin *a, const Request *r);
/* Waits for the response to a validation, and returns whether there is one. It repeats the request while an unfinished
 * deletion may explain a refused topic. */
bool writer_end_validation(const struct admin *a, Request *r, const struct route *route);
