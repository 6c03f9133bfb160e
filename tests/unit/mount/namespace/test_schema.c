/* The shape of every path and which values are possible, with the reasons people get to read. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <cjson/cJSON.h>
#include <errno.h>
#include <string.h>
#include <time.h>
#include "controller/mount/namespace/config_text.h"
#include "tests/fixture/config_write.h"
#include "controller/mount/namespace/policy.h"
#include "controller/mount/namespace/schema.h"
#include "tests/fixture/dialects.h"

#define TOPIC "/brokers/topics/t"
#define STATE "/brokers/topics/t/partitions/0/state"
#define REASSIGN "/admin/reassign_partitions"
#define CHANGE "/config/changes/config_change_"
#define CONFIG "/config/topics/t"
#define ACL "/kafka-acl/Topic/t"
#define ACLS(principal, permission, operation)                                                                         \
    "{\"version\":1,\"acls\":[{\"principal\":\"" principal "\",\"permissionType\":\"" permission                       \
    "\",\"operation\":\"" operation "\",\"host\":\"*\"}]}"

static int check_value(const char *path, const struct bytes *value, struct bytes **ret, char **ret_why)
{
    return path_row_of(path)->format == FORMAT_CONFIG ? config_write(REQ_SET, path, NULL, value, ret, ret_why)
                                                      : schema_check_value(&kafka3, path, value, ret, NULL, ret_why);
}

struct shape {
    const char *path;
    bool directory;
    enum node_format format;
    const char *sequential;
    bool sensitive, protected_;
};

static void test_shapes(void **state)
{
    static const struct shape shapes[] = {
            {"/", true, FORMAT_OPAQUE, NULL, false, false},
            {"/admin/delete_topics", true, FORMAT_JSON, NULL, false, true},
            {"/admin/delete_topics/t", false, FORMAT_OPAQUE, NULL, false, false},
            {REASSIGN, false, FORMAT_JSON, NULL, false, false},
            {"/brokers/ids/1", false, FORMAT_JSON, NULL, false, false},
            {"/brokers/seqid", false, FORMAT_OPAQUE, NULL, false, true},
            {TOPIC, true, FORMAT_JSON, NULL, false, false},
            {"/brokers/topics/t/partitions", true, FORMAT_OPAQUE, NULL, false, false},
            {"/brokers/topics/t/partitions/0", true, FORMAT_OPAQUE, NULL, false, false},
            {STATE, false, FORMAT_JSON, NULL, false, false},
            {"/cluster", true, FORMAT_OPAQUE, NULL, false, false},
            {"/cluster/id", false, FORMAT_JSON, NULL, false, true},
            {"/config/changes", true, FORMAT_OPAQUE, "config_change_", false, true},
            {"/config/changes/config_change_1", false, FORMAT_JSON, NULL, false, false},
            {CONFIG, false, FORMAT_CONFIG, NULL, false, false},
            {"/config/users", true, FORMAT_OPAQUE, NULL, true, true},
            {"/config/users/u", true, FORMAT_CONFIG, NULL, true, false},
            {"/config/users/u/clients", true, FORMAT_OPAQUE, NULL, true, false},
            {"/config/users/u/clients/c", false, FORMAT_CONFIG, NULL, true, false},
            {"/config/brokers/<default>", false, FORMAT_CONFIG, NULL, true, false},
            {"/consumers/g/offsets/t/0", false, FORMAT_NUMBER, NULL, false, false},
            {"/controller", false, FORMAT_JSON, NULL, false, false},
            {"/controller_epoch", false, FORMAT_NUMBER, NULL, false, true},
            {"/controllers", false, FORMAT_OPAQUE, NULL, false, false},
            {"/delegation_token/tokens/x", false, FORMAT_JSON, NULL, true, false},
            {"/isr_change_notification", true, FORMAT_OPAQUE, "isr_change_", false, true},
            {"/kafka-acl/Topic/t", false, FORMAT_JSON, NULL, false, false},
            {"/kafka-acl-extended/prefixed/topic/t", false, FORMAT_JSON, NULL, false, false},
            {"/latest_producer_id_block", false, FORMAT_JSON, NULL, false, true},
            {"/log_dir_event_notification", true, FORMAT_OPAQUE, "log_dir_event_", false, true},
            {"/zookeeper", true, FORMAT_OPAQUE, NULL, false, true},
            {"/zookeeper/quota/x", false, FORMAT_OPAQUE, NULL, false, true},
            {"/notes/x", false, FORMAT_OPAQUE, NULL, false, false},
            {"/a", false, FORMAT_OPAQUE, NULL, false, false},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(shapes); i++) {
        const struct shape *s = &shapes[i];
        g_autofree char *child = path_join(s->path, "child");
        if (kafka_always_directory(NULL, s->path) != s->directory || path_row_of(s->path)->format != s->format ||
                g_strcmp0(path_row_of(child)->sequential, s->sequential) != 0 ||
                path_has(s->path, PATH_SECRET) != s->sensitive || path_has(s->path, PATH_PERMANENT) != s->protected_)
            fail_msg("%s", s->path);
    }
    assert_true(path_has("/brokers/ids/1", PATH_CREATED_EMPTY));
    assert_false(path_has(TOPIC, PATH_CREATED_EMPTY));
    assert_true(path_has("/brokers/topics", PATH_MADE_NULL));
    assert_true(path_has("/latest_producer_id_block", PATH_MADE_NULL));
    assert_false(path_has("/cluster/id", PATH_MADE_NULL));
    assert_false(path_has("/controller_epoch", PATH_MADE_NULL));
}

/* Each is stored as it is. */
static void test_good_values(void **state)
{
    static const char *const good[][2] = {
            {TOPIC, "{\"version\":1,\"partitions\":{\"0\":[1,2],\"1\":[2,3]}}"},
            {TOPIC, "{ \"partitions\" : {} , \"mine\" : 1.50 }"},
            {TOPIC, "{\"version\":3,\"partitions\":{\"0\":[1,2,3]},\"adding_replicas\":{\"0\":[3]},"
                    "\"removing_replicas\":{\"0\":[1]},\"topic_id\":\"MDEyMzQ1Njc4OWFiY2RlZg\"}"},
            {STATE, "{\"controller_epoch\":1,\"leader\":1,\"version\":1,\"leader_epoch\":0,\"isr\":[1,2]}"},
            {STATE, "{\"controller_epoch\":1,\"leader\":-1,\"leader_epoch\":9,\"isr\":[1],\"leader_recovery_state\":"
                    "1}"},
            {REASSIGN, "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[99,2]}]}"},
            {"/admin/preferred_replica_election", "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}"},
            {CHANGE, "{\"version\":2,\"entity_path\":\"topics/t\"}"},
            {CHANGE, "{\"version\":2,\"entity_path\":\"users/a%40b/clients/<default>\"}"},
            {CHANGE, "{\"version\":1,\"entity_type\":\"clients\",\"entity_name\":\"c\"}"},
            {"/isr_change_notification/isr_change_1",
                    "{\"version\":1,\"partitions\":[{\"topic\":\"t\",\"partition\":0}]}"},
            {"/log_dir_event_notification/log_dir_event_1", "{\"version\":1,\"broker\":1,\"event\":1}"},
            {"/brokers/ids/1", "{\"version\":5,\"host\":\"h\",\"port\":9092,\"endpoints\":[\"PLAINTEXT://h:9092\"]}"},
            {"/brokers/ids/1", "{\"version\":1,\"host\":\"h\",\"port\":9092}"},
            {"/consumers/g/offsets/t/0", "42"},
            {"/consumers/g/offsets/t/0", "-1"},
            {CONFIG, "{\"version\":1,\"config\":{}}"},
            {CONFIG, "{\"version\":1,\"config\":{\"retention.ms\":\"5\"},\"kept\":true}"},
            {"/config/brokers/1", "{\"version\":1,\"config\":{\"of.a.plugin\":\"x\"}}"},
            {ACL, ACLS("User:a", "Allow", "Read")},
            {"/feature", "{\"version\":2,\"status\":1,\"features\":{}}"},
            {"/delegation_token/tokens/x",
                    "{\"version\":1,\"owner\":\"User%3Aa\",\"renewers\":[\"User%3Ab\"],\"tokenId\":\"x\","
                    "\"issueTimestamp\":1,\"maxTimestamp\":2,\"expiryTimestamp\":2}"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(good); i++)
        for (int newline = 0; newline < 2; newline++) {
            g_autofree char *text = g_strconcat(good[i][1], newline ? "\n" : "", NULL);
            struct bytes *value = bytes_from_string(text), *stored;
            char *why = NULL;
            if (check_value(good[i][0], value, &stored, &why) != 0)
                fail_msg("%s: %s: %s", good[i][0], text, why);
            assert_string_equal(stored->data, good[i][1]);
            bytes_unref(stored);
            bytes_unref(value);
        }
}

static void test_bad_values(void **state)
{
    static const char *const bad[][3] = {
            {TOPIC, "[]", "[] is not a JSON object"},
            {TOPIC, "{\"version\":1}", "partitions is missing"},
            {TOPIC, "{\"version\":4,\"partitions\":{}}", "version: 4 is not supported; expected 1 to 3"},
            {TOPIC, "{\"version\":\"1\",\"partitions\":{}}", "version: \"1\" is not supported; expected 1 to 3"},
            {TOPIC, "{\"version\":1.5,\"partitions\":{}}", "version: 1.5 is not"},
            {TOPIC, "{\"partitions\":[]}", "partitions: [] is not an object of partitions"},
            {TOPIC, "{\"partitions\":{\"x\":[1]}}", "partitions[\"x\"]: \"x\" is not a partition number"},
            {TOPIC, "{\"partitions\":{\"01\":[1]}}", "\"01\" is not a partition number"},
            {TOPIC, "{\"partitions\":{\"-1\":[1]}}", "\"-1\" is not a partition number"},
            {TOPIC, "{\"partitions\":{\"0\":[]}}", "partitions[\"0\"]: the list is empty"},
            {TOPIC, "{\"partitions\":{\"0\":1}}", "partitions[\"0\"]: 1 is not a list of broker ids"},
            {TOPIC, "{\"partitions\":{\"0\":[\"one\"]}}", "partitions[\"0\"][0]: \"one\" is not a broker id"},
            {TOPIC, "{\"partitions\":{\"0\":[1,\"2\"]}}", "partitions[\"0\"][1]: \"2\" is not a broker id"},
            {TOPIC, "{\"partitions\":{\"0\":[1,-2]}}", "partitions[\"0\"][1]: -2 is not a broker id"},
            {TOPIC, "{\"partitions\":{\"0\":[1.5]}}", "1.5 is not a broker id"},
            {TOPIC, "{\"partitions\":{\"0\":[4294967297]}}", "4294967297 is not a broker id"},
            {TOPIC, "{\"partitions\":{\"0\":[1,2,1]}}", "partitions[\"0\"]: broker 1 is repeated"},
            {TOPIC, "{\"partitions\":{\"0\":[1]},\"topic_id\":\"x\"}", "topic_id: \"x\" is not a topic id"},
            {TOPIC, "{\"partitions\":{\"0\":[1]},\"adding_replicas\":{\"0\":[2]}}", "broker 2 is not among"},
            {TOPIC, "{\"partitions\":{\"0\":[1]},\"adding_replicas\":{\"1\":[1]}}", "this partition is not listed"},
            {STATE, "{\"leader\":1,\"leader_epoch\":0,\"controller_epoch\":1}", "isr is missing"},
            {STATE, "{\"leader\":1,\"leader_epoch\":0,\"controller_epoch\":1,\"isr\":[]}", "isr: the list is empty"},
            {STATE, "{\"leader\":1,\"leader_epoch\":0,\"controller_epoch\":1,\"isr\":[2]}",
                    "broker 1 is not in the isr"},
            {STATE, "{\"leader\":\"1\",\"leader_epoch\":0,\"controller_epoch\":1,\"isr\":[1]}",
                    "leader: \"1\" is not an integer"},
            {STATE, "{\"leader\":1,\"leader_epoch\":-1,\"controller_epoch\":1,\"isr\":[1]}", "leader_epoch: -1 is not"},
            {REASSIGN, "{\"version\":1}", "partitions is missing"},
            {REASSIGN, "{\"partitions\":{\"t1\":[2]}}", "is not a list"},
            {REASSIGN, "{\"partitions\":[{\"topic\":\"t1\"}]}", "partitions[0].partition is missing"},
            {REASSIGN, "{\"partitions\":[{\"topic\":\"t1\",\"partition\":0}]}", "partitions[0].replicas is missing"},
            {REASSIGN, "{\"partitions\":[{\"topic\":\"a b\",\"partition\":0,\"replicas\":[1]}]}", "topic: \"a b\""},
            {REASSIGN, "{\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1,1]}]}",
                    "broker 1 is repeated"},
            {REASSIGN,
                    "{\"partitions\":[{\"topic\":\"t\",\"partition\":0,\"replicas\":[1]},"
                    "{\"topic\":\"t\",\"partition\":0,\"replicas\":[2]}]}",
                    "partitions[1]: partition 0 of topic t is listed twice"},
            {CHANGE, "\"t1\"", "\"t1\" is not a JSON object"},
            {CHANGE, "{\"version\":9}", "version: 9 is not supported; expected 1 to 2"},
            {CHANGE, "{\"entity_path\":\"topics/t\"}", "version is missing"},
            {CHANGE, "{\"version\":2}", "entity_path is missing"},
            {CHANGE, "{\"version\":2,\"entity_path\":\"t1\"}", "entity_path: an entity path must be <type>/<name>: t1"},
            {CHANGE, "{\"version\":2,\"entity_path\":\"nosuch/x\"}", "ips: nosuch"},
            {CHANGE, "{\"version\":2,\"entity_path\":\"topics/a/b\"}", "must not contain a slash"},
            {CHANGE, "{\"version\":2,\"entity_path\":\"brokers/one\"}", "<default> or a broker id: one"},
            {CHANGE, "{\"version\":1,\"entity_type\":\"users\",\"entity_name\":\"u\"}",
                    "\"users\" is invalid; version 1 supports only topics and clients"},
            {"/log_dir_event_notification/log_dir_event_1", "{\"version\":1,\"broker\":1,\"event\":2}",
                    "event: 2 is not"},
            {REASSIGN, "{\"version\":1.0,\"partitions\":[]}", "version: expected 1, not 1.0"},
            {STATE, "{\"leader\":1,\"leader_epoch\":2147483647,\"controller_epoch\":1,\"isr\":[1]}",
                    "leader_epoch: 2147483647 is not"},
            {ACL, ACLS("a", "Allow", "Read"), "acls[0].principal: \"a\" is not TYPE:NAME"},
            {ACL, ACLS("User:a", "Maybe", "Read"), "acls[0].permissionType: \"Maybe\" is not Allow or Deny"},
            {ACL, ACLS("User:a", "Allow", "Any"), "acls[0].operation: \"Any\" is not an operation"},
            {"/feature", "{\"version\":2,\"status\":1,\"features\":{\"x.y\":{\"max_version_level\":1}}}",
                    "features.x.y: brokers in ZooKeeper mode do not support"},
            {"/delegation_token/tokens/x",
                    "{\"version\":1,\"owner\":\"a\",\"renewers\":[],\"tokenId\":\"x\","
                    "\"issueTimestamp\":1,\"maxTimestamp\":2,\"expiryTimestamp\":2}",
                    "owner is not TYPE%3ANAME"},
            {"/consumers/g/offsets/t/0", "4x", "\"4x\" is not a number"},
            {"/consumers/g/offsets/t/0", " 4", "\" 4\" is not a number"},
            {"/consumers/g/offsets/t/0", "99999999999999999999", "is not a number"},
            {CONFIG, "{\"version\":1,\"config\":[]}", "config: [] is not an object"},
            {CONFIG, "{\"version\":2,\"config\":{}}", "version: expected 1, not 2"},
            {CONFIG, "{\"config\":{\"retention.ms\":5}}", "config.retention.ms: 5 is not a string (write \"5\")"},
            {CONFIG, "{\"config\":{\"retention.ms\":9223372036854775807}}",
                    "config.retention.ms: 9223372036854775807 is not a string (write \"9223372036854775807\")"},
            {CONFIG, "{\"config\":{\"retention.ms\":9223372036854776000}}",
                    "config.retention.ms: 9223372036854776000 is not a string (write the exact digits in quotes)"},
            {CONFIG, "{\"config\":{\"retention.ms\":6.048e8}}",
                    "config.retention.ms: 6.048e8 is not a string (write \"604800000\")"},
            {CONFIG, "{\"config\":{\"retention.ms\":604800000.0}}",
                    "config.retention.ms: 604800000.0 is not a string (write \"604800000\")"},
            {CONFIG, "{\"config\":{\"retention.ms\":0.50}}",
                    "config.retention.ms: 0.50 is not a string (write \"0.50\")"},
            {CONFIG, "{\"config\":{\"retention.ms\":null}}",
                    "config.retention.ms: null is not a string (to unset the key, leave it out)"},
            {CONFIG, "{\"config\":{\"retention.ms\":[1]}}",
                    "config.retention.ms: [1] is not a string (write the value as one text in quotes)"},
            {CONFIG, "not json", "line 1: \"not json\" is neither JSON nor key=value"},
            {CONFIG, "[1]", "is not a JSON object"},
            {CONFIG, "{}", "config is missing"},
            {CONFIG, "{\"retention.ms\":\"5\"}", "config is missing"},
            {CONFIG, "{\"config\":{\"retention.msec\":\"5\"}}", "did you mean retention.ms?"},
            {CONFIG, "retention.ms=", "echo -retention.ms >>"},
            {CONFIG, "retention.ms=1\nsegment.ms=2\nretention.ms=3\n", "line 3: duplicate key retention.ms"},
            {CONFIG, "=1", "\"\" is not a valid key"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        struct bytes *value = bytes_from_string(bad[i][1]), *stored = NULL;
        char *why = NULL;
        assert_int_equal(check_value(bad[i][0], value, &stored, &why), EINVAL);
        if (!strstr(why, bad[i][2]))
            fail_msg("%s: %s: says \"%s\", not \"%s\"", bad[i][0], bad[i][1], why, bad[i][2]);
        assert_null(stored);
        g_free(why);
        bytes_unref(value);
    }
}

/* What is wrong with a configuration that keeps secrets is said without any text of it but the keys. */
static void test_secrets(void **state)
{
    static const char *const paths[] = {"/config/users/u", "/config/users/u/clients/c", "/config/brokers/1"};
    static const char *const bad[] = {"{\"config\":{\"SCRAM-SHA-256\":424242}}", "{\"config\":\"424242\"}", "[424242]",
            "\"424242\"", "{\"version\":424242}", "SCRAM-SHA-256: 424242\n", "SCRAM-SHA-256 424242=1\n",
            "{\"config\":{\"SCRAM-SHA-256\":{\"salt\":\"424242\"}}}", "{\"config\":{\"SCRAM-SHA-256\":\"424242}}",
            "{\"config\":{\"SCRAM-SHA-256\":x424242}}"};
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++)
        for (size_t k = 0; k < G_N_ELEMENTS(paths); k++) {
            struct bytes *value = bytes_from_string(bad[i]), *stored = NULL, *line = bytes_from_string("a=1\n");
            g_autofree char *why = NULL, *line_why = NULL;
            assert_int_equal(check_value(paths[k], value, &stored, &why), EINVAL);
            assert_int_equal(config_write(REQ_APPEND, paths[k], value, line, &stored, &line_why), EINVAL);
            if (strstr(why, "424242") || strstr(line_why, "424242"))
                fail_msg("%s: %s; %s", paths[k], why, line_why);
            bytes_unref(value);
            bytes_unref(line);
        }
}

/* What no JSON value is; the parser's own tests have the rest. */
static void test_bad_json(void **state)
{
    static const char *const bad[] = {"{", "{\"a\":1e999}", "{\"partitions\":{},\"partitions\":{}}", "{} x",
            "{\"a\":\"\xff\"}", "{'a':1}", "nul"};
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        struct bytes *value = bytes_from_string(bad[i]), *stored;
        g_autofree char *why = NULL;
        assert_int_equal(check_value(TOPIC, value, &stored, &why), EINVAL);
        assert_true(strlen(why) > 5);
        bytes_unref(value);
    }
}

