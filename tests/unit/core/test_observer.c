/* What is answered where no controller is active: the same as a controller would say, read from the tree alone. */
#include <string.h>
#include "tests/unit/core/world.h"

#define TOPICS "/.state/topics"

static gint compare_words(gconstpointer a, gconstpointer b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Everything at and below a path of `.state`, a line a file. */
static void append_views(struct world *w, struct controller *c, const char *path, GString *out)
{
    static const char *const directories[] = {"topics", "replicas"};
    g_autofree char *answer = ask_controller(w, c, path), *name = g_path_get_basename(path);
    bool directory = g_ascii_isdigit(*name) && !strstr(path, "replicas/");
    for (size_t i = 0; i < G_N_ELEMENTS(directories); i++) {
        directory = directory || strcmp(name, directories[i]) == 0;
    }
    directory = directory || g_str_has_prefix(answer, "status deletion");
    if (!directory) {
        g_string_append_printf(out, "%s %s\n", path, answer);
        return;
    }
    g_auto(GStrv) names = g_strsplit(answer, " ", -1);
    qsort(names, g_strv_length(names), sizeof(*names), compare_words);
    for (int i = 0; names[i]; i++) {
        g_autofree char *child = g_strconcat(path, "/", names[i], NULL);
        append_views(w, c, child, out);
    }
}

static char *views(struct world *w, struct controller *c)
{
    GString *out = g_string_new(NULL);
    append_views(w, c, TOPICS, out);
    return g_string_free(out, FALSE);
}

/* One that has followed every change knows what one knows that reads all now. */
static void expect_followed(struct world *w)
{
    struct observer *fresh = world_observer(w);
    g_autofree char *now = views(w, observer_look(fresh, VIEW_TOPICS)),
                    *followed = views(w, observer_look(w->observer, VIEW_TOPICS));
    assert_string_equal(followed, now);
    observer_free(fresh);
}

/* And it is what the controller knows, where nothing is under way. */
static void expect_same(struct world *w)
{
    expect_followed(w);
    g_autofree char *known = views(w, world_active(w)), *observed = views(w, observer_look(w->observer, VIEW_TOPICS));
    assert_string_equal(observed, known);
}

static void says_what_the_controller_says(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    expect_same(w);
    world_topic(w, "a", "{\"0\":[1,2],\"1\":[3]}");
    world_topic(w, "b", "{\"0\":[2,3]}");
    expect_same(w);
    world_kill(w, 3);
    expect_same(w);
    g_autofree char *offline = ask_controller(w, observer_look(w->observer, VIEW_TOPICS), "/.state/topics/a/1/state");
    assert_string_equal(offline, "OfflinePartition\n");
    world_set(w, "/brokers/topics/a", "{\"version\":1,\"partitions\":{\"0\":[1,2],\"1\":[3],\"2\":[2,1]}}");
    expect_same(w);
    world_reassign(w, "b 0 1,3");
    expect_followed(w);
    world_start(w, 3);
    expect_same(w);
    world_mark(w, "a");
    expect_gone(w, "a");
    expect_same(w);
}

static void expect_observed(struct world *w, const char *path, const char *want)
{
    g_autofree char *got = ask_controller(w, observer_look(w->observer, VIEW_TOPICS), path);
    assert_string_equal(got, want);
}

static void a_deletion_that_waits(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,3]}");
    world_kill(w, 3);
    world_mark(w, "a");
    const char *why = "ineligible: broker 3 is not running (replica a-0)\n";
    expect_asked(w, "/.state/topics/a/deletion", why);
    expect_observed(w, "/.state/topics/a/deletion", why);
    expect_observed(w, "/.state/topics/a/0/replicas/3", "ReplicaDeletionIneligible\n");
    world_kill(w, 1);
    world_kill(w, 2);
    expect_asked(w, "/.state/controller/broker", "-1\n");
    expect_asked(w, "/.state/controller/epoch", "0\n");
    expect_asked(w, "/.state/topics/a/deletion",
            "ineligible: broker 1 is not running (replica a-0); broker 3 is not running (replica a-0)\n");
    expect_asked(w, "/.state/topics/a/0/state", "OfflinePartition\n");
    /* the mark is taken away, and the topic without its mark */
    world_delete(w, "/admin/delete_topics/a");
    expect_asked(w, "/.state/topics/a/deletion", "none\n");
    world_create(w, "/admin/delete_topics/b", NULL);
    expect_asked(w, "/.state/topics/b/deletion", "queued\n");
}

static void a_deletion_behind_a_reassignment(void **state)
{
    g_autoptr(world) w = world_with("a", "{\"0\":[1,2]}");
    world_reassign(w, "a 0 9,2");
    world_mark(w, "a");
    g_autofree char *known = world_ask(w, "/.state/topics/a/deletion");
    assert_non_null(strstr(known, "a-0 is being reassigned"));
    expect_observed(w, "/.state/topics/a/deletion", known);
}

static void expect_lists(struct world *w, const char *want)
{
    static const char *const lists[] = {
            "unavailable", "under_replicated", "under_min_isr", "at_min_isr", "reassigning"};
    struct controller *who[] = {world_active(w), observer_look(w->observer, VIEW_TOPICS)};
    for (size_t i = 0; i < G_N_ELEMENTS(who); i++) {
        g_autoptr(GString) got = g_string_new(NULL);
        for (size_t k = 0; who[i] && k < G_N_ELEMENTS(lists); k++) {
            g_autofree char *path = g_strconcat("/.state/partitions/", lists[k], NULL);
            g_autofree char *text = ask_controller(w, who[i], path);
            g_strdelimit(g_strchomp(text), "\n", ' ');
            g_string_append_printf(got, "%s%s", k ? "; " : "", text);
        }
        assert_string_equal(who[i] ? got->str : want, want);
    }
}

