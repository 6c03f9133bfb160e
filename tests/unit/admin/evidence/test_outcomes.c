/* "Refused" means that nothing was done, and a validation is not free. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define CREATE "/.state/admin/create_topics"
#define ONE_TOPIC "{'topics':{'a':{'partitions':1}}}"
#define TWO_TOPICS "{'topics':{'a':{'partitions':1},'b':{'partitions':1}}}"

static int setup(void **state)
{
    fake_begin();
    return 0;
}

static void assert_unknown(int err, int expected)
{
    assert_int_equal(err, expected);
    assert_string_not_equal(fake_take_writes(), "");
    assert_contains(fs_events(), "the outcome is unknown");
    assert_contains(fs_read("/.state/undo"), "this write or another client");
    assert_null(strstr(fs_events(), "mkdir admin/delete_topics"));
}

static void test_a_credential_that_is_not_found_may_have_been_removed(void **state)
{
    fake.scram_user = "app";
    fake_mount(MOUNT_WRITE);
    fake.refusal = (struct fake_refusal){&AlterUserScramCredentialsRequest_message, NULL, KERR_RESOURCE_NOT_FOUND, 1};
    assert_unknown(fs_append("/config/users/app", "-SCRAM-SHA-512\n"), ENOENT);
}

static void test_a_topic_that_exists_may_have_been_created(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.refusal = (struct fake_refusal){&CreateTopicsRequest_message, NULL, KERR_TOPIC_ALREADY_EXISTS, 2};
    assert_unknown(fs_write("/brokers/topics/a", "{'partitions':1}"), EEXIST);
    assert_unknown(fs_write(CREATE, ONE_TOPIC), EEXIST);
    assert_null(strstr(fs_errors(), "nothing was changed"));
}

static void test_a_topic_that_existed_before_is_refused(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake_add_topic("a", 1, "1", 0);
    assert_refused(fs_write(CREATE, ONE_TOPIC), EEXIST, "nothing was changed");
    assert_null(strstr(fs_events(), "unknown"));
}

static void test_a_single_topic_is_not_validated_first(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_int_equal(fs_write(CREATE, ONE_TOPIC), 0);
    assert_contains(fake_take_writes(), "CreateTopics");
    assert_string_equal(fake.validations->str, "");
}

static void test_a_quota_that_outlasts_the_deadline_gets_advice(void **state)
{
    fake_mount(MOUNT_WRITE);
    fake.refusal = (struct fake_refusal){&CreateTopicsRequest_message, NULL, KERR_THROTTLING_QUOTA_EXCEEDED, INT_MAX};
    assert_int_equal(fs_write(CREATE, TWO_TOPICS), EAGAIN);
    assert_contains(fake_take_writes(), "CreateTopics");
    assert_contains(fs_errors(), "fewer topics at a time");
}

static void test_a_confirmation_that_meets_a_quota_stays_held(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_write(CREATE, ONE_TOPIC), "creates topic a");
    fake.refusal = (struct fake_refusal){&CreateTopicsRequest_message, NULL, KERR_THROTTLING_QUOTA_EXCEEDED, INT_MAX};
    assert_int_equal(fs_confirm(), EAGAIN);
    fake.refusal.times = 0;
    assert_int_equal(fs_confirm(), 0);
    assert_contains(fake_take_writes(), "CreateTopics");
}

static int unanswered_lookups;

/* Kafka has no result if another message arrives while it looks for the newest. */
static void outrun_lookups(struct fake_call *call)
{
    const struct ListOffsetsRequest *request = call->body;
    if (call->request == &ListOffsetsRequest_message && request->ReplicaId != -1 && unanswered_lookups-- > 0)
        WIRE_FOREACH (p, ((struct ListOffsetsResponse *)call->response)->Topics.items->Partitions)
            p->Offset = p->Timestamp = -1;
}

static void test_the_last_write_of_a_busy_partition_is_a_time(void **state)
{
    fake_add_topic("busy", 2, "12", 100)->partitions.items[1].uncommitted = 3;
    fake_mount(MOUNT_WRITE);
    fake.after = outrun_lookups;
    for (int lost = 0; lost < 3; lost++) {
        unanswered_lookups = lost;
        const char *rows = fs_read("/.state/topics/busy/offsets");
        assert_contains(rows, "busy 0 0 100 2");
        assert_contains(rows, "busy 1 0 100 2");
    }
    unanswered_lookups = INT_MAX;
    assert_contains(fs_read("/.state/topics/busy/offsets"), "busy 1 0 100 -");
}

/* Together, the two topics take 10,000 records if the key takes one. */
static guint count_validations(const char *key)
{
    g_autofree char *document =
            g_strdup_printf("{'topics':{'a':{'partitions':9996,'config':{'%s':'1'}},'b':{'partitions':1}}}", key);
    g_string_truncate(fake.validations, 0);
    assert_held(fs_write(CREATE, document), "creates topic a");
    g_auto(GStrv) lines = g_strsplit(fake.validations->str, "\n", -1);
    return g_strv_length(lines) - 1;
}

static void test_min_isr_takes_two_records_of_a_batch(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_int_equal(count_validations("segment.jitter.ms"), 1);
    assert_int_equal(count_validations("min.insync.replicas"), 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_a_credential_that_is_not_found_may_have_been_removed),
            FAKE_TEST(test_a_topic_that_exists_may_have_been_created),
            FAKE_TEST(test_a_topic_that_existed_before_is_refused),
            FAKE_TEST(test_a_single_topic_is_not_validated_first),
            FAKE_TEST(test_a_quota_that_outlasts_the_deadline_gets_advice),
            FAKE_TEST(test_a_confirmation_that_meets_a_quota_stays_held),
            FAKE_TEST(test_the_last_write_of_a_busy_partition_is_a_time),
            FAKE_TEST(test_min_isr_takes_two_records_of_a_batch),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
