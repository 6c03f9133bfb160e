/* What a preview or a warning must name, and what a confirmation checks again. Topic t is on brokers 3 and 1. */
#include "controller/kafka/acl.h"
#include "tests/unit/admin/mover/moves.h"

#define T "/config/topics/t"
#define DELETE_T "/admin/delete_topics/t"
#define BROKER_4 "/.state/brokers/4"
#define ONLY_COPY "none of the in-sync replicas that stay in t-0 responds"

static int setup(void **state)
{
    fake_begin();
    fake_add_topic("t", 1, "31", 100);
    return 0;
}

/* ---- the only reachable copy ---- */

static void a_broker_that_dies_while_the_plan_is_held_makes_it_stale(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(apply("t", "0:3"), "replication factor 2 -> 1");
    assert_lacks(fs_held(), "responds");
    fake.nodes[3] = NODE_SILENT;
    assert_refused(fs_confirm(), EBUSY, "whether the replicas that stay in t-0 respond");
    assert_held(apply("t", "0:3"), ONLY_COPY);
    assert_ok(fs_confirm());
}

static void one_keeper_that_responds_is_enough(void **state)
{
    fake_add_topic("t", 1, "312", 100);
    fake_mount(MOUNT_WRITE);
    fake.nodes[3] = NODE_SILENT;
    assert_ok(apply("t", "0:31"));
    assert_lacks(fs_errors(), "only reachable copy");
}

static void a_keeper_that_is_not_in_sync_does_not_count(void **state)
{
    fake_add_topic("t", 1, "312", 100);
    fake_partition("t", 0)->isr = "31";
    fake_mount(MOUNT_WRITE);
    fake.nodes[3] = NODE_SILENT;
    assert_ok(apply("t", "0:32"));
    assert_contains(fs_errors(), ONLY_COPY);
}

static void a_cancel_can_delete_the_only_reachable_copy_too(void **state)
{
    fake_add_topic("t", 1, "3", 100);
    fake_move(fake_partition("t", 0), "12");
    fake_mount(MOUNT_CONFIRM);
    fake.nodes[3] = NODE_SILENT;
    fake_partition("t", 0)->isr = "31";
    assert_held(fs_unlink(REASSIGN_PARTITIONS), ONLY_COPY);
    fake_partition("t", 0)->isr = "3"; /* The copies are partial, so nothing is lost. */
    assert_ok(fs_unlink(REASSIGN_PARTITIONS));
}

/* Broker 1 has finished its copy, and the only old replica is on broker 3. */
static void assert_new_target_needs_broker_3(const char *running_target, const char *plan)
{
    fake_add_topic("t", 1, "3", 100);
    fake_move(fake_partition("t", 0), running_target);
    fake_partition("t", 0)->isr = "31";
    fake_mount(MOUNT_CONFIRM);
    fake.nodes[3] = NODE_SILENT;
    assert_held(apply("t", plan), ONLY_COPY);
    fake.nodes[3] = NODE_RUNNING;
    assert_ok(apply("t", plan));
}

static void a_new_target_that_drops_the_only_reachable_copy_is_held(void **state)
{
    assert_new_target_needs_broker_3("12", "0:24");
}

/* These two targets keep broker 1, but the cancel that KRaft needs first deletes its copy. */
static void so_is_one_that_keeps_a_replica_which_was_to_be_removed(void **state)
{
    assert_new_target_needs_broker_3("12", "0:123");
}

static void so_is_one_that_drops_only_an_unfinished_copy(void **state)
{
    assert_new_target_needs_broker_3("312", "0:31");
}

static void a_fenced_broker_is_called_so_and_only_a_copy_waits_for_it(void **state)
{
    fake_stop_broker(3);
    fake_stop_broker(4);
    fake_mount(MOUNT_WRITE);
    assert_ok(apply("t", "0:32"));
    assert_contains(fs_errors(), "broker 3 is fenced, so the replicas that stay on it are offline");
    assert_lacks(fs_errors(), "will wait");
    assert_ok(apply("t", "0:14"));
    assert_contains(fs_errors(), "broker 4 is fenced, so moves to it will wait");
    assert_lacks(fs_errors(), "not registered");
}

/* ---- configs that the tree has not polled yet ---- */

