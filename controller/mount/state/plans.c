/* `plans`. */
#include <errno.h>
#include "controller/admin/reassign/mover/mover.h"
#include "controller/admin/plans/plans.h"
#include "controller/admin/readers/hidden_topics.h"
#include "controller/admin/readers/plan_facts.h"
#include "controller/admin/readers/fresh_tree.h"
#include "controller/mount/state/files.h"
#include "fs/base/explain.h"
#include "fs/tree/path.h"

#define AUTO_DRAFT __attribute__((cleanup(draft_clear))) struct draft

static void deliver(struct state_file *f, struct draft *d, bool election)
{
    if (f->query->failure.err != 0)
        return;
    g_autofree char *text = draft_text(d, election);
    for (guint i = 0; i < d->warnings->len; i++)
        query_log(f->query, 0, "%s", (char *)d->warnings->pdata[i]);
    if (f->n > 0)
        state_file(&f->content, g_steal_pointer(&text));
    else
        g_string_append(f->text, text);
}

/* The tree lacks the waiting moves, so an empty drain could be followed by a move to that very broker. */
static int read_facts(struct state_file *f, struct plan_needs needs, struct draft *d)
{
    struct mover *mover = f->state->config.admin->mover;
    g_autoptr(GArray) waiting = mover_queued_moves(mover);
    g_autofree char *list = reassignment_names(waiting);
    if (waiting->len > 0)
        return explain(EBUSY, &d->why,
                "these moves are waiting for a place: %s. Wait until they have ended, or cancel them", list);
    d->is_paced = mover_limits(mover).max_moves > 0;
    return read_plan_facts(f->query, needs, d);
}

/* An empty plan says that all is well. */
static void require_current(struct state_file *f, const struct draft *d)
{
    if (!f->query->kind.polled)
        query_require_current(f->query, /* reassuring= */ d->entries->len == 0);
}

/* A polled tree lacks what is newer than its last poll, so a name is absent only after another reading of its part.
 * False: the tree is current anyway, or the query has failed. */
static bool look_again(struct query *q, const char *part)
{
    g_autofree char *why = NULL;
    if (!q->kind.polled)
        return false;
    int err = query_reread(q, part, &why);
    if (err != 0)
        query_fail(q, err, "%s", why);
    return err == 0;
}

/* The name of a plan is its argument, so a wrong one deserves a reason. Tools probe for hidden names. */
static void explain_absence(struct state_file *f, const char *why)
{
    if (f->query->failure.err == 0 && f->names[f->n - 1][0] != '.')
        query_log(f->query, ENOENT, "%s", why);
}

/* ---- drain/B,B,... ---- */

static void list_brokers_to_drain(struct state_file *f)
{
    g_autoptr(GArray) ids = drain_brokers(f->query->tree);
    state_directory(&f->content, NULL, STATE_FILE);
    for (guint i = 0; i < ids->len; i++)
        g_ptr_array_add(f->content.names, g_strdup_printf("%d", g_array_index(ids, int32_t, i)));
}

static void read_drain_plan(struct state_file *f, const struct broker_ids *brokers)
{
    AUTO_DRAFT d = draft_new(f->query->tree);
    int err = read_facts(f, (struct plan_needs){.drained = brokers}, &d);
    if (err == 0)
        err = drain_plan(&d, brokers);
    if (err != 0)
        query_fail(f->query, err, "cannot drain broker%s %s: %s", brokers->n > 1 ? "s" : "", f->names[0], d.why);
    else if (!f->query->kind.polled && !query_health(f->query).up)
        query_log(f->query, 0, "this may be out of date: see .state/source");
    deliver(f, &d, /* election= */ false);
}

/* NULL: the name is no list of different numbers. A repeated one is probably a slip for another. */
static struct broker_ids *parse_brokers(const char *name)
{
    g_auto(GStrv) parts = g_strsplit(name, ",", -1);
    guint n = g_strv_length(parts);
    g_autofree int32_t *ids = g_new(int32_t, n);
    for (guint i = 0; i < n; i++)
        if (!path_number(parts[i], &ids[i]) || g_strv_contains((const char *const *)parts + i + 1, parts[i]))
            return NULL;
    return broker_ids_new(ids, n);
}

/* Returns the first of the brokers that neither runs nor has a replica, or -1. */
static int32_t first_unknown(struct mirror *m, const struct broker_ids *brokers)
{
    g_autoptr(GArray) known = NULL;
    for (uint32_t i = 0; i < brokers->n; i++) {
        if (lookup_is_registered(m, brokers->id[i]))
            continue;
        if (!known)
            known = drain_brokers(m);
        if (!g_array_binary_search(known, &brokers->id[i], id_compare, NULL))
            return brokers->id[i];
    }
    return -1;
}

static int32_t find_unknown(struct query *q, const struct broker_ids *brokers)
{
    int32_t unknown = first_unknown(q->tree, brokers);
    return unknown >= 0 && look_again(q, "/brokers/topics") ? first_unknown(q->tree, brokers) : unknown;
}

