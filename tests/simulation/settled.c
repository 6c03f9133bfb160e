/* What must hold when everything is healed and nothing is left to happen. */
#include "tests/fixture/broker_idle.h"
#include "tests/simulation/sim.h"
#include "controller/kafka/znodes.h"
#include "tests/simulation/inspect.h"

#include <string.h>

/* ---- one controller ---- */

static struct process *check_controller(struct sim *s)
{
    struct bytes *data = NULL;
    struct process *active = NULL;
    int32_t id = -1;
    mirror_get(s->tree.mirror, "/controller", &data, NULL);
    if (!controller_znode_decode(data, &id, NULL))
        sim_fail(s, "there is no controller");
    bytes_unref(data);
    for (int32_t i = 1; i <= s->profile.nodes; i++) {
        struct process *p = s->machines[i].process;
        if (p == NULL || p->controller == NULL || !controller_is_active(p->controller))
            continue;
        if (i != id || controller_epoch(p->controller) != history_elected_epoch(s))
            sim_fail(s, "broker %d believes to be the controller of epoch %d, /controller says %d", i,
                    controller_epoch(p->controller), id);
        active = p;
    }
    if (active == NULL)
        sim_fail(s, "/controller says %d, and that broker does not know", id);
    return active;
}

/* Where the requests of two controllers may overtake each other, those of the former one are refused and lost. */
static bool requests_may_be_lost(const struct sim *s)
{
    return s->profile.chaos > 0 || (s->count.elections > 1 && !s->profile.one_daemon);
}

static bool is_owned(const struct machine *n, const struct log_entry *e)
{
    const struct topic_history *t = e->of;
    return t != NULL && t->exists && (guint)e->partition < t->partitions->len &&
           broker_ids_contain(g_array_index(t->partitions, struct partition_history, e->partition).replicas, n->id);
}

/* What a reassignment took away from a broker that could not hear of it stays there (KafkaController: fire and
 * forget), and so does what was removed behind the controller's back. */
static bool may_lie(struct sim *s, const struct machine *n, const struct log_entry *e)
{
    const struct topic_history *t = e->of;
    if (t == NULL || t->by_hand || t->after_hand || e->abandoned || (guint)e->partition >= t->partitions->len ||
            is_owned(n, e))
        return true;
    return requests_may_be_lost(s) &&
           g_array_index(t->partitions, struct partition_history, e->partition).was_moved[n->id];
}

/* A replica that a broker was not told to give up goes on as it was: it fetches for ever. */
static bool has_leftovers(struct sim *s, const struct machine *n)
{
    for (size_t dir = 0; dir < n->n_dirs; dir++) {
        for (guint i = 0; i < n->disks[dir].logs->len; i++) {
            const struct log_entry *e = &g_array_index(n->disks[dir].logs, struct log_entry, i);
            if (e->kind == LOG_CURRENT && !is_owned(n, e))
                return true;
        }
    }
    return false;
}

/* ---- every broker is there, every request has ended ---- */

static void check_process(struct sim *s, struct machine *n)
{
    struct process *p = n->process;
    if (p == NULL || p->state != PROCESS_UP || !p->loaded) {
        sim_fail(s, "broker %d does not run", n->id);
        return;
    }
    g_autofree char *path = g_strdup_printf("/brokers/ids/%d", n->id);
    struct zstat stat;
    if (mirror_get(s->tree.mirror, path, NULL, &stat) != ZOK || stat.czxid != p->epoch)
        sim_fail(s, "broker %d is not registered", n->id);
    if (p->in_work->len > 0)
        sim_fail(s, "broker %d has not answered %u control requests", n->id, p->in_work->len);
    if (history_any_by_hand(s) || has_leftovers(s, n))
        return;
    if (p->unanswered > 0)
        sim_fail(s, "broker %d waits for %zu answers", n->id, p->unanswered);
    if (p->holds != 0)
        sim_fail(s, "broker %d holds %d generations", n->id, p->holds);
    if (p->events.length > 0)
        sim_fail(s, "candidate %d has %u events", n->id, p->events.length);
    if (!broker_idle(p->broker))
        sim_fail(s, "broker %d is not idle", n->id);
}

