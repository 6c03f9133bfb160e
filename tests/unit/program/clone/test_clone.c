/* The new tree and the brokers of --clone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include "controller/program/clone/clone.h"
#include "tests/fixture/saved_text.h"

#define ID "AAAAAAAAQACAAAAAAAAAAA"

struct cloned {
    struct mirror *original;
    GPtrArray *files;
    struct clone *clone;
    GString *tree; /* a line each: path, and data if it has some */
    char *report;
};

static const char *take(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    GString *tree = arg;
    g_string_append_printf(tree, "%s%s%s\n", path, data ? " " : "", data ? data->data : "");
    return NULL;
}

static void clone_with(struct cloned *c, const char *text, const char *file, const struct contents *contents)
{
    g_autofree char *all = g_strconcat("/\n", text, NULL);
    char *why = NULL;
    struct data_tree *read = data_tree_new();
    c->original = mirror_new(NULL, NULL);
    if (saved_text_read(all, strlen(all), read, &why) < 0)
        fail_msg("%s", why);
    data_tree_walk(read, "/", mirror_load, c->original);
    data_tree_free(read);
    c->files = g_ptr_array_new();
    if (file) {
        struct broker_config *config;
        if (broker_config_parse("/srv/server.properties", file, strlen(file), &config, &why) < 0)
            fail_msg("%s", why);
        g_ptr_array_add(c->files, config);
    }
    c->clone = clone_new(c->original, ID, c->files, NULL, contents);
    c->tree = g_string_new(NULL);
    if (clone_tree(c->clone, take, c->tree, &why) < 0)
        fail_msg("%s", why);
    c->report = clone_report(c->clone);
}

static void clone_text(struct cloned *c, const char *text, const char *file)
{
    clone_with(c, text, file, NULL);
}

static void clear(struct cloned *c)
{
    clone_free(c->clone);
    mirror_free(c->original);
    for (guint i = 0; i < c->files->len; i++)
        broker_config_free(c->files->pdata[i]);
    g_ptr_array_unref(c->files);
    g_string_free(c->tree, TRUE);
    g_free(c->report);
}

static void expect_tree(const char *original, const char *clone, const char *said)
{
    struct cloned c;
    clone_text(&c, original, NULL);
    assert_string_equal(c.tree->str + 2, clone);
    if (said && !strstr(c.report, said))
        fail_msg("'%s' is not in: %s", said, c.report);
    clear(&c);
}

static void same(const char *text)
{
    g_autoptr(GString) clone = g_string_new(text);
    g_string_replace(clone, " data=", " ", 0);
    expect_tree(text, clone->str, NULL);
}

static void test_tree(void **state)
{
    same("/brokers\n/brokers/topics\n/brokers/topics/t data={}\n/kafka-acl\n/kafka-acl/Topic\n"
         "/kafka-acl/Topic/orders data={\"version\":1}\n/migration data={\"version\":0}\n");
    expect_tree("/cluster\n/cluster/id data={\"version\":\"1\",\"id\":\"BAAAAAAAQACAAAAAAAAAAA\"}\n",
            "/cluster\n/cluster/id {\"version\":\"1\",\"id\":\"" ID "\"}\n", NULL);
    expect_tree("/zookeeper\n/zookeeper/config data=server.1=host\n/hbase\n/hbase/key data=hush\n/controller_epoch "
                "data=1\n",
            "/controller_epoch 1\n", "nodes that do not belong to Kafka (/hbase)");
    expect_tree(
            "/brokers\n/brokers/ids\n/brokers/ids/1 data={}\n/controller data={}\n", "/brokers\n/brokers/ids\n", NULL);
    expect_tree("/kraft\n/kraft/topics\n/feature data={}\n/admin\n",
            "/admin\n/cluster\n/cluster/id {\"version\":\"1\",\"id\":\"" ID "\"}\n"
            "/cluster/clone {\"version\":1,\"metadata.version\":0,\"parsed_values\":false}\n/controller_epoch 1\n"
            "/feature {\"features\":{},\"version\":2,\"status\":1}\n/latest_producer_id_block\n",
            "KRaft-only metadata (/kraft)");
}

static void test_settings(void **state)
{
    /* numbers that are none are there to be mended */
    same("/config\n/config/changes\n/config/changes/config_change_1 data={}\n"
         "/config/topics\n/config/topics/t data=broken\n/config/users\n"
         "/config/users/a data={\"version\":1, \"config\":{\"producer_byte_rate\":\"10MB\"}}\n"
         "/config/users/a/clients\n/config/users/a/clients/c data={\"config\":{}}\n");
    same("/config\n/config/brokers\n/config/brokers/<default> data={\"config\":{\"log.cleaner.threads\":\"2\"}}\n");
}

#define LEFT "{\"version\":1,\"config\":{}}"

