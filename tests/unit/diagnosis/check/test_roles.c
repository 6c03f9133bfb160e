/* The rules that compare the tree with what running brokers do, and the repairs that they print. */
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
#define BROKER(id)                                                                                                     \
    "/brokers/ids/" #id " ephemeralOwner=1 data={\"version\":4,\"host\":\"h\",\"port\":1,\"jmx_port\":-1,"             \
    "\"endpoints\":[\"PLAINTEXT://h:1\"],\"listener_security_protocol_map\":{\"PLAINTEXT\":\"PLAINTEXT\"}}\n"
#define ROOTS "/\n/admin\n/admin/delete_topics\n/brokers\n/brokers/ids\n" BROKER(1) BROKER(2) "/brokers/topics\n"
#define TOPIC(replicas)                                                                                                \
    "/brokers/topics/t czxid=5 mzxid=5 data={\"version\":3,\"topic_id\":\"" ID "\",\"partitions\":{\"0\":" replicas    \
    "}}\n/brokers/topics/t/partitions\n/brokers/topics/t/partitions/0\n"
#define STATE_AT(zxid, leader, epoch, isr)                                                                             \
    "/brokers/topics/t/partitions/0/state mzxid=" #zxid " data={\"controller_epoch\":0,\"leader\":" #leader            \
    ",\"version\":1,\"leader_epoch\":" #epoch ",\"isr\":" isr "}\n"
#define STATE(leader, epoch, isr) STATE_AT(6, leader, epoch, isr)
#define ADDING_4 TOPIC("[1,3,4]},\"adding_replicas\":{\"0\":[4]")
#define HEALTHY TOPIC("[1,2]") STATE(1, 4, "[1,2]")

enum role { ABSENT, UNKNOWN_ROLE, FOLLOWS, LEADS };

struct told {
    enum role role;
    int32_t epoch;
};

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

/* Brokers 1 and 2 are real ones, and have told this about t-0. */
static struct survey *survey_of(const struct told told[2], bool is_cached)
{
    struct survey *s = survey_new();
    s->has_roles = true;
    for (int32_t id = 1; id <= 2; id++) {
        const struct told *t = &told[id - 1];
        struct surveyed_broker *broker = survey_add_broker(s, id);
        broker->has_roles = true;
        if (is_cached)
            g_ptr_array_add(broker->cached_topics, g_strdup("t"));
        if (t->role == ABSENT)
            continue;
        struct surveyed_replica *r = survey_add_replica(s, id, "t", 0);
        r->is_unknown = t->role == UNKNOWN_ROLE;
        r->leads = t->role == LEADS;
        r->leader_epoch = t->epoch;
        r->topic_czxid = 5;
        g_strlcpy(r->topic_id, ID, sizeof r->topic_id);
    }
    return s;
}

/* Returns the finding of this rule with its repair and the steps, or "". */
static char *finding(const char *nodes, const struct survey *survey, const char *rule)
{
    struct mirror *tree = load(nodes);
    struct check_report *r = check_run(&(struct check_source){.tree = tree, .survey = survey});
    GString *text = g_string_new(NULL);
    for (guint i = 0; i < r->findings->len; i++) {
        const struct finding *f = r->findings->pdata[i];
        if (strcmp(f->rule, rule) == 0)
            g_string_append_printf(text, "%s\n%s", f->words, f->cure);
    }
    for (guint i = 0; text->len > 0 && i < r->sequence->len; i++)
        g_string_append_printf(text, "> %s\n", (char *)r->sequence->pdata[i]);
    check_report_free(r);
    mirror_free(tree);
    return g_string_free(text, FALSE);
}

/* `expected` is a part of the finding, or NULL if there must be none. */
static void expect(const char *name, const char *nodes, const struct survey *s, const char *rule, const char *expected)
{
    g_autofree char *text = finding(nodes, s, rule);
    if (expected ? !strstr(text, expected) : *text != '\0')
        fail_msg("%s: expected '%s' of %s, got '%s'", name, expected ? expected : "nothing", rule, text);
}

