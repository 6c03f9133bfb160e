#include "controller/brokers/broker/broker_core.h"

void pending_request_free(struct pending_request *p)
{
    if (!p)
        return;
    control_request_unref(p->request);
    g_free(p);
}

struct request_work *request_work_new(struct broker *b, struct pending_request *cause, gen_t gen)
{
    struct request_work *w = g_new0(struct request_work, 1);

    w->cause = cause;
    w->gen = gen;
    w->held = cause != NULL;
    w->items = g_array_new(FALSE, TRUE, sizeof(struct work_item));
    w->building = g_new0(struct disk_batch *, b->rm.n_dirs * DISK_WORKS);
    w->response = control_response_new(KERR_NONE);
    return w;
}

void request_work_free(struct broker *b, struct request_work *w)
{
    if (!w)
        return;
    for (size_t i = 0; i < b->rm.n_dirs * DISK_WORKS; i++)
        disk_batch_free(w->building[i]);
    g_free(w->building);
    g_array_unref(w->items);
    control_response_free(w->response);
    pending_request_free(w->cause);
    g_free(w);
}

struct work_item *request_work_add(struct request_work *w, uint32_t index, struct replica *r, enum item_action action)
{
    struct work_item item = {.index = index, .replica = r, .action = action};

    g_array_append_val(w->items, item);
    return &g_array_index(w->items, struct work_item, w->items->len - 1);
}

struct log_task *request_work_task(struct request_work *w, enum disk_work work, int dir, guint item)
{
    struct replica *r = g_array_index(w->items, struct work_item, item).replica;
    struct disk_batch **batch = &w->building[dir * DISK_WORKS + (int)work];

    if (!*batch)
        *batch = disk_batch_new(work, dir);
    struct log_task *t = disk_batch_add(*batch, r->topic, r->partition);
    t->index = item;
    return t;
}

void request_work_refuse(struct request_work *w, uint32_t index, enum kafka_error error)
{
    g_assert(index < w->response->partition_errors->len);
    g_array_index(w->response->partition_errors, enum kafka_error, index) = error;
}

void request_work_submit(struct broker *b, struct request_work *w)
{
    for (size_t i = 0; i < b->rm.n_dirs * DISK_WORKS; i++) {
        struct disk_batch *batch = g_steal_pointer(&w->building[i]);
        if (!batch)
            continue;
        w->batches++;
        b->env->disk(b->env->ctx, batch, w->gen);
    }
}
