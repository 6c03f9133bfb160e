/* The files of `.state` that real brokers fill, against the scripted responses of views.txt. */
#include "tests/fixture/wire_json.h"

#include <errno.h>
#include <stdlib.h>
#include "controller/remote/client/request.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/state/state_core.h"
#include "tests/fixture/memory_tree.h"
#include "tests/fixture/state_text.h"

static char **sections;
static struct memory_tree tree;
static struct state *files;
static struct source_health health;
static uint64_t epoch;
static struct journal *errors;
static GPtrArray *rules, *documents;
static int requests;
static _Atomic int64_t ahead_s;

void __wrap_g_usleep(gulong microseconds);
void __wrap_g_usleep(gulong microseconds)
{
    ahead_s++;
}

/* The client's thread does not see the clock move, so none of its requests times out. */
gint64 __wrap_g_get_monotonic_time(void);
gint64 __wrap_g_get_monotonic_time(void)
{
    char thread[16];
    pthread_getname_np(pthread_self(), thread, sizeof thread);
    return strcmp(thread, "client") == 0 ? 0 : ahead_s * G_TIME_SPAN_SECOND;
}

static char *request_name(const struct client_question *q)
{
    const struct MetadataRequest *metadata = q->request == &MetadataRequest_message ? q->body : NULL;
    const char *topic = metadata && metadata->Topics.n > 0 ? metadata->Topics.items[0].Name : "";
    const struct ListOffsetsRequest *offsets = q->request == &ListOffsetsRequest_message ? q->body : NULL;
    const struct DescribeGroupsRequest *groups = q->request == &DescribeGroupsRequest_message ? q->body : NULL;
    if (groups && g_str_has_prefix(groups->Groups.items[0], "_kafkafs-probe-"))
        return g_strdup_printf("%d GroupProbe", q->port);
    if (groups && q->max_version > 0)
        return g_strdup_printf("%d GroupLookup", q->port);
    const struct OffsetFetchRequest *fetch = q->request == &OffsetFetchRequest_message ? q->body : NULL;
    if (fetch && fetch->RequireStable)
        return g_strdup_printf("%d Barrier", q->port);
    if (*topic)
        assert_true(!metadata->AllowAutoTopicCreation && q->min_version >= 4);
    if (metadata && metadata->Topics.n < 0)
        topic = "*";
    if (offsets) {
        static const char *const kinds[] = {"end", "start", "time"};
        topic = kinds[-1 - offsets->Topics.items->Partitions.items->Timestamp];
    }
    int len = (int)(strlen(q->request->name) - strlen("Request"));
    return g_strdup_printf("%d %.*s(%s) v%d", q->port, len, q->request->name, topic, q->min_version);
}

void __wrap_client_ask(struct client *c, struct client_question *q);
void __wrap_client_ask(struct client *c, struct client_question *q)
{
    g_autofree char *name = request_name(q);
    requests++;
    for (guint k = rules->len; k-- > 0;) {
        g_auto(GStrv) rule = g_strsplit(rules->pdata[k], " = ", 2);
        if (!strstr(name, rule[0]))
            continue;
        if (rule[1][0] != '{') {
            q->answer(q, NULL, strcmp(rule[1], "silent") == 0 ? ETIMEDOUT : EOPNOTSUPP, rule[1]);
            return;
        }
        const struct wire_message *message = wire_find(&kafka_responses, q->request->number);
        void *response = wire_new(q->memory, message);
        cJSON *fields = cJSON_Parse(rule[1]);
        assert_non_null(fields);
        g_ptr_array_add(documents, fields);
        wire_fill(message->body, response, fields, q->memory);
        q->answer(q, response, 0, NULL);
        return;
    }
    fail_msg("unexpected request: %s", name);
}

/* The observer, to whom every topic is queued for deletion, and t-0 lacks a replica if broker 2 is not registered. */
static int show(void *ctx, const struct view_request *request, GString *out)
{
    if (request->view == VIEW_DELETION)
        g_string_append(out, "queued\n");
    g_autoptr(BrokerIds) both = broker_ids_new((int32_t[]){1, 2}, 2), none = broker_ids_new(NULL, 0);
    g_autoptr(BrokerIds) in_sync = broker_ids_new(both->id, mirror_exists(tree.mirror, "/brokers/ids/2") ? 2 : 1);
    if (request->view == VIEW_EACH_PARTITION)
        request->visit(request->arg, &(struct partition_view){"t", .leader = 1, both, none, .in_sync = in_sync});
    return 0;
}

static struct source_health get_health(void *ctx)
{
    return health;
}

static char *get_status(void *ctx)
{
    return g_strdup("disconnected");
}

