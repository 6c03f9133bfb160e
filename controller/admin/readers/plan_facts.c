#include "controller/admin/readers/plan_facts.h"

#include <errno.h>
#include "controller/admin/readers/disk_space.h"
#include "controller/admin/readers/hidden_topics.h"
#include "controller/admin/readers/fresh_tree.h"
#include "fs/base/explain.h"

static int reread(struct query *q, char **ret_why)
{
    int err = query_reread(q, "/brokers/topics", ret_why);
    g_autoptr(Bytes) moves = lookup_data(q->tree, REASSIGN_PARTITIONS);
    if (err == 0 && bytes_error(moves) == EOPNOTSUPP)
        err = explain(EOPNOTSUPP, ret_why, "the cluster does not report which partitions are being reassigned%s",
                q->kraft ? "" : "; before Kafka 2.4, use zk://");
    else if (err == 0 && bytes_error(moves))
        err = explain(bytes_error(moves), ret_why,
                "the cluster does not report to this user which partitions are being reassigned");
    return err;
}

/* ---- hidden topics, which only a polled tree can lack ---- */

static int check_log_dirs(struct query *q, const Request *r, char **ret_why)
{
    const struct DescribeLogDirsResponse *response = r->response;
    if (r->err != 0)
        return explain(r->err, ret_why, "cannot tell whether broker %d holds hidden topics: %s", r->broker, r->why);
    WIRE_FOREACH (dir, response->Results)
        WIRE_FOREACH (t, dir->Topics)
            if (t->Partitions.n > 0 && !lookup_topic_exists(q->tree, t->Name))
                return explain(EACCES, ret_why,
                        "broker %d holds topic %s, which is hidden from this user or being deleted", r->broker,
                        t->Name);
    return 0;
}

static bool is_silent(const Request *r)
{
    return !r->response && r->err == ETIMEDOUT;
}

/* Returns whether the log dirs of all brokers must be searched for hidden topics. That includes the drain of a dead
 * broker: it cannot list its topics, but those with a second replica show in the others' log dirs. */
static bool searches_all(struct query *q, struct plan_needs needs)
{
    for (uint32_t k = 0; needs.drained && k < needs.drained->n; k++)
        if (!lookup_is_registered(q->tree, needs.drained->id[k]))
            return true;
    return !needs.drained && !needs.topic;
}

/* A dead broker cannot list its logs, and may have the only copy of a hidden topic. */
static int check_access_to_topics(struct query *q, char **ret_why)
{
    check_topic_access(q);
    struct failure failure = query_take_failure(q);
    return failure.err == 0 ? 0 : explain(failure.err, ret_why, "%s", failure.why);
}

/* A drained broker that has just crashed is still registered, and counts as dead. */
static int find_hidden_topics(struct query *q, struct plan_needs needs, const GPtrArray *requests, struct draft *d)
{
    bool all = searches_all(q, needs), some_respond = false;
    for (guint i = 0; i < requests->len; i++) {
        const Request *r = requests->pdata[i];
        all |= is_silent(r) && broker_ids_contain(needs.drained, r->broker);
        some_respond |= !is_silent(r);
    }
    int err = 0;
    for (guint i = 0; err == 0 && i < requests->len; i++) {
        const Request *r = requests->pdata[i];
        bool drained = broker_ids_contain(needs.drained, r->broker);
        if (drained && is_silent(r) && some_respond)
            draft_warn(d, "broker %d does not respond, so the plan misses any hidden topic that only it holds: %s",
                    r->broker, r->why);
        else if (drained || all)
            err = check_log_dirs(q, r, &d->why);
    }
    bool drains_dead_broker = all && needs.drained;
    if (err == 0 && drains_dead_broker)
        err = check_access_to_topics(q, &d->why);
    return err;
}

/* ---- cordoned brokers ---- */

static void warn_of_untold_cordons(struct query *q, struct plan_needs needs, const GPtrArray *requests)
{
    for (guint i = 0; i < requests->len; i++) {
        const Request *r = requests->pdata[i];
        if (broker_ids_contain(needs.drained, r->broker))
            continue;
        bool withheld = r->err != 0 && r->question.version >= FIRST_VERSION_WITH_CORDONS;
        if (q->kind.polled && (is_silent(r) || withheld))
            query_log(q, 0, "the plan may use broker %d, which may be down or cordoned: %s", r->broker, r->why);
    }
}

/* ---- live and hosted brokers ---- */

static int ask_live_brokers(struct query *q, struct plan_needs needs, struct draft *d)
{
    g_autoptr(GArray) live = lookup_brokers(q->tree);
    g_autoptr(GPtrArray) requests = g_ptr_array_new();
    bool polled = q->kind.polled, all = searches_all(q, needs);
    for (guint i = 0; i < live->len; i++) {
        int32_t id = g_array_index(live, int32_t, i);
        bool searched = polled && (all || broker_ids_contain(needs.drained, id));
        g_ptr_array_add(requests, disk_space_ask(q, id, /* required= */ searched));
    }
    for (guint i = 0; i < requests->len; i++)
        disk_space_receive(q, requests->pdata[i], d->space);
    int err = polled ? find_hidden_topics(q, needs, requests, d) : 0;
    if (err == 0 && !needs.places_nothing)
        warn_of_untold_cordons(q, needs, requests);
    return err;
}

int read_plan_facts(struct query *q, struct plan_needs needs, struct draft *d)
{
    int err = q->kind.polled ? reread(q, &d->why) : 0;
    if (err != 0 || !q->reader || (needs.places_nothing && !q->kind.polled))
        return err;
    if (q->kind.remote_brokers)
        return ask_live_brokers(q, needs, d);
    const topic_names one = {.items = &needs.topic, .n = 1};
    disk_space_measure(q, needs.topic ? &one : NULL, d->space);
    return 0;
}
