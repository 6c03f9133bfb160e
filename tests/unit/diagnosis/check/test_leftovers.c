/* Which logs and cached topics are leftovers. People delete what a finding names, so most cases must have none. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "controller/diagnosis/check/report.h"
#include "controller/diagnosis/check/survey.h"
#include "tests/fixture/saved_text.h"

#define ID "Rk3Jd7gWSxKJ1mR0yv0q9A"
#define OTHER_ID "b1Xy7gWSTxKJ1mR0yv0q9Q"
#define ROOTS "/\n/brokers\n/brokers/topics\n"
#define KRAFT "/kraft\n"
#define ADMIN_API "/cluster\n/cluster/origin\n"
#define TOPIC(partitions)                                                                                              \
    "/brokers/topics/t data={\"version\":3,\"topic_id\":\"" ID "\",\"partitions\":" partitions "}\n"
#define STATE(data)                                                                                                    \
    "/brokers/topics/t/partitions\n/brokers/topics/t/partitions/1\n/brokers/topics/t/partitions/1/state data=" data "\n"
#define IN_SYNC(isr) STATE("{\"controller_epoch\":1,\"leader\":-1,\"version\":1,\"leader_epoch\":0,\"isr\":" isr "}")
#define ASSIGNED TOPIC("{\"0\":[1],\"1\":[1,2]}")
#define MOVED TOPIC("{\"0\":[1],\"1\":[1,3]}")

static struct mirror *load(const char *nodes)
{
    struct data_tree *data = data_tree_new();
    struct mirror *tree = mirror_new(NULL, NULL);
    g_autofree char *dump = g_strconcat(ROOTS, nodes, NULL), *why = NULL;
    if (saved_text_read(dump, strlen(dump), data, &why) < 0)
        fail_msg("%s", why);
    data_tree_walk(data, "/", mirror_load, tree);
    data_tree_free(data);
    return tree;
}

/* Broker 2 has the log t-1, and t in its cache. `other` is the second reading of the tree, or NULL. */
static struct survey *survey_of(const char *other, const char *log_id)
{
    struct survey *s = survey_new();
    struct surveyed_broker *broker = survey_add_broker(s, 2);
    check_log_dir_add(check_log_dirs_add(broker->log_dirs, "/it's here"), "t-1", "t", 1, log_id, false);
    g_ptr_array_add(broker->cached_topics, g_strdup("t"));
    if (other) {
        struct mirror *tree = load(other);
        s->assignments = survey_assignments(tree);
        mirror_free(tree);
    }
    return s;
}

static char *report(const char *nodes, const struct survey *survey, bool incomplete)
{
    struct mirror *tree = load(nodes);
    struct check_report *r =
            check_run(&(struct check_source){.tree = tree, .survey = survey, .incomplete = incomplete});
    char *text = report_text(r, false);
    check_report_free(r);
    mirror_free(tree);
    return text;
}