static void explain_unknown_broker(struct state_file *f, int32_t broker)
{
    struct query *q = f->query;
    enum topic_access access = q->kind.polled ? check_none_hidden(q) : TOPICS_ALL_SHOWN;
    explain_absence(f, query_format(q, "it names a broker that is %s and has no replica%s: see ls .state/plans/drain",
                               lookup_absence(q->tree, broker), topic_access_words(access)));
}

/* The directory lists only the single brokers. */
void read_drain_plans(struct state_file *f)
{
    g_autoptr(BrokerIds) brokers = f->n == 1 ? parse_brokers(f->names[0]) : NULL;
    int32_t unknown = brokers ? find_unknown(f->query, brokers) : -1;
    if (f->n == 0)
        list_brokers_to_drain(f);
    else if (!brokers)
        explain_absence(f, "the name must be a broker's id, or different ids with commas, such as 1,2");
    else if (unknown >= 0)
        explain_unknown_broker(f, unknown);
    else if (f->question->query == STATE_READ)
        read_drain_plan(f, brokers);
    else
        state_file(&f->content, g_strdup(""));
}

/* ---- balance, balance_bytes and preferred_leaders ---- */

static void read_cluster_plan(struct state_file *f, int (*make)(struct draft *d))
{
    AUTO_DRAFT d = draft_new(f->query->tree);
    int err = read_facts(f, (struct plan_needs){0}, &d);
    if (err == 0)
        err = make(&d);
    if (err != 0)
        query_fail(f->query, err, "cannot balance the cluster: %s", d.why);
    require_current(f, &d);
    deliver(f, &d, /* election= */ false);
}

void read_balance_plan(struct state_file *f)
{
    read_cluster_plan(f, balance_plan);
}

void read_balance_bytes_plan(struct state_file *f)
{
    read_cluster_plan(f, balance_bytes_plan);
}

void read_election_plan(struct state_file *f)
{
    AUTO_DRAFT d = draft_new(f->query->tree);
    int err = read_plan_facts(f->query, (struct plan_needs){.places_nothing = true}, &d);
    if (err == 0)
        err = election_plan(&d);
    if (err != 0)
        query_fail(f->query, err, "cannot plan an election: %s", d.why);
    require_current(f, &d);
    deliver(f, &d, /* election= */ true);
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
static void require_keepers(struct state_file *f, struct draft *d)
{
    g_autoptr(GHashTable) keepers = find_keepers(d);
    g_autoptr(GArray) brokers = query_brokers(f->query);
    g_autoptr(GPtrArray) pings = g_ptr_array_new();
    for (guint i = 0; g_hash_table_size(keepers) > 0 && i < brokers->len; i++)
        g_ptr_array_add(pings, broker_ping(f->query, g_array_index(brokers, int32_t, i)));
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
        query_fail(f->query, ETIMEDOUT,
                "the plan would drop replicas in favour of broker %d, which does not respond: %s", silent->broker,
                silent->why);
    else if (silent)
        draft_warn(d, "no broker responds to this mount, so the kept replicas may be on one that has just crashed");
}

static void read_replication_factor_plan(struct state_file *f, const char *topic, int32_t factor)
{
    AUTO_DRAFT d = draft_new(f->query->tree);
    int err = read_facts(f, (struct plan_needs){.topic = topic}, &d);
    if (err == 0)
        err = replication_factor_plan(&d, topic, (uint32_t)factor);
    if (err != 0)
        query_fail(f->query, err, "cannot give %s the replication factor %d: %s", topic, factor, d.why);
    if (!f->query->kind.polled) /* an old ISR could name replicas that lack messages */
        query_require_current(f->query, /* reassuring= */ true);
    if (f->query->failure.err == 0 && f->query->kind.remote_brokers)
        require_keepers(f, &d);
    deliver(f, &d, /* election= */ false);
}

static void list_topics_to_resize(struct state_file *f)
{
    g_autoptr(Bytes) data = lookup_data(f->query->tree, "/brokers/topics");
    if (data == &bytes_denied)
        query_fail(f->query, EACCES, "cannot list the topics");
    else
        state_directory(&f->content, mirror_children(f->query->tree, "/brokers/topics"), STATE_DIRECTORY);
    unlist_bare_topics(f);
}

static bool find_topic_to_resize(struct query *q, const char *topic)
{
    if (lookup_topic_exists(q->tree, topic))
        return true;
    return !topic_name_why_bad(topic) && look_again(q, query_format(q, "/brokers/topics/%s", topic)) &&
           lookup_topic_exists(q->tree, topic);
}

/* The directory of a topic lists no N: `grep -r` or `du` would read the whole cluster once for each. */
void read_replication_factor_plans(struct state_file *f)
{
    int32_t factor = 0;
    if (f->n == 0)
        list_topics_to_resize(f);
    else if (f->n > 2 || (f->n == 2 && !path_number(f->names[1], &factor)))
        explain_absence(f, "the name must be the new replication factor, such as 3");
    else if (!find_topic_to_resize(f->query, f->names[0]))
        explain_absence(f, "there is no such topic: the path is .state/plans/replicas/TOPIC/FACTOR");
    else if (f->n == 1)
        state_directory(&f->content, NULL, STATE_FILE);
    else if (f->question->query == STATE_READ)
        read_replication_factor_plan(f, f->names[0], factor);
    else
        state_file(&f->content, g_strdup(""));
}
