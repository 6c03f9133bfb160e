/* The rules over a cluster's metadata: each has a tree that trips it, and one that nearly does (check_rules.txt). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <errno.h>
#include <string.h>
#include <time.h>
#include "controller/diagnosis/check/report.h"
#include "controller/kafka/znodes.h"
#include "fs/tree/path.h"
#include "tests/fixture/saved_text.h"
#include "tests/unit/diagnosis/check/check_tree.h"

/* As Kafka's namespace has it, where the rules look at it. */
static bool always_directory(void *arg, const char *path)
{
    return path_matches(path, "/brokers/topics/*") || path_matches(path, "/config/users/*");
}

static int load_text(const char *text, struct mirror *tree, char **ret_why)
{
    struct data_tree *t = data_tree_new();
    g_autofree char *copy = g_strdup(text);
    int rc = saved_text_read(copy, strlen(copy), t, ret_why);
    data_tree_walk(t, "/", mirror_load, tree);
    data_tree_free(t);
    return rc;
}

static struct check_report *check_text(const char *text, const GPtrArray *brokers)
{
    struct mirror *tree = mirror_new(always_directory, NULL);
    char *why = NULL;
    if (load_text(text, tree, &why) < 0)
        fail_msg("%s", why);
    struct check_report *report = check_run(&(struct check_source){.tree = tree, .brokers = brokers});
    mirror_free(tree);
    return report;
}

static const struct finding *find(const struct check_report *r, const char *rule)
{
    for (guint i = 0; i < r->findings->len; i++) {
        const struct finding *f = r->findings->pdata[i];
        if (strcmp(f->rule, rule) == 0)
            return f;
    }
    return NULL;
}

/* Says all that is wrong, before the test ends. */
static int faults;

static void expect(const struct check_report *r, const char *rule, bool wanted, const char *what)
{
    g_autofree char *text = report_text(r, false);
    if (!find(r, rule) != wanted)
        return;
    print_error("%s %s:\n%s\n", rule, what, text);
    faults++;
}

/* ---- the table ---- */

static void test_sound_tree(void **state)
{
    g_autofree char *text = check_tree(NULL, false);
    struct check_report *r = check_text(text, NULL);
    g_autofree char *said = report_text(r, false);
    if (r->findings->len > 0)
        fail_msg("%s", said);
    assert_non_null(
            strstr(said, "\nnothing found in 1 broker, 2 topics, 3 partitions, 1 configuration or quota, 0 ACLs"));
    check_report_free(r);
}

static void test_each_rule(void **state)
{
    g_autoptr(GPtrArray) rules = check_tree_rules();
    for (guint i = 0; i < rules->len; i++) {
        const char *rule = rules->pdata[i];
        g_autofree char *trips = check_tree(rule, false), *nearly = check_tree(rule, true);
        struct check_report *r = check_text(trips, NULL);
        expect(r, rule, true, "is not found");
        /* every place in the words and the cure has been filled */
        const struct finding *f = find(r, rule);
        assert_false(f && g_regex_match_simple("[^$]\\{[a-z_]+\\}", f->words, 0, 0));
        assert_false(f && g_regex_match_simple("[^$]\\{[a-z_]+\\}", f->cure, 0, 0));
        assert_true(!f || f->level == CHECK_NOTE || *f->cure);
        check_report_free(r);

        r = check_text(nearly, NULL);
        expect(r, rule, false, "is found where it only nearly is");
        check_report_free(r);
    }
}

/* No rule without a tree: each finding of any tree is of one that the table knows. */
static void test_rules_are_known(void **state)
{
    g_autoptr(GPtrArray) rules = check_tree_rules();
    for (guint i = 0; i < rules->len; i++) {
        g_autofree char *text = check_tree(rules->pdata[i], false);
        struct check_report *r = check_text(text, NULL);
        for (guint k = 0; k < r->findings->len; k++) {
            const struct finding *f = r->findings->pdata[k];
            assert_true(g_ptr_array_find_with_equal_func(rules, f->rule, g_str_equal, NULL));
        }
        check_report_free(r);
    }
}

/* ---- what the log dirs and settings of brokers add ---- */

static void free_broker(gpointer item)
{
    struct check_broker *b = item;
    broker_config_free(b->config);
    g_ptr_array_unref(b->log_dirs);
    g_free(b);
}