static void test_which_logs_are_left_over(void **state)
{
    static const struct {
        const char *name, *tree, *other, *log_id;
        const char *origin; /* NULL if the log is no leftover */
    } cases[] = {
            {"no topic", "", "", ID, "a deleted topic\n"},
            {"assigned", ASSIGNED, ASSIGNED, ID, NULL},
            {"assigned only in the tree", ASSIGNED, "", ID, NULL},
            {"assigned only in the other reading", "", ASSIGNED, ID, NULL},
            {"moved away", MOVED IN_SYNC("[1,3]"), MOVED, ID, "a replica that was moved away\n"},
            {"a new topic on other brokers", MOVED IN_SYNC("[1,3]"), MOVED, OTHER_ID, "a deleted topic of the same"},
            {"an unknown id", MOVED IN_SYNC("[1,3]"), MOVED, NULL, "a replica that was moved away, or from a deleted"},
            {"moved here meanwhile", MOVED, ASSIGNED, ID, NULL},
            {"dropped from the assignment by hand, but in sync", MOVED IN_SYNC("[1,2]"), NULL, ID, NULL},
            {"moved away, with a state that cannot be read", MOVED STATE("{"), NULL, ID, NULL},
            {"a new topic with fewer partitions", TOPIC("{\"0\":[2]}"), NULL, OTHER_ID, "a deleted topic of the same"},
            {"a bare directory", "/brokers/topics/t\n", NULL, ID, "a deleted topic of the same"},
            {"a lost assignment", "/brokers/topics/t\n" IN_SYNC("[1]"), NULL, ID, NULL},
            {"an emptied assignment", TOPIC("{}") IN_SYNC("[1]"), NULL, ID, NULL},
            {"an assignment that cannot be read", "/brokers/topics/t data={\n", NULL, ID, NULL},
            {"an empty list of replicas", TOPIC("{\"0\":[1],\"1\":[]}"), NULL, ID, NULL},
            {"an id that an old tool has replaced", ASSIGNED, NULL, OTHER_ID, NULL},
            {"another id on KRaft", ASSIGNED KRAFT, NULL, OTHER_ID, "a deleted topic of the same"},
            {"no id on KRaft", ASSIGNED KRAFT, NULL, NULL, NULL},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(Survey) survey = survey_of(cases[i].other, cases[i].log_id);
        g_autofree char *text = report(cases[i].tree, survey, false);
        g_autofree char *expected = g_strconcat("it is left over from ", cases[i].origin, NULL);
        if ((strstr(text, expected) != NULL) != (cases[i].origin != NULL))
            fail_msg("%s:\n%s", cases[i].name, text);
    }
}

static void test_a_cached_topic_must_be_absent_from_both_readings(void **state)
{
    static const char *const readings[] = {"", MOVED};
    for (int tree = 0; tree < 2; tree++) {
        for (int other = 0; other < 2; other++) {
            g_autoptr(Survey) survey = survey_of(readings[other], ID);
            g_autofree char *text = report(readings[tree], survey, false);
            assert_int_equal(strstr(text, "topic-cache-leftover") != NULL, !tree && !other);
        }
    }
}

static void test_an_unknown_tree_has_no_leftovers(void **state)
{
    g_autoptr(Survey) survey = survey_of(NULL, ID);
    g_autofree char *whole = report("", survey, false), *damaged = report("", survey, true);
    survey->is_unconfirmed = true;
    g_autofree char *unconfirmed = report("", survey, false);
    assert_non_null(strstr(whole, "-leftover"));
    assert_null(strstr(damaged, "-leftover"));
    assert_null(strstr(unconfirmed, "-leftover"));
}

static void test_the_removal_is_a_quoted_comment(void **state)
{
    g_autoptr(Survey) survey = survey_of(NULL, ID);
    g_autofree char *text = report("", survey, false);
    assert_true(
            g_regex_match_simple("^ +# .*stop broker 2.*: rm -r '/it'\\\\''s here/t-1'$", text, G_REGEX_MULTILINE, 0));
    assert_false(g_regex_match_simple("^ +[^ #]", text, G_REGEX_MULTILINE, 0));
}

/* ZooKeeper follows the KRaft controller with a delay, and not at all once the migration is finished. */
static void test_a_migrating_tree_may_be_old(void **state)
{
    g_autoptr(Survey) survey = survey_of(NULL, ID);
    g_autofree char *text = report("/controller data={\"version\":2,\"brokerid\":3000,\"kraftControllerEpoch\":1}\n"
                                   "/migration data={\"kraft_metadata_offset\":5}\n",
            survey, false);
    assert_non_null(strstr(text, "a deleted topic. The topic may be newer"));
}

