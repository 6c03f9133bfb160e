/* `plans`. */
#include <errno.h>
#include "controller/admin/executor.h"
#include "controller/plans/plans.h"
#include "controller/state/files.h"
#include "fs/tree/path.h"

#define AUTO_DRAFT __attribute__((cleanup(draft_clear))) struct draft

/* Where the tree is as old as the last poll, reads the cluster anew. `searched`: see check_plan. */
static int check(struct query *q, struct draft *d, int32_t searched, bool places)
{
    const struct admin *a = q->state->config.admin;
    if (!a->executor->check_plan)
        return 0;
    return a->executor->check_plan(a, q->question->path, searched, places ? d->cordoned : NULL, &d->why);
}

static bool is_read_anew(const struct query *q)
{
    return q->state->config.admin->executor->check_plan != NULL;
}

static void deliver(struct query *q, struct draft *d, bool election)
{
    if (q->failure.err != 0)
        return;
    g_autofree char *text = draft_text(d, election);
    for (guint i = 0; i < d->warnings->len; i++)
        query_log(q, 0, "%s", (char *)d->warnings->pdata[i]);
    if (q->n > 0)
        state_file(&q->content, g_steal_pointer(&text));
    else
        g_string_append(q->text, text);
}

/* An empty plan says that all is well. */
static void require_current(struct query *q, const struct draft *d)
{
    if (!is_read_anew(q))
        query_require_current(q, /* reassuring= */ d->entries->len == 0);
}

/* ---- drain/B ---- */

static void list_brokers_to_drain(struct query *q)
{
    g_autoptr(GArray) ids = drain_brokers(q->tree);
    state_directory(&q->content, NULL, STATE_FILE);
    for (guint i = 0; i < ids->len; i++)
        g_ptr_array_add(q->content.names, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
}

static void read_drain_plan(struct query *q, int32_t broker)
{
    AUTO_DRAFT d = draft_new(q->tree);
    int err = check(q, &d, broker, /* places= */ true);
    if (err == 0)
        err = drain_plan(&d, broker);
    if (err != 0)
        query_fail(q, err, "cannot drain broker %d: %s", broker, d.why);
    else if (!is_read_anew(q) && !query_health(q).up)
        query_log(q, 0, "this may be out of date: see .state/source");
    deliver(q, &d, /* election= */ false);
}

static bool is_broker(struct mirror *m, int32_t id)
{
    g_autoptr(GArray) ids = lookup_is_registered(m, id) ? NULL : drain_brokers(m);
    return !ids || g_array_binary_search(ids, &id, id_compare, NULL);
}

void read_drain_plans(struct query *q)
{
    int32_t id;
    if (q->n == 0)
        list_brokers_to_drain(q);
    else if (q->n > 1 || !path_number(q->names[0], &id) || !is_broker(q->tree, id))
        return;
    else if (q->question->query == STATE_READ)
        read_drain_plan(q, id);
    else
        state_file(&q->content, g_strdup(""));
}

/* ---- balance and preferred_leaders ---- */

void read_balance_plan(struct query *q)
{
    AUTO_DRAFT d = draft_new(q->tree);
    int err = check(q, &d, SEARCH_ALL, /* places= */ true);
    if (err == 0)
        err = balance_plan(&d);
    if (err != 0)
        query_fail(q, err, "cannot balance the cluster: %s", d.why);
    require_current(q, &d);
    deliver(q, &d, /* election= */ false);
}

void read_election_plan(struct query *q)
{
    AUTO_DRAFT d = draft_new(q->tree);
    int err = check(q, &d, SEARCH_ALL, /* places= */ false);
    if (err == 0)
        err = election_plan(&d);
    if (err != 0)
        query_fail(q, err, "cannot plan an election: %s", d.why);
    require_current(q, &d);
    deliver(q, &d, /* election= */ true);
}

/* ---- replicas/T/N ---- */

/* The brokers that keep a replica of a partition which loses one. */
static GHashTable *find_keepers(const struct draft *d)
{
    g_autoptr(GHashTable) topics = topic_cache_new();
    GHashTable *keepers = g_hash_table_new(NULL, NULL);
    for (guint i = 0; i < d->entries->len; i++) {
        const struct reassignment_entry *e = &g_array_index(d->entries, struct reassignment_entry, i);
        const struct partition_assignment *p = topic_cache_partition(topics, d->tree, e->topic, e->partition, NULL);
        for (uint32_t k = 0; p && p->replicas->n > e->replicas->n && k < e->replicas->n; k++)
            g_hash_table_add(keepers, GINT_TO_POINTER(e->replicas->id[k]));
    }
    return keepers;
}

/* A crashed broker stays in the ISR until its session ends, and Kafka would delete the other replicas at once. */
static void require_keepers(struct query *q, struct draft *d)
{
    g_autoptr(GHashTable) keepers = find_keepers(d);
    g_autoptr(GArray) brokers = query_brokers(q);
    g_autoptr(GPtrArray) pings = g_ptr_array_new();
    for (guint i = 0; g_hash_table_size(keepers) > 0 && i < brokers->len; i++)
        g_ptr_array_add(pings, query_send(q, g_array_index(brokers, int32_t, i), metadata_request()));
    const Request *silent = NULL;
    bool reachable = false;
    for (guint i = 0; i < pings->len; i++) {
        Request *r = pings->pdata[i];
        if (request_wait(r))
            reachable = true;
        else if (!silent && g_hash_table_contains(keepers, GINT_TO_POINTER(r->broker)))
            silent = r;
    }
    if (silent && reachable)
        query_fail(q, ETIMEDOUT, "the plan would drop replicas in favour of broker %d, which does not respond: %s",
                silent->broker, silent->why);
    else if (silent)
        draft_warn(d, "no broker responds to this mount, so the kept replicas may be on one that has just crashed");
}

static void read_replication_factor_plan(struct query *q, const char *topic, int32_t factor)
{
    AUTO_DRAFT d = draft_new(q->tree);
    int err = check(q, &d, SEARCH_NONE, /* places= */ true);
    if (err == 0)
        err = replication_factor_plan(&d, topic, (uint32_t)factor);
    if (err != 0)
        query_fail(q, err, "cannot give %s the replication factor %d: %s", topic, factor, d.why);
    if (!is_read_anew(q)) /* an old ISR could name replicas that lack messages */
        query_require_current(q, /* reassuring= */ true);
    if (q->failure.err == 0 && query_is_live(q))
        require_keepers(q, &d);
    deliver(q, &d, /* election= */ false);
}

static void list_topics_to_resize(struct query *q)
{
    g_autoptr(Bytes) data = lookup_data(q->tree, "/brokers/topics");
    if (data == &bytes_denied)
        query_fail(q, EACCES, "cannot list the topics");
    else
        state_directory(&q->content, mirror_children(q->tree, "/brokers/topics"), STATE_DIRECTORY);
}

/* The directory of a topic lists no N: `grep -r` or `du` would read the whole cluster once for each. */
void read_replication_factor_plans(struct query *q)
{
    int32_t factor = 0;
    if (q->n == 0)
        list_topics_to_resize(q);
    else if (q->n > 2 || !lookup_topic_exists(q->tree, q->names[0]) ||
             (q->n == 2 && !path_number(q->names[1], &factor)))
        return;
    else if (q->n == 1)
        state_directory(&q->content, NULL, STATE_FILE);
    else if (q->question->query == STATE_READ)
        read_replication_factor_plan(q, q->names[0], factor);
    else
        state_file(&q->content, g_strdup(""));
}
