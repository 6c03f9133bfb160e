#include "controller/client/survey.h"

#include <stdatomic.h>

struct survey {
    struct client *client;
    struct mirror *tree;
    GPtrArray *items;
    void (*done)(void *arg, struct survey *s);
    void *arg;
    atomic_uint open; /* requests without an answer, and one for survey_ask() */
};

struct survey *survey_new(
        struct client *client, struct mirror *tree, void (*done)(void *arg, struct survey *s), void *arg)
{
    struct survey *s = g_new(struct survey, 1);
    *s = (struct survey){.client = client, .tree = tree, .items = request_list_new(), .done = done, .arg = arg};
    return s;
}

void survey_free(struct survey *s)
{
    g_ptr_array_unref(s->items);
    g_free(s);
}

const GPtrArray *survey_items(const struct survey *s)
{
    return s->items;
}

static void one_less(struct survey *s)
{
    if (atomic_fetch_sub(&s->open, 1) == 1)
        s->done(s->arg, s);
}

static void answered(Request *r)
{
    one_less(r->arg);
}

void *survey_add(struct survey *s, int32_t broker, Request *r)
{
    r->broker = broker;
    r->done = answered;
    r->arg = s;
    g_ptr_array_add(s->items, r);
    return r->body;
}

void survey_ask(struct survey *s)
{
    atomic_store(&s->open, s->items->len + 1);
    for (guint k = 0; k < s->items->len; k++) {
        Request *r = s->items->pdata[k];
        request_send_to(r, s->client, s->tree, r->broker);
    }
    one_less(s);
}