static GPtrArray *one_broker(const char *properties, struct check_log_dir *dir)
{
    GPtrArray *brokers = g_ptr_array_new_with_free_func(free_broker);
    struct check_broker *b = g_new0(struct check_broker, 1);
    g_autofree char *text = g_strconcat("log.dirs=/d\n", properties, NULL);
    assert_int_equal(broker_config_parse("server.properties", text, strlen(text), &b->config, NULL), 0);
    b->log_dirs = g_ptr_array_new();
    if (dir)
        g_ptr_array_add(b->log_dirs, dir);
    g_ptr_array_add(brokers, b);
    return brokers;
}

static void test_settings(void **state)
{
    static const struct {
        const char *properties, *rule;
    } cases[] = {
            {"broker.id=-1\n", "broker-id-generated"},
            {"broker.id=1\ninter.broker.protocol.version=3.3\n", "broker-protocol-3.3"},
            {"broker.id=1\ninter.broker.protocol.version=3.8\n", "broker-old-protocol"},
            {"broker.id=1\ninter.broker.protocol.version=3.9\n", NULL},
    };
    g_autofree char *text = check_tree(NULL, false);
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autoptr(GPtrArray) brokers = one_broker(cases[i].properties, NULL);
        struct check_report *r = check_text(text, brokers);
        assert_int_equal(r->findings->len, cases[i].rule ? 1 : 0);
        if (cases[i].rule)
            expect(r, cases[i].rule, true, "is not found");
        check_report_free(r);
    }
}

static void test_migration_settings_differ(void **state)
{
    g_autofree char *text = check_tree(NULL, false);
    g_autoptr(GPtrArray) brokers = one_broker("broker.id=1\n", NULL);
    g_autoptr(GPtrArray) others = one_broker("broker.id=2\nzookeeper.metadata.migration.enable=true\n", NULL);
    struct check_report *r = check_text(text, brokers);
    expect(r, "broker-without-migration", false, "though no broker is ready");
    check_report_free(r);
    g_ptr_array_extend_and_steal(brokers, g_steal_pointer(&others));
    r = check_text(text, brokers);
    expect(r, "broker-without-migration", true, "is not found");
    check_report_free(r);
}

/* What is lost in the tree and known by all log dirs becomes a cure without a gap. */
static void test_log_dirs(void **state)
{
    static char id[] = "b1Xy7gWSTxKJ1mR0yv0q9Q", cluster[] = "another", path[] = "/d";
    g_autoptr(GHashTable) topics = g_hash_table_new(g_str_hash, g_str_equal);
    g_hash_table_insert(topics, (char *)"good", id);
    struct check_log_dir dir = {.path = path, .cluster_id = cluster, .topic_ids = topics};
    g_autofree char *sound = check_tree(NULL, false), *lost = check_tree("topic-id-missing", false);
    g_autoptr(GPtrArray) brokers = one_broker("broker.id=1\n", &dir);
    g_autoptr(GPtrArray) others = one_broker("broker.id=2\n", &dir);

    struct check_report *r = check_text(sound, brokers);
    expect(r, "cluster-id-other", true, "is not found");
    expect(r, "topic-id-changed", false, "though the log dir belongs to another cluster");
    check_report_free(r);

    dir.cluster_id = NULL;
    r = check_text(sound, brokers);
    expect(r, "topic-id-changed", true, "is not found");
    assert_non_null(strstr(find(r, "topic-id-changed")->cure, id));
    check_report_free(r);

    r = check_text(lost, brokers);
    assert_non_null(strstr(find(r, "topic-id-missing")->cure, id));
    check_report_free(r);
    r = check_text(lost, others); /* it has no replica, so its log dir is an old one */
    assert_null(strstr(find(r, "topic-id-missing")->cure, id));
    check_report_free(r);
}

