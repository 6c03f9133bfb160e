/* Config writes on services that validate, store or describe less than Kafka does. */
#include <string.h>
#include "fs/base/clock.h"
#include "tests/fixture/fake/mount.h"

#define ORDERS "/config/topics/orders"
#define DEFAULT "/config/brokers/<default>"

/* All brokers keep messages for ten hours. */
static int setup(void **state)
{
    static const char *const files[] = {"files/1", "files/2", "files/3", "files/4"};
    fake_begin();
    fake_add_topic("orders", 1, "12", 100);
    for (size_t i = 0; i < G_N_ELEMENTS(files); i++)
        fake_set_config(files[i], "log.retention.ms", "36000000");
    return 0;
}

static void assert_applies(const char *path, const char *line)
{
    assert_int_equal(fs_append(path, line), 0);
    assert_contains(fake_take_writes(), "IncrementalAlterConfigs");
}

static void test_a_held_write_changes_nothing_on_redpanda(void **state)
{
    fake.service = fake_redpanda;
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append(DEFAULT, "log.cleanup.policy=compact\n"), "compact");
    assert_null(fake_config("brokers/", "log.cleanup.policy"));
    assert_int_equal(fs_confirm(), 0);
    assert_contains(fake_take_writes(), "log.cleanup.policy");
    assert_string_equal(fake_config("brokers/", "log.cleanup.policy"), "compact");
    assert_contains(fs_errors(), "may never show it");
    assert_held(fs_append(ORDERS, "segment.ms=5\n"), "segment.ms");
    assert_contains(fake.validations->str, "segment.ms");
}

static void test_control_under_another_cluster_id_the_validation_is_applied(void **state)
{
    fake.service.applies_validations = true;
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append(DEFAULT, "log.cleanup.policy=compact\n"), "compact");
    assert_string_equal(fake_config("brokers/", "log.cleanup.policy"), "compact");
}

static void test_a_broker_key_that_is_never_shown_can_be_removed(void **state)
{
    fake.service = fake_redpanda;
    fake_mount(MOUNT_WRITE);
    assert_applies(DEFAULT, "log.cleanup.policy=compact\n");
    assert_applies(DEFAULT, "-log.cleanup.policy\n");
    assert_null(fake_config("brokers/", "log.cleanup.policy"));
}

static void test_a_dropped_key_is_named_at_once(void **state)
{
    fake.service = fake_redpanda;
    fake_mount(MOUNT_WRITE);
    int64_t began_ms = monotonic_ms();
    assert_applies(ORDERS, "segment.jitter.ms=5\n");
    assert_contains(fs_errors(), "accepted segment.jitter.ms and dropped it");
    assert_null(strstr(fs_errors(), "behind"));
    assert_int_equal(monotonic_ms(), began_ms);
    assert_applies(ORDERS, "segment.ms=5\n");
    assert_string_equal(fs_errors(), "");
}

static void test_a_new_topic_has_the_warning_too(void **state)
{
    fake.service = fake_redpanda;
    fake_mount(MOUNT_WRITE);
    assert_int_equal(fs_write("/brokers/topics/a",
                             "{'partitions':1,'replication_factor':1,'config':{'min.insync.replicas':'1'}}"),
            0);
    assert_contains(fs_errors(), "accepted min.insync.replicas and dropped it");
    assert_int_equal(fs_write("/.state/admin/create_topics", "{'topics':{'b':{'partitions':1,'replication_factor':1,'"
                                                             "config':{'segment.ms':'9','segment.jitter.ms':'1'}}}}"),
            0);
    assert_contains(fs_errors(), "accepted segment.jitter.ms and dropped it");
    assert_null(strstr(fs_errors(), "segment.ms"));
    assert_contains(fake_take_writes(), "CreateTopics");
}

static void lag_behind(struct fake_call *c)
{
    if (c->request == &IncrementalAlterConfigsRequest_message)
        fake_set_config("topics/orders", "segment.jitter.ms", NULL);
}

static void test_control_a_key_that_kafka_does_not_show_yet_is_not_called_dropped(void **state)
{
    fake.after = lag_behind;
    fake_mount(MOUNT_WRITE);
    assert_applies(ORDERS, "segment.jitter.ms=5\n");
    assert_contains(fs_errors(), "the broker is behind");
    assert_null(strstr(fs_errors(), "dropped"));
}

static void test_the_topic_tells_a_default_that_the_brokers_do_not(void **state)
{
    fake.service = fake_msk_serverless;
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.ms=3600000\n"), "retention.ms 36000000 (10 hours, default) -> 3600000");
    assert_applies(ORDERS, "retention.ms=72000000\n");
    /* The override now hides the default. */
    assert_held(fs_append(ORDERS, "-retention.ms\n"), "unknown");
}

/* The brokers' files set the retention in hours, which the service does not describe. */
static void show_no_milliseconds(struct fake_call *c)
{
    if (c->request == &DescribeConfigsRequest_message)
        WIRE_FOREACH (result, ((struct DescribeConfigsResponse *)c->response)->Results)
            WIRE_FOREACH (entry, result->Configs)
                if (strcmp(entry->Name, "log.retention.ms") == 0)
                    entry->Value = NULL;
}

static void test_kafkas_default_is_not_assumed_for_a_key_that_is_left_out(void **state)
{
    fake.service = fake_confluent_cloud;
    fake.after = show_no_milliseconds;
    fake_set_config("brokers/", "log.retention.ms", "2592000000");
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.ms=864000000\n"), "2592000000 (30 days, default) -> 864000000");
}

static void test_the_topic_does_not_stand_in_for_a_broker_that_is_down(void **state)
{
    fake_set_config("files/2", "log.retention.ms", "-1");
    fake_stop_broker(2);
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.ms=72000000\n"), "broker 2 has not told its settings");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_held_write_changes_nothing_on_redpanda),
            FAKE_TEST(test_control_under_another_cluster_id_the_validation_is_applied),
            FAKE_TEST(test_a_broker_key_that_is_never_shown_can_be_removed),
            FAKE_TEST(test_a_dropped_key_is_named_at_once),
            FAKE_TEST(test_a_new_topic_has_the_warning_too),
            FAKE_TEST(test_control_a_key_that_kafka_does_not_show_yet_is_not_called_dropped),
            FAKE_TEST(test_the_topic_tells_a_default_that_the_brokers_do_not),
            FAKE_TEST(test_kafkas_default_is_not_assumed_for_a_key_that_is_left_out),
            FAKE_TEST(test_the_topic_does_not_stand_in_for_a_broker_that_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
