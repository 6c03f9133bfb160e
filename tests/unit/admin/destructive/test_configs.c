/* Changing configs that protect messages. */
#include "tests/fixture/fake/mount.h"

#define ORDERS "/config/topics/orders"
#define TEN_HOURS "36000000"

/* A request reads: [TYPE NAME [KEY OPERATION VALUE]] VALIDATE_ONLY, with Kafka's numbers. */
#define ALTER_TOPIC(name, edits) "IncrementalAlterConfigs [2 " name " [" edits "]] false\n"
#define ALTER_BROKER(name, edits) "IncrementalAlterConfigs [4 " name " [" edits "]] false\n"
#define SET(key, value) key " 0 " value
#define DELETE(key) key " 1 null"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("orders", 2, "123", 100);
    fake_partition("orders", 0)->start = 20;
    fake_set_config("topics/orders", "retention.ms", "-1");
    return 0;
}

static void test_an_appended_line_changes_one_key(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_sends(fs_append(ORDERS, "segment.ms=60000\n"), ALTER_TOPIC("orders", SET("segment.ms", "60000")));
    assert_sends(fs_append(ORDERS, "-retention.ms\n"), ALTER_TOPIC("orders", DELETE("retention.ms")));
    assert_sends(
            fs_append("/config/brokers/2", "log.retention.ms=7\n"), ALTER_BROKER("2", SET("log.retention.ms", "7")));
}

static void test_dropping_a_protected_key_by_omission_is_guarded(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_write(ORDERS, "{'version':1,'config':{'segment.ms':'60000'}}"), EPERM, "retention.ms");
}

static void test_an_empty_value_drops_no_key(void **state)
{
    fake_set_config("topics/orders", "segment.ms", "60000");
    fake_set_config("brokers/2", "log.retention.ms", "-1");
    fake_mount(MOUNT_NOGUARD);
    assert_refused(fs_append(ORDERS, "segment.ms= \r\n"), EINVAL, "echo -segment.ms >> config/topics/orders");
    assert_refused(fs_append(ORDERS, "-segment.ms\nretention.ms=\n"), EINVAL, "unset variable");
    assert_refused(fs_write(ORDERS, "retention.ms=\n"), EINVAL, "echo -retention.ms >>");
    assert_refused(fs_append("/config/brokers/2", "log.retention.ms=\n"), EINVAL, "echo -log.retention.ms >>");
    assert_sends(fs_append(ORDERS, "-segment.ms\n"), ALTER_TOPIC("orders", DELETE("segment.ms")));
}

static void test_only_a_key_that_is_set_can_be_removed(void **state)
{
    fake_mount(MOUNT_NOGUARD);
    assert_refused(fs_append(ORDERS, "-retention.ms\n-segment.ms\n"), ENOENT, "segment.ms is not set");
    assert_refused(fs_append(ORDERS, "-retention.mss\n"), ENOENT, "did you mean retention.ms?");
    assert_refused(fs_append("/config/brokers/2", "-retention.ms\n"), ENOENT, "did you mean log.retention.ms?");
    assert_sends(fs_append(ORDERS, "flush.ms=1\n-flush.ms\n"), ALTER_TOPIC("orders", DELETE("flush.ms")));
    assert_sends(fs_append("/config/brokers/2", "-leader.replication.throttled.rate\n"),
            ALTER_BROKER("2", DELETE("leader.replication.throttled.rate")));
    /* Another client sets one key and removes another after the last poll. */
    fake_set_config("topics/orders", "segment.ms", "60000");
    fake_set_config("topics/orders", "retention.ms", NULL);
    assert_refused(fs_append(ORDERS, "-retention.ms\n"), ENOENT, "retention.ms is not set");
    assert_sends(fs_append(ORDERS, "-segment.ms\n"), ALTER_TOPIC("orders", DELETE("segment.ms")));
}