/* A log dir that cannot be read is one to look at only if the broker has run, as the others show. */
static void test_log_dir_offline(void **state)
{
    static char path[] = "/d", bad_path[] = "/bad disk", fault[] = "Input/output error", cluster[] = "c1";
    g_autoptr(GHashTable) none = g_hash_table_new(g_str_hash, g_str_equal);
    struct check_log_dir dir = {.path = path, .topic_ids = none},
                         bad = {.path = bad_path, .fault = fault, .topic_ids = none};
    g_autofree char *text = check_tree(NULL, false);
    g_autoptr(GPtrArray) brokers = one_broker("broker.id=1\n", &dir);
    g_ptr_array_add(((struct check_broker *)brokers->pdata[0])->log_dirs, &bad);

    struct check_report *r = check_text(text, brokers);
    expect(r, "broker-log-dir-offline", false, "though the broker has never run");
    check_report_free(r);
    dir.cluster_id = cluster;
    r = check_text(text, brokers);
    assert_non_null(find(r, "broker-log-dir-offline"));
    assert_non_null(strstr(find(r, "broker-log-dir-offline")->words, bad_path));
    check_report_free(r);
}

/* What is certain in one tree may lose messages in another: there the cure only asks. */
static void test_cures_that_would_lose_something(void **state)
{
#define GOOD "\"partitions\":{\"0\":[1],\"1\":[1]},\"topic_id\":\"Rk3Jd7gWSxKJ1mR0yv0q9A\",\"adding_replicas\":{}"
    static const struct {
        const char *rule, *from, *to;
    } cases[] = {
            /* the only replica, but another broker has the log */
            {"state-leader-stranger", "\"leader\":1,\"version\":1,\"leader_epoch\":0,\"isr\":[1]",
                    "\"leader\":9,\"version\":1,\"leader_epoch\":0,\"isr\":[9]"},
            {"state-isr-empty", "\"leader\":1,\"version\":1,\"leader_epoch\":0,\"isr\":[1]",
                    "\"leader\":9,\"version\":1,\"leader_epoch\":0,\"isr\":[]"},
            /* once the node can be read, a controller would invent an id */
            {"topic-replicas-strings", GOOD, "\"partitions\":{\"0\":[\"1\"],\"1\":[1]},\"adding_replicas\":{}"},
            /* a request that is half good */
            {"reassign-null", "/admin/delete_topics czxid=1 cversion=0\n",
                    "/admin/delete_topics czxid=1 cversion=0\n/admin/reassign_partitions data={\"partitions\":[null,"
                    "{\"topic\":\"good\",\"partition\":0,\"replicas\":[1]}]}\n"},
            /* some program holds it */
            {"brokers-ids-not-number", "/brokers/seqid", "/brokers/ids/x ephemeralOwner=5 data=x\n/brokers/seqid"},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *sound = check_tree(NULL, false);
        g_autoptr(GString) text = g_string_new(sound);
        assert_true(g_string_replace(text, cases[i].from, cases[i].to, 1) == 1);
        struct check_report *r = check_text(text->str, NULL);
        const struct finding *f = find(r, cases[i].rule);
        assert_non_null(f);
        g_auto(GStrv) lines = g_strsplit(f->cure, "\n", -1);
        for (char **line = lines; *line; line++)
            if (**line && **line != '#' && !strstr(*line, "LEADER") && !strstr(*line, "TOPIC_ID"))
                fail_msg("%s: %s", cases[i].rule, f->cure);
        check_report_free(r);
    }
}

/* The move is called off only where the log is on those who were there before. */
static void test_moves(void **state)
{
    static const char from[] =
            "\"partitions\":{\"0\":[1],\"1\":[1]},\"topic_id\":\"Rk3Jd7gWSxKJ1mR0yv0q9A\",\"adding_replicas\":{}";
    static const char to[] = "\"partitions\":{\"0\":[1,7],\"1\":[1]},\"topic_id\":\"Rk3Jd7gWSxKJ1mR0yv0q9A\",\"adding_"
                             "replicas\":{\"0\":[7]}";
    g_autofree char *sound = check_tree(NULL, false);
    g_autoptr(GString) text = g_string_new(sound);
    assert_int_equal(g_string_replace(text, from, to, 1), 1);
    struct check_report *r = check_text(text->str, NULL);
    assert_non_null(
            strstr(find(r, "topic-reassigning-to-dead")->cure, "\"replicas\":[1]}]}' > admin/reassign_partitions"));
    check_report_free(r);

    assert_int_equal(g_string_replace(text, "\"isr\":[1]", "\"isr\":[7]", 1), 1);
    r = check_text(text->str, NULL);
    expect(r, "topic-reassigning-to-dead", false, "though nobody who has the log is there");
    expect(r, "topic-all-replicas-retired", true, "is not found");
    check_report_free(r);
}

