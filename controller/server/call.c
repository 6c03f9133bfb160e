#include "controller/server/call.h"
#include <string.h>
#include "controller/brokers/broker/broker.h"
#include "controller/config/manager.h"
#include "controller/kafka/znodes.h"
#include "fs/base/text.h"

gen_t call_hold(const struct call *call)
{
    if (call->released_in == 0)
        return settle_hold_now(call->server->config.settle);
    settle_hold(call->server->config.settle, call->released_in);
    return call->released_in;
}

void call_free(struct call *call)
{
    if (call->released_in != 0)
        settle_release(call->server->config.settle, settle_background(call->released_in));
    g_clear_pointer(&call->fault, fault_line_unref);
    if (call->access.denials)
        g_string_free(call->access.denials, TRUE);
    connection_unref(call->connection);
    g_ptr_array_unref(call->topics);
    g_clear_pointer(&call->seen, g_hash_table_unref);
    broker_metadata_free(call->metadata);
    broker_configs_free(call->configs);
    g_clear_pointer(&call->broker_choice->brokers, g_array_unref);
    arena_free(call->memory);
    g_free(call);
}

struct call *call_new(struct server *s, struct connection *c, struct wire_reader *in)
{
    struct call *call = g_new0(struct call, 1);
    call->server = s;
    call->connection = connection_ref(c);
    call->memory = arena_new();
    call->broker_choice = arena_alloc(call->memory, sizeof *call->broker_choice);
    call->topics = g_ptr_array_new();
    if (!request_header_read(&call->header, in, call->memory))
        call->header.key = -1;
    return call;
}

const char *call_text(const struct call *call, const char *text)
{
    return text ? arena_text(call->memory, text, strlen(text)) : NULL;
}

const char *call_format(const struct call *call, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    g_autofree char *text = g_strdup_vprintf(fmt, args);
    va_end(args);
    return call_text(call, text);
}

const char *call_client(const struct call *call)
{
    const char *id = call->header.client_id;
    return id ? call_format(call, "client \"%s\"", text_clip(id)) : "a client";
}

void call_add_ids(const struct call *call, void *array, const struct broker_ids *ids)
{
    for (uint32_t i = 0; ids && i < ids->n; i++)
        *(int32_t *)wire_array_add(call->memory, array, sizeof(int32_t)) = ids->id[i];
}

unsigned call_counted(const struct call *call, const char *key)
{
    return call->seen ? GPOINTER_TO_UINT(g_hash_table_lookup(call->seen, key)) : 0;
}

static unsigned set_count(struct call *call, const char *key, unsigned n)
{
    call->seen = call->seen ? call->seen : g_hash_table_new(g_str_hash, g_str_equal);
    g_hash_table_insert(call->seen, (void *)call_text(call, key), GUINT_TO_POINTER(n));
    return n;
}

unsigned call_count(struct call *call, const char *key)
{
    return set_count(call, key, call_counted(call, key) + 1);
}

bool call_first_time(struct call *call, const char *key)
{
    return call_count(call, key) == 1;
}

bool call_last_time(struct call *call, const char *key)
{
    return set_count(call, key, call_counted(call, key) - 1) == 0;
}

const char *call_partition_key(const struct call *call, const char *topic, int32_t partition)
{
    return call_format(call, "%s/%d", topic, partition);
}

bool call_is_for_controller(const struct call *call)
{
    struct bytes *data = NULL;
    int32_t id = -1;
    if (mirror_get(call->server->config.mirror, "/controller", &data, NULL) == ZOK)
        controller_znode_decode(data, &id, NULL);
    bytes_unref(data);
    return id == connection_broker(call->connection);
}

/* ---- the broker is asked ---- */

struct question {
    struct call *call;
    void (*read)(struct call *call, const struct running_broker *b);
    void (*then)(struct call *call);
};

static void go_on(void *arg)
{
    g_autofree struct question *q = arg;
    q->then(q->call);
}

/* Engine thread. */
static void visit(void *arg, const struct running_broker *b)
{
    struct question *q = arg;
    q->read(q->call, b);
    network_post(q->call->server->network, go_on, q);
}

void call_ask(struct call *call, void (*read)(struct call *call, const struct running_broker *b),
        void (*then)(struct call *call))
{
    const struct brokers_port *brokers = &call->server->brokers;
    struct question *q = g_new0(struct question, 1);
    *q = (struct question){call, read, then};
    brokers->visit(brokers->ctx, connection_broker(call->connection), visit, q);
}

void call_add_topic(struct call *call, const char *name)
{
    g_ptr_array_add(call->topics, (void *)name);
}

static void sort_topics(GPtrArray *topics)
{
    guint n = 0;
    g_ptr_array_sort(topics, text_compare);
    for (guint i = 0; i < topics->len; i++)
        if (n == 0 || strcmp(topics->pdata[i], topics->pdata[n - 1]) != 0)
            topics->pdata[n++] = topics->pdata[i];
    g_ptr_array_set_size(topics, (gint)n);
}

static void read_metadata(struct call *call, const struct running_broker *b)
{
    broker_metadata_free(call->metadata);
    call->metadata = b ? metadata_cache_copy(broker_metadata(b->core), call->all_topics ? NULL : call->topics) : NULL;
    if (b)
        call->metadata->controller_id = broker_controller_id(b->core);
}

void call_metadata(struct call *call, bool all, void (*then)(struct call *call))
{
    call->all_topics = all;
    sort_topics(call->topics);
    call_ask(call, read_metadata, then);
}

static void read_configs(struct call *call, const struct running_broker *b)
{
    broker_configs_free(call->configs);
    call->configs = b ? config_manager_describe(b->configs, call->describes_broker) : NULL;
}

void call_configs(struct call *call, void (*then)(struct call *call))
{
    call_ask(call, read_configs, then);
}
