#include "controller/remote/query.h"

#include <errno.h>
#include <string.h>
#include "controller/admin/lookup.h"

static void free_survey(gpointer survey)
{
    survey_free(survey);
}

void *query_new(struct remote *r, struct state_question *asker, size_t size)
{
    struct query *q = g_malloc0(size);
    q->remote = r;
    q->asker = asker;
    q->memory = arena_new();
    q->surveys = g_ptr_array_new_with_free_func(free_survey);
    return q;
}

void query_finish(struct query *q, struct state_content *content)
{
    int err = q->error.err;
    if (err == 0) {
        state_content_answer(q->asker, true, content);
    } else {
        if (err != ENOENT && err != ESHUTDOWN)
            journal_error(q->remote->config.errors, err, q->asker->path, "%s", q->error.why);
        state_answer_error(q->asker, err);
        if (content) {
            g_clear_pointer(&content->names, g_ptr_array_unref);
            g_free(content->text);
        }
    }
    g_ptr_array_unref(q->surveys);
    arena_free(q->memory);
    g_free(q);
}

/* ---- rounds ---- */

static void round_done(void *arg, struct survey *survey)
{
    struct query *q = arg;
    g_ptr_array_add(q->surveys, survey);
    q->round = NULL;
    q->responses = survey_items(survey);
    q->next(q);
}

static struct survey *current_round(struct query *q)
{
    if (!q->round)
        q->round = survey_new(q->remote->config.client, q->remote->config.mirror, round_done, q);
    return q->round;
}

void *query_add(struct query *q, int32_t broker, Request *r)
{
    return survey_add(current_round(q), broker, r);
}

void query_send(struct query *q, query_step *next)
{
    q->next = next;
    survey_ask(current_round(q));
}

/* ---- failures ---- */

G_GNUC_PRINTF(2, 0) static const char *format(struct query *q, const char *fmt, va_list args)
{
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    return arena_text(q->memory, text, strlen(text));
}

const char *query_format(struct query *q, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    const char *text = format(q, fmt, args);
    va_end(args);
    return text;
}

void query_fail(struct query *q, int err, const char *fmt, ...)
{
    if (q->error.err != 0)
        return;
    va_list args;
    va_start(args, fmt);
    q->error = (struct query_error){err, format(q, fmt, args)};
    va_end(args);
}

const void *query_response(struct query *q, const Request *i)
{
    if (!i->response)
        query_fail(q, i->err, "%s to broker %d failed: %s", i->question.request->name, i->broker, i->why);
    return i->response;
}

bool query_check(struct query *q, const Request *i, int code, const char *type, const char *name)
{
    if (code == KERR_NONE)
        return true;
    struct error_meaning m = error_meaning(code);
    /* The file was found, so what is missing now has only just gone. */
    query_fail(q, m.err == ENOENT || m.err == EAGAIN ? EBUSY : m.err,
            "%s to broker %d failed for %s %s with error %d: %s", i->question.request->name, i->broker, type, name,
            code, m.hint ? m.hint : kafka_error_name(code));
    return false;
}

/* ---- metadata ---- */

/* Each silent broker costs a timeout. */
#define MAX_BROKERS_TRIED 3

static void try_next_broker(struct query *q)
{
    struct mirror *tree = q->remote->config.mirror;
    const Request *last = q->brokers_tried > 0 ? q->responses->pdata[0] : NULL;
    g_autoptr(GArray) brokers = lookup_brokers(tree);
    if (!(last && last->response) && q->brokers_tried < MIN(brokers->len, MAX_BROKERS_TRIED)) {
        Request *r = metadata_request();
        WIRE_FOREACH (topic, q->topics)
            metadata_add_topic(r, tree, *topic);
        query_add(q, g_array_index(brokers, int32_t, q->brokers_tried++), r);
        query_send(q, try_next_broker);
        return;
    }
    if (last)
        q->metadata = query_response(q, last);
    else
        query_fail(q, ETIMEDOUT, "no broker is running");
    q->after_metadata(q);
}

void query_metadata(struct query *q, query_step *next)
{
    q->metadata = NULL;
    q->after_metadata = next;
    q->brokers_tried = 0;
    try_next_broker(q);
}

void query_topic_metadata(struct query *q, const char *topic, query_step *next)
{
    q->topics.n = 0;
    *wire_add(q->memory, q->topics) = topic;
    query_metadata(q, next);
}

const struct MetadataResponseTopic *query_topic(struct query *q)
{
    if (!q->metadata)
        return NULL;
    const struct MetadataResponseTopic *t = q->metadata->Topics.items;
    int code = q->metadata->Topics.n == 1 ? t->ErrorCode : KERR_UNKNOWN_SERVER_ERROR;
    return query_check(q, q->responses->pdata[0], code, "topic", q->topics.items[0]) ? t : NULL;
}