static void test_size(void **state)
{
    g_autofree char *big = g_malloc(ZNODE_MAX_DATA + 2);
    memset(big, 'x', ZNODE_MAX_DATA + 1);
    big[ZNODE_MAX_DATA + 1] = '\0';
    struct bytes *value = bytes_from_string(big), *stored;
    char *why = NULL;
    assert_int_equal(check_value("/notes/x", value, &stored, &why), EFBIG);
    g_free(why);
    bytes_unref(value);
    value = bytes_new(big, ZNODE_MAX_DATA);
    assert_int_equal(check_value("/notes/x", value, &stored, &why), 0);
    assert_int_equal(stored->len, ZNODE_MAX_DATA);
    bytes_unref(stored);
    bytes_unref(value);
}

/* The controller's work grows with the square of a list of replicas. */
static void test_longest_list(void **state)
{
    for (int n = 1000; n <= 1001; n++) {
        g_autoptr(GString) ids = g_string_new("0");
        for (int i = 1; i < n; i++)
            g_string_append_printf(ids, ",%d", i);
        g_autofree char *why = NULL,
                        *text = g_strdup_printf(
                                "{\"partitions\":{\"0\":[%s]},\"adding_replicas\":{\"0\":[%s]}}", ids->str, ids->str);
        g_autoptr(Bytes) value = bytes_from_string(text), stored = NULL;
        assert_int_equal(check_value(TOPIC, value, &stored, &why), n == 1000 ? 0 : EINVAL);
    }
}

