#include "controller/state/health.h"

#include <errno.h>
#include <string.h>
#include "controller/config/config_edit.h"
#include "controller/config/manager.h"
#include "controller/moves/throttle.h"
#include "controller/readers/live.h"
#include "controller/readers/reread.h"
#include "controller/state/for_people.h"
#include "fs/base/clock.h"
#include "fs/base/text.h"
#include "fs/tree/path.h"

#define DELETE_TOPICS "/admin/delete_topics"

/* A deletion that has not ended after this long is waiting for something, even if the tree does not show what. */
enum { SLOW_DELETION_MS = 60000 };

struct checks {
    struct state_file *file;
    struct query *query;
    struct health *health;
    struct health_reading reading;
    bool deletion_paused;
};

static void add_problem(struct checks *c, const char *text, const char *file)
{
    *wire_add(c->query->memory, c->health->problems) = (struct problem){text, file};
}

/* Returns a text such as "broker 3 is", "brokers 2, 3 are" or "40 brokers are". */
static const char *name_ids(struct query *q, const GArray *ids, const char *noun, const char *one, const char *many)
{
    enum { MAX_NAMED = 4 };
    if (ids->len > MAX_NAMED)
        return query_format(q, "%s %s", counted(q, ids->len, noun), many);
    g_autoptr(GString) list = g_string_new(NULL);
    for (guint i = 0; i < ids->len; i++)
        g_string_append_printf(list, "%s%d", i > 0 ? ", " : "", g_array_index(ids, int32_t, i));
    return query_format(q, "%s%s %s %s", noun, ids->len > 1 ? "s" : "", list->str, ids->len > 1 ? many : one);
}

static GArray *ids_new(void)
{
    return g_array_new(FALSE, FALSE, sizeof(int32_t));
}

/* ---- the table of brokers ---- */

static struct broker_health *find_row(const struct checks *c, int32_t id)
{
    return WIRE_SEARCH(c->health->brokers, &id, id_compare);
}

static struct broker_health *add_row(struct checks *c, int32_t id)
{
    struct broker_health *b = wire_add(c->query->memory, c->health->brokers);
    *b = (struct broker_health){.id = id, .disk_bytes = UNKNOWN};
    return b;
}

/* This runs on the brokers' thread, while the query's thread waits. */
static void note_hosted(void *checks, const struct hosted_view *view)
{
    struct checks *c = checks;
    struct broker_health *b = find_row(c, view->id);
    if (!b)
        b = add_row(c, view->id);
    b->state = view->state;
    b->is_down = strcmp(view->state, "running") != 0;
    if (!b->is_down && !lookup_is_registered(c->query->tree, view->id)) {
        b->state = "not registered";
        b->is_down = true;
    }
    if (!b->is_down && (view->replication_paused || view->deletion_paused))
        b->state = view->replication_paused ? "replication paused" : "deletion paused";
    c->deletion_paused |= view->deletion_paused;
    WIRE_SORT(c->health->brokers, id_compare);
}

static void set_state(struct checks *c, struct broker_health *b, bool list_is_known)
{
    struct query *q = c->query;
    const struct broker_info *info = inventory_broker(&c->reading.logs, b->id);
    bool is_up = c->reading.from_brokers ? metadata_find_broker(q->metadata, b->id) != NULL
                                         : lookup_is_registered(q->tree, b->id);
    b->is_down = !is_up && list_is_known;
    b->is_silent = is_up && info && !info->responds;
    if (b->is_down)
        b->state = q->facts.kraft ? "fenced" : "down";
    else if (b->is_silent)
        b->state = "not responding";
    else if (is_up)
        b->state = q->reader ? "running" : "registered";
    else
        b->state = UNKNOWN_WORD;
}

static void set_disk(struct checks *c, struct broker_health *b)
{
    struct query *q = c->query;
    const struct broker_info *info = inventory_broker(&c->reading.logs, b->id);
    if (!info || b->is_down || b->is_silent)
        return;
    query_fail_with(q, info->no_logs);
    if (info->disks.n == 0)
        query_fail(q, EOPNOTSUPP, "broker %d reports no log dir", b->id);
    WIRE_FOREACH (d, info->disks) {
        b->has_offline_dir |= d->offline;
        if (d->offline)
            continue;
        if (d->total <= 0 || d->free < 0) {
            query_fail(q, EOPNOTSUPP, "broker %d does not report the free space of %s", b->id, d->path);
            continue;
        }
        int percent = percent_of(d->total - d->free, d->total);
        if (b->disk_bytes == UNKNOWN || percent > b->disk_percent) {
            b->disk_bytes = d->total;
            b->disk_percent = percent;
        }
    }
    note_unchecked(q, c->health, "disks");
}

