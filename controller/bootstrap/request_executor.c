#include "controller/bootstrap/request_executor.h"

#include <errno.h>
#include "controller/bootstrap/connection.h"
#include "controller/bootstrap/writer.h"
#include "fs/base/explain.h"

/* A system call ends within 30 s. */
enum { OPERATION_MS = 28000 };

static void begin(const struct admin *a, int64_t arrived_ms)
{
    struct writer *w = writer_of(a);
    w->deadline_ms = arrived_ms + OPERATION_MS;
    w->applied = w->unknown = false;
}

static int reread(const struct admin *a, const char *path, char **ret_why)
{
    struct writer *w = writer_of(a);
    struct reading r = poller_read(w->poller, path, w->deadline_ms);
    if (r.connected)
        w->broker = r.broker;
    *ret_why = r.why;
    return r.err;
}

static void cancel_all(
        const struct admin *a, const GArray *moves, const GArray *listed, const struct zstat *seen, struct plan *plan)
{
    write_moves(a, moves, plan);
}

/* ---- drain plans ---- */

static int check_log_dirs(const struct admin *a, int32_t broker, char **ret_why)
{
    g_autoptr(Request) r = request_new(&DescribeLogDirsRequest_message, 0);
    ((struct DescribeLogDirsRequest *)r->body)->Topics.n = -1; /* all */
    writer_ask(a, broker, r, LARGE_TIMEOUT_MS);
    const struct DescribeLogDirsResponse *response = request_await_response(r);
    if (response) /* old brokers refuse with an empty list */
        request_check(r, response->ErrorCode ?: response->Results.n > 0 ? 0 : KERR_CLUSTER_AUTHORIZATION_FAILED, NULL);
    if (!response || r->err != 0)
        return explain(r->err, ret_why, "cannot tell whether broker %d holds hidden topics: %s", broker, r->why);
    WIRE_FOREACH (dir, response->Results)
        WIRE_FOREACH (t, dir->Topics)
            if (t->Partitions.n > 0 && !lookup_topic_exists(a->mirror, t->Name))
                return explain(EACCES, ret_why,
                        "broker %d holds topic %s, which is hidden from this user or being deleted", broker, t->Name);
    return 0;
}

/* A dead broker cannot list its topics. Those with a second replica show in the others' log dirs. */
static int check_drain(const struct admin *a, int32_t broker, char **ret_why)
{
    struct reading r = poller_read(writer_of(a)->poller, PART_TOPICS, monotonic_ms() + OPERATION_MS);
    g_autoptr(Bytes) moves = lookup_data(a->mirror, REASSIGN_PARTITIONS);
    g_autoptr(GArray) live = lookup_brokers(a->mirror);
    int err = r.err;
    *ret_why = r.why;
    if (err == 0 && bytes_error(moves))
        err = explain(bytes_error(moves), ret_why,
                "the cluster does not report to this user which partitions are being reassigned");
    for (guint i = 0; err == 0 && i < live->len; i++)
        if (g_array_index(live, int32_t, i) == broker || !lookup_is_registered(a->mirror, broker))
            err = check_log_dirs(a, g_array_index(live, int32_t, i), ret_why);
    return err;
}

struct executor *request_executor_new(struct poller *poller, struct client *client, struct journal *errors)
{
    static const struct polled_cluster polled = {begin, reread, write_place_topic, check_drain};
    struct writer *w = g_new(struct writer, 1);
    *w = (struct writer){.poller = poller, .client = client, .errors = errors, .broker = -1};
    w->executor = (struct executor){
            .ctx = w,
            .polled = &polled,
            .create_topic = write_create_topic,
            .add_partitions = write_add_partitions,
            .delete_topics = write_delete_topics,
            .elect_preferred_leaders = write_election,
            .alter_config = write_config,
            .alter_acls = write_acls,
            .reassign = write_moves,
            .cancel_all = cancel_all,
    };
    return &w->executor;
}
