#include "controller/remote/survey.h"

#include <errno.h>
#include <pthread.h>
#include "controller/client/address.h"

struct survey {
    struct client *client;
    struct mirror *tree;
    struct arena *memory;
    GPtrArray *items;
    void (*done)(void *arg, struct survey *s); /* NULL: somebody waits */
    void *arg;
    pthread_mutex_t lock;
    pthread_cond_t changed;
    guint open; /* questions without an answer, and one for who asks them; by lock */
};

static void free_item(gpointer item)
{
    struct survey_item *i = item;
    g_free(i->why);
    g_free(i);
}

struct survey *survey_new(
        struct client *client, struct mirror *tree, void (*done)(void *arg, struct survey *s), void *arg)
{
    struct survey *s = g_new0(struct survey, 1);
    s->client = client;
    s->tree = tree;
    s->memory = arena_new();
    s->items = g_ptr_array_new_with_free_func(free_item);
    s->done = done;
    s->arg = arg;
    pthread_mutex_init(&s->lock, NULL);
    pthread_cond_init(&s->changed, NULL);
    return s;
}

void survey_free(struct survey *s)
{
    g_ptr_array_unref(s->items);
    arena_free(s->memory);
    pthread_mutex_destroy(&s->lock);
    pthread_cond_destroy(&s->changed);
    g_free(s);
}

struct arena *survey_memory(struct survey *s)
{
    return s->memory;
}

const GPtrArray *survey_items(const struct survey *s)
{
    return s->items;
}

static void one_less(struct survey *s)
{
    pthread_mutex_lock(&s->lock);
    bool last = --s->open == 0;
    bool waits = !s->done;
    if (last)
        pthread_cond_signal(&s->changed);
    pthread_mutex_unlock(&s->lock);
    if (last && !waits)
        s->done(s->arg, s);
}

static void answered(struct client_question *q, const void *response, int err, const char *why)
{
    struct survey_item *i = (struct survey_item *)q;
    i->response = response;
    i->err = err;
    i->why = g_strdup(why);
    one_less(i->survey);
}

void survey_add(struct survey *s, int32_t broker, const struct wire_message *request, int min_version, const void *body)
{
    struct survey_item *i = g_new0(struct survey_item, 1);
    i->survey = s;
    i->broker = broker;
    i->question = (struct client_question){
            .request = request, .min_version = min_version, .body = body, .memory = s->memory, .answer = answered};
    int err = address_find(s->client, s->tree, broker, &i->question, &i->why);
    i->err = err == ENOENT ? ETIMEDOUT : err;
    if (err != 0 && !i->why)
        i->why = g_strdup("it is not registered");
    g_ptr_array_add(s->items, i);
}

void survey_ask(struct survey *s)
{
    s->open = s->items->len + 1;
    for (guint k = 0; k < s->items->len; k++) {
        struct survey_item *i = s->items->pdata[k];
        if (i->why)
            one_less(s);
        else
            client_ask(s->client, &i->question);
    }
    one_less(s);
}

void survey_wait(struct survey *s)
{
    s->done = NULL;
    survey_ask(s);
    pthread_mutex_lock(&s->lock);
    while (s->open > 0)
        pthread_cond_wait(&s->changed, &s->lock);
    pthread_mutex_unlock(&s->lock);
}