/* ---- absent brokers ---- */

/* Waiting comes first. No command precedes a condition, and none runs as printed. */
static void expect_patience(const struct finding *f)
{
    g_auto(GStrv) lines = g_strsplit(f->cure, "\n", -1);
    bool good = g_str_has_prefix(f->cure, "# wait for "), conditional = false;
    for (char **line = lines; good && **line; line++) {
        conditional = conditional || g_str_has_prefix(*line, "# only if ");
        if (g_regex_match_simple("> |\\b(rm|rmdir|mkdir) |--cancel|empty log|replication factor", *line, 0, 0))
            good = conditional && (**line == '#' || strstr(*line, "BROKER") || g_str_equal(f->rule, "state-missing"));
    }
    if (!good)
        fail_msg("%s:\n%s", f->rule, f->cure);
}

static struct check_report *check_with_brokers(const char *tree, const char *ids)
{
    g_autoptr(GString) text = g_string_new(tree);
    for (; *ids; ids++)
        g_string_append_printf(text,
                "/brokers/ids/%c ephemeralOwner=9 "
                "data={\"version\":1,\"host\":\"b\",\"port\":1,\"jmx_port\":-1,\"rack\":\"z\"}\n",
                *ids);
    return check_text(text->str, NULL);
}

/* Compares the findings with and without brokers 7 and 8. Adds the rules that differ to `seen`. */
static void compare_absence(const char *tree, GHashTable *seen)
{
    static const char *const spares[] = {"", "56"};
    for (size_t s = 0; s < G_N_ELEMENTS(spares); s++) {
        g_autofree char *all = g_strconcat(spares[s], "78", NULL);
        struct check_report *up = check_with_brokers(tree, all), *down = check_with_brokers(tree, spares[s]);
        for (guint i = 0; i < down->findings->len; i++) {
            const struct finding *f = down->findings->pdata[i], *before = find(up, f->rule);
            if (before && (!g_str_has_prefix(f->cure, "# wait") || g_str_equal(before->cure, f->cure)))
                continue;
            expect_patience(f);
            g_hash_table_add(seen, (char *)f->rule);
        }
        check_report_free(up);
        check_report_free(down);
    }
}

static void test_findings_of_an_absent_broker_begin_with_waiting(void **state)
{
    static const char *const variants[][2] = {
            {"/brokers/seqid", "/brokers/seqid"},
            {"\"brokerid\":1", "\"brokerid\":7"},
            {"\"0\":[1,7]", "\"0\":[1,7,8]"},
            {"\"0\":[1],", "\"0\":[7],"},
            {"\"0\":[1,2]", "\"0\":[1,7]"},
    };
    static const char *const kinds[] = {
            "", "/kraft\n", "/cluster/origin data=admin-api\n", "/kraft\n/cluster/origin data=admin-api\n"};
    static const char *const expected[] = {"topic-all-replicas-retired", "topic-reassigning-to-dead",
            "topic-replica-retired", "delete-stuck", "reassign-to-dead", "broker-config-retired", "state-missing",
            "state-partitions-missing", "controller-persistent"};
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) rules = check_tree_rules();
    for (guint i = 0; i < rules->len; i++) {
        g_autofree char *tree = check_tree(rules->pdata[i], false);
        /* the added lines would not load */
        if (!strstr(tree, "\n/cluster ") || strstr(tree, "\n/brokers/ids/7 ") || strstr(tree, "\n/kraft "))
            continue;
        for (size_t v = 0; v < G_N_ELEMENTS(variants); v++)
            for (size_t k = 0; k < G_N_ELEMENTS(kinds); k++) {
                g_autoptr(GString) text = g_string_new(tree);
                if (g_string_replace(text, variants[v][0], variants[v][1], 0) > 0)
                    compare_absence(g_string_append(text, kinds[k])->str, seen);
            }
    }
    for (size_t i = 0; i < G_N_ELEMENTS(expected); i++)
        if (!g_hash_table_contains(seen, expected[i]))
            fail_msg("no absent broker has tripped %s", expected[i]);
}

/* ---- reports ---- */

