/* Kafka refuses a Deny, and stores the other entries of the same request. A mount and --apply must take them back. */
#include <glib/gstdio.h>
#include <string.h>
#include "controller/remote/bootstrap/poller.h"
#include "controller/kafka/lookup.h"
#include "controller/mount/namespace/policy.h"
#include "controller/program/repository/apply.h"
#include "controller/program/repository/parse.h"
#include "fs/base/clock.h"
#include "tests/fixture/fake/mount.h"

#define CLUSTER "/kafka-acl/Cluster/kafka-cluster"
#define JSON(permission, user)                                                                                         \
    "{'principal':'User:" user "','permissionType':'" permission "','operation':'Alter','host':'*'}"
#define DOCUMENT "{'version':1,'acls':[" JSON("Deny", "bob") "," JSON("Deny", "eve") "," JSON("Allow", "ann") "]}"

/* The entries of DOCUMENT as a request shows them, and as lines. */
#define BOB "4 kafka-cluster 3 User:bob * 7 2"
#define EVE "4 kafka-cluster 3 User:eve * 7 2"
#define ANN "4 kafka-cluster 3 User:ann * 7 3"
#define BOB_LINE "Deny Alter * User:bob"
#define EVE_LINE "Deny Alter * User:eve"
#define ANN_LINE "Allow Alter * User:ann"
#define CREATION "CreateAcls [" BOB ", " EVE ", " ANN "]\n"
#define TAKE_BACK "DeleteAcls [" ANN ", " EVE "]\n" /* One request, because it may need this Allow. */

#define assert_lacks(text, part) assert_null(strstr(text, part))

static bool uses_apply;
static char *errors;

static void refuse(const struct wire_message *request, const char *principal, int code)
{
    fake.refusal = (struct fake_refusal){request, principal, code, .times = 3};
}

static int setup(void **state)
{
    fake_begin();
    refuse(&CreateAclsRequest_message, "User:bob", KERR_INVALID_REQUEST);
    return 0;
}

static const struct admin *admin(void)
{
    return kafka_policy_admin(fake_policy());
}

static void ignore_request(void *unused, const GPtrArray *completed)
{
}

/* Applies a directory that has DOCUMENT as its only file, and returns the complaints. */
static char *apply_document(void)
{
    g_autofree char *top = g_dir_make_tmp("refused-deny-XXXXXX", NULL);
    g_autofree char *file = g_strconcat(top, "/access" CLUSTER, NULL), *parent = g_path_get_dirname(file);
    g_autofree char *document = g_strdelimit(g_strdup(DOCUMENT), "'", '"');
    assert_int_equal(g_mkdir_with_parents(parent, 0700), 0);
    assert_true(g_file_set_contents_full(file, document, -1, G_FILE_SET_CONTENTS_NONE, 0600, NULL));
    struct complaints c = {0};
    struct repository repository;
    repository_open(&repository, top, &c);
    g_autoptr(GHashTable) wanted = repository_parse(&repository, admin()->mirror, &c);
    for (; strlen(file) >= strlen(top); *strrchr(file, '/') = '\0')
        g_remove(file);

    struct changes changes = {.scope = {.admin = admin(), .repository = &repository, .wanted = wanted},
            .cluster = {"id", admin()->dialect}};
    g_autoptr(GHashTable) current = current_read(&changes.scope, &c);
    changes.differences = differences_find(&changes.cluster, current, wanted);
    changes_preview(&changes, &c);
    assert_int_equal(c.errors, 0);
    const atomic_bool never = false;
    const struct apply_hooks hooks = {.is_interrupted = &never, .sent = ignore_request};
    assert_int_equal(changes_apply(&changes, /* has_waited= */ false, &hooks, &c), APPLY_FAILED);
    changes_clear(&changes);
    repository_clear(&repository);
    g_autoptr(GPtrArray) lines = complaints_take(&c);
    g_ptr_array_add(lines, NULL);
    return g_strjoinv("\n", (char **)lines->pdata);
}

