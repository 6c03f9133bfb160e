/* Requests on a tree in memory, and what becomes of them: transaction, command or refusal. Topics:
 * test_topic_actions.c. */
#include "tests/unit/mount/namespace/actions_fixture.h"

static void test_markers(void **state)
{
    static const struct expectation table[] = {
            {.type = REQ_MKDIR, "/admin/delete_topics/full", NULL, "create /admin/delete_topics/full null"},
            {.type = REQ_CREATE, "/admin/delete_topics/unknown", "", "ENOENT: topic unknown does not exist"},
            {.type = REQ_CREATE, "/admin/delete_topics/a b", "", "EINVAL: invalid name..."},
            {.type = REQ_TOUCH, "/admin/delete_topics/dying", NULL, "retry dying"},
            {.type = REQ_SET,
                    "/admin/delete_topics",
                    "{\"topics\":[\"dying\",\"full\",\"empty\"]}",
                    "create /admin/delete_topics/full null; create /admin/delete_topics/empty null (again)"},
            {.type = REQ_SET, "/admin/delete_topics", "{\"topics\":[\"dying\"]}", "nothing"},
            {.type = REQ_SET, "/admin/delete_topics", NULL, "EPERM: ..."},
            {.type = REQ_CREATE, "/admin/delete_topics", "{\"topics\":[\"full\"]}", "EPERM: ..."},
    };
    EXPECT_ALL(table, false);
    static const struct expectation both[] = {
            {.type = REQ_SET, "/admin/delete_topics/dying", "text", "nothing"},
            {.type = REQ_UNLINK, "/admin/delete_topics/dying", NULL, "delete /admin/delete_topics/dying"},
            {.type = REQ_RMDIR, "/admin/delete_topics/begun", NULL, "delete /admin/delete_topics/begun..."},
            {.type = REQ_RMDIR, "/admin/delete_topics/left", NULL, "delete /admin/delete_topics/left"},
            {.type = REQ_RENAME, "/admin/delete_topics/begun", NULL, "EBUSY: ...", "/notes/b"},
            {.type = REQ_RENAME, "/notes/file", NULL, "EEXIST: ...", "/admin/delete_topics/dying", true},
    };
    EXPECT_ALL(both, false);
    EXPECT_ALL(both, true);
}

static void test_brokers_and_controller(void **state)
{
    node("/brokers/ids/7", "planted", 0, 0);
    static const struct expectation both[] = {
            {.type = REQ_CREATE, "/brokers/ids/4", "", "start 4"},
            {.type = REQ_CREATE, "/brokers/ids/4", "{}", "EPERM: only the broker can write its registration..."},
            {.type = REQ_MKDIR, "/brokers/ids/4", NULL, "EPERM: only the broker can write its registration..."},
            {.type = REQ_TOUCH, "/brokers/ids/1", NULL, "start 1"}, /* it may be dying */
            {.type = REQ_TOUCH, "/brokers/ids/7", NULL, "nothing"},
            {.type = REQ_UNLINK, "/brokers/ids/1", NULL, "kill 1"},
            {.type = REQ_UNLINK, "/brokers/ids/7", NULL, "delete /brokers/ids/7"},
            {.type = REQ_RENAME,
                    "/notes/file",
                    NULL,
                    "EPERM: a broker's registration cannot be renamed...",
                    "/brokers/ids/4"},
            {.type = REQ_RENAME,
                    "/brokers/ids/1",
                    NULL,
                    "EPERM: a broker's registration cannot be renamed...",
                    "/notes/b"},
            {.type = REQ_UNLINK, "/controller", NULL, "delete /controller"},
            {.type = REQ_CREATE, "/controller", "{}", "EPERM: the controller is elected..."},
            {.type = REQ_MKDIR, "/controller", NULL, "EPERM: the controller is elected..."},
            {.type = REQ_RENAME, NULL, "{}", "EPERM: the controller is elected...", "/controller", true},
            {.type = REQ_TOUCH, "/controller", NULL, "nothing"},
    };
    EXPECT_ALL(both, false);
    EXPECT_ALL(both, true);
    static const struct expectation judged[] = {
            {.type = REQ_CREATE, "/brokers/ids/two", "", "EINVAL: invalid name..."},
            {.type = REQ_SET,
                    "/controller",
                    "{\"version\":1,\"brokerid\":2,\"timestamp\":\"1\"}",
                    "EPERM: the controller is..."},
            {.type = REQ_RENAME, "/controller", NULL, "EPERM: an ephemeral entry cannot be moved...", "/notes/c"},
            {.type = REQ_SET, "/brokers/ids/1", "{}", "EINVAL: version is missing"},
    };
    EXPECT_ALL(judged, false);
}