/* ---- requests of users ---- */

static void check_requests_are_done(struct sim *s)
{
    static const char *const files[] = {"/admin/reassign_partitions", "/admin/preferred_replica_election"};
    static const char *const parents[] = {
            "/isr_change_notification", "/log_dir_event_notification", "/admin/delete_topics"};
    for (size_t i = 0; i < G_N_ELEMENTS(files); i++) {
        struct bytes *data = NULL;
        GArray *entries = NULL;
        bool there = mirror_get(s->tree.mirror, files[i], &data, NULL) == ZOK;
        /* What cannot be read stays, as in Kafka. */
        bool readable = there && partition_list_decode(data, &entries, NULL);
        if (readable)
            g_array_unref(entries);
        if (readable)
            sim_fail(s, "%s is still there: %s", files[i], data != NULL ? data->data : "null");
        bytes_unref(data);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(parents); i++) {
        g_autoptr(GPtrArray) names = mirror_children(s->tree.mirror, parents[i]);
        if (names == NULL)
            sim_fail(s, "there is no %s", parents[i]);
        for (guint k = 0; names != NULL && k < names->len; k++)
            sim_fail(s, "%s still holds %s", parents[i], (char *)names->pdata[k]);
    }
}

/* ---- partitions: tree, disks, brokers, caches ---- */

struct expected {
    const char *topic;
    char topic_id[23];
    int32_t partition;
    struct broker_ids *replicas; /* borrowed */
    struct leader_and_isr state;
};

static void check_cache(struct sim *s, struct process *p, const struct expected *e)
{
    const struct partition_state *c = metadata_cache_partition(broker_metadata(p->broker), e->topic, e->partition);
    int32_t id = p->machine->id;
    if (c == NULL)
        sim_fail(s, "the cache of broker %d does not know %s-%d", id, e->topic, e->partition);
    else if (c->leader != e->state.leader || c->leader_epoch != e->state.leader_epoch ||
             c->partition_epoch != e->state.partition_epoch || !broker_ids_equal(c->isr, e->state.isr))
        sim_fail(s, "the cache of broker %d has leader %d epoch %d.%d of %s-%d, the tree %d epoch %d.%d", id, c->leader,
                c->leader_epoch, c->partition_epoch, e->topic, e->partition, e->state.leader, e->state.leader_epoch,
                e->state.partition_epoch);
    else if (!broker_ids_equal(c->replicas, e->replicas))
        sim_fail(s, "the cache of broker %d has other replicas of %s-%d", id, e->topic, e->partition);
    else if (strcmp(c->topic->id, e->topic_id) != 0)
        sim_fail(s, "the cache of broker %d has id %s of %s, not %s", id, c->topic->id, e->topic, e->topic_id);
}

static void check_replica(struct sim *s, int32_t id, const struct expected *e)
{
    struct machine *n = &s->machines[id];
    size_t dir = 0;
    const struct log_entry *log = disk_find(n, e->topic, e->partition, &dir);
    struct replica_view view;
    if (log == NULL || log->torn) {
        sim_fail(s, "broker %d has no directory of %s-%d", id, e->topic, e->partition);
        return;
    }
    if (e->topic_id[0] != '\0' && strcmp(log->topic_id, e->topic_id) != 0)
        sim_fail(s, "the directory of %s-%d on broker %d is of topic %s", e->topic, e->partition, id, log->topic_id);
    if (!broker_replica(n->process->broker, e->topic, e->partition, &view)) {
        sim_fail(s, "broker %d does not know %s-%d", id, e->topic, e->partition);
        return;
    }
    enum replica_role role = e->state.leader == id ? REPLICA_LEADER : REPLICA_FOLLOWER;
    if (view.role != role || view.leader_epoch != e->state.leader_epoch || view.dir != (int)dir)
        sim_fail(s, "broker %d has role %d epoch %d of %s-%d in dir %d; right is role %d epoch %d in dir %zu", id,
                view.role, view.leader_epoch, e->topic, e->partition, view.dir, role, e->state.leader_epoch, dir);
    if (role == REPLICA_LEADER && !broker_ids_equal(view.isr, e->state.isr))
        sim_fail(s, "the leader %d of %s-%d has another in-sync set (%u members, epoch %d) than the tree (%u, %d)", id,
                e->topic, e->partition, view.isr != NULL ? view.isr->n : 0, view.partition_epoch, e->state.isr->n,
                e->state.partition_epoch);
}

