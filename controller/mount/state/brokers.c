/* Which brokers there are, whether they run, and where clients reach them. */
#include <string.h>
#include "controller/remote/client/address.h"
#include "controller/mount/state/files.h"
#include "controller/mount/state/hosted_broker.h"
#include "fs/tree/work_report.h"

/* ---- `brokers` ---- */

void find_broker(struct state_file *f)
{
    if (!f->query->kind.remote_brokers)
        inspect_hosted(f, NULL);
    else if (!lookup_is_registered(f->query->tree, f->broker) && !broker_is_fenced(f->query, f->broker))
        query_fail(f->query, ENOENT, "no such broker");
}

static void add_hosted(void *file, const struct hosted_view *b)
{
    g_ptr_array_add(((struct state_file *)file)->content.names, g_strdup_printf("%d", b->id));
}

void list_brokers(struct state_file *f)
{
    state_directory(&f->content, f->query->kind.remote_brokers ? mirror_children(f->query->tree, "/brokers/ids") : NULL,
            STATE_DIRECTORY);
    g_autoptr(Bytes) ids = lookup_data(f->query->tree, "/brokers/ids");
    g_autoptr(GArray) fenced = f->query->kind.remote_brokers && f->query->kraft ? brokers_down(f->query) : NULL;
    for (guint i = 0; fenced && i < fenced->len; i++)
        g_ptr_array_add(f->content.names, g_strdup_printf("%d", g_array_index(fenced, int32_t, i)));
    if (!f->query->kind.remote_brokers)
        inspect_hosted(f, add_hosted);
    else if (bytes_error(ids) != 0)
        query_fail(f->query, bytes_error(ids), "depends on /brokers/ids, which cannot be read");
}

/* ---- `state`, `replication` and `deletion` ---- */

static void print_state(void *file, const struct hosted_view *b)
{
    g_string_printf(((struct state_file *)file)->text, "%s%s%s\n", b->state, b->failure ? ": " : "", b->failure ?: "");
}

void read_broker_state(struct state_file *f)
{
    if (!f->query->kind.remote_brokers) {
        inspect_hosted(f, print_state);
        return;
    }
    find_broker(f);
    bool running = lookup_is_registered(f->query->tree, f->broker);
    if (running && !query_health(f->query).up) /* nobody would have recorded its death */
        await_own_broker(f, broker_ping(f->query, f->broker));
    g_string_append(f->text, running ? "running\n" : "fenced\n");
}

static void print_replication(void *file, const struct hosted_view *b)
{
    g_string_append(((struct state_file *)file)->text, b->replication_paused ? "paused\n" : "running\n");
}

void read_replication(struct state_file *f)
{
    inspect_hosted(f, print_replication);
}

static void print_deletion(void *file, const struct hosted_view *b)
{
    g_string_append(((struct state_file *)file)->text, b->deletion_paused ? "paused\n" : "running\n");
}

void read_broker_deletion(struct state_file *f)
{
    inspect_hosted(f, print_deletion);
}

/* Each file takes `running`, or one other word. */
static void write_command(struct state_file *f, enum broker_command run, const char *word, enum broker_command halt)
{
    const struct brokers_port *brokers = f->query->readers->config.brokers;
    const struct bytes *value = f->question->value;
    g_autofree char *text = g_strstrip(g_strndup(value ? value->data : "", value ? value->len : 0));
    bool runs = strcmp(text, "running") == 0;
    int err = 0;
    if (!brokers->command)
        query_fail(f->query, EPERM, "kafkafs cannot start or stop a broker of a live cluster");
    else if (!runs && strcmp(text, word) != 0)
        query_fail(f->query, EINVAL, "'%s' is neither %s nor running", text, word);
    else
        err = brokers->command(brokers->ctx, f->broker, runs ? run : halt, f->question->gen);
    if (err == EAGAIN)
        query_fail(
                f->query, err, "broker %d is not running; start it first: touch brokers/ids/%d", f->broker, f->broker);
    else
        query_fail_with(f->query, (struct failure){.err = err});
}

void write_broker_state(struct state_file *f)
{
    g_autofree char *id = g_strdup_printf("%d", f->broker);
    work_report_await(f->question->report, "/brokers/ids", id);
    write_command(f, BROKER_RUN, "stopped", BROKER_STOP);
}

void write_replication(struct state_file *f)
{
    write_command(f, BROKER_RUN_REPLICATION, "paused", BROKER_PAUSE_REPLICATION);
}

void write_broker_deletion(struct state_file *f)
{
    write_command(f, BROKER_RUN_DELETION, "paused", BROKER_PAUSE_DELETION);
}

/* ---- `bootstrap` ---- */

static void append_address(GString *out, const char *host, int32_t port)
{
    g_string_append_printf(out, strchr(host, ':') ? "[%s]:%d," : "%s:%d,", host, port);
}

static void append_hosted(void *file, const struct hosted_view *b)
{
    if (b->endpoint)
        append_address(((struct state_file *)file)->text, b->endpoint->host, b->endpoint->port);
}

static void append_live(struct state_file *f, int32_t broker)
{
    struct client_question at = {.memory = f->query->memory};
    g_autofree char *why = NULL;
    int err = address_find(f->query->readers->config.client, f->query->tree, broker, &at, &why);
    if (err == 0)
        append_address(f->text, at.host, at.port);
    else if (why)
        query_fail(f->query, err, "broker %d has no usable address: %s", broker, why);
}

void read_bootstrap(struct state_file *f)
{
    g_autoptr(GArray) brokers = lookup_brokers(f->query->tree);
    for (guint k = 0; k < brokers->len; k++) {
        f->broker = g_array_index(brokers, int32_t, k);
        if (f->query->kind.remote_brokers)
            append_live(f, f->broker);
        else
            inspect_hosted(f, append_hosted);
        if (f->query->failure.err == ENOENT) /* a registration that no hosted broker has made */
            query_take_failure(f->query);
    }
    if (f->text->len == 0) { /* an empty address would send a client to its default, localhost:9092 */
        query_fail(f->query, ETIMEDOUT, "no broker is running%s",
                f->query->kind.remote_brokers ? "" : " with an open listener");
        return;
    }
    f->text->str[f->text->len - 1] = '\n';
    query_take_failure(f->query); /* a client needs only one */
}
