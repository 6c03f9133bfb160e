/* The lines of `.state/faults`: which are refused, and what a write does to the counts of the others. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include "controller/brokers/faults/faults.h"

static const struct served_request requests[] = {{.name = "Metadata", .names_topics = true},
        {.name = "OffsetFetch", .names_topics = true, .names_groups = true}, {.name = "ListGroups"}};
static GArray *served;
static struct faults *faults;

static int find_broker(void *ctx, int32_t id, void (*read)(void *arg, const struct hosted_view *b), void *arg)
{
    return id <= 3 ? 0 : ENOENT;
}

static bool write_text(const char *text, bool replaces, char **ret_why)
{
    return faults_write(faults, text, replaces, &(struct brokers_port){.inspect = find_broker}, ret_why);
}

static void add(const char *text)
{
    assert_true(write_text(text, /* replaces= */ false, NULL));
}

static void replace(const char *text)
{
    assert_true(write_text(text, /* replaces= */ true, NULL));
}

static void expect_file(const char *want)
{
    g_autoptr(GString) text = g_string_new(NULL);
    faults_print(faults, text);
    assert_string_equal(text->str, want);
}

static void expect_refusal(const char *text, const char *reason)
{
    g_autofree char *why = NULL;
    if (write_text(text, /* replaces= */ false, &why) || !strstr(why, reason))
        fail_msg("%s: got \"%s\", want \"%s\"", text, why ?: "success", reason);
}

static FaultLine *meet(const char *client)
{
    return faults_meet(faults, &(struct fault_question){.request = "Metadata", .client = client, .broker = 1});
}

static bool is_met(const char *client)
{
    g_autoptr(FaultLine) line = meet(client);
    return line != NULL;
}

static void each_word_reaches_its_field(void **state)
{
    g_autoptr(FaultLine) line = fault_line_parse(
            " OffsetFetch\tdelay=2s applied broker=0 topic=[a-c]* group=a%20b%23 client=c? after=4 count=5 ", served,
            NULL);
    assert_string_equal(
            line->text, "OffsetFetch delay=2s applied broker=0 topic=[a-c]* group=a%20b%23 client=c? after=4 count=5");
    assert_true(line->effect == FAULT_DELAY && line->delay_ms == 2000 && line->is_applied);
    assert_true(line->broker == 0 && line->after == 4 && line->count == 5);
    assert_string_equal(line->topic, "[a-c]*");
    assert_string_equal(line->group, "a b#");
    assert_string_equal(line->client, "c?");
    g_autoptr(FaultLine) plain = fault_line_parse("* delay=50ms", served, NULL);
    assert_true(plain->delay_ms == 50 && !plain->is_applied && plain->broker == -1 && plain->count == 0);
}

static void each_error_of_kafka_can_be_named(void **state)
{
    for (int code = -1; code <= 127; code++) {
        g_autofree char *text = g_strconcat("* error=", kafka_error_name(code), NULL);
        g_autoptr(FaultLine) line = fault_line_parse(text, served, NULL);
        assert_true(code == KERR_NONE ? !line : line && line->effect == FAULT_ERROR && (int)line->error == code);
    }
    assert_string_equal(kafka_error_name(127), "VOTER_NOT_FOUND");
    assert_string_equal(kafka_error_name(128), "UNKNOWN");
    assert_string_equal(kafka_error_name(-2), "UNKNOWN");
}

