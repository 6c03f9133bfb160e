/* The files that show what the controller knows, or what a new one would find in the tree. */
#include <errno.h>
#include <string.h>
#include "controller/state/files.h"
#include "fs/tree/path.h"

bool show_view(struct query *q, struct view_request request, GString *out)
{
    const struct controller_port *controller = &q->state->config.controller;
    request.topic = q->topic;
    request.partition = q->partition;
    request.broker = q->broker;
    request.live = query_is_live(q);
    int err = controller->show(controller->ctx, &request, out);
    if (err != 0)
        query_fail(q, err, "it depends on a node that cannot be read");
    return err == 0;
}

/* On kafka://, the node that the cluster may not report. The view would take its placeholder for 0 or for no move. */
static const char *polled_source_of(enum controller_view view)
{
    if (view == VIEW_ADDING || view == VIEW_REMOVING)
        return REASSIGN_PARTITIONS;
    return view == VIEW_EPOCH ? "/controller_epoch" : view == VIEW_BROKER ? "/controller" : NULL;
}

void read_view(struct query *q)
{
    enum controller_view view = (enum controller_view)q->variant;
    const char *source = q->state->config.source.polled ? polled_source_of(view) : NULL;
    g_autoptr(Bytes) data = source ? lookup_data(q->tree, source) : NULL;
    if (show_view(q, (struct view_request){.view = view}, q->text) && bytes_error(data) != 0)
        query_fail(q, bytes_error(data), "depends on %s, which cannot be read", source);
}

static void find(struct query *q, enum controller_view view)
{
    show_view(q, (struct view_request){.view = view, .exists = true}, NULL);
}

static void list(struct query *q, enum controller_view view, enum state_kind kind)
{
    g_autoptr(GString) lines = g_string_new(NULL);
    if (!show_view(q, (struct view_request){.view = view}, lines))
        return;
    state_directory(&q->content, NULL, kind);
    for (const char *name = lines->str, *end; (end = strchr(name, '\n')); name = end + 1)
        g_ptr_array_add(q->content.names, g_strndup(name, (gsize)(end - name)));
}

void find_topic(struct query *q)
{
    find(q, VIEW_PARTITIONS);
}

void list_topics(struct query *q)
{
    list(q, VIEW_TOPICS, STATE_DIRECTORY);
}

void find_partition(struct query *q)
{
    find(q, VIEW_STATE);
}

void list_partitions(struct query *q)
{
    list(q, VIEW_PARTITIONS, STATE_DIRECTORY);
}

void read_replica_states(struct query *q)
{
    const struct view_request request = {.view = VIEW_REPLICA, .exists = q->question->query == STATE_LOOKUP};
    if (q->n == 0)
        list(q, VIEW_REPLICAS, STATE_FILE);
    else if (q->n == 1 && path_number(q->names[0], &q->broker) && show_view(q, request, q->text))
        state_file(&q->content, g_strdup(q->text->str));
}