static void test_admin_requests_must_show_that_the_topic_is_gone(void **state)
{
    static const struct {
        struct named_topic named;
        bool has_log, has_cache;
    } cases[] = {
            {{.is_unknown = true}, true, true},
            {{.is_unknown = true, .is_described = true}, false, true},
            {{.is_unknown = true, .doubt = "refused"}, false, false},
            {{.is_described = true}, false, false},
            {{0}, false, false},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(Survey) survey = survey_of(NULL, ID);
        *survey_name_topic(survey, "t") = cases[i].named;
        g_autofree char *text = report(ADMIN_API, survey, false);
        assert_int_equal(strstr(text, "log-dir-leftover") != NULL, cases[i].has_log);
        assert_int_equal(strstr(text, "topic-cache-leftover") != NULL, cases[i].has_cache);
        assert_null(strstr(text, "safe_to_stop")); /* On kafka://, it counts the cached topic. */
        assert_int_equal(strstr(text, "possible leftovers of t (") == NULL, cases[i].has_log);
    }
}

static void test_unproven_topics_are_grouped_by_reason(void **state)
{
    g_autoptr(Survey) survey = survey_new();
    struct check_log_dir *dir = check_log_dirs_add(survey_add_broker(survey, 1)->log_dirs, "/d");
    for (char topic[] = "a"; *topic <= 'h'; ++*topic) {
        check_log_dir_add(dir, topic, topic, 0, NULL, false);
        survey_name_topic(survey, topic)->doubt = *topic == 'b' ? "silent" : "refused";
    }
    g_autofree char *text = report(ADMIN_API, survey, false);
    assert_non_null(strstr(text, "leftovers of a,c,d,e,f and 2 more (refused), possible leftovers of b (silent), "));
}

/* Level 14 is the last of Kafka 3.6, and 0 stands for an unknown one. */
static void test_only_kafka_3_7_is_sure_to_keep_a_leftover(void **state)
{
    static const int levels[] = {0, 14, 15};
    g_autoptr(Survey) survey = survey_of(NULL, ID);
    for (size_t i = 0; i < G_N_ELEMENTS(levels); i++) {
        g_autofree char *nodes = g_strdup_printf(
                KRAFT "/feature data={\"features\":{\"metadata.version\":{\"max_version_level\":%d}}}\n", levels[i]);
        g_autofree char *text = report(nodes, survey, false);
        assert_int_equal(strstr(text, "leave it to the broker") != NULL, levels[i] == 15);
        assert_int_equal(strstr(text, "before Kafka 3.7 then deletes it") != NULL, levels[i] < 15);
    }
}

/* Only a restart empties a cache, and that of the controller's broker causes an election. The new controller
 * would act on a marker that is older than its topic. */
static void test_what_blocks_an_election_blocks_a_restart(void **state)
{
    for (int blocks = 0; blocks < 2; blocks++) {
        g_autofree char *nodes =
                g_strdup_printf("/admin\n/admin/delete_topics\n/admin/delete_topics/u mzxid=%d\n"
                                "/brokers/topics/u czxid=5 data={\"version\":1,\"partitions\":{\"0\":[1]}}\n",
                        blocks ? 4 : 6);
        g_autoptr(Survey) survey = survey_of(nodes, ID);
        g_autofree char *text = report(nodes, survey, false);
        const char *restart = strstr(text, "# start broker 2"), *block = strstr(text, "this needs a person: the next");
        if (!restart || strstr(text, "rm -f controller") || (block && block < restart) != blocks)
            fail_msg("%s", text);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_which_logs_are_left_over),
            cmocka_unit_test(test_a_cached_topic_must_be_absent_from_both_readings),
            cmocka_unit_test(test_an_unknown_tree_has_no_leftovers),
            cmocka_unit_test(test_the_removal_is_a_quoted_comment),
            cmocka_unit_test(test_a_migrating_tree_may_be_old),
            cmocka_unit_test(test_admin_requests_must_show_that_the_topic_is_gone),
            cmocka_unit_test(test_unproven_topics_are_grouped_by_reason),
            cmocka_unit_test(test_only_kafka_3_7_is_sure_to_keep_a_leftover),
            cmocka_unit_test(test_what_blocks_an_election_blocks_a_restart),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