static void check_partition(struct sim *s, const struct expected *e)
{
    if (e->state.isr->n != e->replicas->n)
        sim_fail(s, "%s-%d has %u of %u replicas in sync", e->topic, e->partition, e->state.isr->n, e->replicas->n);
    if (e->state.leader < 1)
        sim_fail(s, "%s-%d has no leader", e->topic, e->partition);
    for (uint32_t i = 0; i < e->replicas->n && !s->failed; i++)
        check_replica(s, e->replicas->id[i], e);
    for (int32_t id = 1; id <= s->profile.nodes && !s->failed; id++)
        check_cache(s, s->machines[id].process, e);
}

static bool read_state(struct sim *s, struct expected *e)
{
    g_autofree char *path = g_strdup_printf("/brokers/topics/%s/partitions/%d/state", e->topic, e->partition);
    struct bytes *data = NULL;
    struct zstat stat;
    bool good = mirror_get(s->tree.mirror, path, &data, &stat) == ZOK && leader_and_isr_decode(data, &e->state, NULL);
    bytes_unref(data);
    if (good)
        e->state.partition_epoch = stat.version;
    return good;
}

static void check_assignment(struct sim *s, const struct topic_history *t, const struct topic_assignment *a)
{
    for (guint i = 0; i < a->partitions->len && !s->failed; i++) {
        const struct partition_assignment *p = &g_array_index(a->partitions, struct partition_assignment, i);
        struct expected e = {.topic = t->name, .partition = p->partition, .replicas = p->replicas};
        g_strlcpy(e.topic_id, a->topic_id, sizeof(e.topic_id));
        bool has_state = read_state(s, &e);
        if (p->adding->n > 0 || p->removing->n > 0)
            sim_fail(s, "%s-%d is still being reassigned", t->name, p->partition);
        if (!has_state) {
            sim_fail(s, "%s-%d has no state", t->name, p->partition);
            continue;
        }
        check_partition(s, &e);
        leader_and_isr_clear(&e.state);
    }
}

static void check_topic(struct sim *s, const struct topic_history *t)
{
    g_autofree char *path = g_strconcat("/brokers/topics/", t->name, NULL);
    struct bytes *data = NULL;
    struct topic_assignment *a = NULL;
    if (((t->asked && !t->either) || (t->halved && !t->unmarked)) && !t->by_hand && s->profile.delete_enabled)
        sim_fail(s, "topic %s is not deleted", t->name);
    if (mirror_get(s->tree.mirror, path, &data, NULL) != ZOK || !topic_assignment_decode(data, &a, NULL)) {
        sim_fail(s, "topic %s cannot be read", t->name);
    } else {
        if (s->profile.topic_ids && a->topic_id[0] == '\0')
            sim_fail(s, "topic %s has no id", t->name);
        check_assignment(s, t, a);
        topic_assignment_free(a);
    }
    bytes_unref(data);
}

static void check_topic_is_gone(struct sim *s, const struct topic_history *t)
{
    g_autofree char *config = g_strconcat("/config/topics/", t->name, NULL);
    if (!t->by_hand && mirror_exists(s->tree.mirror, config))
        sim_fail(s, "topic %s is deleted, its configuration is not", t->name);
}

/* What a hand removed from the tree is forgotten by the controller without a word (KafkaController.TopicChange). */
static void check_cached_topics(struct sim *s, int32_t id, const struct metadata_cache *c)
{
    g_autoptr(GPtrArray) names = metadata_cache_topics(c);
    for (guint i = 0; i < names->len; i++) {
        const struct topic_history *t = history_topic(s, names->pdata[i]);
        g_autoptr(GArray) partitions = metadata_cache_partitions(c, names->pdata[i]);
        if (t != NULL && (t->by_hand || t->after_hand))
            continue;
        if (t == NULL || !t->exists)
            sim_fail(s, "the cache of broker %d knows topic %s, which is gone", id, (char *)names->pdata[i]);
        else if (partitions->len != t->partitions->len)
            sim_fail(s, "the cache of broker %d knows %u partitions of %s, the tree %u", id, partitions->len, t->name,
                    t->partitions->len);
    }
}