static void request_moves(const char *partitions)
{
    g_autofree char *data = g_strdup_printf("{\"version\":1,\"partitions\":[%s]}", partitions);
    node("/admin/reassign_partitions", data, 3, 0);
}

/* rm admin/reassign_partitions: topic moving goes from 1 to 3, topic full stays on 1 and 2. */
static void test_withdrawal(void **state)
{
#define MOVING(to) "{\"topic\":\"moving\",\"partition\":0,\"replicas\":[" to "]}"
#define FULL(to) "{\"topic\":\"full\",\"partition\":0,\"replicas\":[" to "]}"
#define GHOST "{\"topic\":\"ghost\",\"partition\":0,\"replicas\":[1]}"
#define DELETE "delete /admin/reassign_partitions@3"
#define CREATE(entries) "create /admin/reassign_partitions {\"version\":1,\"partitions\":[" entries "]} (again)"
    static const struct {
        const char *asked, *want;
    } table[] = {
            {MOVING("3"), DELETE "; check " T "moving@6; " CREATE(MOVING("1"))},
            /* it may have been begun, and not be in the tree yet */
            {MOVING("3") "," GHOST "," FULL("3"),
                    DELETE "; check " T "moving@6; check " T "full@4; " CREATE(MOVING("1") "," FULL("1,2"))},
            {GHOST, DELETE " (again)"},
            {MOVING("1"), "EBUSY: the reassignment is already being cancelled..."},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        request_moves(table[i].asked);
        expect(&(struct expectation){.type = REQ_UNLINK, "/admin/reassign_partitions", NULL, table[i].want}, false);
    }
    static const struct expectation others[] = {
            {.type = REQ_RENAME,
                    "/admin/reassign_partitions",
                    NULL,
                    "EPERM: a reassignment plan cannot be renamed...",
                    "/notes/r"},
    };
    EXPECT_ALL(others, false);
    static const struct expectation raw[] = {
            {.type = REQ_UNLINK, "/admin/reassign_partitions", NULL, "delete /admin/reassign_partitions"},
    };
    EXPECT_ALL(raw, true);
    node("/admin/reassign_partitions", "no JSON", 3, 0);
    expect(&(struct expectation){.type = REQ_UNLINK, "/admin/reassign_partitions", NULL, DELETE " (again)"}, false);
}

static void test_protected(void **state)
{
    static const struct expectation table[] = {
            {.type = REQ_SET, "/controller_epoch", "51", "EPERM: the cluster depends on..."},
            {.type = REQ_UNLINK, "/controller_epoch", NULL, "EPERM: the cluster depends on..."},
            {.type = REQ_UNLINK, "/cluster/id", NULL, "EPERM: the cluster depends on..."},
            {.type = REQ_RMDIR, "/brokers/topics", NULL, "EPERM: the cluster depends on..."},
            {.type = REQ_RMDIR, "/brokers", NULL, "EPERM: the cluster depends on..."},
            {.type = REQ_SET, "/config/topics", "x", "EPERM: the cluster depends on..."},
            {.type = REQ_MKDIR, "/config/ips", NULL, "create /config/ips null"},
            {.type = REQ_CREATE, "/latest_producer_id_block", "{}", "EPERM: the cluster depends on..."},
            {.type = REQ_RENAME, "/notes/file", NULL, "EPERM: the cluster depends on...", "/controller_epoch", true},
            {.type = REQ_RENAME, "/controller_epoch", NULL, "EPERM: the cluster depends on...", "/notes/x"},
    };
    EXPECT_ALL(table, false);
    static const struct expectation raw[] = {
            {.type = REQ_SET, "/controller_epoch", "51\n", "set /controller_epoch 51\n"},
            {.type = REQ_RMDIR, "/brokers/topics", NULL, "delete /brokers/topics"},
            {.type = REQ_MKDIR, T "dying", NULL, "create " T "dying null"},
            {.type = REQ_CREATE, T "t", "rubbish\n", "create " T "t rubbish\n"},
            {.type = REQ_CREATE, T "full/partitions/0/state", "x", "create " T "full/partitions/0/state x"},
            {.type = REQ_SET, "/controller", "x", "set /controller x"},
            {.type = REQ_SET, "/brokers/ids/1", "x", "set /brokers/ids/1 x"},
            {.type = REQ_CREATE, "/config/changes/config_change_", "x", "create /config/changes/config_change_# x"},
            {.type = REQ_CREATE, "/config/changes/foo", "x", "create /config/changes/foo x"},
            {.type = REQ_MKDIR, T "full/partitions/5", NULL, "create " T "full/partitions/5 null"},
            {.type = REQ_TOUCH, "/admin/delete_topics/dying", NULL, "retry dying"},
    };
    EXPECT_ALL(raw, true);
}