/* Makes the change, which must fail after exactly these requests, and sets `errors`. A mount must return `err`. */
static void change(int err, const char *writes)
{
    fake_mount(MOUNT_NOGUARD);
    g_free(errors);
    if (uses_apply) {
        errors = apply_document();
    } else {
        assert_int_equal(fs_mkdir("/kafka-acl/Cluster"), 0);
        assert_int_equal(fs_write(CLUSTER, DOCUMENT), err);
        errors = g_strdup(fs_errors());
    }
    assert_string_equal(fake_take_writes(), writes);
}

static void assert_nothing_is_left(void)
{
    assert_int_equal(fake.acls.n, 0);
    assert_lacks(errors, "a part of");
    assert_lacks(errors, "unknown");
    assert_lacks(errors, "in effect");
    assert_lacks(fs_events(), "what undoes it");
    assert_lacks(fs_read("/.state/undo"), "kafka-cluster");
    if (uses_apply)
        assert_contains(errors, "kafka-cluster: not applied");
}

/* The log and the script must offer to remove exactly the entries that are or may be left. */
static void assert_undo_removes(bool removes_eve, bool removes_bob)
{
    const char *texts[] = {strstr(fs_events(), "what undoes it"), fs_read("/.state/undo")};
    for (size_t i = 0; i < G_N_ELEMENTS(texts); i++) {
        assert_non_null(texts[i]);
        assert_contains(texts[i], "User:ann");
        assert_int_equal(strstr(texts[i], "User:eve") != NULL, removes_eve);
        assert_int_equal(strstr(texts[i], "User:bob") != NULL, removes_bob);
    }
}

static void test_the_other_entries_are_taken_back_in_one_request(void **state)
{
    change(EINVAL, CREATION TAKE_BACK);
    assert_contains(errors, "CreateAclsRequest failed with INVALID_REQUEST; \"" BOB_LINE "\" was refused; "
                            "these other entries were taken back: " EVE_LINE ", " ANN_LINE);
    assert_contains(fs_events(), "added \"" ANN_LINE "\" to " CLUSTER " for a moment");
    assert_nothing_is_left();
}

static void test_a_refused_allow_takes_nothing_back(void **state)
{
    refuse(&CreateAclsRequest_message, "User:ann", KERR_INVALID_REQUEST);
    change(EINVAL, CREATION);
    assert_contains(errors, uses_apply ? "applied in part" : "a part of the change was applied");
    assert_contains(fs_read("/.state/undo"), "User:eve");
    assert_lacks(fs_read("/.state/undo"), "User:ann");
}

static void test_nothing_is_sent_if_all_entries_are_refused(void **state)
{
    refuse(&CreateAclsRequest_message, NULL, KERR_CLUSTER_AUTHORIZATION_FAILED);
    change(EACCES, CREATION);
    assert_lacks(errors, "was refused");
    assert_nothing_is_left();
}

static void time_out_the_allow(struct fake_call *c)
{
    if (c->request == &CreateAclsRequest_message)
        ((struct CreateAclsResponse *)c->response)->Results.items[2].ErrorCode = KERR_REQUEST_TIMED_OUT;
}

static void test_an_entry_in_doubt_is_gone_if_the_deletion_matches_it(void **state)
{
    fake.after = time_out_the_allow;
    change(EINVAL, CREATION TAKE_BACK);
    assert_nothing_is_left();
}

static void delay_the_allow(struct fake_call *c)
{
    time_out_the_allow(c);
    if (c->request == &CreateAclsRequest_message)
        fake.acls.n--;
}

static void test_an_entry_in_doubt_may_still_come_if_the_deletion_misses_it(void **state)
{
    fake.after = delay_the_allow;
    change(EINVAL, CREATION TAKE_BACK);
    assert_contains(errors, "may be in effect: " ANN_LINE "; these other entries were taken back: " EVE_LINE);
    assert_contains(errors, "the outcome is unknown");
    assert_contains(fs_events(), "may have ");
    assert_undo_removes(/* removes_eve= */ false, /* removes_bob= */ false);
}