static void check_topics(struct sim *s)
{
    GPtrArray *all = history_topics(s);
    for (guint i = 0; i < all->len && !s->failed; i++) {
        const struct topic_history *t = all->pdata[i];
        if (t->exists)
            check_topic(s, t);
        else if (history_topic(s, t->name) == t)
            check_topic_is_gone(s, t);
    }
    for (int32_t id = 1; id <= s->profile.nodes && !s->failed; id++) {
        const struct metadata_cache *c = broker_metadata(s->machines[id].process->broker);
        check_cached_topics(s, id, c);
        for (int32_t other = 1; other <= s->profile.nodes; other++)
            if (!metadata_cache_has_broker(c, other))
                sim_fail(s, "the cache of broker %d does not know broker %d", id, other);
    }
}

/* ---- what lies on the disks and should not ---- */

static void check_disks(struct sim *s)
{
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        struct machine *n = &s->machines[id];
        for (size_t dir = 0; dir < n->n_dirs; dir++) {
            for (guint i = 0; i < n->disks[dir].logs->len; i++) {
                const struct log_entry *e = &g_array_index(n->disks[dir].logs, struct log_entry, i);
                if (e->kind == LOG_CURRENT && !may_lie(s, n, e))
                    sim_fail(s, "%s-%d lies on broker %d, and nobody owns it", e->topic, e->partition, id);
            }
        }
    }
}

void settled_check(struct sim *s)
{
    struct process *active = check_controller(s);
    for (int32_t id = 1; id <= s->profile.nodes && !s->failed; id++)
        check_process(s, &s->machines[id]);
    if (!s->failed)
        check_requests_are_done(s);
    if (!s->failed)
        check_topics(s);
    if (!s->failed)
        check_disks(s);
    if (s->failed)
        return;
    /* of what a hand removed the controller may know what no tree says */
    g_autofree char *why = history_any_by_hand(s) ? NULL : inspect_controller(active->controller, s->tree.mirror);
    if (why != NULL)
        sim_fail(s, "%s", why);
}

/* ---- before the disks are repaired ---- */

/* What clients are told of leaders is what the tree says, also of partitions that have none. */
static void check_told(struct sim *s, const char *topic, int32_t partition)
{
    struct expected e = {.topic = topic, .partition = partition};
    if (!read_state(s, &e))
        return;
    for (int32_t id = 1; id <= s->profile.nodes; id++) {
        const struct process *p = machine_up(s, id);
        const struct partition_state *c =
                p && p->loaded ? metadata_cache_partition(broker_metadata(p->broker), topic, partition) : NULL;
        if (c != NULL && (c->leader != e.state.leader || c->leader_epoch != e.state.leader_epoch))
            sim_fail(s,
                    "with failed disks the cache of broker %d has leader %d epoch %d of %s-%d, the tree %d epoch %d",
                    id, c->leader, c->leader_epoch, topic, partition, e.state.leader, e.state.leader_epoch);
    }
    leader_and_isr_clear(&e.state);
}

/* A replica in a log dir that has failed does not lead. */
void degraded_check(struct sim *s)
{
    for (guint i = 0; i < history_topics(s)->len; i++) {
        const struct topic_history *t = history_topics(s)->pdata[i];
        for (guint k = 0;
                t->exists && !t->asked && !t->either && !t->by_hand && !t->after_hand && k < t->partitions->len; k++) {
            const struct partition_history *p = &g_array_index(t->partitions, struct partition_history, k);
            struct process *leader = p->has_state ? machine_up(s, p->leader) : NULL;
            struct replica_view view;
            if (leader != NULL && leader->loaded && broker_replica(leader->broker, t->name, (int32_t)k, &view) &&
                    view.role == REPLICA_OFFLINE)
                sim_fail(s, "broker %d leads %s-%u from a log dir that has failed", p->leader, t->name, k);
            if (s->refused_writes == 0)
                check_told(s, t->name, (int32_t)k);
        }
    }
}
