#pragma once
/* A clock and responses for a test that defines __wrap_client_ask(). Its JSON has ' for ". */
#include "controller/remote/bootstrap/poller.h"
#include "controller/remote/client/messages.h"
#include "tests/fixture/wire_json.h"
#include "tests/unit/admin/admin_fixture.h"

static GPtrArray *documents;
static gint64 now_us;

static char *json(const char *text)
{
    return g_strdelimit(g_strdup(text), "'", '"');
}

static void put(const char *path, const char *text)
{
    g_autofree char *data = text ? json(text) : NULL;
    node(path, data, 1, 0);
}

gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    return now_us;
}

void __wrap_g_usleep(gulong us);
void __wrap_g_usleep(gulong us)
{
    now_us += (gint64)us;
}

/* There is no client that could choose a listener. */
const struct broker_endpoint *__wrap_client_endpoint(
        const struct client *c, const struct broker_endpoint *endpoints, size_t n, char **ret_why);
const struct broker_endpoint *__wrap_client_endpoint(
        const struct client *c, const struct broker_endpoint *endpoints, size_t n, char **ret_why)
{
    return endpoints;
}

static void respond(struct client_question *q, const char *pattern, int first, int second)
{
    g_autofree char *quoted = json(pattern), *one = g_strdup_printf("%d", first), *two = g_strdup_printf("%d", second);
    g_autoptr(GString) text = g_string_new(quoted);
    g_string_replace(text, "$1", one, 0);
    g_string_replace(text, "$2", two, 0);
    const struct wire_message *message = wire_find(&kafka_responses, q->request->number);
    void *response = wire_new(q->memory, message);
    cJSON *fields = cJSON_Parse(text->str);
    assert_non_null(fields);
    g_ptr_array_add(documents, fields);
    wire_fill(message->body, response, fields, q->memory);
    q->answer(q, response, 0, NULL);
}

static int describe_broker(
        void *ctx, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why)
{
    return 0;
}

/* The test defines these. */
struct reading __wrap_poller_read(struct poller *p, const char *path, int64_t deadline_ms);
void __wrap_poller_expect_topic(struct poller *p, const char *topic);
void __wrap_poller_await_moves(struct poller *p, const GArray *moves);

static void scripted_begin(void)
{
    now_us = 0;
    documents = g_ptr_array_new_with_free_func((GDestroyNotify)cJSON_Delete);
    live_begin(POLLED);
    actions.admin.brokers.describe = describe_broker;
}

static int scripted_end(void **state)
{
    g_ptr_array_unref(documents);
    return live_end(state);
}