static void test_a_deny_in_doubt_is_reported(void **state)
{
    refuse(&CreateAclsRequest_message, "User:bob", KERR_REQUEST_TIMED_OUT);
    change(ETIMEDOUT, CREATION);
    assert_contains(errors, "the outcome is unknown");
    assert_contains(errors, "\"" BOB_LINE "\" may be missing; these entries remain in effect: " EVE_LINE ", " ANN_LINE);
    assert_undo_removes(/* removes_eve= */ true, /* removes_bob= */ true);
}

static void lose_the_creation(struct fake_call *c)
{
    if (c->request == &CreateAclsRequest_message)
        c->err = ETIMEDOUT;
}

static void test_a_lost_response_leaves_all_entries_in_doubt(void **state)
{
    fake.after = lose_the_creation;
    change(ETIMEDOUT, CREATION);
    assert_contains(errors, "the outcome is unknown");
    assert_undo_removes(/* removes_eve= */ true, /* removes_bob= */ true);
}

/* The new entries of Cluster forbid this user to change the ACLs, and to read them. */
static void lock_out(struct fake_call *c)
{
    if (c->request != &CreateAclsRequest_message)
        return;
    refuse(&DeleteAclsRequest_message, NULL, KERR_CLUSTER_AUTHORIZATION_FAILED);
    fake.service.refused_requests = "DescribeAcls";
}

static void test_entries_remain_after_a_lockout(void **state)
{
    fake.after = lock_out;
    change(EINVAL, CREATION TAKE_BACK);
    assert_contains(errors,
            "taking back the other entries failed: DeleteAclsRequest failed with CLUSTER_AUTHORIZATION_FAILED; "
            "these entries remain in effect: " EVE_LINE ", " ANN_LINE);
    assert_contains(errors, uses_apply ? "applied in part" : "a part of the change was applied");
    assert_lacks(fs_events(), "for a moment");
    assert_undo_removes(/* removes_eve= */ true, /* removes_bob= */ false);
}

static void keep_the_allow(struct fake_call *c)
{
    if (c->request == &CreateAclsRequest_message)
        refuse(&DeleteAclsRequest_message, "User:ann", KERR_INVALID_REQUEST);
}

static void test_one_entry_remains(void **state)
{
    fake.after = keep_the_allow;
    change(EINVAL, CREATION TAKE_BACK);
    assert_contains(errors, "remain in effect: " ANN_LINE "; these other entries were taken back: " EVE_LINE);
    assert_undo_removes(/* removes_eve= */ false, /* removes_bob= */ false);
}

static void lose_the_deletion(struct fake_call *c)
{
    if (c->request == &DeleteAclsRequest_message)
        c->err = ETIMEDOUT;
}

static void test_entries_may_remain_after_a_lost_deletion(void **state)
{
    fake.before = lose_the_deletion;
    change(EINVAL, CREATION TAKE_BACK);
    assert_contains(errors, "taking back the other entries failed: the outcome is unknown");
    assert_contains(errors, "these entries may be in effect: " EVE_LINE ", " ANN_LINE);
    assert_contains(fs_events(), "may have ");
    assert_undo_removes(/* removes_eve= */ true, /* removes_bob= */ false);
}

/* ---- only a mount sends a Deny with an Allow for a resource that has entries ---- */

static void test_old_entries_stay(void **state)
{
    fake_mount(MOUNT_NOGUARD);
    assert_int_equal(fs_mkdir("/kafka-acl/Cluster"), 0);
    assert_int_equal(fs_append(CLUSTER, EVE_LINE "\nAllow Alter * User:old\n"), 0);
    fake_take_writes();
    assert_result(fs_write(CLUSTER, DOCUMENT), EINVAL, "CreateAcls [" BOB ", " ANN "]\nDeleteAcls [" ANN "]\n");
    assert_int_equal(fake.acls.n, 2);
}