static void a_plan_reads_the_minimum_of_all_its_topics_in_one_request(void **state)
{
    fake_add_topic("u", 1, "31", 100);
    fake_mount(MOUNT_WRITE);
    fake_set_config("topics/t", "min.insync.replicas", "3");
    fake_set_config("topics/u", "min.insync.replicas", "2");
    assert_ok(fs_write(REASSIGN_PARTITIONS, "{'version':1,'partitions':[{'topic':'t','partition':0,'replicas':[3,2]},"
                                            "{'topic':'u','partition':0,'replicas':[1]}]}"));
    assert_contains(fs_errors(), "t-0 will have fewer replicas (2) than min.insync.replicas (3)");
    assert_contains(fs_errors(), "u-0 will have fewer replicas (1) than min.insync.replicas (2)");
}

static void a_deletion_names_tiered_storage_or_says_that_it_is_unknown(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(DELETE_T), "deletes t");
    assert_lacks(fs_held(), "Tiered");
    fake_set_config("topics/t", "remote.storage.enable", "true");
    assert_refused(fs_confirm(), EBUSY, "whether topic t has data in Tiered Storage");
    assert_held(fs_mkdir(DELETE_T), "it also has data in Tiered Storage, which no size includes");
    fake.refusal = (struct fake_refusal){&DescribeConfigsRequest_message, "t", KERR_TOPIC_AUTHORIZATION_FAILED, 9};
    assert_held(fs_append("/.state/admin/delete_records", "t 0 50\n"), "so it may also have data in Tiered Storage");
}

static void a_broker_that_does_not_know_the_key_has_no_tiered_storage(void **state)
{
    fake.service.dropped_keys = "remote.storage.enable";
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_mkdir(DELETE_T), "deletes t");
    assert_lacks(fs_held(), "Tiered");
}

/* ---- who uses a topic ---- */

static void a_first_group_makes_a_lower_retention_stale(void **state)
{
    fake_mount(MOUNT_CONFIRM);
    assert_held(fs_append(T, "retention.ms=7\n"), "the last message expires at once; read by no group");
    fake_commit("billing", "t", 0, 0);
    assert_refused(fs_confirm(), EBUSY, "whether groups use topic t");
    assert_held(fs_append(T, "retention.ms=36000000\n"), "the last message expires at 2");
    assert_contains(fs_held(), "Z (in 9 hours); read by billing");
    fake_commit("audit", "t", 0, 0);
    assert_ok(fs_confirm());
}

static void an_empty_topic_has_its_groups_in_the_preview_but_is_not_held_for_them(void **state)
{
    fake_add_topic("t", 1, "31", 0);
    fake_add_group("billing")->subscription = "t";
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append(T, "retention.ms=7\n"), "read by billing (active)");
    fake_unmount();
    fake_mount(MOUNT_CONFIRM);
    assert_ok(fs_append(T, "retention.ms=7\n"));
}

static void the_state_of_streams_is_used_by_its_group_but_no_guard_waits_for_it(void **state)
{
    fake_add_topic("my-app-totals-changelog", 1, "12", 0);
    fake_add_topic("my-app-by-key-repartition", 1, "12", 10);
    fake_add_topic("my-application-totals-changelog", 1, "12", 0);
    fake_add_topic("my-app-changelog", 1, "12", 0);
    fake_commit("my-app", "t", 0, 0);
    fake_mount(MOUNT_CONFIRM);
    assert_string_equal(fs_read("/.state/topics/my-app-totals-changelog/groups"), "my-app\n");
    assert_string_equal(fs_read("/.state/topics/my-application-totals-changelog/groups"), "");
    assert_string_equal(fs_read("/.state/topics/my-app-changelog/groups"), "");
    assert_contains(fs_read("/.state/tables/topics"), "my-app-totals-changelog 0 0 - 1\n");
    assert_held(
            fs_mkdir("/admin/delete_topics/my-app-totals-changelog"), "read by my-app; Kafka Streams keeps its state");
    assert_held(fs_append("/.state/admin/delete_records", "my-app-by-key-repartition 0 5\n"), "deletes up to 5");
}

static void an_internal_topic_is_never_read_by_no_group(void **state)
{
    fake_partition(FAKE_OFFSETS_TOPIC, 0)->end = 10;
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append("/config/topics/" FAKE_OFFSETS_TOPIC, "retention.ms=7\n"), "all consumer groups keep");
    assert_held(apply(FAKE_OFFSETS_TOPIC, "0:4"), "reassigns");
    assert_int_equal(count_of(fs_held(), "in which all consumer groups keep their offsets"), 2);
    assert_lacks(fs_held(), "no group");
}

/* ---- clients that stop ---- */