static void test_mistyped_lines_name_their_cause(void **state)
{
    static const char *const cases[][3] = {{ORDERS, "-\n", ": -KEY"}, {ORDERS, "- retention.ms\n", ": -KEY"},
            {ORDERS, "-retention.ms=-1\n", ": -KEY"}, {ORDERS, "-retention.ms segment.ms\n", ": -KEY"},
            {"/config/brokers/2", "retention.ms=-1\n", "Set log.retention.ms instead"},
            {"/config/brokers/<default>", "remote.storage.enable=true\n", "Set it in config/topics instead"},
            {ORDERS, "log.retention.hours=24\n", "Set retention.ms instead, in milliseconds"},
            {"/config/brokers/<default>", "log.retention.minutes=5\n", "multiply the value by 60000"},
            {"/config/brokers/2", "log.roll.hours=5\n", "Set log.roll.ms instead"},
            {ORDERS, "  flush.ms=5 sensitive=false synonyms={DYNAMIC_TOPIC_CONFIG:flush.ms=5}\n", "--describe"},
            {ORDERS, "Dynamic configs for topic orders are:\n", "--describe"},
            {"/config/users/u", "Quota configs for user-principal 'u' are producer_byte_rate=5.0\n", "--describe"},
            {ORDERS, "# Dynamic configs for orders\nflush.ms\n", "neither JSON nor key=value"}};
    fake_mount(MOUNT_WRITE);
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++)
        assert_refused(fs_append(cases[i][0], cases[i][1]), EINVAL, cases[i][2]);
    assert_refused(fs_write("/config/brokers/2", "{'version':1,'config':{'log.retention.hours':'1'}}"), EINVAL,
            "Set log.retention.ms instead");
    assert_refused(fs_write("/config/brokers/2", "{'version':1,'config':{'retention.ms':'-1'}}"), EINVAL,
            "Set log.retention.ms instead");
    assert_sends(fs_append("/config/brokers/2", "compression.type=lz4\n"),
            ALTER_BROKER("2", SET("compression.type", "lz4")));
}

static void test_a_compacted_internal_topic_stays_compacted(void **state)
{
    const char *offsets = "/config/topics/__consumer_offsets", *why = "It must stay compact";
    fake_add_topic("__transaction_state", 1, "12", 0);
    fake_add_topic("__share_group_state", 1, "12", 0);
    fake_set_config("topics/__consumer_offsets", "cleanup.policy", "compact");
    fake_set_config("topics/__share_group_state", "retention.ms", "-1");
    fake_mount(MOUNT_WRITE);
    assert_refused(fs_append(offsets, "cleanup.policy=[compact, delete]\n"), EPERM, why);
    assert_refused(fs_append(offsets, "-cleanup.policy\n"), EPERM, why);
    assert_refused(fs_write(offsets, "cleanup.policy=delete\n"), EPERM, why);
    assert_refused(fs_write(offsets, "{'version':1,'config':{'cleanup.policy':'delete'}}"), EPERM, why);
    assert_refused(fs_append("/config/topics/__transaction_state", "cleanup.policy=delete\n"), EPERM, why);
    assert_sends(fs_append(offsets, "flush.ms=5\n"), ALTER_TOPIC("__consumer_offsets", SET("flush.ms", "5")));
    assert_sends(fs_append("/config/topics/__share_group_state", "cleanup.policy=delete\n"),
            ALTER_TOPIC("__share_group_state", SET("cleanup.policy", "delete")));
}

static void test_a_held_file_replaces_only_writes_of_the_keys_that_it_changes(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append(ORDERS, "flush.ms=5\n"), "flush.ms");
    assert_held(fs_append(ORDERS, "segment.ms=60000\n"), "(1 minute)");
    assert_held(fs_write(ORDERS, "retention.ms=-1\nsegment.ms=120000\n"), "(2 minutes)");
    assert_contains(fs_held(), "flush.ms");
    assert_null(strstr(fs_held(), "(1 minute)"));
}

static void test_a_shorter_retention_is_validated_and_held(void **state)
{
    fake_commit("billing", "orders", 0, 40);
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.ms=" TEN_HOURS "\n"),
            "up to 160 of 180 messages expire within 15 minutes; the last message expires at ");
    assert_contains(fs_held(), "(in 9 hours); read by billing");
    assert_contains(fake.validations->str, SET("retention.ms", TEN_HOURS));
    assert_sends(fs_confirm(), ALTER_TOPIC("orders", SET("retention.ms", TEN_HOURS)));
}

static void test_all_messages_can_be_too_old(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.ms=7\n"), "up to 180 of 180 messages expire");
}

static void test_a_size_limit_counts_the_larger_partitions(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.bytes=9000\n"), "up to 100 of 180 messages expire");
}

