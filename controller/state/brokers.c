/* Which brokers there are, whether they run, and where clients reach them. */
#include <string.h>
#include "controller/client/address.h"
#include "controller/state/files.h"
#include "controller/state/hosted_broker.h"

/* ---- `brokers` ---- */

void find_broker(struct query *q)
{
    if (!query_is_live(q))
        inspect_hosted(q, NULL);
    else if (!lookup_is_registered(q->tree, q->broker) && !broker_is_fenced(q, q->broker))
        query_fail(q, ENOENT, "no such broker");
}

static void add_hosted(void *query, const struct hosted_view *b)
{
    g_ptr_array_add(((struct query *)query)->content.names, g_strdup_printf("%d", b->id));
}

void list_brokers(struct query *q)
{
    state_directory(&q->content, query_is_live(q) ? mirror_children(q->tree, "/brokers/ids") : NULL, STATE_DIRECTORY);
    g_autoptr(Bytes) ids = lookup_data(q->tree, "/brokers/ids");
    g_autoptr(GArray) fenced = query_is_live(q) && mirror_exists(q->tree, DIALECT_KRAFT) ? brokers_down(q) : NULL;
    for (guint i = 0; fenced && i < fenced->len; i++)
        g_ptr_array_add(q->content.names, g_strdup_printf("%d", g_array_index(fenced, int32_t, i)));
    if (!query_is_live(q))
        inspect_hosted(q, add_hosted);
    else if (bytes_error(ids) != 0)
        query_fail(q, bytes_error(ids), "depends on /brokers/ids, which cannot be read");
}

/* ---- `state` and `replication` ---- */

static void print_state(void *query, const struct hosted_view *b)
{
    g_string_printf(((struct query *)query)->text, "%s%s%s\n", b->state, b->failure ? ": " : "", b->failure ?: "");
}

void read_broker_state(struct query *q)
{
    if (!query_is_live(q)) {
        inspect_hosted(q, print_state);
        return;
    }
    find_broker(q);
    bool running = lookup_is_registered(q->tree, q->broker);
    if (running && !query_health(q).up) /* nobody would have recorded its death */
        query_ask_broker(q, metadata_request());
    g_string_append(q->text, running ? "running\n" : "fenced\n");
}

static void print_replication(void *query, const struct hosted_view *b)
{
    g_string_append(((struct query *)query)->text, b->replication_paused ? "paused\n" : "running\n");
}

void read_replication(struct query *q)
{
    inspect_hosted(q, print_replication);
}

/* Both files take `running`, or one other word. */
static void write_command(struct query *q, enum broker_command run, const char *word, enum broker_command halt)
{
    const struct brokers_port *brokers = &q->state->config.admin->brokers;
    const struct bytes *value = q->question->value;
    g_autofree char *text = g_strstrip(g_strndup(value ? value->data : "", value ? value->len : 0));
    bool runs = strcmp(text, "running") == 0;
    if (!brokers->command)
        query_fail(q, EPERM, "kafkafs cannot start or stop a broker of a live cluster");
    else if (!runs && strcmp(text, word) != 0)
        query_fail(q, EINVAL, "'%s' is neither %s nor running", text, word);
    else
        q->failure.err = brokers->command(brokers->ctx, q->broker, runs ? run : halt, q->question->gen);
}

void write_broker_state(struct query *q)
{
    write_command(q, BROKER_RUN, "stopped", BROKER_STOP);
}

void write_replication(struct query *q)
{
    write_command(q, BROKER_RUN_REPLICATION, "paused", BROKER_PAUSE_REPLICATION);
}

/* ---- `bootstrap` ---- */

static void append_address(GString *out, const char *host, int32_t port)
{
    g_string_append_printf(out, strchr(host, ':') ? "[%s]:%d," : "%s:%d,", host, port);
}

static void append_hosted(void *query, const struct hosted_view *b)
{
    if (b->endpoint)
        append_address(((struct query *)query)->text, b->endpoint->host, b->endpoint->port);
}

static void append_live(struct query *q, int32_t broker)
{
    struct client_question at = {.memory = q->memory};
    g_autofree char *why = NULL;
    int err = address_find(q->state->config.client, q->tree, broker, &at, &why);
    if (err == 0)
        append_address(q->text, at.host, at.port);
    else if (why)
        query_fail(q, err, "broker %d has no usable address: %s", broker, why);
}

void read_bootstrap(struct query *q)
{
    g_autoptr(GArray) brokers = lookup_brokers(q->tree);
    for (guint k = 0; k < brokers->len; k++) {
        q->broker = g_array_index(brokers, int32_t, k);
        if (query_is_live(q))
            append_live(q, q->broker);
        else
            inspect_hosted(q, append_hosted);
        if (q->failure.err == ENOENT) /* a registration that no hosted broker has made */
            query_take_failure(q);
    }
    if (q->text->len == 0) { /* an empty address would send a client to its default, localhost:9092 */
        query_fail(q, ETIMEDOUT, "no broker is running%s", query_is_live(q) ? "" : " with an open listener");
        return;
    }
    q->text->str[q->text->len - 1] = '\n';
    query_take_failure(q); /* a client needs only one */
}