static void test_names(void **state)
{
    g_autofree char *long_name = g_strnfill(249, 'x'), *longer = g_strnfill(250, 'x');
    g_autofree char *long_path = g_strconcat("/brokers/topics/", long_name, NULL);
    g_autofree char *longer_path = g_strconcat("/brokers/topics/", longer, NULL);
    const char *good[] = {TOPIC, "/brokers/topics/__consumer_offsets", "/brokers/topics/a.b-c_d", long_path,
            "/brokers/topics/t/partitions/10", "/brokers/ids/0", "/config/brokers/<default>", "/config/brokers/12",
            "/config/users/<default>", "/config/changes/config_change_0000000042", "/notes/any name",
            "/isr_change_notification/isr_change_7"};
    const char *bad[] = {"/brokers/topics/a b", "/brokers/topics/é", longer_path, "/admin/delete_topics/a*b",
            "/config/topics/x~", "/brokers/topics/t/partitions/one", "/brokers/topics/t/partitions/00",
            "/brokers/topics/t/partitions/-1", "/brokers/topics/t/partitions/2147483648", "/brokers/ids/two",
            "/config/brokers/x", "/config/changes/foo", "/config/changes/config_change_x",
            "/log_dir_event_notification/isr_change_1"};
    for (size_t i = 0; i < G_N_ELEMENTS(good); i++) {
        char *why = NULL;
        if (schema_check_name(good[i], &why) != 0)
            fail_msg("%s: %s", good[i], why);
    }
    for (size_t i = 0; i < G_N_ELEMENTS(bad); i++) {
        char *why = NULL;
        if (schema_check_name(bad[i], &why) != EINVAL || !strstr(why, "invalid name \""))
            fail_msg("%s", bad[i]);
        g_free(why);
    }
}

