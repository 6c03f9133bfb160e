#include "controller/admin/write_polls.h"

#include "controller/admin/record.h"
#include "controller/remote/bootstrap/poller.h"
#include "controller/kafka/lookup.h"
#include "fs/base/clock.h"
#include "fs/tree/path.h"

enum {
    SHOW_MS = 10000,
    /* How much longer to wait once the broker has caught up with the controller. A broker applies configs and ACLs just
     * after it reports their metadata offset. The wait is short because a later write may have replaced the change. */
    SHOW_CONFIRMED_MS = 1000,
};

bool refuse_if_unknown(int err, const char *why, struct plan *plan)
{
    if (err != 0)
        plan_refuse(plan, err, "nothing was sent, because the current state is unknown: %s", why);
    return err != 0;
}

bool admin_catch_up(const struct admin *a, const char *what, struct plan *plan)
{
    int err = query_catch_up(a->write->query);
    if (err != 0)
        plan_refuse(plan, err, "cannot read the current state of the %s", what);
    return err == 0;
}

bool admin_reread(const struct admin *a, const char *path, struct plan *plan)
{
    g_autofree char *why = NULL;
    write_prepare_connections(a);
    int err = query_reread(a->write->query, path, &why);
    return !refuse_if_unknown(err, why, plan);
}

bool admin_reread_topics(const struct admin *a, GPtrArray *topics, struct plan *plan)
{
    g_autofree char *why = NULL;
    write_prepare_connections(a);
    int err = query_reread_topics(a->write->query, topics, &why);
    return !refuse_if_unknown(err, why, plan);
}

enum { ITS_TOPICS_CONFIG = SCOPE_ALL + 1 };

/* Says which configs, quotas and ACLs a write takes from the tree. The first row that matches counts, and a write to
 * any other path waits for all of them. A held write is planned again with its own path when it is confirmed. */
static const struct {
    const char *pattern;
    unsigned parts;
} write_needs[] = {
        {"/.state/admin/create_topics", SCOPE_BROKER_CONFIGS},
        {"/.state/admin/max_moves", 0},
        {"/.state/admin/throttle", 0},
        {"/.state/confirm", 0},
        {"/.state/groups/**", 0},
        {"/.state/held/**", 0},
        {"/admin/delete_topics", 0}, /* Its review reads what the next row says, for each topic. */
        {"/admin/delete_topics/*", ITS_TOPICS_CONFIG | SCOPE_BROKER_CONFIGS},
        {"/admin/preferred_replica_election", 0},
        {REASSIGN_PARTITIONS, SCOPE_TOPIC_CONFIGS | SCOPE_BROKER_CONFIGS},
        {"/brokers/topics/**", ITS_TOPICS_CONFIG | SCOPE_BROKER_CONFIGS},
        {"/config/changes/*", 0},
        {"/config/clients/**", SCOPE_QUOTAS},
        {"/config/ips/**", SCOPE_QUOTAS},
        {"/config/topics/*", ITS_TOPICS_CONFIG | SCOPE_BROKER_CONFIGS},
        {"/config/users/**", SCOPE_QUOTAS},
        {"/kafka-acl/**", SCOPE_ACLS},
        {"/kafka-acl-extended/**", SCOPE_ACLS},
};

static unsigned needs_of(const char *path)
{
    for (size_t i = 0; i < G_N_ELEMENTS(write_needs); i++)
        if (path_matches(path, write_needs[i].pattern))
            return write_needs[i].parts;
    return SCOPE_ALL;
}

bool admin_read_needs(const struct admin *a, const char *path, struct plan *plan)
{
    if (!admin_kind(a).polled)
        return true;
    unsigned parts = needs_of(path);
    __attribute__((cleanup(scope_clear))) struct scope needs = {.parts = parts & SCOPE_ALL};
    if (parts & ITS_TOPICS_CONFIG) {
        g_autofree char *topic = path_component(path, 2), *config = path_join(PART_TOPIC_CONFIGS, topic);
        scope_add_path(&needs, config);
    }
    g_autofree char *why = NULL;
    int err = query_read_unread(a->write->query, &needs, &why);
    return !refuse_if_unknown(err, why, plan);
}

bool tree_node_reread(const struct admin *a, const char *path, struct tree_node *ret, struct plan *plan)
{
    tree_node_read(a->mirror, path, ret);
    if (!admin_kind(a).polled)
        return true;
    ret->now = bytes_unref(ret->now);
    if (!admin_reread(a, path, plan))
        return false;
    ret->exists = mirror_get(a->mirror, path, &ret->now, &ret->seen) == ZOK;
    return true;
}

/* Polls with growing pauses, because Kafka does not tell clients when a broker has applied a change. */
static bool poll_until(const struct admin *a, const char *path, GPtrArray *topics, tree_shows *shows, const void *arg,
        int64_t patience_ms, char **ret_why)
{
    struct poller *poller = a->readers->config.poller;
    int64_t deadline_ms = query_route(a->write->query, TO_CONTROLLER).deadline_ms;
    int64_t end = MIN(monotonic_ms() + patience_ms, deadline_ms);
    for (gulong pause_us = 500;; pause_us = MIN(pause_us * 2, 200000)) {
        struct reading r =
                topics ? poller_read_some(poller, path, topics, deadline_ms) : poller_read(poller, path, deadline_ms);
        g_free(*ret_why);
        *ret_why = r.why;
        if (shows(a->mirror, arg))
            return true;
        if (r.confirmed)
            end = MIN(end, monotonic_ms() + SHOW_CONFIRMED_MS);
        if (r.err == EACCES || monotonic_ms() >= end)
            return false;
        g_usleep(pause_us);
    }
}

char *admin_poll_until(const struct admin *a, const char *path, tree_shows *shows, const void *arg)
{
    char *why = NULL;
    poll_until(a, path, NULL, shows, arg, SHOW_MS, &why);
    return why;
}

void admin_await_topics(const struct admin *a, const char *path, GPtrArray *topics, tree_shows *shows, const void *arg,
        struct plan *plan)
{
    g_autofree char *why = NULL;
    bool failed = plan->type == PLAN_REFUSE;
    if (a->write->is_step || (failed ? !plan->record->applied : !plan->record->sent))
        return;
    if (!poll_until(a, path, topics, shows, arg, failed ? SHOW_CONFIRMED_MS : SHOW_MS, &why) && !failed)
        plan_warn(plan, "the cluster accepted the change, but does not show it: %s",
                why ? why : "the broker is behind, or another client has changed it again, or the cluster ignores it");
}

void admin_await_shown(const struct admin *a, const char *path, tree_shows *shows, const void *arg, struct plan *plan)
{
    admin_await_topics(a, path, NULL, shows, arg, plan);
}
