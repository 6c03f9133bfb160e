#include "controller/core/observer.h"
#include "controller/core/deletion.h"
#include "controller/core/nodes.h"
#include "controller/core/state_machines.h"

struct observer {
    struct controller *view; /* never active: its context is what has been read */
    bool loaded;
    GHashTable *stale; /* names of topics that are to be read again */
};

/* ---- an environment that can only be read ---- */

static void ignore_event(void *ctx, const char *fmt, ...)
{
}

static void ignore_error(void *ctx, int err, const char *path, const char *fmt, ...)
{
}

struct observer *observer_new(const struct controller_env *env)
{
    struct observer *o = g_new0(struct observer, 1);
    const struct controller_env reads = {
            .ctx = env->ctx,
            .dialect = env->dialect,
            .get = env->get,
            .children = env->children,
            .below = env->below,
            .broker_fault = env->broker_fault,
            .event = ignore_event,
            .error = ignore_error,
    };
    o->view = controller_new(-1, NULL, &reads);
    o->stale = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return o;
}

void observer_free(struct observer *o)
{
    if (o) {
        controller_free(o->view);
        g_hash_table_unref(o->stale);
        g_free(o);
    }
}

/* ---- reading ---- */

/* First states, as a new controller gives them before it acts. */
static void begin_partition(struct context *x, struct partition *p)
{
    enum replica_state dead = p->topic->deletion ? REPLICA_DELETION_INELIGIBLE : REPLICA_OFFLINE;
    for (uint32_t i = 0; i < p->replicas->n; i++) {
        int32_t broker = p->replicas->id[i];
        replica_set_state(p, broker, replica_is_online(x, p, broker) ? REPLICA_ONLINE : dead);
    }
    partition_set_status(x, p, partition_first_status(x, p));
}

/* Either of the topic and its mark may be there without the other. The topic comes first, because its deletion may have
 * to wait for a reassignment. */
static void read_topic(struct controller *c, char *name)
{
    g_autofree char *marker = g_strconcat("/admin/delete_topics/", name, NULL);
    struct topic *t = topic_load(c, name);
    if (t) {
        topic_load_leadership(c, t);
    }
    if (c->env.get(c->env.ctx, marker, NULL, NULL) == ZOK) {
        g_autoptr(GPtrArray) names = g_ptr_array_new();
        g_ptr_array_add(names, name);
        deletion_enqueue(c, names);
    }
    for (guint i = 0; t && i < t->partitions->len; i++) {
        begin_partition(&c->ctx, t->partitions->pdata[i]);
    }
}

static void forget_topic(struct controller *c, const char *name)
{
    struct topic *t = context_topic(&c->ctx, name);
    struct deletion *d = g_hash_table_lookup(c->ctx.deletions, name);
    if (t) {
        context_topic_remove(&c->ctx, t);
    }
    if (d) {
        deletion_forget(c, d);
    }
}

static void add_children(struct controller *c, const char *path, GHashTable *names)
{
    g_autoptr(GPtrArray) children = c->env.children(c->env.ctx, path);
    for (guint i = 0; children && i < children->len; i++) {
        g_hash_table_add(names, g_strdup(children->pdata[i]));
    }
}

/* Who is the controller, if there is one. */
static void read_controller(struct controller *c)
{
    struct bytes *data = NULL, *epoch = NULL;
    c->broker_id = -1;
    c->epoch = 0;
    if (c->env.get(c->env.ctx, "/controller", &data, NULL) == ZOK &&
            controller_znode_decode(data, &c->broker_id, NULL) &&
            c->env.get(c->env.ctx, "/controller_epoch", &epoch, NULL) == ZOK) {
        controller_epoch_decode(epoch, &c->epoch, NULL);
    }
    bytes_unref(data);
    bytes_unref(epoch);
}

/* What has changed, and at first everything. */
static void catch_up(struct observer *o)
{
    struct controller *c = o->view;
    GHashTableIter it;
    gpointer name;
    if (!o->loaded) {
        context_init(&c->ctx);
        brokers_load(c, &c->ctx);
        add_children(c, "/brokers/topics", o->stale);
        add_children(c, "/admin/delete_topics", o->stale);
        o->loaded = true;
    }
    g_hash_table_iter_init(&it, o->stale);
    while (g_hash_table_iter_next(&it, &name, NULL)) {
        forget_topic(c, name);
        read_topic(c, name);
    }
    if (g_hash_table_size(o->stale) > 0) {
        deletion_init(c);
        g_hash_table_remove_all(o->stale);
    }
}

struct controller *observer_look(struct observer *o, enum controller_view view)
{
    read_controller(o->view);
    if (view != VIEW_BROKER && view != VIEW_EPOCH) { /* that is asked all the time while a cluster starts */
        catch_up(o);
    }
    return o->view;
}

/* ---- following ---- */

void observer_forget(struct observer *o)
{
    if (o->loaded) {
        g_ptr_array_set_size(o->view->pending_deletions, 0);
        context_clear(&o->view->ctx);
        g_hash_table_remove_all(o->stale);
        o->loaded = false;
    }
}

void observer_note(struct observer *o, const struct controller_event *event)
{
    GHashTableIter it;
    gpointer name;
    switch (event->type) {
    case EVENT_BROKER_CHANGE: /* every replica on it has another state */
    case EVENT_BROKER_MODIFICATIONS:
        observer_forget(o);
        break;
    case EVENT_TOPIC_CHANGE:
    case EVENT_PARTITION_MODIFICATIONS:
    case EVENT_PARTITION_STATE_CHANGE: /* "topic/partition" */
    case EVENT_TOPIC_DELETION:
        g_hash_table_iter_init(&it, event->names);
        while (o->loaded && g_hash_table_iter_next(&it, &name, NULL)) {
            g_hash_table_add(o->stale, g_strndup(name, strcspn(name, "/")));
        }
        break;
    default:
        break;
    }
}