static void test_may_write(void **state)
{
    static const struct {
        const char *path;
        bool creates;
        int err;
    } table[] = {
            {"/controller_epoch", false, EPERM},
            {"/cluster/id", true, EPERM},
            {"/controller", true, EPERM},
            {"/brokers/ids/4", true, EPERM},
            {"/brokers/ids/1", false, 0},
            {T "full", false, 0},
            {T "t", true, 0},
            {T "a b", true, EINVAL},
            {T "full/partitions/1/state", true, 0},
            {T "full/partitions/0/state", false, 0},
            {"/config/topics/a b", true, EINVAL},
            {"/config/changes/config_change_", true, 0},
            {"/notes/x", true, 0},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(table); i++) {
        char *why = NULL;
        if (actions_may_write(table[i].path, table[i].creates, &why) != table[i].err || !why != (table[i].err == 0))
            fail_msg("%s", table[i].path);
        g_free(why);
    }
}

static void test_configuration(void **state)
{
    static const struct expectation table[] = {
            {.type = REQ_CREATE,
                    "/config/topics/empty",
                    "retention.ms=1\n",
                    "create /config/topics/empty {\"version\":1,\"config\":{\"retention.ms\":\"1\"}}"},
            {.type = REQ_SET, "/config/topics/full", "{\"config\":{}}\n", "set /config/topics/full {\"config\":{}}"},
            {.type = REQ_SET, "/config/topics/full", " \n", "EINVAL: an empty value changes nothing..."},
            {.type = REQ_SET, "/config/topics/full", "{\"config\":{\"retention.ms\":\"abc\"}}", "EINVAL: ..."},
            {.type = REQ_APPEND,
                    "/config/topics/full",
                    "retention.ms=2\n",
                    "set /config/topics/full@5 {\"version\":1,\"config\":{\"x\":\"1\",\"retention.ms\":\"2\"}} "
                    "(again)"},
            {.type = REQ_APPEND,
                    "/config/topics/full",
                    "-x\n",
                    "set /config/topics/full@5 {\"version\":1,\"config\":{}} (again)"},
            {.type = REQ_APPEND, "/config/topics/full", "-leader.replication.throttled.replicas\n", "nothing"},
            {.type = REQ_APPEND,
                    "/config/topics/moving",
                    "retention.ms=2\n",
                    "create /config/topics/moving {\"version\":1,\"config\":{\"retention.ms\":\"2\"}} (again)"},
            /* what Kafka does not know stays, and may go, but is not set */
            {.type = REQ_SET,
                    "/config/topics/full",
                    "x=1\n",
                    "set /config/topics/full {\"version\":1,\"config\":{\"x\":\"1\"}}"},
            {.type = REQ_SET,
                    "/config/topics/full",
                    "x=2\n",
                    "EINVAL: line 1: x: unknown config key for this entity type"},
            {.type = REQ_APPEND, "/config/topics/full", "y=2\n", "EINVAL: y: unknown config key for this entity type"},
            {.type = REQ_APPEND, "/config/topics/a b", "y=2\n", "EINVAL: invalid name..."},
            {.type = REQ_APPEND, "/config/topics/full", "y\n", "EINVAL: \"y\" is neither..."},
            {.type = REQ_CREATE, "/config/topics/a b", "a=1\n", "EINVAL: invalid name..."},
            {.type = REQ_UNLINK, "/config/topics/full", NULL, "delete /config/topics/full"},
            {.type = REQ_CREATE,
                    "/config/changes/config_change_",
                    "{\"version\":2,\"entity_path\":\"topics/full\"}\n",
                    "create /config/changes/config_change_# {\"version\":2,\"entity_path\":\"topics/full\"}"},
            {.type = REQ_CREATE,
                    "/config/changes/config_change_0000000042",
                    "{\"version\":2,\"entity_path\":\"topics/full\"}",
                    "create /config/changes/config_change_0000000042 {\"version\":2,\"entity_path\":\"topics/full\"}"},
            {.type = REQ_CREATE, "/config/changes/config_change_", "\"t1\"", "EINVAL: \"t1\" is not a JSON object"},
            {.type = REQ_MKDIR, "/config/changes/config_change_", NULL, "EINVAL: this node cannot be empty..."},
            {.type = REQ_MKDIR, "/config/topics/moving", NULL, "EINVAL: this node cannot be empty..."},
            {.type = REQ_MKDIR, "/admin/reassign_partitions", NULL, "EINVAL: this node cannot be empty..."},
            {.type = REQ_MKDIR, "/kafka-acl/Group/team", NULL, "create /kafka-acl/Group/team null"},
    };
    EXPECT_ALL(table, false);
}

