#include "controller/readers/plan_facts.h"

#include <errno.h>
#include "controller/client/connection.h"
#include "controller/readers/reread.h"
#include "fs/base/explain.h"

static int check_log_dirs(struct query *q, int32_t broker, char **ret_why)
{
    g_autoptr(Request) r = request_new(&DescribeLogDirsRequest_message, 0);
    ((struct DescribeLogDirsRequest *)r->body)->Topics.n = -1; /* all */
    query_send_now(q, broker, r, CLIENT_LARGE_RESPONSE);
    const struct DescribeLogDirsResponse *response = request_await_response(r);
    if (response)
        request_check(r, log_dirs_error(response), NULL);
    if (!response || r->err != 0)
        return explain(r->err, ret_why, "cannot tell whether broker %d holds hidden topics: %s", broker, r->why);
    WIRE_FOREACH (dir, response->Results)
        WIRE_FOREACH (t, dir->Topics)
            if (t->Partitions.n > 0 && !lookup_topic_exists(q->tree, t->Name))
                return explain(EACCES, ret_why,
                        "broker %d holds topic %s, which is hidden from this user or being deleted", broker, t->Name);
    return 0;
}

static bool is_cordoned(const struct DescribeLogDirsResponse *response)
{
    bool some = false, usable = false;
    WIRE_FOREACH (dir, response->Results) {
        some |= dir->IsCordoned;
        usable |= !dir->IsCordoned && dir->ErrorCode == KERR_NONE;
    }
    return some && !usable;
}

/* Only the broker knows what its properties file cordons, and whether a list names all its log dirs. */
static void find_cordoned(struct query *q, const GArray *live, int32_t drained, GArray *cordoned)
{
    g_autoptr(GPtrArray) requests = request_list_new();
    for (guint i = 0; i < live->len; i++) {
        if (g_array_index(live, int32_t, i) == drained)
            continue;
        Request *r = request_new(&DescribeLogDirsRequest_message, /* the first that tells */ 5);
        g_ptr_array_add(requests, r);
        query_send_now(q, g_array_index(live, int32_t, i), r, SMALL_TIMEOUT_MS);
    }
    for (guint i = 0; i < requests->len; i++) {
        Request *r = requests->pdata[i];
        const struct DescribeLogDirsResponse *response = request_await_response(r);
        if (response && request_check(r, response->ErrorCode, NULL) == 0 && is_cordoned(response))
            g_array_append_val(cordoned, r->broker);
        else if (r->err != 0 && r->err != EOPNOTSUPP)
            query_log(q, 0, "the plan may use broker %d, which may be down or cordoned: %s", r->broker, r->why);
    }
}

/* A dead broker cannot list its topics. Those with a second replica show in the others' log dirs. */
int read_plan_facts(struct query *q, int32_t broker, GArray *cordoned, char **ret_why)
{
    if (!query_is_polled(q))
        return 0;
    int err = query_reread(q, "/brokers/topics", ret_why);
    g_autoptr(Bytes) moves = lookup_data(q->tree, REASSIGN_PARTITIONS);
    g_autoptr(GArray) live = lookup_brokers(q->tree);
    if (err == 0 && bytes_error(moves))
        err = explain(bytes_error(moves), ret_why,
                "the cluster does not report to this user which partitions are being reassigned");
    for (guint i = 0; err == 0 && broker != SEARCH_NONE && i < live->len; i++)
        if (g_array_index(live, int32_t, i) == broker || !lookup_is_registered(q->tree, broker))
            err = check_log_dirs(q, g_array_index(live, int32_t, i), ret_why);
    if (err == 0 && cordoned)
        find_cordoned(q, live, broker, cordoned);
    return err;
}
