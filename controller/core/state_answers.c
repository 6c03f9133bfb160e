/* The controller's views for `.state`. They are read from memory, between two events. */
#include "controller/core/state_answers.h"
#include "controller/core/deletion.h"
#include "controller/core/nodes.h"
#include "fs/tree/path.h"

/* What a request names. */
struct place {
    const struct topic *t; /* NULL also for one that is only queued for deletion */
    const struct partition *p;
    bool found;
};

static struct place find_place(const struct controller *c, const struct view_request *r)
{
    struct place at = {.t = r->topic ? context_topic(&c->ctx, r->topic) : NULL};
    at.p = at.t && r->partition >= 0 ? topic_partition(at.t, r->partition) : NULL;
    if (r->partition >= 0) {
        at.found = at.p && (r->broker < 0 || replica_get_state(at.p, r->broker) != REPLICA_NON_EXISTENT);
    } else {
        at.found = !r->topic || at.t || g_hash_table_contains(c->ctx.deletions, r->topic);
    }
    return at;
}

static void append_topics(const struct controller *c, GString *out)
{
    GHashTableIter it;
    gpointer name;
    g_hash_table_iter_init(&it, c->ctx.topics);
    while (g_hash_table_iter_next(&it, &name, NULL)) {
        g_string_append_c(g_string_append(out, name), '\n');
    }
    g_hash_table_iter_init(&it, c->ctx.deletions);
    while (g_hash_table_iter_next(&it, &name, NULL)) {
        if (!context_topic(&c->ctx, name)) {
            g_string_append_c(g_string_append(out, name), '\n');
        }
    }
}

static void append_lines(GString *out, const struct broker_ids *ids)
{
    for (uint32_t i = 0; i < ids->n; i++) {
        g_string_append_printf(out, "%d\n", ids->id[i]);
    }
}

static void append_of_partition(const struct partition *p, const struct view_request *r, GString *out)
{
    switch (r->view) {
    case VIEW_STATE:
        g_string_append_printf(out, "%s\n", partition_status_name(p->status));
        break;
    case VIEW_ASSIGNMENT:
        append_broker_ids(out, p->replicas);
        g_string_append_c(out, '\n');
        break;
    case VIEW_ADDING:
        append_lines(out, p->adding);
        break;
    case VIEW_REMOVING:
        append_lines(out, p->removing);
        break;
    case VIEW_REPLICAS:
        for (uint32_t i = 0; i < p->n_states; i++) {
            g_string_append_printf(out, "%d\n", p->states[i].broker);
        }
        break;
    default:
        g_string_append_printf(out, "%s\n", replica_state_name(replica_get_state(p, r->broker)));
        break;
    }
}

/* 0 or an errno. */
static int append_view(struct controller *c, const struct view_request *r, const struct topic *t, GString *out)
{
    g_autofree char *text = NULL;
    switch (r->view) {
    case VIEW_BROKER:
        g_string_append_printf(out, "%d\n", c->broker_id);
        break;
    case VIEW_EPOCH:
        g_string_append_printf(out, "%d\n", c->epoch);
        break;
    case VIEW_QUEUE: /* the thread knows what waits (controller_thread.c) */
        break;
    case VIEW_METRICS:
        metrics_append(c, r, out);
        break;
    case VIEW_TOPICS:
        append_topics(c, out);
        break;
    case VIEW_PARTITIONS:
        for (guint i = 0; t && i < t->partitions->len; i++) {
            g_string_append_printf(out, "%d\n", ((const struct partition *)t->partitions->pdata[i])->id);
        }
        break;
    case VIEW_HELD_TOPICS:
        deletion_list_held(c, out);
        break;
    case VIEW_DELETION:
        text = deletion_text(c, r->topic);
        g_string_append_printf(out, "%s\n", text);
        break;
    default:
        return partitions_visit(c, r);
    }
    return 0;
}

/* Would the answer rest on a node that an ACL hides? */
static bool is_denied(struct controller *c, const struct view_request *r, const struct place *at)
{
    g_autofree char *topic = r->topic && path_valid_name(r->topic) ? topic_path(r->topic) : NULL;
    g_autofree char *state = at->p ? partition_state_path(at->p) : NULL;
    switch (at->found ? r->view : VIEW_PARTITIONS) {
    case VIEW_BROKER:
        return node_is_denied(c, "/controller");
    case VIEW_EPOCH:
        return node_is_denied(c, "/controller") || node_is_denied(c, "/controller_epoch");
    case VIEW_TOPICS:
        return node_is_denied(c, "/brokers/topics");
    case VIEW_PARTITIONS:
        return topic && node_is_denied(c, topic);
    case VIEW_DELETION:
        return node_is_denied(c, "/admin/delete_topics") ||
               (g_hash_table_contains(c->ctx.deletions, r->topic) && brokers_are_denied(c));
    case VIEW_STATE:
    case VIEW_REPLICA:
        return node_is_denied(c, state) || brokers_are_denied(c);
    default:
        return false;
    }
}

int controller_show(struct controller *c, const struct view_request *r, GString *out)
{
    struct place at = find_place(c, r);
    if (at.found && r->exists) {
        return 0;
    }
    if (!c->active && is_denied(c, r, &at)) {
        return EACCES;
    }
    if (at.found && at.p) {
        append_of_partition(at.p, r, out);
        return 0;
    }
    return at.found ? append_view(c, r, at.t, out) : ENOENT;
}