static void test_accepted(void **state)
{
    g_autofree char *text = check_tree("quota-text", false);
    struct check_report *r = check_text(text, NULL);
    g_autoptr(GHashTable) keys = report_keys(r);
    report_accept(r, keys);
    assert_int_equal(report_count(r, 1U << CHECK_ERROR), 1);
    assert_false(g_hash_table_insert(keys, g_strdup("quota-text /config/users/anna"), GINT_TO_POINTER(true)));
    report_accept(r, keys);
    assert_int_equal(report_count(r, 1U << CHECK_ERROR), 0);
    g_autofree char *said = report_text(r, false);
    assert_non_null(strstr(said, "\nnothing found (and 1 accepted) in "));
    check_report_free(r);
}

/* Nothing that stands in a tree can forge a line, drive a terminal, or run when a cure is pasted. */
static void test_hostile_names(void **state)
{
    static const char text[] = "/ data=\n/config\n/config/users\n"
                               "/config/users/$(touch\\x20x)';\\x20rm\\x20-r\\x20* data="
                               "{\"config\":{\"consumer_byte_rate\":\"\\\\u001b[2J\\\\n$(x)`y`'\"}}\n";
    struct check_report *r = check_text(text, NULL);
    const struct finding *f = find(r, "quota-text");
    assert_string_equal(f->words, "consumer_byte_rate \"\\x1b[2J\\x0a$(x)`y`'\" is not a number; brokers fail at their "
                                  "next start, and a migration crashes the KRaft controller");
    assert_non_null(
            strstr(f->cure, "echo consumer_byte_rate=NUMBER >> 'config/users/$(touch x)'\\''; rm -r */.data'\n"));
    check_report_free(r);
}

static void test_many_of_a_rule(void **state)
{
    g_autoptr(GString) text = g_string_new("/ data=\n/config\n/config/clients\n");
    for (int i = 0; i < 100; i++)
        g_string_append_printf(text, "/config/clients/c%d data={\"config\":{\"consumer_byte_rate\":\"x\"}}\n", i);
    struct check_report *r = check_text(text->str, NULL);
    g_autofree char *people = report_text(r, false), *programs = report_json(r);
    assert_non_null(strstr(people, "\n      and 80 more of quota-text: --json shows all\n"));
    assert_non_null(strstr(people, "\n100 errors in "));
    cJSON *doc = json_parse(programs, strlen(programs), NULL);
    assert_int_equal(cJSON_GetArraySize(cJSON_GetObjectItem(doc, "findings")), 100);
    assert_int_equal(cJSON_GetObjectItem(doc, "error")->valueint, 100);
    cJSON_Delete(doc);
    check_report_free(r);
}

/* A megabyte that is made to take long: no rule compares everything with everything. */
static void test_large_values_are_quick(void **state)
{
    enum { SIZE = 1000000 };
    static const char *const begins[] = {
            "{\"partitions\":{\"0\":[", "{\"partitions\":{\"x\":[1]", "{\"config\":{\"x\":\"1\""};
    static const char *const paths[] = {"/brokers/topics/t", "/brokers/topics/t", "/config/topics/t"};
    for (size_t i = 0; i < G_N_ELEMENTS(begins); i++) {
        g_autoptr(GString) text = g_string_new("/ data=\n/brokers\n/brokers/topics\n/config\n/config/topics\n");
        g_string_append_printf(text, "%s data=%s", paths[i], begins[i]);
        for (int n = SIZE; text->len < SIZE; n--)
            g_string_append_printf(text, i == 0 ? "%d," : i == 1 ? ",\"%d\":[]" : ",\"k%d\":5", n);
        g_string_append(text, i == 0 ? "1]}}\n" : "}}\n");
        clock_t start = clock();
        check_report_free(check_text(text->str, NULL));
        assert_true(clock() - start < 5 * CLOCKS_PER_SEC); /* CPU time, which other processes do not add to */
    }
}