/* ---- key=value lines ---- */

static void assert_stored(const char *path, const char *text, const char *want)
{
    struct bytes *value = bytes_from_string(text), *stored;
    char *why = NULL;
    if (config_write(REQ_SET, path, NULL, value, &stored, &why) != 0)
        fail_msg("%s: %s", text, why);
    assert_string_equal(stored->data, want);
    bytes_unref(stored);
    bytes_unref(value);
}

static void test_lines(void **state)
{
    assert_stored(CONFIG, "retention.ms=60000\n", "{\"version\":1,\"config\":{\"retention.ms\":\"60000\"}}");
    assert_stored(CONFIG, "segment.ms=1\n-retention.ms\n", "{\"version\":1,\"config\":{\"segment.ms\":\"1\"}}");
    assert_stored("/config/brokers/1", "# mine\n\n b = x = y \r\na=1",
            "{\"version\":1,\"config\":{\"a\":\"1\",\"b\":\"x = y\"}}");
    assert_stored("/config/brokers/1", "a=\"\\\n", "{\"version\":1,\"config\":{\"a\":\"\\\"\\\\\"}}");
    assert_stored(CONFIG, "#\n", "{\"version\":1,\"config\":{}}");
}

static void assert_line(
        const char *path, const char *stored, const char *before, const char *line, bool ended, bool good)
{
    struct bytes *old = stored ? bytes_from_string(stored) : NULL;
    g_autoptr(GHashTable) keys = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_autofree char *why = NULL;
    if (*before)
        assert_int_equal(
                config_text_check_lines(&kafka3, path, old, false, before, strlen(before), keys, false, &why), 0);
    int err = config_text_check_lines(&kafka3, path, old, false, line, strlen(line), keys, ended, &why);
    if (err != (good ? 0 : EINVAL) || !why != good)
        fail_msg("%s: %s%s: %d %s", path, line, ended ? " (ended)" : "", err, why);
    bytes_unref(old);
}