static void a_minimum_above_the_in_sync_replicas_warns_and_is_not_held(void **state)
{
    fake_add_topic("t", 1, "123", 100);
    fake_stop_broker(3);
    fake_mount(MOUNT_CONFIRM);
    assert_ok(fs_append(T, "min.insync.replicas=3\n"));
    assert_contains(fs_errors(), "min.insync.replicas (3) is above the in-sync replicas of t-0, so producers");
    fake_take_writes();
    assert_held(fs_append(T, "min.insync.replicas=2\n"), "less safely");
    assert_lacks(fs_held(), "producers");
}

static void a_broker_that_dies_during_the_question_makes_a_higher_minimum_stale(void **state)
{
    fake_mount(MOUNT_CONFIRM_ALL);
    assert_held(fs_append(T, "min.insync.replicas=2\n"), "-> 2");
    assert_lacks(fs_held(), "producers");
    fake.nodes[3] = NODE_SILENT;
    assert_refused(fs_confirm(), EBUSY, "whether t-0 has enough in-sync replicas");
}

static void a_default_minimum_spares_the_topics_that_have_their_own(void **state)
{
    fake_topic(FAKE_OFFSETS_TOPIC)->deleted = true;
    fake_add_topic("u", 1, "31", 100);
    fake_mount(MOUNT_WRITE);
    fake_stop_broker(3);
    fake_set_config("topics/u", "min.insync.replicas", "1");
    assert_ok(fs_append("/config/brokers/<default>", "min.insync.replicas=2\n"));
    assert_contains(fs_errors(), "is above the in-sync replicas of t-0, so");
    assert_ok(fs_append("/config/topics/u", "-min.insync.replicas\n"));
    assert_contains(fs_errors(), "(2) is above the in-sync replicas of u-0, so");
}

static void tell_cordons(struct fake_call *call)
{
    if (call->request == &DescribeLogDirsRequest_message)
        ((struct DescribeLogDirsResponse *)call->response)->Results.items->IsCordoned =
                fake_config(fake_format("brokers/%d", call->broker), "cordoned.log.dirs") != NULL;
}

static void the_cordon_that_leaves_too_few_brokers_warns(void **state)
{
    fake.after = tell_cordons;
    fake_set_config("files/1", "default.replication.factor", "3");
    fake_mount(MOUNT_WRITE);
    assert_ok(fs_append("/config/brokers/4", "cordoned.log.dirs=*\n"));
    assert_lacks(fs_errors(), "nobody can create");
    assert_ok(fs_append("/config/brokers/3", "cordoned.log.dirs=/logs\n"));
    assert_contains(fs_errors(), "only 2 running brokers are not cordoned, so nobody can create a topic");
    assert_ok(fs_append("/config/brokers/2", "cordoned.log.dirs=/another\n"));
    assert_lacks(fs_errors(), "nobody can create");
}

/* ---- "no replica" ---- */

/* With allow.everyone.if.no.acl.found, only the names that an ACL matches are denied. */
static void allow_other_names(struct fake_call *call)
{
    if (call->request != &MetadataRequest_message)
        return;
    WIRE_FOREACH (t, ((struct MetadataResponse *)call->response)->Topics)
        if (t->ErrorCode == KERR_TOPIC_AUTHORIZATION_FAILED && !g_str_has_prefix(t->Name, "secret"))
            t->ErrorCode = KERR_UNKNOWN_TOPIC_OR_PARTITION;
}

static void hide_topic(const char *replicas, const char *acl_name, int8_t pattern)
{
    fake_add_topic("secret-payroll", 1, replicas, 100)->hidden = true;
    if (acl_name)
        *wire_add(fake.memory, fake.acls) = (struct CreateAclsRequest_AclCreation){
                ACL_RESOURCE_TOPIC, acl_name, pattern, "User:hr", "*", /* Read */ 3, ACL_ALLOW};
    fake.after = allow_other_names;
    fake_stop_broker(4);
    fake_mount(MOUNT_CONFIRM);
}

static void assert_topics_may_be_hidden(const char *name)
{
    assert_refused(fs_rmdir(BROKER_4), EBUSY, name);
    assert_string_equal(fs_read("/.state/plans/drain/4"), "EACCES");
    assert_string_equal(fs_read("/.state/partitions/unavailable"), "EACCES");
}

static void an_acl_reveals_a_topic_whose_only_copy_is_on_the_dead_broker(void **state)
{
    hide_topic("4", "secret-payroll", PATTERN_LITERAL);
    assert_topics_may_be_hidden("an ACL denies it for the name secret-payroll");
}

