/* A new coordinator answers as loaded before it shows the last commits. That never looks like "none" or 0. */
#include <string.h>
#include "tests/fixture/fake/mount.h"

#define READERS "/.state/topics/orders/groups"
#define BILLING "/.state/groups/billing"
#define TRIM "/.state/admin/delete_records"
#define NOT_CONFIRMED "has not confirmed that it shows the latest commits"

enum { OFFSET_NOT_AVAILABLE = 78, HIGH_WATERMARK = 10, MESSAGES = 100 };

/* The state of the coordinator of `billing`, which has committed offset 5. */
static struct {
    enum { SHOWS_ALL, OMITS_GROUP, SHOWS_OLD_OFFSET } view;
    int64_t old_offset;
    bool stalls;       /* A barrier times out. Otherwise the coordinator catches up while it holds the barrier. */
    bool refuses;      /* Kafka's own timeout ends a stall, instead of the client's. */
    bool end_withheld; /* The high watermark is behind the start of the leader epoch. */
    bool denies_probes;
    int barriers;
} coordinator;

static void hold_barrier(struct fake_call *c)
{
    WIRE_FOREACH (g, ((struct OffsetFetchResponse *)c->response)->Groups) {
        if (coordinator.denies_probes && strcmp(g->GroupId, "billing") != 0)
            g->ErrorCode = KERR_GROUP_AUTHORIZATION_FAILED;
        if (g->ErrorCode != KERR_NONE)
            continue;
        coordinator.barriers++;
        if (!coordinator.stalls)
            coordinator.view = SHOWS_ALL;
        else if (coordinator.refuses)
            g->ErrorCode = KERR_NOT_COORDINATOR;
        else
            c->err = ETIMEDOUT;
    }
}

static void show_old_offset(const struct OffsetFetchResponse *r)
{
    WIRE_FOREACH (g, r->Groups)
        WIRE_FOREACH (t, g->Topics)
            t->Partitions.items->CommittedOffset = coordinator.old_offset;
}

static void lag_behind(struct fake_call *c)
{
    if (c->request == &DescribeGroupsRequest_message && coordinator.denies_probes)
        WIRE_FOREACH (g, ((struct DescribeGroupsResponse *)c->response)->Groups)
            if (strcmp(g->GroupId, "billing") != 0)
                g->ErrorCode = KERR_GROUP_AUTHORIZATION_FAILED;
    if (c->broker != fake_coordinator("billing"))
        return;
    bool fetches = c->request == &OffsetFetchRequest_message;
    if (fetches && ((const struct OffsetFetchRequest *)c->body)->RequireStable)
        hold_barrier(c);
    else if (fetches && coordinator.view == SHOWS_OLD_OFFSET)
        show_old_offset(c->response);
    if (c->request == &ListGroupsRequest_message && coordinator.view == OMITS_GROUP)
        ((struct ListGroupsResponse *)c->response)->Groups.n = 0;
    if (c->request == &ListOffsetsRequest_message && coordinator.end_withheld)
        WIRE_FOREACH (t, ((struct ListOffsetsResponse *)c->response)->Topics)
            if (strcmp(t->Name, FAKE_OFFSETS_TOPIC) == 0)
                t->Partitions.items->ErrorCode = OFFSET_NOT_AVAILABLE;
}

static void set_epoch_start(int64_t offset)
{
    WIRE_FOREACH (p, fake_topic(FAKE_OFFSETS_TOPIC)->partitions) {
        p->end = HIGH_WATERMARK;
        p->epoch_start = p->leader == fake_coordinator("billing") ? offset : 0;
    }
}

static int setup(void **state)
{
    fake_begin();
    memset(&coordinator, 0, sizeof coordinator);
    fake_add_topic("orders", 1, "12", MESSAGES);
    fake_commit("billing", "orders", 0, 5);
    coordinator.old_offset = MESSAGES;
    set_epoch_start(HIGH_WATERMARK);
    fake.after = lag_behind;
    return 0;
}

static void test_reads_wait_for_the_last_commit(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.view = OMITS_GROUP;
    assert_string_equal(fs_read(READERS), "billing\n");
    /* The mount recalls the listing, so this read needs a barrier of its own. */
    coordinator.view = SHOWS_OLD_OFFSET;
    assert_string_equal(fs_read(BILLING "/lag"), "95\n");
    coordinator.view = SHOWS_OLD_OFFSET;
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, "has not read up to 95");
}