static void test_check_lines(void **state)
{
    static const char before[] = "log.dir.x=1\n# c=1\n d = 2\nx=c=3\n";
    static const struct {
        const char *line;
        bool good;
    } lines[] = {{"dir=1\n", true}, {"b=1", true}, {"log.dir.x=2\n", false}, {"c=1\n", true}, {"d=5", false},
            {"# any\n", true}, {"\n", true}, {"nothing\n", false}, {"k=\n", false}, {"-k\n", true},
            {"num.io.threads=abc\n", false}, {"num.io.threads=1\n", true}, {"k=1\nk=2\n", false},
            {"k=1\nl=2\n\nnothing", false}};
    for (size_t i = 0; i < G_N_ELEMENTS(lines); i++)
        assert_line("/config/brokers/1", NULL, before, lines[i].line, /* ended= */ true, lines[i].good);
}

/* Without a newline more may come: refused is what nothing can make right. */
static void test_begun_lines(void **state)
{
    static const char stored[] = "{\"config\":{\"old.key\":\"old value\"}}";
    static const char user[] = "/config/users/u", broker[] = "/config/brokers/1", def[] = "/config/brokers/<default>";
    static const struct {
        const char *path, *text;
        bool good;
    } begun[] = {{CONFIG, "retention.m", true}, {CONFIG, " # not json", true}, {CONFIG, "not json", false},
            {CONFIG, "garbage", false}, {CONFIG, "[1", false}, {CONFIG, "5", false}, {CONFIG, "\"t", false},
            {CONFIG, "retention.ms=", true}, {CONFIG, "retention.ms=1\nsegment.m", true},
            {CONFIG, "retention.ms=1\nretention.ms=", false}, {CONFIG, "retention.ms=soon", false},
            {CONFIG, "retention.ms=-", true}, {CONFIG, "retention.ms=-2", false}, {CONFIG, "segment.bytes=1", true},
            {CONFIG, "segment.bytes=9999999999", false}, {CONFIG, "preallocate=FA", true},
            {CONFIG, "preallocate=no", false}, {CONFIG, "cleanup.policy=delete,comp", true},
            {CONFIG, "cleanup.policy=del,compact", false}, {CONFIG, "message.timestamp.type=Log", true},
            {CONFIG, "message.timestamp.type=Foo", false}, {CONFIG, "message.format.version=2.8.", true},
            {CONFIG, "message.format.version=two", false}, {CONFIG, "min.cleanable.dirty.ratio=1e", true},
            {CONFIG, "min.cleanable.dirty.ratio=half", false},
            {CONFIG, "leader.replication.throttled.replicas=0:", true},
            {CONFIG, "leader.replication.throttled.replicas=none", false}, {CONFIG, "old.k", true},
            {CONFIG, "old.key=old v", true}, {CONFIG, "old.key=new", false}, {CONFIG, "old.key=", true},
            {CONFIG, "old.keys=", false}, {broker, "of.a.plugin=x", true}, {broker, "garbage", true},
            {broker, "not json", false}, {broker, "log.dirs=/", false}, {broker, "log.dirs=", false},
            {broker, "listeners=PL", true}, {def, "listeners=PL", false}, {user, "SCRAM-SHA-256=sa", true},
            {user, "SCRAM-SHA-256=salt=YQ==,iter", true}, {user, "SCRAM-SHA-256=secret", false},
            {broker, "k=\xc3", true}, {broker, "\xc3", true}, {broker, "k=\xff", false}};
    for (size_t i = 0; i < G_N_ELEMENTS(begun); i++)
        assert_line(begun[i].path, stored, "", begun[i].text, /* ended= */ false, begun[i].good);
}