static void test_renames(void **state)
{
    static const struct expectation table[] = {
            {.type = REQ_RENAME,
                    "/notes/file",
                    NULL,
                    "create /notes/new text\n; delete /notes/file@8 (again)",
                    "/notes/new"},
            {.type = REQ_RENAME, "/notes/file", NULL, "EEXIST: ...", "/notes/json"},
            {.type = REQ_RENAME,
                    "/notes/file",
                    NULL,
                    "set /notes/json text\n; delete /notes/file@8 (again)",
                    "/notes/json",
                    true},
            {.type = REQ_RENAME, "/notes/none", NULL, "ENOENT: ...", "/notes/new"},
            {.type = REQ_RENAME, T "full", NULL, "EPERM: a directory cannot be moved", T "full9"},
            {.type = REQ_RENAME,
                    "/config/topics/good",
                    NULL,
                    "create /config/topics/good2 {\"version\":1,\"config\":{\"retention.ms\":\"1\"}}; delete "
                    "/config/topics/good@6 (again)",
                    "/config/topics/good2"},
            /* a value is judged where it arrives */
            {.type = REQ_RENAME,
                    "/config/topics/full",
                    NULL,
                    "EINVAL: x: unknown config key for this entity type",
                    "/config/topics/full2"},
            {.type = REQ_RENAME,
                    "/notes/json",
                    NULL,
                    "create /config/topics/j {\"version\":1,\"config\":{}}; delete /notes/json@2 (again)",
                    "/config/topics/j"},
            {.type = REQ_RENAME,
                    "/notes/file",
                    NULL,
                    "EINVAL: line 1: \"text\" is neither JSON nor key=value",
                    "/config/topics/j"},
            {.type = REQ_RENAME, "/notes/file", NULL, "EINVAL: ...", T "empty/partitions/0/state"},
            /* an editor's private file */
            {.type = REQ_RENAME,
                    NULL,
                    "retention.ms=1\n",
                    "set /config/topics/full {\"version\":1,\"config\":{\"retention.ms\":\"1\"}}",
                    "/config/topics/full",
                    true},
            {.type = REQ_RENAME,
                    NULL,
                    "",
                    "EINVAL: an empty value changes nothing: the old value stays. To remove a key...",
                    "/config/topics/full",
                    true},
            {.type = REQ_RENAME, NULL, "{}", "EINVAL: version is missing", "/config/changes/config_change_"},
            {.type = REQ_RENAME,
                    NULL,
                    "{\"partitions\":{\"0\":[1,2]}}",
                    "set " T "full@4 {\"partitions\":{\"0\":[1,2]},\"version\":3,\"topic_id\":\"" ID_A "\"...",
                    T "full",
                    true},
    };
    EXPECT_ALL(table, false);
}