static void test_a_deny_stays_if_no_allow_was_sent(void **state)
{
    fake_mount(MOUNT_NOGUARD);
    assert_int_equal(fs_mkdir("/kafka-acl/Cluster"), 0);
    assert_result(fs_append(CLUSTER, BOB_LINE "\n" EVE_LINE "\n"), EINVAL, "CreateAcls [" BOB ", " EVE "]\n");
    assert_contains(fs_errors(), "a part of the change was applied");
}

/* ---- entries of a topic, which the take-back itself cannot need ---- */

#define OF_TOPIC(user, permission) "2 t 3 User:" user " * 3 " permission
#define TOPIC_CREATION "CreateAcls [" OF_TOPIC("bob", "2") ", " OF_TOPIC("eve", "2") ", " OF_TOPIC("ann", "3") "]\n"

static int append_to_topic(void)
{
    fake_mount(MOUNT_NOGUARD);
    return fs_append("/kafka-acl/Topic/t", "Deny Read * User:bob\nDeny Read * User:eve\nAllow Read * User:ann\n");
}

static void test_the_allow_is_gone_before_the_deny_goes(void **state)
{
    assert_result(append_to_topic(), EINVAL,
            TOPIC_CREATION "DeleteAcls [" OF_TOPIC("ann", "3") "]\nDeleteAcls [" OF_TOPIC("eve", "2") "]\n");
    assert_int_equal(fake.acls.n, 0);
}

static void test_the_deny_stays_while_the_allow_does(void **state)
{
    fake.after = keep_the_allow;
    assert_result(append_to_topic(), EINVAL, TOPIC_CREATION "DeleteAcls [" OF_TOPIC("ann", "3") "]\n");
    assert_contains(fs_errors(), "remain in effect: Deny Read * User:eve, Allow Read * User:ann");
    assert_contains(fs_events(), "'-Allow Read * User:ann' '-Deny Read * User:eve'");
}

static bool has_shown_entries;

static void poll_while_entries_exist(void)
{
    if (fake.acls.n == 0)
        return;
    g_free(poller_read(admin()->readers->config.poller, CLUSTER, monotonic_ms() + 10000).why);
    has_shown_entries = mirror_exists(admin()->mirror, CLUSTER);
}

static void test_the_file_does_not_keep_what_a_poll_has_seen(void **state)
{
    fake.meanwhile = poll_while_entries_exist;
    change(EINVAL, CREATION TAKE_BACK);
    assert_true(has_shown_entries);
    assert_false(mirror_exists(admin()->mirror, CLUSTER));
}

int main(void)
{
    const struct CMUnitTest of_both[] = {
            FAKE_TEST(test_the_other_entries_are_taken_back_in_one_request),
            FAKE_TEST(test_a_refused_allow_takes_nothing_back),
            FAKE_TEST(test_nothing_is_sent_if_all_entries_are_refused),
            FAKE_TEST(test_an_entry_in_doubt_is_gone_if_the_deletion_matches_it),
            FAKE_TEST(test_an_entry_in_doubt_may_still_come_if_the_deletion_misses_it),
            FAKE_TEST(test_a_deny_in_doubt_is_reported),
            FAKE_TEST(test_a_lost_response_leaves_all_entries_in_doubt),
            FAKE_TEST(test_entries_remain_after_a_lockout),
            FAKE_TEST(test_one_entry_remains),
            FAKE_TEST(test_entries_may_remain_after_a_lost_deletion),
    };
    const struct CMUnitTest of_mount[] = {
            FAKE_TEST(test_old_entries_stay),
            FAKE_TEST(test_a_deny_stays_if_no_allow_was_sent),
            FAKE_TEST(test_the_allow_is_gone_before_the_deny_goes),
            FAKE_TEST(test_the_deny_stays_while_the_allow_does),
            FAKE_TEST(test_the_file_does_not_keep_what_a_poll_has_seen),
    };
    int failures = cmocka_run_group_tests_name("mount", of_both, NULL, NULL);
    failures += cmocka_run_group_tests_name("only mount", of_mount, NULL, NULL);
    uses_apply = true;
    failures += cmocka_run_group_tests_name("--apply", of_both, NULL, NULL);
    g_free(errors);
    return failures;
}