static void test_which_states_are_ignored(void **state)
{
    static const struct {
        const char *name, *tree;
        struct told told[2];
        const char *expected;
    } cases[] = {
            {"healthy", HEALTHY, {{LEADS, 4}, {FOLLOWS, 4}}, NULL},
            {"a follower that shuts down", HEALTHY, {{LEADS, 4}, {FOLLOWS, 3}}, NULL},
            {"a leader that tells nothing", HEALTHY, {{UNKNOWN_ROLE, -1}, {FOLLOWS, 4}}, NULL},
            {"a leader that is down", TOPIC("[3,2]") STATE(3, 4, "[3]"), {{ABSENT, 0}, {FOLLOWS, -1}}, NULL},
            {"a new partition", TOPIC("[1,2]"), {{ABSENT, 0}, {ABSENT, 0}}, NULL},
            {"a forced leader", HEALTHY, {{FOLLOWS, 3}, {LEADS, 3}}, "\"leader\":2,\"version\":1,\"leader_epoch\":5,"},
            {"an epoch that was set back", HEALTHY, {{LEADS, 9}, {FOLLOWS, 9}}, "\"leader_epoch\":10,\"isr\":[1]}"},
            {"a second leader", HEALTHY, {{LEADS, 4}, {LEADS, 3}}, "broker 2 still leads"},
            {"a leader behind its follower", HEALTHY, {{LEADS, 4}, {FOLLOWS, 5}}, "LEADER= EPOCH=\n"},
            {"a removed state", TOPIC("[1,2]"), {{FOLLOWS, 2}, {LEADS, 2}},
                    "\nmkdir -p brokers/topics/t/partitions/0\n"},
            {"nobody leads", HEALTHY, {{FOLLOWS, 3}, {FOLLOWS, 3}},
                    "> { echo 'this needs a person: repair state-ignored"},
            {"a stranger leads", TOPIC("[1]") STATE(1, 4, "[1]"), {{ABSENT, 0}, {LEADS, 4}},
                    "\"partitions\":{\"0\":[1,2]}"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(Survey) survey = survey_of(cases[i].told, true);
        expect(cases[i].name, cases[i].tree, survey, "state-ignored", cases[i].expected);
    }
}

static void test_a_state_that_changes_is_not_judged(void **state)
{
    g_autoptr(Survey) survey = survey_of((struct told[]){{FOLLOWS, 5}, {LEADS, 5}}, true);
    survey->later = load(HEALTHY);
    expect("unchanged", HEALTHY, survey, "state-ignored", "does not lead");
    survey->roles_zxid = 5;
    expect("written after the roles were read", HEALTHY, survey, "state-ignored", NULL);
    survey->roles_zxid = INT64_MAX;
    mirror_free(survey->later);
    survey->later = load(TOPIC("[1,2]") STATE_AT(7, 2, 5, "[2]"));
    expect("changed in the second reading", HEALTHY, survey, "state-ignored", NULL);
}

static void test_a_directory_of_another_topic(void **state)
{
    static const char rule[] = "log-dir-other-topic";
    g_autoptr(Survey) refusing = survey_of((struct told[]){{LEADS, 4}, {FOLLOWS, -1}}, true);
    g_autoptr(Survey) stale = survey_of((struct told[]){{LEADS, 4}, {FOLLOWS, 4}}, true);
    for (struct surveyed_replica *r = survey_replicas(stale, "t", 0); r; r = r->next)
        g_strlcpy(r->topic_id, OTHER_ID, sizeof r->topic_id);
    expect("a leader that the controller has not sent", HEALTHY, refusing, rule, NULL);
    survey_find_replica(refusing, 2, "t", 0)->cached_leader = 1;
    expect("every state refused", HEALTHY, refusing, rule, "broker 2 refuses partition 0");
    expect("no leader to follow", TOPIC("[3,2]") STATE(-1, 4, "[3]"), refusing, rule, NULL);
    expect("another id", TOPIC("[1,2]"), stale, rule, "broker 1 refuses partition 0");
    /* The earlier topic's leader must not become that of the new one. */
    expect("its leader", TOPIC("[1,2]"), stale, "state-ignored", NULL);
}

static void test_a_deletion_without_its_marker(void **state)
{
    static const char rule[] = "delete-unmarked", emptied[] = TOPIC("[1,3]") STATE(-1, 4, "[1]");
    static const struct told none[2] = {{ABSENT, 0}, {ABSENT, 0}};
    g_autoptr(Survey) survey = survey_of(none, false), cached = survey_of(none, true);
    expect("not asked by name", emptied, survey, rule, NULL);
    survey_name_topic(survey, "t")->is_unknown = survey_name_topic(cached, "t")->is_unknown = true;
    expect("unknown", emptied, survey, rule, "\"leader\":-1,\"version\":1,\"leader_epoch\":5,\"isr\":[3]}' > brokers/");
    expect("cached", emptied, cached, rule, NULL);
    expect("no replica was emptied", TOPIC("[3]") STATE(-1, 4, "[3]"), survey, rule,
            "outside its log dirs: LOG_DIR/t-0\n> rm -f controller\n> # start broker 3\n");
    expect("a replica that may have been emptied before it stopped", TOPIC("[3,4]") STATE(-1, 4, "[3]"), survey, rule,
            "\"leader_epoch\":5,\"isr\":['\"${LEADER_t_0:?}\"']}' > brokers/");
    expect("a person names one first", TOPIC("[4,3]") STATE(-1, 4, "[3]"), survey, rule,
            "start\n> case ${LEADER_t_0-} in 4|3) ;; *) false ;; esac || { echo 'this needs a person: ");
    expect("the write is read back", emptied, survey, rule,
            "/state\n> [ \"$(cat brokers/topics/t/partitions/0/state)\" = '{");
    expect("a replica that a move was still adding", ADDING_4 STATE(-1, 4, "[1]"), survey, rule, "\"isr\":[3]}' > ");
    expect("a new replica that was in sync", ADDING_4 STATE(-1, 4, "[4]"), survey, rule, " in 3|4) ");
    expect("a node that stops elections", TOPIC("[1,3]") STATE(-1, 4, "[1]") "/brokers/ids/x data=1\n", survey, rule,
            "start\n> { echo 'this needs a person: repair brokers-ids-not-number");
    expect("no advice to start the broker", TOPIC("[3]") STATE(-1, 4, "[3]"), survey, "topic-all-replicas-retired",
            NULL);
    survey_name_topic(survey, "t")->doubt = "this user lacks the Describe permission";
    expect("hidden", emptied, survey, rule, NULL);
    survey->is_hosted = true; /* The replica that still leads has more messages than the stopped one. */
    g_hash_table_insert(survey->held, g_strdup("t"), GINT_TO_POINTER(HELD_QUEUED));
    expect("not begun", TOPIC("[1,3]") STATE(1, 4, "[1]"), survey, rule, "start\n> rm -f controller\n");
}

static void test_a_marker_that_is_older_than_its_topic(void **state)
{
    static const char rule[] = "delete-marker-old";
    expect("older", HEALTHY "/admin/delete_topics/t mzxid=4\n", NULL, rule, "the next controller deletes");
    expect("newer", HEALTHY "/admin/delete_topics/t mzxid=7\n", NULL, rule, NULL);
    expect("copied", TOPIC("[1,3]") STATE(-1, 4, "[1]") "/admin/delete_topics/t mzxid=4\n", NULL, rule, NULL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_which_states_are_ignored),
            cmocka_unit_test(test_a_state_that_changes_is_not_judged),
            cmocka_unit_test(test_a_directory_of_another_topic),
            cmocka_unit_test(test_a_deletion_without_its_marker),
            cmocka_unit_test(test_a_marker_that_is_older_than_its_topic),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