static void count_partitions(struct checks *c)
{
    struct health *h = c->health;
    h->topics = c->reading.topics.topics.n;
    h->partitions = 0;
    FOREACH_PARTITION (t, p, &c->reading.topics) {
        h->partitions++;
        WIRE_FOREACH (r, p->replicas) {
            struct broker_health *b = r->waits ? NULL : find_row(c, r->broker);
            if (b) {
                b->replicas++;
                b->leaders += r->broker == p->leader;
            }
        }
    }
    if (!c->reading.leaders_known)
        WIRE_FOREACH (b, h->brokers)
            b->leaders = UNKNOWN;
}

static void list_brokers_with_state(struct checks *c)
{
    struct query *q = c->query;
    int err = c->reading.from_brokers ? 0 : tree_unreadable(q->tree, "/brokers/ids", "brokers", NULL);
    if (err != 0)
        query_fail(q, err, "/brokers/ids cannot be read");
    note_unchecked(q, c->health, "brokers");
    WIRE_FOREACH (info, c->reading.topics.brokers)
        set_state(c, add_row(c, info->id), err == 0);
    const struct brokers_port *brokers = q->readers->config.brokers;
    if (q->facts.hosted_brokers)
        brokers->inspect(brokers->ctx, -1, note_hosted, c);
    WIRE_FOREACH (b, c->health->brokers)
        set_disk(c, b);
    count_partitions(c);
}

/* ---- the checks ---- */

static void check_source(struct checks *c)
{
    struct query *q = c->query;
    if (!c->reading.has_topics) {
        add_problem(c, "no broker describes the cluster", ".state/source");
    } else if (c->reading.quorum_is_silent) {
        add_problem(c, "the controller quorum does not respond", ".state/source");
    } else if (!query_health(q).up) {
        add_problem(c, "the mount cannot follow the cluster", ".state/source");
    } else if (q->reader && c->health->brokers.n == 0 && c->health->unchecked.n == 0) {
        add_problem(c, "the cluster has no brokers", "brokers/ids");
    } else if (q->reader && !q->facts.kraft) {
        bool lacks_controller =
                c->reading.from_brokers ? q->metadata->ControllerId < 0 : !mirror_exists(q->tree, "/controller");
        if (lacks_controller)
            add_problem(c, "the cluster has no controller", ".state/events");
    }
}

static void check_brokers(struct checks *c)
{
    struct query *q = c->query;
    g_autoptr(GArray) down = ids_new(), silent = ids_new();
    WIRE_FOREACH (b, c->health->brokers) {
        if (b->is_down)
            g_array_append_val(down, b->id);
        else if (b->is_silent)
            g_array_append_val(silent, b->id);
    }
    /* The brokers' own files say little more, but the partitions show what is affected. */
    const char *details = ".state/views/partitions";
    if (down->len > 0) {
        int32_t first = g_array_index(down, int32_t, 0);
        const char *state = q->facts.kraft ? "down (fenced)" : "down";
        bool is_hosted = q->facts.hosted_brokers && strcmp(find_row(c, first)->state, "down") != 0;
        add_problem(c, query_format(q, "%s %s", name_ids(q, down, "broker", "is", "are"), state),
                is_hosted ? query_format(q, ".state/brokers/%d/state", first) : details);
    }
    if (silent->len > 0)
        add_problem(c, name_ids(q, silent, "broker", "does not respond", "do not respond"), ".state/views/disks");
}

static void check_list(struct checks *c, int64_t n, const char *one, const char *many, const char *list)
{
    struct query *q = c->query;
    if (n > 0)
        add_problem(c, query_format(q, "%s %s", counted(q, n, "partition"), n == 1 ? one : many),
                query_format(q, ".state/partitions/%s", list));
}

static void check_partitions(struct checks *c)
{
    const struct health_reading *r = &c->reading;
    check_list(c, r->unavailable, "has no leader", "have no leader", "unavailable");
    check_list(c, r->under_min_isr, "is under min.insync.replicas", "are under min.insync.replicas", "under_min_isr");
    check_list(c, r->under_replicated, "is under-replicated", "are under-replicated", "under_replicated");
}

static void check_quorum(struct checks *c)
{
    const struct DescribeQuorumResponse_PartitionData *quorum = c->reading.quorum;
    if (!quorum)
        return;
    g_autoptr(GArray) absent = ids_new();
    const struct DescribeQuorumResponse_ReplicaState *leader = quorum_find_voter(quorum, quorum->LeaderId);
    if (!leader) {
        add_problem(c, "the quorum has no leader", ".state/views/quorum");
        return;
    }
    if (leader->LastFetchTimestamp < 0 && quorum->CurrentVoters.n > 1) {
        query_fail(c->query, EOPNOTSUPP, "the cluster does not tell when the voters have last fetched");
        note_unchecked(c->query, c->health, "quorum");
        return;
    }
    WIRE_FOREACH (voter, quorum->CurrentVoters)
        if (quorum_voter_is_absent(voter, leader->LastFetchTimestamp))
            g_array_append_val(absent, voter->ReplicaId);
    if (absent->len > 0)
        add_problem(c, name_ids(c->query, absent, "quorum voter", "has stopped fetching", "have stopped fetching"),
                ".state/views/quorum");
}