static void test_a_coordinator_that_stays_behind_fails_the_list_and_the_guard(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.view = OMITS_GROUP;
    coordinator.stalls = true;
    assert_string_equal(fs_list("/.state/groups"), "ETIMEDOUT");
    assert_int_equal(coordinator.barriers, 2);
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, NOT_CONFIRMED);
    coordinator.refuses = true;
    assert_string_equal(fs_read(READERS), "EBUSY");
    coordinator.stalls = false;
    assert_string_equal(fs_read(READERS), "billing\n");
}

static void test_pending_commits_stall_only_one_barrier(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.stalls = true;
    set_epoch_start(HIGH_WATERMARK - 1);
    assert_string_equal(fs_read(READERS), "billing\n");
    assert_string_equal(fs_read(BILLING "/state"), "Empty\n");
    assert_int_equal(coordinator.barriers, 1);

    /* The next leader does not inherit the evidence. */
    coordinator.view = OMITS_GROUP;
    coordinator.end_withheld = true;
    assert_string_equal(fs_read(READERS), "EBUSY");
    assert_int_equal(coordinator.barriers, 1);
}

/* Kafka 3.9 withholds the end too, although its coordinator shows the whole log. */
static void test_a_barrier_is_tried_again_a_minute_after_a_stall(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.stalls = coordinator.end_withheld = true;
    assert_string_equal(fs_read(READERS), "EBUSY");
    coordinator.stalls = false;
    g_usleep(40 * G_TIME_SPAN_SECOND);
    assert_string_equal(fs_read(READERS), "EBUSY");
    g_usleep(20 * G_TIME_SPAN_SECOND);
    assert_string_equal(fs_read(READERS), "billing\n");
}

static void test_a_stale_group_is_read_with_a_warning_but_is_never_idle(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.view = SHOWS_OLD_OFFSET;
    coordinator.stalls = true;
    assert_string_equal(fs_read(BILLING "/lag"), "EBUSY");
    assert_string_equal(fs_read(BILLING "/state"), "EBUSY");
    assert_string_equal(fs_read(BILLING "/members"), "EBUSY");
    assert_string_equal(fs_read(BILLING "/offsets"), "EBUSY");
    coordinator.old_offset = 90;
    assert_string_equal(fs_read(BILLING "/lag"), "10\n");
    assert_string_equal(fs_read(BILLING "/offsets"), "orders 0 90 100 10\n");
    assert_contains(fs_errors(), "offsets: this may be out of date");
}

static void test_a_commit_is_sent_although_the_stale_offset_equals_it(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.view = SHOWS_OLD_OFFSET;
    coordinator.stalls = true;
    assert_int_equal(fs_append(BILLING "/offsets", "orders 0 100\n"), 0);
    assert_contains(fake_take_writes(), "OffsetCommit billing");
    assert_int_equal(fake_group("billing")->offsets.items->committed, 100);
    assert_contains(fs_errors(), "the old offsets of group billing may be out of date");
}

static void test_what_looks_like_a_rewind_is_held(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    coordinator.view = SHOWS_OLD_OFFSET;
    coordinator.stalls = true;
    assert_held(fs_append(BILLING "/offsets", "orders 0 50\n"), "can skip an unknown number of messages");
}

static void test_a_user_who_may_not_probe_waits_for_known_groups(void **state)
{
    fake_mount(MOUNT_WRITE);
    coordinator.denies_probes = true;
    coordinator.view = SHOWS_OLD_OFFSET;
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, "has not read up to 95");
    coordinator.view = OMITS_GROUP;
    assert_string_equal(fs_read(READERS), "billing\n");
    coordinator.view = SHOWS_OLD_OFFSET;
    coordinator.stalls = true;
    assert_refused(fs_append(TRIM, "orders 0 latest\n"), EBUSY, NOT_CONFIRMED);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            FAKE_TEST(test_reads_wait_for_the_last_commit),
            FAKE_TEST(test_a_coordinator_that_stays_behind_fails_the_list_and_the_guard),
            FAKE_TEST(test_pending_commits_stall_only_one_barrier),
            FAKE_TEST(test_a_barrier_is_tried_again_a_minute_after_a_stall),
            FAKE_TEST(test_a_stale_group_is_read_with_a_warning_but_is_never_idle),
            FAKE_TEST(test_a_commit_is_sent_although_the_stale_offset_equals_it),
            FAKE_TEST(test_what_looks_like_a_rewind_is_held),
            FAKE_TEST(test_a_user_who_may_not_probe_waits_for_known_groups),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
