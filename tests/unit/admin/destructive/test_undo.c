/* Which writes of a config the undo script merges. The steps of other configs can depend on a broker's value. */
#include "tests/unit/admin/mover/moves.h"

#define BROKER "/config/brokers/1"
#define DEFAULT "/config/brokers/<default>"
#define TOPIC "/config/topics/t"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("t", 1, "12", 100);
    return 0;
}

static void set_limit(const char *path, int bytes)
{
    const char *key = g_str_equal(path, TOPIC) ? "max.message.bytes" : "message.max.bytes";
    assert_ok(fs_append(path, fake_format("%s=%d\n", key, bytes)));
}

/* Writes `path` twice, and returns whether the script skips the first value. `between` may be NULL. */
static bool merges(const char *path, const char *between)
{
    fake_mount(MOUNT_WRITE);
    set_limit(path, 2000000);
    if (between)
        set_limit(between, 3000000);
    set_limit(path, 4000000);
    return !strstr(fs_read("/.state/undo"), "bytes=2000000");
}

static void consecutive_writes_of_a_broker_are_merged(void **state)
{
    assert_true(merges(BROKER, NULL));
}

static void a_brokers_writes_are_not_merged_across_a_topics(void **state)
{
    assert_false(merges(BROKER, TOPIC));
}

static void the_defaults_writes_are_not_merged_across_a_brokers(void **state)
{
    assert_false(merges(DEFAULT, BROKER));
}

static void a_topics_writes_are_merged_across_a_brokers(void **state)
{
    assert_true(merges(TOPIC, BROKER));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(consecutive_writes_of_a_broker_are_merged),
            MOVES_TEST(a_brokers_writes_are_not_merged_across_a_topics),
            MOVES_TEST(the_defaults_writes_are_not_merged_across_a_brokers),
            MOVES_TEST(a_topics_writes_are_merged_across_a_brokers),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
