/* The files that show what the controller knows, or what a new one would find in the tree. */
#include <errno.h>
#include <string.h>
#include "controller/kafka/dialect.h"
#include "controller/admin/readers/inventory.h"
#include "controller/mount/state/files.h"
#include "fs/store/store.h"
#include "fs/tree/path.h"

bool show_view(struct state_file *f, struct view_request request, GString *out)
{
    const struct controller_port *controller = &f->state->config.controller;
    request.topic = f->topic;
    request.partition = f->partition;
    request.broker = f->broker;
    request.kind = f->query->kind;
    request.hides_isr = f->query->readers->service.hides_isr;
    if (request.view == VIEW_METRICS && !request.kind.hosted_brokers) {
        const struct dialect dialect = dialect_of(f->query->tree);
        request.hides_deletions = !dialect_has_znodes(&dialect);
    }
    int err = controller->show(controller->ctx, &request, out);
    if (err != 0)
        query_fail(f->query, err, err == ETIMEDOUT ? STORE_HANGS : "it depends on a node that cannot be read");
    return err == 0;
}

struct visit {
    struct query *query;
    struct inventory *inventory;
};

static void add_visited(void *visit, const struct partition_view *seen)
{
    struct query *q = ((struct visit *)visit)->query;
    struct inventory *v = ((struct visit *)visit)->inventory;
    if (v->topics.n == 0 || strcmp(v->topics.items[v->topics.n - 1].name, seen->topic) != 0)
        *wire_add(q->memory, v->topics) =
                (struct topic_info){.name = query_format(q, "%s", seen->topic), .is_deleting = seen->is_deleting};
    struct partition_info *p = add_partition(q, &v->topics.items[v->topics.n - 1], seen->partition);
    p->leader = seen->leader;
    p->is_new = seen->is_new;
    p->moving = seen->is_moving;
    p->has_unrecorded_move = seen->has_unrecorded_move;
    for (uint32_t k = 0; k < seen->replicas->n; k++) {
        struct replica_info *r = add_replica(q, p, seen->replicas->id[k]);
        r->in_sync = broker_ids_contain(seen->in_sync, r->broker);
        r->adding = broker_ids_contain(seen->adding, r->broker);
    }
}

bool read_controller_partitions(struct state_file *f, struct inventory *v, bool needs_moves)
{
    struct visit visit = {f->query, v};
    const struct view_request request = {
            .view = VIEW_EACH_PARTITION, .needs_moves = needs_moves, .visit = add_visited, .arg = &visit};
    *v = (struct inventory){.whole = !f->topic};
    bool is_known = show_view(f, request, NULL);
    inventory_sort(v);
    return is_known;
}

/* On kafka://, the node that the cluster may not report. The view would take its placeholder for 0 or for no move. */
static const char *polled_source_of(enum controller_view view)
{
    if (view == VIEW_ADDING || view == VIEW_REMOVING)
        return REASSIGN_PARTITIONS;
    return view == VIEW_EPOCH ? "/controller_epoch" : view == VIEW_BROKER ? "/controller" : NULL;
}

void read_view(struct state_file *f)
{
    enum controller_view view = (enum controller_view)f->variant;
    const char *source = f->query->kind.polled ? polled_source_of(view) : NULL;
    g_autoptr(Bytes) data = source ? lookup_data(f->query->tree, source) : NULL;
    if (show_view(f, (struct view_request){.view = view}, f->text) && bytes_error(data) != 0)
        query_fail(f->query, bytes_error(data), "depends on %s, which cannot be read", source);
}

static void find(struct state_file *f, enum controller_view view)
{
    show_view(f, (struct view_request){.view = view, .exists = true}, NULL);
}

static void list(struct state_file *f, enum controller_view view, enum state_kind kind)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    if (!show_view(f, (struct view_request){.view = view}, lines))
        return;
    state_directory(&f->content, NULL, kind);
    for (const char *name = lines->str, *end; (end = strchr(name, '\n')); name = end + 1)
        g_ptr_array_add(f->content.names, g_strndup(name, (gsize)(end - name)));
}

/* The controller's view lags a moment behind the tree. A polled tree is checked too, so that whoever deletes a topic
 * sees it gone at once. */
void find_topic(struct state_file *f)
{
    struct query *q = f->query;
    find(f, VIEW_PARTITIONS);
    if (q->kind.polled && !lookup_topic_exists(q->tree, f->topic) && !lookup_topic_is_marked(q->tree, f->topic))
        query_fail(q, ENOENT, "no such topic");
}

void list_topics(struct state_file *f)
{
    list(f, VIEW_TOPICS, STATE_DIRECTORY);
    if (f->query->kind.remote_brokers) /* A hosted cluster can answer for a topic without partitions. */
        unlist_bare_topics(f);
}

void find_partition(struct state_file *f)
{
    find(f, VIEW_STATE);
}

void list_partitions(struct state_file *f)
{
    list(f, VIEW_PARTITIONS, STATE_DIRECTORY);
}

void read_replica_states(struct state_file *f)
{
    const struct view_request request = {.view = VIEW_REPLICA, .exists = f->question->query == STATE_LOOKUP};
    if (f->n == 0)
        list(f, VIEW_REPLICAS, STATE_FILE);
    else if (f->n == 1 && path_number(f->names[0], &f->broker) && show_view(f, request, f->text))
        state_file(&f->content, g_strdup(f->text->str));
}