static void check_disks(struct checks *c)
{
    struct query *q = c->query;
    g_autoptr(GArray) offline = ids_new(), full = ids_new();
    int fullest = 0;
    WIRE_FOREACH (b, c->health->brokers) {
        if (b->has_offline_dir)
            g_array_append_val(offline, b->id);
        if (b->disk_percent >= FULL_PERCENT)
            g_array_append_val(full, b->id);
        fullest = MAX(fullest, b->disk_percent);
    }
    if (offline->len > 0)
        add_problem(c, name_ids(q, offline, "broker", "has an offline log dir", "have offline log dirs"),
                ".state/views/disks");
    if (full->len > 0)
        add_problem(c,
                query_format(
                        q, "%s %d %% full", name_ids(q, full, "broker", "has a disk", "have disks up to"), fullest),
                ".state/views/disks");
}

/* ---- deletions ---- */

static bool deletion_waits(struct checks *c, const char *topic)
{
    struct state_file of_topic = *c->file;
    g_autoptr(GString) state = g_string_new(NULL);
    g_autofree char *marker = path_join(DELETE_TOPICS, topic);
    struct zstat stat;
    if (mirror_get(c->query->tree, marker, NULL, &stat) != ZOK) /* It has just ended. */
        return false;
    of_topic.topic = topic;
    show_view(&of_topic, (struct view_request){.view = VIEW_DELETION}, state);
    if (c->query->failure.err == ENOENT)
        query_take_failure(c->query);
    bool is_slow = wall_time_ms() - stat.ctime > SLOW_DELETION_MS;
    return g_str_has_prefix(state->str, "ineligible") || c->deletion_paused || is_slow;
}

static bool has_unreachable_replicas(const struct health *h)
{
    WIRE_FOREACH (b, h->brokers)
        if (b->is_down || b->has_offline_dir)
            return true;
    return false;
}

static void check_deletions(struct checks *c)
{
    struct query *q = c->query;
    struct health *h = c->health;
    if (q->facts.polled) { /* KRaft has no deletions that wait, and otherwise they wait only for such replicas. */
        if (!q->facts.kraft && has_unreachable_replicas(h))
            query_fail(q, EOPNOTSUPP, "kafka:// does not show those that wait for a broker");
        note_unchecked(q, h, "deletions");
        return;
    }
    int err = tree_unreadable(q->tree, DELETE_TOPICS, "deletions", NULL);
    if (err != 0)
        query_fail(q, err, DELETE_TOPICS " cannot be read");
    g_autoptr(GPtrArray) topics = mirror_children(q->tree, DELETE_TOPICS);
    const char *first_waiting = NULL;
    int64_t waiting = 0;
    if (topics)
        g_ptr_array_sort(topics, text_compare);
    for (guint i = 0; topics && i < topics->len; i++) {
        const char *topic = topics->pdata[i];
        if (deletion_waits(c, topic)) {
            first_waiting = waiting++ == 0 ? topic : first_waiting;
        } else if (h->deletions++ == 0) {
            h->deletion_file = path_word(q, ".state/topics/%s/status", topic);
        }
    }
    note_unchecked(q, h, "deletions");
    if (waiting > 0)
        add_problem(c,
                query_format(q, "%s %s stuck", counted(q, waiting, "topic deletion"), waiting == 1 ? "is" : "are"),
                path_word(q, ".state/topics/%s/status", first_waiting));
}

/* ---- moves and throttles ---- */

static bool move_is_stuck(const struct checks *c, const struct partition_info *p)
{
    WIRE_FOREACH (r, p->replicas) {
        const struct broker_health *b = r->adding ? find_row(c, r->broker) : NULL;
        if (r->adding && (!b || b->is_down || p->leader < 0))
            return true;
    }
    return false;
}

static void check_moves(struct checks *c)
{
    int64_t stuck = 0;
    if (!c->reading.moves_known)
        return;
    c->health->moves = total_moves(c->file, &c->reading.topics);
    FOREACH_PARTITION (t, p, &c->reading.topics)
        stuck += t->unknown.err == 0 && move_is_stuck(c, p);
    if (stuck > 0)
        add_problem(c,
                query_format(c->query, "%s %s for a broker that is down", counted(c->query, stuck, "move"),
                        stuck == 1 ? "waits" : "wait"),
                ".state/views/moves");
}