static void expect(enum state_query query, bool for_size, const char *name, const char *expected)
{
    g_autofree char *path = g_strconcat("/.state/", name, NULL);
    g_auto(GStrv) parts = g_strsplit(expected, g_str_has_prefix(expected, "no: ") ? "\n" : ": ", 2);
    struct state_asked asked = {.question = {.query = query, .path = path, .epoch = epoch, .for_size = for_size}};
    uint64_t position = journal_end(errors);
    char logged[2048] = "";
    state_await(files, &asked);
    g_autofree char *answered = g_strdelimit(asked.text, "\n", '|');
    journal_read(errors, &position, logged, sizeof logged - 1);
    if (g_strcmp0(answered, *expected ? parts[0] : "") != 0 || (*expected && parts[1] && !strstr(logged, parts[1])))
        fail_msg("%s: expected `%s`, got `%s` %s", name, expected, answered, logged);
}

static void run_line(const char *line)
{
    g_auto(GStrv) words = g_strsplit(line, " ", 3);
    const char *command = words[0], *rest = words[2] ? words[2] : "";
    if (strcmp(command, "on") == 0) {
        g_ptr_array_add(rules, g_strdup(line + strlen("on ")));
    } else if (strcmp(command, "put") == 0) {
        struct bytes *data = strcmp(rest, "denied") == 0 ? bytes_ref(&bytes_denied) : bytes_from_string(rest);
        assert_int_equal(tree_put(&tree, words[1], data), ZOK);
    } else if (strcmp(command, "rm") == 0) {
        assert_int_equal(tree_delete(&tree, words[1]), ZOK);
    } else if (strcmp(command, "wait") == 0) {
        ahead_s += g_ascii_strtoll(words[1], NULL, 10);
    } else if (strcmp(command, "settled") == 0) {
        epoch++;
    } else if (strcmp(command, "down") == 0) {
        health.up = false;
    } else if (strcmp(command, "followed") == 0) {
        files->config.admin->readers->config.source.kind =
                (struct cluster_kind){.remote_brokers = true, .live = true, .in_zookeeper = true};
    } else if (strcmp(command, "requests") == 0) {
        if (words[1])
            assert_int_equal(requests, g_ascii_strtoll(words[1], NULL, 10));
        requests = 0;
    } else if (strcmp(command, "size") == 0) {
        expect(STATE_READ, true, words[1], rest);
    } else {
        expect(g_str_equal(command, "ls")     ? STATE_LIST
                : g_str_equal(command, "cat") ? STATE_READ
                                              : STATE_LOOKUP,
                false, words[1], rest);
    }
}

static void run_lines(const char *text)
{
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    for (char **line = lines; *line; line++)
        if (**line && **line != '#')
            run_line(*line);
}

static int64_t now_ms(void *unused)
{
    return 1;
}

static void feed(void *arg, struct commit *commit)
{
    mirror_apply(tree.mirror, commit);
}

static void free_document(gpointer document)
{
    cJSON_Delete(document);
}

static void run_section(void **state)
{
    struct client *client;
    g_autofree char *why = NULL;
    assert_int_equal(client_new(&(struct client_config){0}, &client, &why), 0);
    tree_open(&tree, &(struct store_config){.now_ms = now_ms, .feed = feed});
    errors = journal_new(1 << 16);
    struct admin admin = {.mirror = tree.mirror, .errors = errors};
    admin.readers = readers_new(&(struct readers_config){.tree = tree.mirror,
            .errors = errors,
            .source = {.status = get_status,
                    .health = get_health,
                    .kind = {.remote_brokers = true, .live = true, .polled = true}},
            .client = client});
    files = state_new(&(struct state_config){.admin = &admin, .controller.show = show});
    health = (struct source_health){.up = true};
    rules = g_ptr_array_new_with_free_func(g_free);
    documents = g_ptr_array_new_with_free_func(free_document);
    requests = 0;
    run_lines(sections[0]);
    run_lines(*state);
    client_free(client);
    state_free(files);
    readers_free(admin.readers);
    journal_free(errors);
    tree_close(&tree);
    g_ptr_array_unref(rules);
    g_ptr_array_unref(documents);
}

int main(int argc, char **argv)
{
    g_autofree char *text = NULL;
    if (argc != 2 || !g_file_get_contents(argv[1], &text, NULL, NULL))
        return EXIT_FAILURE;
    sections = g_strsplit(text, "\n## ", -1);
    guint n = g_strv_length(sections) - 1;
    g_autofree struct CMUnitTest *tests = g_new0(struct CMUnitTest, n);
    for (guint k = 0; k < n; k++) {
        char *lines = sections[k + 1];
        const char *name = strsep(&lines, "\n");
        tests[k] = (struct CMUnitTest){.name = name, .test_func = run_section, .initial_state = lines};
    }
    int failed = _cmocka_run_group_tests("views", tests, n, NULL, NULL);
    g_strfreev(sections);
    return failed;
}