static void a_line_that_cannot_act_is_refused(void **state)
{
    static const char *const cases[][2] = {
            {"metadata drop", "did you mean Metadata?"},
            {"README.md drop", "or with *, which needs quotes"},
            {"-", "unknown request \"\""},
            {"none drop", "unknown request"},
            {"Produce drop", "do not serve Produce"},
            {"LeaderAndIsr error=NOT_CONTROLLER", "only StopReplica can fail"},
            {"UpdateMetadata drop", "only StopReplica can fail"},
            {"Metadata", "has no effect"},
            {"Metadata applied count=1", "has no effect"},
            {"Metadata # drop", "has no effect"},
            {"Metadata drop hold", "only one effect"},
            {"Metadata drop drop", "only one effect"},
            {"Metadata drop topic=a topic=b", "only one topic="},
            {"Metadata drop applied applied", "only one applied"},
            {"Metadata drop=1", "did you mean drop?"},
            {"Metadata error NOT_CONTROLLER", "did you mean error=?"},
            {"Metadata drop principal=a", "client=, after= or count="},
            {"Metadata error=not_controller", "did you mean NOT_CONTROLLER?"},
            {"Metadata error=41", "such as NOT_CONTROLLER"},
            {"Metadata error=", "unknown error"},
            {"Metadata error=NONE", "NONE is not an error"},
            {"Metadata delay=2", "the unit ms or s"},
            {"Metadata delay=0s", "from 1ms"},
            {"Metadata delay=1.5s", "a whole number"},
            {"Metadata delay=-1s", "a whole number"},
            {"Metadata delay=s", "a whole number"},
            {"Metadata delay=86401s", "to 86400s"},
            {"Metadata delay=86400001ms", "to 86400s"},
            {"Metadata delay=99999999999999999999s", "to 86400s"},
            {"Metadata drop count=0", "count= takes a number from 1"},
            {"Metadata drop count=2147483648", "to 2147483647"},
            {"Metadata drop after=-1", "after= takes a number from 0"},
            {"Metadata drop broker=1,2", "broker= takes a number"},
            {"Metadata drop broker=4", "has no broker 4"},
            {"Metadata drop topic=", "topic= takes a shell pattern"},
            {"Metadata drop client=100%", "%25 for %"},
            {"Metadata drop topic=a,b", "a line for each pattern"},
            {"Metadata drop topic='a*'", "without quotes"},
            {"Metadata drop group=g", "Metadata names no group"},
            {"ListGroups drop topic=t", "ListGroups names no topic"},
            {"StopReplica drop", "takes only error=NAME"},
            {"StopReplica error=KAFKA_STORAGE_ERROR applied", "takes only error=NAME"},
            {"StopReplica error=KAFKA_STORAGE_ERROR group=g", "takes only error=NAME"},
            {"StopReplica error=KAFKA_STORAGE_ERROR client=tool", "the client controller"},
            {"Metadata hold\n-Metadata drop", "there is no line"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++)
        expect_refusal(cases[i][0], cases[i][1]);
    g_autofree char *longest = g_strdup_printf("* drop client=%0986d", 0), *longer = g_strconcat(longest, "0", NULL);
    expect_refusal(longer, "at most 1000 bytes");
    assert_true(faults_are_empty(faults));
    add(longest);
    add("StopReplica error=KAFKA_STORAGE_ERROR client=c* topic=t broker=3 after=1 count=1\n* delay=86400s group=g");
    assert_false(faults_are_empty(faults));
}

static void a_client_without_a_name_is_matched_as_it_is_logged(void **state)
{
    add("Metadata drop client=-");
    assert_true(is_met(""));
    assert_false(is_met("tool"));
}

static void a_line_that_is_written_again_counts_again(void **state)
{
    add("Metadata drop count=1");
    assert_true(is_met("tool"));
    assert_false(is_met("tool"));
    replace("Metadata drop count=1");
    assert_true(is_met("tool"));
    add("Metadata drop count=1");
    expect_file("Metadata drop count=1 # hits 1\nMetadata drop count=1 # hits 0\n");
    assert_true(is_met("tool"));
}

static void an_edit_keeps_the_counts_of_the_lines_that_stay(void **state)
{
    add("Metadata drop count=1\nListGroups drop");
    assert_true(is_met("tool"));
    replace("* hold client=other # hits 7\nMetadata drop count=1 # hits 0");
    expect_file("* hold client=other # hits 0\nMetadata drop count=1 # hits 1\n");
    assert_false(is_met("tool"));
}

static void a_held_request_waits_while_its_line_stays(void **state)
{
    add("Metadata hold");
    g_autoptr(FaultLine) line = meet("tool");
    replace("ListGroups drop\nMetadata  hold");
    expect_refusal("-Metadata hold\nMetadata hald", "did you mean hold?");
    assert_true(faults_have(faults, line));
    add("-Metadata hold # hits 0\nMetadata hold");
    assert_false(faults_have(faults, line));
    replace("none");
    assert_true(faults_are_empty(faults));
}

static int begin(void **state)
{
    faults = faults_new(g_array_ref(served));
    return 0;
}

static int end(void **state)
{
    faults_free(faults);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(each_word_reaches_its_field),
            cmocka_unit_test(each_error_of_kafka_can_be_named),
            cmocka_unit_test_setup_teardown(a_line_that_cannot_act_is_refused, begin, end),
            cmocka_unit_test_setup_teardown(a_client_without_a_name_is_matched_as_it_is_logged, begin, end),
            cmocka_unit_test_setup_teardown(a_line_that_is_written_again_counts_again, begin, end),
            cmocka_unit_test_setup_teardown(an_edit_keeps_the_counts_of_the_lines_that_stay, begin, end),
            cmocka_unit_test_setup_teardown(a_held_request_waits_while_its_line_stays, begin, end),
    };
    served = g_array_append_vals(g_array_new(FALSE, FALSE, sizeof *requests), requests, G_N_ELEMENTS(requests));
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    g_array_unref(served);
    return failed;
}