struct rates {
    int64_t lowest, highest;
};

static void add_rates(struct checks *c, const char *name, struct rates *rates)
{
    struct query *q = c->query;
    g_autofree char *path = path_join("/config/brokers", name);
    g_autoptr(Bytes) data = lookup_data(q->tree, path);
    int32_t id;
    const struct broker_health *b = path_number(name, &id) ? find_row(c, id) : NULL;
    if (bytes_error(data) != 0) {
        if (!b || (!b->is_down && !b->is_silent))
            query_fail(q, bytes_error(data), "%s cannot be read", path);
        return;
    }
    g_autoptr(GHashTable) config = config_pairs(data);
    for (int side = 0; side < THROTTLE_SIDES; side++) {
        const char *value = g_hash_table_lookup(config, throttle_rate_keys[side]);
        int64_t rate = value ? g_ascii_strtoll(value, NULL, 10) : 0;
        if (rate <= 0)
            continue;
        if (rates->highest == 0)
            c->health->throttle_file = path_word(q, "%s", path + 1);
        rates->lowest = rates->highest == 0 ? rate : MIN(rates->lowest, rate);
        rates->highest = MAX(rates->highest, rate);
    }
}

/* A rate alone slows nothing down. A topic's list of throttled replicas does, for example after a broker's restart. */
static void check_leftover_throttles(struct checks *c)
{
    struct query *q = c->query;
    g_autoptr(GArray) running = throttle_running_moves(q->tree, q->facts.polled);
    if (!c->reading.moves_known || (c->health->moves.unfinished > 0 && running->len == 0))
        return; /* The tree is behind the brokers. */
    g_autoptr(GPtrArray) unused = throttle_find_unused(q->tree, running);
    const char *first = NULL;
    int64_t n = 0;
    for (guint i = 0; i < unused->len; i++)
        if (g_str_has_prefix(unused->pdata[i], "config/topics/") && n++ == 0)
            first = unused->pdata[i];
    if (n > 0)
        add_problem(c, query_format(q, "%s %s throttled without a move", counted(q, n, "topic"), n == 1 ? "is" : "are"),
                path_word(q, "%s", first));
}

static void check_throttles(struct checks *c)
{
    struct query *q = c->query;
    struct health *h = c->health;
    struct rates rates = {0};
    int err = tree_unreadable(q->tree, "/config/brokers", "configs", NULL);
    if (err != 0)
        query_fail(q, err, "/config/brokers cannot be read");
    g_autoptr(GPtrArray) names = mirror_children(q->tree, "/config/brokers");
    if (names)
        g_ptr_array_sort(names, text_compare);
    for (guint i = 0; names && i < names->len; i++)
        add_rates(c, names->pdata[i], &rates);
    h->throttle_known = !note_unchecked(q, h, "throttles");
    if (rates.highest == 0)
        return;
    h->throttle = query_format(q, "%s/s", rounded_size(q, rates.highest));
    if (rates.lowest < rates.highest)
        h->throttle = query_format(q, "%s/s to %s", rounded_size(q, rates.lowest), h->throttle);
    check_leftover_throttles(c);
}

/* ---- configs ---- */

static void note_topics_behind(void *topics, const struct hosted_view *b)
{
    if (b->now.configs)
        config_manager_find_topics_behind(b->now.configs, topics);
}

/* A config that waits for its notification is no problem, but the user may think that it has been applied. */
static void check_pending_configs(struct checks *c)
{
    struct query *q = c->query;
    const struct brokers_port *brokers = q->readers->config.brokers;
    if (!q->facts.hosted_brokers)
        return;
    g_autoptr(GHashTable) behind = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    brokers->inspect(brokers->ctx, -1, note_topics_behind, behind);
    WIRE_FOREACH (t, c->reading.topics.topics) {
        if (!g_hash_table_contains(behind, t->name) || lookup_deletion_has_started(q->tree, t->name))
            continue;
        if (c->health->pending_configs++ == 0)
            c->health->pending_file = path_word(q, ".state/topics/%s/status", t->name);
    }
}

void check_health(struct state_file *f, struct health *ret)
{
    struct checks c = {.file = f, .query = f->query, .health = ret};
    *ret = (struct health){.topics = UNKNOWN, .partitions = UNKNOWN};
    read_health(f, ret, &c.reading);
    if (c.reading.has_topics)
        list_brokers_with_state(&c);
    check_source(&c);
    if (!c.reading.has_topics)
        return;
    check_brokers(&c);
    check_partitions(&c);
    check_quorum(&c);
    check_disks(&c);
    check_deletions(&c);
    check_moves(&c);
    check_throttles(&c);
    check_pending_configs(&c);
}
