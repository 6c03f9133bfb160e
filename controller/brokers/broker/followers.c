/*
 * Followers, as their leader sees them: one that fetches with the leader's epoch is to join the in-sync set, one that
 * dies is not.
 */
#include "controller/brokers/broker/isr.h"
#include <string.h>

/* A fetch for a leader epoch that this broker does not have yet: its own LeaderAndIsr is on the way. */
struct early_fetch {
    struct isr_follower follower;
    int32_t leader_epoch;
    char topic_id[23];
    int64_t topic_czxid; /* of its node when the fetch came; -1: there was none */
};

/* Removes the fetches of a follower, except those of its incarnation `but`. */
static void remove_early_of(GArray *list, int32_t follower, int64_t but)
{
    for (guint i = 0; i < list->len; i++) {
        const struct isr_follower *f = &g_array_index(list, struct early_fetch, i).follower;
        if (f->id == follower && f->epoch != but)
            g_array_remove_index(list, i--);
    }
}

static void remember_early(struct broker *b, const struct fetch_partition *p, const struct isr_follower *f)
{
    g_autofree char *key = g_strdup_printf("%s-%d", p->topic->name, p->partition);
    GArray *list = g_hash_table_lookup(b->isr.early, key);
    struct early_fetch e = {
            .follower = *f, .leader_epoch = p->leader_epoch, .topic_czxid = read_topic_czxid(b, p->topic->name)};

    g_strlcpy(e.topic_id, p->topic->id, sizeof e.topic_id);
    if (!list) {
        list = g_array_new(FALSE, FALSE, sizeof(struct early_fetch));
        g_hash_table_insert(b->isr.early, g_steal_pointer(&key), list);
    }
    remove_early_of(list, f->id, -1);
    g_array_append_val(list, e);
}

static bool may_be_early(const struct replica *r, bool same_topic, const struct fetch_partition *p)
{
    return !same_topic || r->leader_epoch < p->leader_epoch;
}

/* A topic without an id is known by its name only. A fetch may have been sent for an earlier topic of that name.
 * The deletion of that topic has waited for this follower, so its node was still there when the fetch came: its
 * czxid tells the two apart. */
static bool is_of_topic(const struct broker *b, const struct early_fetch *e, const struct replica *r)
{
    if (*e->topic_id && *r->topic->id)
        return strcmp(e->topic_id, r->topic->id) == 0;
    return e->topic_czxid >= 0 && e->topic_czxid == read_topic_czxid(b, r->topic->name);
}

void broker_fetch(struct broker *b, const struct fetch_request *request, gen_t gen)
{
    struct isr_follower f = {.id = request->replica_id, .epoch = request->replica_epoch};

    for (guint i = 0; i < request->partitions->len; i++) {
        const struct fetch_partition *p = &g_array_index(request->partitions, struct fetch_partition, i);
        struct replica *r = replica_manager_find(&b->rm, p->topic->name, p->partition);
        f.leaves = p->refused;
        bool same_topic = r && !topic_ids_differ(r->topic->id, p->topic->id);
        if (same_topic && r->role == REPLICA_LEADER && r->leader_epoch == p->leader_epoch)
            isr_add_follower(b, r, &f, gen);
        else if (may_be_early(r, same_topic, p))
            remember_early(b, p, &f);
    }
    isr_flush(b, gen);
}

void isr_became_leader(struct broker *b, struct replica *r, gen_t gen)
{
    /* Members that an edit has taken out of the assignment never fetch. Those that a move drops are still in the
     * topic's znode, and the controller removes them itself. */
    for (uint32_t i = 0; i < r->isr->n; i++)
        if (!broker_ids_contain(r->replicas, r->isr->id[i]) &&
                !read_is_assigned(b, r->topic->name, r->partition, r->isr->id[i]))
            isr_add_follower(b, r, &(struct isr_follower){.id = r->isr->id[i], .epoch = -1, .leaves = true}, gen);
    if (g_hash_table_size(b->isr.early) == 0)
        return;
    g_autofree char *key = g_strdup_printf("%s-%d", r->topic->name, r->partition);
    GArray *list = g_hash_table_lookup(b->isr.early, key);
    if (!list)
        return;
    for (guint i = 0; i < list->len;) {
        const struct early_fetch *e = &g_array_index(list, struct early_fetch, i);
        bool same_topic = is_of_topic(b, e, r);
        if (same_topic && e->leader_epoch > r->leader_epoch) { /* one more LeaderAndIsr is on the way */
            i++;
            continue;
        }
        if (same_topic && e->leader_epoch == r->leader_epoch)
            isr_add_follower(b, r, &e->follower, gen);
        g_array_remove_index(list, i);
    }
    if (list->len == 0)
        g_hash_table_remove(b->isr.early, key);
}

void isr_forget_early(struct broker *b, const char *topic, int32_t partition, int32_t last_epoch)
{
    if (g_hash_table_size(b->isr.early) == 0)
        return;
    g_autofree char *key = g_strdup_printf("%s-%d", topic, partition);
    GArray *list = g_hash_table_lookup(b->isr.early, key);
    if (!list)
        return;
    for (guint i = 0; i < list->len; i++)
        if (g_array_index(list, struct early_fetch, i).leader_epoch <= last_epoch)
            g_array_remove_index(list, i--);
    if (list->len == 0)
        g_hash_table_remove(b->isr.early, key);
}

/* ---- live brokers ---- */

static void forget_early_of(struct broker *b, int32_t id, int64_t now)
{
    GHashTableIter it;
    gpointer list;

    g_hash_table_iter_init(&it, b->isr.early);
    while (g_hash_table_iter_next(&it, NULL, &list)) {
        remove_early_of(list, id, now);
        if (((GArray *)list)->len == 0)
            g_hash_table_iter_remove(&it);
    }
}

/* When the broker comes back it may have lost what it had then. But the news of its death may be older than a fetch of
 * the incarnation that runs now: that fetch counts. */
void isr_broker_left(struct broker *b, int32_t id)
{
    int64_t now = read_broker_epoch(b, id);

    forget_early_of(b, id, now);
    for (enum upkeep_state state = UPKEEP_WAITING; state <= UPKEEP_QUEUED; state++) {
        for (GList *l = b->isr.leaders[state].head, *next; l; l = next) {
            next = l->next;
            isr_forget_follower(b, l->data, id, now);
        }
    }
}

void isr_brokers_changed(struct broker *b, gen_t gen)
{
    for (GList *l = b->isr.leaders[UPKEEP_WAITING].head, *next; l; l = next) {
        next = l->next;
        isr_queue(b, l->data, gen);
    }
}