static void test_compaction_may_remove_any_message(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "cleanup.policy=compact\n"), "up to 180 of 180 messages expire");
}

static void test_less_safety_is_held(void **state)
{
    fake_set_config("topics/orders", "min.insync.replicas", "2");
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "min.insync.replicas=1\n"), "min.insync.replicas 2 -> 1");
    assert_held(fs_append(ORDERS, "unclean.leader.election.enable=true\n"), "-> true");
}

static void test_a_removed_key_gets_the_worst_default_of_its_brokers(void **state)
{
    fake_set_config("files/3", "log.retention.ms", TEN_HOURS);
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "-retention.ms\n"), "up to 160 of 180 messages expire");
    assert_sends(fs_confirm(), ALTER_TOPIC("orders", DELETE("retention.ms")));
}

static void test_a_cluster_default_counts_the_topics_that_inherit_it(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    fake_add_topic("audit", 1, "12", 50);
    assert_held(fs_append("/config/brokers/<default>", "log.retention.ms=" TEN_HOURS "\n"),
            "up to 40 of 50 messages expire within 15 minutes; the last message expires at ");
    assert_contains(fs_held(),
            "(in 9 hours); read by no group; retention.ms 604800000 (7 days) -> 36000000 (10 hours) for audit");
    assert_sends(fs_confirm(), ALTER_BROKER("''", SET("log.retention.ms", TEN_HOURS)));
}

static void test_a_cluster_default_is_held_if_topics_are_hidden(void **state)
{
    fake_add_topic("secret", 1, "12", 50)->hidden = true;
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append("/config/brokers/<default>", "log.retention.ms=7\n"), "other topics may lose messages");
}

static void test_a_change_that_loses_nothing_passes(void **state)
{
    fake_add_topic("unused", 1, "12", 0);
    fake_set_config("topics/orders", "retention.ms", TEN_HOURS);
    fake_mount(MOUNT_CONFIRM);
    assert_sends(fs_append(ORDERS, "retention.ms=-1\n"), ALTER_TOPIC("orders", SET("retention.ms", "-1")));
    assert_sends(
            fs_append("/config/topics/unused", "retention.ms=7\n"), ALTER_TOPIC("unused", SET("retention.ms", "7")));
}

static void test_confirm_all_holds_a_harmless_change(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append(ORDERS, "segment.ms=60000\n"), "segment.ms 604800000 (7 days, default) -> 60000 (1 minute)");
    assert_sends(fs_confirm(), ALTER_TOPIC("orders", SET("segment.ms", "60000")));
}

static void test_confirming_fails_after_another_change_of_the_key(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(ORDERS, "retention.ms=7\n"), "retention.ms -1 -> 7");
    fake_set_config("topics/orders", "retention.ms", TEN_HOURS);
    assert_refused(fs_confirm(), EBUSY, "has changed since it was held");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_an_appended_line_changes_one_key),
            FAKE_TEST(test_dropping_a_protected_key_by_omission_is_guarded),
            FAKE_TEST(test_an_empty_value_drops_no_key),
            FAKE_TEST(test_only_a_key_that_is_set_can_be_removed),
            FAKE_TEST(test_mistyped_lines_name_their_cause),
            FAKE_TEST(test_a_compacted_internal_topic_stays_compacted),
            FAKE_TEST(test_a_held_file_replaces_only_writes_of_the_keys_that_it_changes),
            FAKE_TEST(test_a_shorter_retention_is_validated_and_held),
            FAKE_TEST(test_all_messages_can_be_too_old),
            FAKE_TEST(test_a_size_limit_counts_the_larger_partitions),
            FAKE_TEST(test_compaction_may_remove_any_message),
            FAKE_TEST(test_less_safety_is_held),
            FAKE_TEST(test_a_removed_key_gets_the_worst_default_of_its_brokers),
            FAKE_TEST(test_a_cluster_default_counts_the_topics_that_inherit_it),
            FAKE_TEST(test_a_cluster_default_is_held_if_topics_are_hidden),
            FAKE_TEST(test_a_change_that_loses_nothing_passes),
            FAKE_TEST(test_confirm_all_holds_a_harmless_change),
            FAKE_TEST(test_confirming_fails_after_another_change_of_the_key),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