static void assert_applied(const char *stored, const char *line, const char *want)
{
    struct bytes *old = stored ? bytes_from_string(stored) : NULL, *text = bytes_from_string(line), *result;
    char *why = NULL;
    if (config_write(REQ_APPEND, CONFIG, old, text, &result, &why) != 0)
        fail_msg("%s: %s", line, why);
    if (want)
        assert_string_equal(result->data, want);
    else
        assert_null(result);
    bytes_unref(result);
    bytes_unref(text);
    bytes_unref(old);
}

static void test_apply_line(void **state)
{
    assert_applied(NULL, "flush.ms=1\n", "{\"version\":1,\"config\":{\"flush.ms\":\"1\"}}");
    assert_applied("", "flush.ms=1\n", "{\"version\":1,\"config\":{\"flush.ms\":\"1\"}}");
    assert_applied("{}", "flush.ms=1\n", "{\"config\":{\"flush.ms\":\"1\"}}");
    assert_applied("{\"version\":1,\"config\":{\"flush.ms\":\"2\",\"c\":\"3\"},\"n\":12345678901234567890}",
            "flush.ms=4\n", "{\"version\":1,\"config\":{\"flush.ms\":\"4\",\"c\":\"3\"},\"n\":12345678901234567890}");
    assert_applied(
            "{\"version\":1,\"config\":{\"b\":\"2\",\"c\":\"3\"}}", "-b\n", "{\"version\":1,\"config\":{\"c\":\"3\"}}");
    assert_applied("{\"version\":1,\"config\":{\"c\":\"3\"}}", "flush.ms=1\n-flush.ms\n", NULL);
    assert_applied("{\"version\":1,\"config\":{\"c\":\"3\"}}", "# b\n", NULL);
    /* what is bad already does not stand in the way, alone or together */
    assert_applied("{\"config\":{\"retention.ms\":\"abc\"}}", "flush.ms=1\n",
            "{\"config\":{\"retention.ms\":\"abc\",\"flush.ms\":\"1\"}}");
    assert_applied("{\"config\":{\"min.compaction.lag.ms\":\"9\",\"max.compaction.lag.ms\":\"3\"}}", "flush.ms=1\n",
            "{\"config\":{\"min.compaction.lag.ms\":\"9\",\"max.compaction.lag.ms\":\"3\",\"flush.ms\":\"1\"}}");

    struct bytes *old = bytes_from_string("rubbish"), *line = bytes_from_string("flush.ms=1\n"), *result;
    char *why = NULL;
    assert_int_equal(config_write(REQ_APPEND, CONFIG, old, line, &result, &why), EINVAL);
    assert_non_null(strstr(why, "replace the whole value"));
    g_free(why);
    bytes_unref(old);
    bytes_unref(line);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_shapes),
            cmocka_unit_test(test_good_values),
            cmocka_unit_test(test_bad_values),
            cmocka_unit_test(test_bad_json),
            cmocka_unit_test(test_secrets),
            cmocka_unit_test(test_size),
            cmocka_unit_test(test_longest_list),
            cmocka_unit_test(test_names),
            cmocka_unit_test(test_lines),
            cmocka_unit_test(test_check_lines),
            cmocka_unit_test(test_begun_lines),
            cmocka_unit_test(test_apply_line),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