static void lists_of_partitions(void **state)
{
    g_autoptr(world) w = world_of_three(NULL);
    expect_asked(w, "/.state/partitions", "unavailable under_replicated under_min_isr at_min_isr reassigning");
    world_topic(w, "a", "{\"0\":[1,2,3],\"1\":[3],\"10\":[1],\"2\":[1,2]}");
    world_topic(w, "b", "{\"0\":[1,3]}");
    expect_lists(w, "; ; ; a-1 a-10; "); /* min.insync.replicas is 1 */
    world_create(w, "/config/topics/b", "{\"version\":1,\"config\":{\"min.insync.replicas\":\"2\"}}");
    expect_lists(w, "; ; ; a-1 a-10 b-0; ");
    world_kill(w, 3);
    expect_lists(w, "a-1; a-0 b-0; a-1 b-0; a-1 a-10; ");
    /* in force without a value of the topic's own: the cluster's default, then the broker's */
    world_create(w, "/config/brokers/<default>", "{\"version\":1,\"config\":{\"min.insync.replicas\":\"3\"}}");
    expect_lists(w, "a-1; a-0 b-0; a-0 a-1 a-2 a-10 b-0; ; ");
    world_create(w, "/config/brokers/1", "{\"version\":1,\"config\":{\"min.insync.replicas\":\"2\"}}");
    expect_lists(w, "a-1; a-0 b-0; a-1 a-10 b-0; a-0 a-2; ");
    /* replicas that are being added do not lack yet */
    world_reassign(w, "a 2 1,2,9");
    expect_lists(w, "a-1; a-0 b-0; a-1 a-10 b-0; a-0 a-2; a-2");
    /* a topic that goes has no trouble any more */
    world_mark(w, "a");
    expect_lists(w, "; b-0; b-0; ; a-2");
}

/* What cannot be read is somebody else's to mend: no line a question, and nothing is written. */
static void a_damaged_tree(void **state)
{
    g_autoptr(world) w = world_new(3, NULL);
    world_create(w, "/brokers/topics/a", "{\"partitions\":{\"0\":[1,1],\"1\":[2]}}");
    world_create(w, "/brokers/topics/b", "no JSON");
    world_create(w, "/brokers/ids/x", "no broker");
    g_autofree char *before = world_tree(w);
    expect_asked(w, "/.state/topics/a", "status deletion access 1/");
    expect_asked(w, "/.state/topics/a/1/state", "NewPartition\n");
    expect_asked(w, "/.state/topics/b", "status deletion access");
    g_autofree char *after = world_tree(w);
    assert_string_equal(after, before);
    assert_int_equal(w->error_log->len, 0);
}

static void an_empty_isr_is_offline_unless_the_state_was_copied(void **state)
{
    static const char *const marks[] = {"/kraft", "/cluster/origin", NULL};
    for (size_t i = 0; i < G_N_ELEMENTS(marks); i++) {
        g_autoptr(world) w = world_new(3, NULL);
        if (marks[i])
            world_create(w, marks[i], NULL);
        world_create(w, "/brokers/topics/a", "{\"partitions\":{\"0\":[1]}}");
        world_create(w, "/brokers/topics/a/partitions", NULL);
        world_create(w, "/brokers/topics/a/partitions/0", NULL);
        world_create(w, "/brokers/topics/a/partitions/0/state",
                "{\"controller_epoch\":0,\"leader\":-1,\"leader_epoch\":1,\"isr\":[]}");
        expect_asked(w, "/.state/topics/a/0/state", marks[i] ? "OfflinePartition\n" : "NewPartition\n");
        g_autofree char *metrics = world_ask(w, "/.state/metrics");
        assert_non_null(strstr(metrics, marks[i] ? "offlinepartitionscount 1\n" : "offlinepartitionscount 0\n"));
        expect_asked(w, "/.state/partitions/unavailable", "a-0\n");
    }
}

static void unreadable_nodes_do_not_look_healthy(void **state)
{
    static const struct {
        const char *node, *list, *gauge;
    } cases[] = {
            {"/config/topics/a", "under_min_isr", NULL},
            {"/config/brokers/<default>", "at_min_isr", NULL},
            {"/admin/reassign_partitions", "reassigning", "reassigningpartitionscount"},
            {"/brokers/topics/b", "unavailable", "offlinepartitionscount"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(world) w = world_new(3, NULL);
        g_autofree char *list = g_strconcat("/.state/partitions/", cases[i].list, NULL);
        world_create(w, "/cluster/origin", "admin-api");
        world_create(w, "/brokers/topics/a", "{\"partitions\":{\"0\":[1]}}");
        world_create(w, "/config/topics/a", "{\"config\":{}}");
        for (int denied = 0; denied < 2; denied++) {
            if (denied)
                tree_put(&w->tree, cases[i].node, bytes_ref(&bytes_denied));
            g_autofree char *answer = world_ask(w, list), *metrics = world_ask(w, "/.state/metrics");
            assert_int_equal(strcmp(answer, "") != 0 && strcmp(answer, "a-0\n") != 0, denied);
            if (cases[i].gauge)
                assert_int_equal(!strstr(metrics, cases[i].gauge), denied);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(says_what_the_controller_says),
            cmocka_unit_test(a_deletion_that_waits),
            cmocka_unit_test(a_deletion_behind_a_reassignment),
            cmocka_unit_test(lists_of_partitions),
            cmocka_unit_test(a_damaged_tree),
            cmocka_unit_test(an_empty_isr_is_offline_unless_the_state_was_copied),
            cmocka_unit_test(unreadable_nodes_do_not_look_healthy),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