/* A tree that is cut says nothing by what it lacks. */
static void test_incomplete_tree(void **state)
{
    struct mirror *tree = mirror_new(NULL, NULL);
    static const char text[] = "/ data=\n/controller_epoch data=1\n/brok";
    g_autofree char *why = NULL;
    assert_int_equal(load_text(text, tree, &why), -EUCLEAN);
    assert_string_equal(why, "line 3: no final newline: the dump is truncated; left out 1 of 3 lines");
    struct check_report *r = check_run(&(struct check_source){.tree = tree, .incomplete = true});
    assert_int_equal(r->findings->len, 0);
    check_report_free(r);
    r = check_run(&(struct check_source){.tree = tree});
    expect(r, "cluster-id-missing", true, "is not found");
    check_report_free(r);
    mirror_free(tree);
}

static void test_no_rule_gives_zookeeper_advice_on_kraft(void **state)
{
    g_autoptr(GPtrArray) rules = check_tree_rules();
    guint findings = 0;
    for (guint i = 0; i < rules->len; i++) {
        g_autofree char *znodes = check_tree(rules->pdata[i], false);
        g_autoptr(GString) text = g_string_new(znodes);
        assert_true(strstr(znodes, "\n/kraft ") || g_string_replace(text, "/brokers/seqid", "/kraft", 0) == 1);
        struct check_report *r = check_text(text->str, NULL);
        g_autofree char *said = report_text(r, false);
        if (g_regex_match_simple("migrat|ZooKeeper|-o raw|delete_topics|\\brm ", said, 0, 0))
            fail_msg("%s", said);
        findings += r->findings->len;
        check_report_free(r);
    }
    assert_true(findings > 20);
}

struct hiding {
    struct mirror *tree;
    const char *path;
    struct bytes *placeholder;
};

static void load_hiding(void *arg, const char *path, struct bytes *data, const struct zstat *stat)
{
    const struct hiding *h = arg;
    if (strcmp(path, h->path) == 0)
        mirror_load(h->tree, path, h->placeholder, stat);
    else if (!path_is_under(path, h->path))
        mirror_load(h->tree, path, data, stat);
}

static void test_unreadable_nodes_give_neither_findings_nor_an_all_clear(void **state)
{
    static const char *const paths[] = {"/brokers/ids/1", "/brokers/topics", "/brokers/topics/good",
            "/brokers/topics/good/partitions", "/brokers/topics/good/partitions/0/state", "/config",
            "/config/topics/good", "/cluster", "/feature", "/controller", "/controller_epoch"};
    struct bytes *placeholders[] = {&bytes_denied, &bytes_unreachable, &bytes_unsupported};
    g_autofree char *text = check_tree(NULL, false), *why = NULL;
    struct data_tree *t = data_tree_new();
    assert_int_equal(saved_text_read(text, strlen(text), t, &why), 0);
    for (size_t i = 0; i < G_N_ELEMENTS(paths); i++)
        for (size_t k = 0; k < G_N_ELEMENTS(placeholders); k++) {
            struct hiding h = {mirror_new(NULL, NULL), paths[i], placeholders[k]};
            data_tree_walk(t, "/", load_hiding, &h);
            struct check_report *r = check_run(&(struct check_source){.tree = h.tree});
            g_autofree char *said = report_text(r, false);
            bool all_clear = strstr(said, "nothing found");
            if (r->findings->len > 0 || !strstr(r->not_checked, h.path) ||
                    all_clear != (h.placeholder == &bytes_unsupported))
                fail_msg("%s: %s", h.path, said);
            check_report_free(r);
            mirror_free(h.tree);
        }
    data_tree_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_sound_tree),
            cmocka_unit_test(test_each_rule),
            cmocka_unit_test(test_rules_are_known),
            cmocka_unit_test(test_settings),
            cmocka_unit_test(test_migration_settings_differ),
            cmocka_unit_test(test_log_dirs),
            cmocka_unit_test(test_log_dir_offline),
            cmocka_unit_test(test_cures_that_would_lose_something),
            cmocka_unit_test(test_moves),
            cmocka_unit_test(test_findings_of_an_absent_broker_begin_with_waiting),
            cmocka_unit_test(test_accepted),
            cmocka_unit_test(test_hostile_names),
            cmocka_unit_test(test_many_of_a_rule),
            cmocka_unit_test(test_large_values_are_quick),
            cmocka_unit_test(test_incomplete_tree),
            cmocka_unit_test(test_no_rule_gives_zookeeper_advice_on_kraft),
            cmocka_unit_test(test_unreadable_nodes_give_neither_findings_nor_an_all_clear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL) + faults;
}