static void so_does_a_prefix_also_if_the_broker_has_other_replicas(void **state)
{
    fake_add_topic("u", 1, "41", 100);
    hide_topic("4", "secret", PATTERN_PREFIXED);
    assert_string_equal(fs_read("/.state/plans/drain/4"), "EACCES");
    assert_contains(fs_errors(), "topics may be hidden");
}

static void the_log_dirs_reveal_a_topic_that_no_acl_names(void **state)
{
    hide_topic("1", NULL, 0);
    assert_topics_may_be_hidden("this user may not describe topic secret-payroll");
}

static void without_evidence_the_preview_says_what_it_covers(void **state)
{
    hide_topic("4", NULL, 0);
    assert_held(fs_rmdir(BROKER_4), "has no replicas of the topics that you may describe");
}

static void report_many_offsets_partitions(struct fake_call *call)
{
    if (call->request == &DescribeLogDirsRequest_message)
        WIRE_FOREACH (t, ((struct DescribeLogDirsResponse *)call->response)->Results.items->Topics)
            WIRE_FOREACH (log, t->Partitions)
                log->PartitionIndex += 1000;
}

static void a_list_of_groups_fails_beyond_the_limit_of_its_proof(void **state)
{
    fake.service.offsets_topic_error = KERR_TOPIC_AUTHORIZATION_FAILED;
    fake_mount(MOUNT_WRITE);
    assert_string_equal(fs_read("/.state/topics/t/groups"), "");
    fake.after = report_many_offsets_partitions;
    assert_string_equal(fs_read("/.state/topics/t/groups"), "EOPNOTSUPP");
    assert_contains(fs_errors(), "has more than 1000 partitions");
}

/* ---- undo ---- */

static void lose_responses(struct fake_call *call)
{
    if (call->writes)
        call->err = ETIMEDOUT;
}

static void a_correction_with_an_unknown_outcome_keeps_the_earlier_step(void **state)
{
    fake_mount(MOUNT_WRITE);
    assert_ok(fs_append(T, "segment.ms=10\n"));
    fake.before = lose_responses;
    assert_int_equal(fs_append(T, "segment.ms=20000\n"), ETIMEDOUT);
    assert_contains(fs_read("/.state/undo"), "has config/topics/t '\"segment.ms\":\"10\"'");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            MOVES_TEST(a_broker_that_dies_while_the_plan_is_held_makes_it_stale),
            MOVES_TEST(one_keeper_that_responds_is_enough),
            MOVES_TEST(a_keeper_that_is_not_in_sync_does_not_count),
            MOVES_TEST(a_cancel_can_delete_the_only_reachable_copy_too),
            MOVES_TEST(a_fenced_broker_is_called_so_and_only_a_copy_waits_for_it),
            MOVES_TEST(a_plan_reads_the_minimum_of_all_its_topics_in_one_request),
            MOVES_TEST(a_deletion_names_tiered_storage_or_says_that_it_is_unknown),
            MOVES_TEST(a_broker_that_does_not_know_the_key_has_no_tiered_storage),
            MOVES_TEST(a_first_group_makes_a_lower_retention_stale),
            MOVES_TEST(an_empty_topic_has_its_groups_in_the_preview_but_is_not_held_for_them),
            MOVES_TEST(the_state_of_streams_is_used_by_its_group_but_no_guard_waits_for_it),
            MOVES_TEST(an_internal_topic_is_never_read_by_no_group),
            MOVES_TEST(a_minimum_above_the_in_sync_replicas_warns_and_is_not_held),
            MOVES_TEST(a_broker_that_dies_during_the_question_makes_a_higher_minimum_stale),
            MOVES_TEST(a_default_minimum_spares_the_topics_that_have_their_own),
            MOVES_TEST(the_cordon_that_leaves_too_few_brokers_warns),
            MOVES_TEST(an_acl_reveals_a_topic_whose_only_copy_is_on_the_dead_broker),
            MOVES_TEST(so_does_a_prefix_also_if_the_broker_has_other_replicas),
            MOVES_TEST(the_log_dirs_reveal_a_topic_that_no_acl_names),
            MOVES_TEST(without_evidence_the_preview_says_what_it_covers),
            MOVES_TEST(a_list_of_groups_fails_beyond_the_limit_of_its_proof),
            MOVES_TEST(a_correction_with_an_unknown_outcome_keeps_the_earlier_step),
            MOVES_TEST(a_new_target_that_drops_the_only_reachable_copy_is_held),
            MOVES_TEST(so_is_one_that_keeps_a_replica_which_was_to_be_removed),
            MOVES_TEST(so_is_one_that_drops_only_an_unfinished_copy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