/* What the cluster keeps by itself is not taken from a copy. */
static void test_copied_values(void **state)
{
    const char *begun = "create " T "full/partitions/1/state "
                        "{\"controller_epoch\":0,\"leader\":-1,\"version\":1,\"leader_epoch\":7,\"isr\":[]} (again)";
    const char *led = "{\"version\":1,\"leader\":3,\"leader_epoch\":7,\"controller_epoch\":9,\"isr\":[3]}";
    const struct expectation table[] = {
            {.type = REQ_SET,
                    T "full/partitions/0/state",
                    led,
                    "nothing: not copied: the cluster maintains this node...",
                    .copy = true},
            {.type = REQ_SET, T "full/partitions/0/state", STATE_VALUE "\n", "nothing", .copy = true},
            {.type = REQ_SET, T "full/partitions/0/state", led, "set " T "full/partitions/0/state ..."},
            {.type = REQ_CREATE, T "full/partitions/1/state", led, begun, .copy = true},
            {.type = REQ_RENAME, NULL, led, begun, T "full/partitions/1/state", .copy = true},
            {.type = REQ_CREATE, T "full/partitions/1/state", led, "create " T "full/partitions/1/state ..."},
            {.type = REQ_CREATE, T "full/partitions/1/state", "{}", "EINVAL: ...", .copy = true},
            {.type = REQ_SET, "/controller_epoch", "1\n", "nothing", .copy = true},
            {.type = REQ_SET,
                    "/controller_epoch",
                    "9\n",
                    "nothing: not copied: the cluster maintains this node...",
                    .copy = true},
            {.type = REQ_SET, "/controller_epoch", "9\n", "EPERM: ..."},
            {.type = REQ_SET, "/cluster/id", "{\"version\":\"1\",\"id\":\"y\"}", "nothing: not...", .copy = true},
            {.type = REQ_SET,
                    "/controller",
                    "{}",
                    "nothing: not copied: the cluster maintains this node...",
                    .copy = true},
            {.type = REQ_SET,
                    "/brokers/ids/1",
                    "{}",
                    "nothing: not copied: the cluster maintains this node...",
                    .copy = true},
            {.type = REQ_CREATE, "/brokers/ids/4", "{}", "nothing: not copied: only a running broker...", .copy = true},
            {.type = REQ_CREATE, "/brokers/ids/4", "", "start 4"},
    };
    EXPECT_ALL(table, false);
    mirror_free(mirror);
    actions.admin.mirror = mirror = mirror_new(kafka_always_directory, NULL);
    actions.admin.readers->config.tree = mirror;
    node("/", NULL, 0, 0);
    static const struct expectation without_cluster[] = {
            {.type = REQ_CREATE, "/controller_epoch", "9\n", "create /controller_epoch 9 (again)", .copy = true},
            {.type = REQ_CREATE, "/controller_epoch", "9\n", "EPERM: ..."},
            {.type = REQ_CREATE,
                    T "t/partitions/0/state",
                    STATE_VALUE,
                    "create " T "t/partitions/0/state " STATE_VALUE " (again)",
                    .copy = true},
    };
    EXPECT_ALL(without_cluster, false);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test_setup_teardown(test_markers, setup, teardown),
            cmocka_unit_test_setup_teardown(test_brokers_and_controller, setup, teardown),
            cmocka_unit_test_setup_teardown(test_withdrawal, setup, teardown),
            cmocka_unit_test_setup_teardown(test_protected, setup, teardown),
            cmocka_unit_test(test_may_write),
            cmocka_unit_test_setup_teardown(test_configuration, setup, teardown),
            cmocka_unit_test_setup_teardown(test_renames, setup, teardown),
            cmocka_unit_test_setup_teardown(test_copied_values, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
