/* What the brokers answer: a table of requests, requests.txt, at a whole cluster in memory. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include <arpa/inet.h>
#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>
#include "controller/kafka/json.h"
#include "controller/kafka/znode_edits.h"
#include "controller/remote/kraft/record_json.h"
#include "controller/kafka/wire/header.h"
#include "controller/kafka/wire/messages.h"
#include "fs/base/text.h"
#include "tests/fixture/memory_cluster.h"
#include "tests/fixture/wire_json.h"

/* ---- to a broker and back ---- */

static void read_all(int fd, void *to, size_t len)
{
    for (size_t at = 0; at < len;) {
        ssize_t n = read(fd, (char *)to + at, len - at);
        if (n <= 0)
            fail_msg("the broker has closed the connection");
        at += (size_t)n;
    }
}

/* The answer as JSON, newly allocated. */
static char *ask(int32_t port, const char *name, int16_t version, const cJSON *fields)
{
    struct arena *memory = arena_new();
    struct request_header h = {.version = version, .correlation_id = 7};
    g_autofree char *request = g_strconcat(name, "Request", NULL);
    for (size_t i = 0; i < kafka_requests.n; i++)
        if (kafka_requests.messages[i] && strcmp(kafka_requests.messages[i]->name, request) == 0)
            h.request = kafka_requests.messages[i];
    assert_non_null(h.request);
    h.key = h.request->number;
    h.response = wire_find(&kafka_responses, h.key);
    void *body = wire_new(memory, h.request);
    wire_fill(h.request->body, body, fields, memory);
    g_autoptr(GByteArray) out = g_byte_array_new();
    request_header_write(&h, out);
    wire_encode(h.request, version, body, out);

    struct sockaddr_in at = {.sin_family = AF_INET, .sin_port = htons((uint16_t)port)};
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    uint32_t len = htonl(out->len);
    assert_int_equal(connect(fd, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(write(fd, &len, sizeof len), sizeof len);
    assert_int_equal(write(fd, out->data, out->len), out->len);
    read_all(fd, &len, sizeof len);
    g_autofree uint8_t *answer = g_malloc(ntohl(len));
    read_all(fd, answer, ntohl(len));
    close(fd);

    struct wire_reader in = wire_reader_of(answer, ntohl(len));
    assert_true(response_header_read(&h, &in));
    const void *response = wire_decode(h.response, version, &in, memory);
    assert_non_null(response);
    GString *text = g_string_new(NULL);
    record_json(h.response, version, response, text);
    arena_free(memory);
    return g_string_free(text, FALSE);
}

/* ---- the table ---- */

static const char *table;

/* `row`: PATH DATA. */
static void create_znode(struct memory_cluster *c, const char *row)
{
    g_auto(GStrv) words = g_strsplit(row, " ", 2);
    struct plan plan = {0};
    struct txn *txn = plan_txn(&plan, /* plan_again= */ false);
    znode_create_parents(c->mirror, words[0], &plan);
    txn_create(txn, words[0], bytes_from_string(words[1]), 0);
    store_commit(c->store, c->settle, txn);
    assert_int_equal(txn->rc, ZOK);
    plan_clear(&plan);
}

static gboolean append_expansion(const GMatchInfo *match, GString *out, void *unused)
{
    g_autofree char *hex = g_match_info_fetch(match, 1), *count = g_match_info_fetch(match, 2);
    g_autofree char *text = g_match_info_fetch(match, 3);
    if (strcmp(hex, "00") == 0)
        g_string_append(out, TEXT_NUL);
    else if (*hex)
        g_string_append_c(out, (char)strtol(hex, NULL, 16));
    else
        for (int n = atoi(count); n > 0; n--)
            g_string_append(out, text);
    return FALSE;
}

/* JSON cannot hold bytes that are not UTF-8, and cJSON ends a string at a NUL. */
static cJSON *parse_fields(const char *row)
{
    g_autoptr(GRegex) notation = g_regex_new("\\\\x([0-9a-f]{2})|<(\\d+) times ([^>]+)>", 0, 0, NULL);
    g_autofree char *json = g_regex_replace_eval(notation, row, -1, 0, 0, append_expansion, NULL, NULL);
    return cJSON_Parse(json);
}

static void as_the_table_says(void **state)
{
    struct memory_cluster *c = memory_cluster_new(2);
    assert_int_equal(cluster_start(c->cluster), 0);
    g_autofree char *text = NULL, *answer = NULL;
    assert_true(g_file_get_contents(table, &text, NULL, NULL));
    g_auto(GStrv) lines = g_strsplit(text, "\n", -1);
    const char *asked = NULL;
    int faults = 0;
    for (char **line = lines; *line; line++) {
        if (**line == '>') {
            g_auto(GStrv) words = g_strsplit(asked = *line, " ", 5);
            cJSON *fields = parse_fields(words[4]);
            assert_non_null(fields);
            g_free(answer);
            memory_cluster_settle(c);
            int64_t before = mirror_zxid(c->mirror);
            answer = ask(memory_cluster_port(c, atoi(words[1])), words[2], (int16_t)atoi(words[3]), fields);
            memory_cluster_settle(c);
            if (strcasestr(words[4], "\"validateOnly\":true") && mirror_zxid(c->mirror) != before) {
                print_error("%s\n  has changed something\n", asked);
                faults++;
            }
            cJSON_Delete(fields);
        } else if (**line == '=') {
            create_znode(c, *line + 2);
        } else if (**line == '<' && !strstr(answer, *line + 2)) {
            print_error("%s\n  lacks %s\n  it is %s\n", asked, *line + 2, answer);
            faults++;
        }
    }
    cluster_stop(c->cluster);
    memory_cluster_free(c);
    assert_non_null(asked);
    assert_int_equal(faults, 0);
}

/* A client without a login is User:ANONYMOUS. */
static void a_super_user_needs_the_whole_name(void **state)
{
    static const struct {
        const char *users, *code;
    } rows[] = {{"User:ANONYMOUS2", "31"}, {"User:ANONYMOU", "31"}, {"User:root; User:ANONYMOUS", "0"}};
    cJSON *fields =
            cJSON_Parse("{\"ResourceTypeFilter\":1,\"PatternTypeFilter\":1,\"Operation\":1,\"PermissionType\":1}");
    for (size_t i = 0; i < G_N_ELEMENTS(rows); i++) {
        g_autofree char *settings = g_strdup_printf(
                "authorizer.class.name=kafka.security.authorizer.AclAuthorizer\nsuper.users=%s\n", rows[i].users);
        struct memory_cluster *c = memory_cluster_with(1, settings);
        assert_int_equal(cluster_start(c->cluster), 0);
        memory_cluster_settle(c);
        g_autofree char *answer = ask(memory_cluster_port(c, 1), "DescribeAcls", 3, fields);
        g_autofree char *expected = g_strdup_printf("\"errorCode\":%s,", rows[i].code);
        cluster_stop(c->cluster);
        memory_cluster_free(c);
        if (!strstr(answer, expected))
            fail_msg("with super.users=%s, the response is %s", rows[i].users, answer);
    }
    cJSON_Delete(fields);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(as_the_table_says), cmocka_unit_test(a_super_user_needs_the_whole_name)};
    table = argv[1];
    return cmocka_run_group_tests(tests, NULL, NULL);
}