static void test_secrets(void **state)
{
    static const struct {
        const char *entity, *data, *left;
    } secrets[] = {
            {"users/a", "{\"config\":{\"SCRAM-SHA-256\":\"hush\",\"request_percentage\":\"5\"}}",
                    "{\"version\":1,\"config\":{\"request_percentage\":\"5\"}}"},
            {"users/a", "{\"config\":{\"SCRAM-SHA-1\":\"hush\"}}", LEFT},
            {"users/a", "{\"config\":{\"SCRAM-SHA-256\":\"hush\"}", LEFT},
            {"users/a", "{\"config\":{\"SCRAM-SHA-256\":\"hush\"},\"config\":{}}", LEFT},
            {"users/a", "{\"config\":{}} hush", LEFT},
            {"brokers/1", "{\"config\":{\"listener.name.tls.ssl.keystore.password\":\"hush\"}}", LEFT},
            {"brokers/1", "{\"config\":{\"listener.name.tls.plain.sasl.jaas.config\":\"hush\"}}", LEFT},
            {"brokers/1", "{\"config\":{\"ssl.keystore.location\":\"/hush\"}}", LEFT},
            {"brokers/1", "{\"config\":{\"listeners\":\"PLAINTEXT://hush:9092\"}}", LEFT},
            {"brokers/1", "{\"config\":{\"my.plugin.password\":\"hush\"}}", LEFT},
            {"brokers/hush", "{\"config\":{\"my.plugin.password\":\"hush\"}}", NULL},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(secrets); i++) {
        g_auto(GStrv) parts = g_strsplit(secrets[i].entity, "/", 2);
        g_autofree char *above = g_strdup_printf("/config\n/config/%s\n/config/%s", parts[0], secrets[i].entity);
        g_autofree char *text = g_strdup_printf("%s data=%s\n", above, secrets[i].data);
        const char *left = secrets[i].left;
        g_autofree char *clone = g_strdup_printf("%s%s%s\n", above, left ? " " : "", left ? left : "");
        expect_tree(text, clone, secrets[i].entity);
    }
    expect_tree("/delegation_token\n/delegation_token/tokens\n/delegation_token/tokens/x data=hush\n",
            "/delegation_token\n/delegation_token/tokens\n", "delegation tokens");
}

/* ---- brokers ---- */

static const struct clone_broker *broker(const struct cloned *c, guint i, int32_t id, bool dead)
{
    const struct clone_broker *b = &g_array_index(clone_brokers(c->clone), struct clone_broker, i);
    assert_true(i < clone_brokers(c->clone)->len);
    assert_int_equal(b->id, id);
    assert_int_equal(b->dead, dead);
    return b;
}

#define BROKERS                                                                                                        \
    "/brokers\n/brokers/ids\n/brokers/ids/2000 ephemeralOwner=1 data={\"version\":5,\"host\":\"far\",\"port\":9092,"   \
    "\"rack\":\" a\\\\\\\\b\",\"endpoints\":[\"PLAINTEXT://far:9092\"],\"listener_security_protocol_map\":"            \
    "{\"PLAINTEXT\":\"PLAINTEXT\"},\"features\":{},\"jmx_port\":-1,\"timestamp\":\"1\"}\n"                             \
    "/brokers/topics\n/brokers/topics/t data={\"version\":1,\"partitions\":{\"0\":[7,2000]}}\n"

static void test_brokers(void **state)
{
    struct cloned c;
    struct broker_config *config;
    clone_text(&c, BROKERS, NULL);
    assert_int_equal(clone_brokers(c.clone)->len, 2);
    broker(&c, 0, 7, true);
    const struct clone_broker *b = broker(&c, 1, 2000, false);
    assert_string_equal(b->rack, " a\\b");
    char *why = NULL; /* a file that a broker with a high id starts with */
    if (broker_config_parse("/clone/server.properties", b->properties, strlen(b->properties), &config, &why) < 0)
        fail_msg("%s", why);
    assert_int_equal(config->broker_id, 2000);
    assert_string_equal(config->rack, "a\\b"); /* trimmed, as Kafka does */
    assert_string_equal(config->endpoints[0].host, "localhost");
    assert_string_equal(config->log_dirs->pdata[0], "/clone/broker-2000");
    broker_config_free(config);
    assert_non_null(strstr(c.report, "assumed for brokers 7 2000: "));
    assert_non_null(strstr(c.report, "assumed for broker 7: no rack"));
    clear(&c);
}

static void test_known_files(void **state)
{
    struct cloned c;
    clone_text(&c, BROKERS,
            "broker.id=7\nbroker.rack=r7\nlog.dirs=/srv/a,/srv/b\nlisteners=SSL://"
            "far:9093\nsecurity.inter.broker.protocol=SSL\nnum.partitions=5\n"
            "ssl.key.password=hush\nmy.plugin.password=hush\nzookeeper.connect=far:2181\nmetadata.log.dir=/srv/c\n");
    const struct clone_broker *b = broker(&c, 0, 7, true);
    assert_string_equal(strchr(b->properties, '\n') + 1,
            "broker.id=7\nbroker.id.generation.enable=false\nlisteners=PLAINTEXT://localhost:19092\n"
            "log.dirs=broker-7,broker-7-2\nbroker.rack=r7\nnum.partitions=5\n");
    assert_null(strstr(c.report, "rack"));
    clear(&c);
}

static void test_kraft_knows_racks(void **state)
{
    struct cloned c;
    clone_text(&c, BROKERS "/kraft\n/kraft/brokers\n/kraft/brokers/7 data={\"rack\":\"r7\",\"fenced\":true}\n", NULL);
    assert_string_equal(broker(&c, 0, 7, true)->rack, "r7");
    clear(&c);
}

static const char *refuse(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    return strcmp(path, "/admin/x") == 0 ? "no" : NULL;
}

static void test_refused(void **state)
{
    struct cloned c;
    char *why = NULL;
    clone_text(&c, "/admin\n/admin/x\n/admin/y\n", NULL);
    assert_int_equal(clone_tree(c.clone, refuse, NULL, &why), -EINVAL);
    assert_string_equal(why, "/admin/x: no");
    g_free(why);
    clear(&c);
}

#define TOPIC "/brokers\n/brokers/topics\n/brokers/topics/t\n"

static void test_contents_replace_those_of_the_tree(void **state)
{
    struct cloned c;
    struct contents *contents = contents_new();
    g_autoptr(GArray) sizes = g_array_new(FALSE, FALSE, sizeof(struct staged_size));
    g_array_append_vals(sizes, &(struct staged_size){1, 50}, 1);
    contents_add_partition(contents, "t", 0, &(struct staged_offsets){2, 9, -1, false}, sizes);
    contents_add_group(contents, "/consumers/g");
    contents_add_to_group(contents, "/consumers/g/offsets/t/0", bytes_from_string("7"));
    contents_add_group(contents, "/consumers/idle");
    clone_with(&c,
            TOPIC "/brokers/topics/t/staged\n/brokers/topics/t/staged/offsets\n"
                  "/brokers/topics/t/staged/offsets/1 data=x\n/cluster\n/cluster/staged_disks\n"
                  "/consumers\n/consumers/g\n/consumers/g/ids\n",
            NULL, contents);
    assert_string_equal(c.tree->str + 2,
            TOPIC "/cluster\n/consumers\n/brokers/topics/t/staged\n/brokers/topics/t/staged/offsets\n"
                  "/brokers/topics/t/staged/offsets/0 2 9 -1\n/brokers/topics/t/staged/sizes\n"
                  "/brokers/topics/t/staged/sizes/0 1:50\n/consumers/g\n/consumers/g/offsets\n/consumers/g/offsets/t\n"
                  "/consumers/g/offsets/t/0 7\n/consumers/idle\n");
    assert_non_null(strstr(c.report, "of 1 partition, the capacity of 0 log dirs, and 2 groups\n"));
    clear(&c);
    contents_free(contents);
}

/* A broker can tell its log dirs to a user who may not read its settings. */
static void test_log_dirs_without_settings(void **state)
{
    struct cloned c;
    struct contents *contents = contents_new();
    contents_add_log_dir(contents, 1, NULL);
    contents_add_log_dir(contents, 1, &(struct staged_disk){100, -5});
    contents_place_replica(contents, 1, 1, "t", 3);
    clone_with(&c, "/brokers\n/brokers/ids\n/brokers/ids/1 data={}\n/brokers/ids/2 data={}\n", NULL, contents);
    assert_string_equal(c.tree->str + 2, "/brokers\n/brokers/ids\n/cluster\n/consumers\n/cluster/staged_disks\n"
                                         "/cluster/staged_disks/1\n/cluster/staged_disks/1/1 100 -5\n");
    const struct clone_broker *b = &g_array_index(clone_brokers(c.clone), struct clone_broker, 0);
    assert_non_null(strstr(b->properties, "\nlog.dirs=broker-1,broker-1-2\n"));
    assert_string_equal(contents_replicas(contents)->pdata[0], "broker-1-2/t-3");
    assert_non_null(strstr(c.report, "brokers 1 2: Kafka's defaults for static settings\n"
                                     "assumed for broker 2: one log dir\n"));
    clear(&c);
    contents_free(contents);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_tree),
            cmocka_unit_test(test_settings),
            cmocka_unit_test(test_secrets),
            cmocka_unit_test(test_brokers),
            cmocka_unit_test(test_known_files),
            cmocka_unit_test(test_kraft_knows_racks),
            cmocka_unit_test(test_refused),
            cmocka_unit_test(test_contents_replace_those_of_the_tree),
            cmocka_unit_test(test_log_dirs_without_settings),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
