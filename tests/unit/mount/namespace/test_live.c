/* Writes under the rules of a live cluster, with scripted brokers. Each guard has a control without it. */
#include "controller/kafka/lookup.h"
#include "controller/admin/undo_script.h"
#include "tests/unit/mount/namespace/actions_fixture.h"

#define CONFIG(pairs) "{\"version\":1,\"config\":{" pairs "}}"
#define PAIR(key, value) "\"" key "\":\"" value "\""
#define PLAN(topic, replicas) "{\"partitions\":[{\"topic\":\"" topic "\",\"partition\":0,\"replicas\":[" replicas "]}]}"
#define ACL(user, permission)                                                                                          \
    "{\"principal\":\"User:" user "\",\"permissionType\":\"" permission "\",\"operation\":\"Read\",\"host\":\"*\"}"
#define ACLS(entries) "{\"version\":1,\"acls\":[" entries "]}"
#define FULL "/config/topics/full"

/* What each broker's properties file sets, and why it cannot be asked. */
static struct {
    const char *key, *value;
    int err;
} files[4];
static const char *rejection;

static int describe_broker(
        void *ctx, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why)
{
    int err = id < 1 || id > 3 ? ETIMEDOUT : files[id].err;
    if (err != 0 && ret_why)
        *ret_why = g_strdup("scripted");
    if (err == 0 && files[id].key && g_strv_contains(keys, files[id].key)) {
        g_hash_table_insert(effective, g_strdup(files[id].key), g_strdup(files[id].value));
        g_hash_table_insert(in_file, g_strdup(files[id].key), g_strdup(files[id].value));
    }
    return err;
}

static int validate(void *ctx, const struct config_entity *e, const GPtrArray *keys, GHashTable *config, char **ret_why)
{
    *ret_why = g_strdup(rejection);
    return rejection ? EINVAL : 0;
}

static void all_files(const char *key, const char *value, int err)
{
    for (size_t i = 0; i < G_N_ELEMENTS(files); i++)
        files[i] = (typeof(files[0])){key, value, err};
}

static int setup_live(void **state)
{
    static const char *const more[] = {"/config/brokers", "/config/users", "/kafka-acl", "/kafka-acl/Topic",
            "/kafka-acl-changes", "/consumers/g", T "moving/partitions", T "moving/partitions/0"};
    setup(state);
    for (size_t i = 0; i < G_N_ELEMENTS(more); i++)
        node(more[i], NULL, 0, 0);
    actions.admin.decisions = decisions_for(true, false);
    actions.admin.guard = actions.admin.readers->config.source.kind.live = true;
    actions.admin.brokers.describe = describe_broker;
    actions.admin.brokers.validate = validate;
    all_files(NULL, NULL, 0);
    rejection = NULL;
    return 0;
}

static void remove_node(const char *path)
{
    struct change change = {.type = NODE_DELETED, .path = path};
    mirror_apply(mirror, &(struct commit){.changes = &change, .n_changes = 1});
}

#define SCRIPT_END "\nexit $((status | left))\n"

/* "record | undo" of a plan whose transaction is committed. */
static char *commit_record(struct plan *plan)
{
    char line[4096] = "";
    uint64_t position = 0;
    g_autoptr(Bytes) empty_bytes = undo_script_text(actions.admin.undo, mirror, NULL);
    const char *empty = empty_bytes->data;
    completions_run(&plan->completions, TXN_COMMITTED);
    journal_read(actions.admin.events, &position, line, sizeof line - 1);
    if (!*line)
        return g_strdup("no record");
    g_autoptr(Bytes) script_bytes = undo_script_text(actions.admin.undo, mirror, NULL);
    const char *script = script_bytes->data;
    return g_strjoin(" | ", strchr(g_strchomp(line), ' ') + 1, script + strlen(empty) - strlen(SCRIPT_END), NULL);
}

/* The plan as text, then "| warning | record | undo", must match the glob `want`. */
static void check_request(struct request r, const char *value, const char *want)
{
    g_autoptr(Bytes) bytes = value ? bytes_from_string(value) : NULL;
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    r.value = bytes;
    actions.admin.events = journal_new(4096);
    actions.admin.undo = undo_script_new(1 << 16);
    actions_plan(&actions, &r, &plan);
    g_autofree char *ops = describe(&plan, r.path);
    g_autofree char *kept = plan.type == PLAN_TXN ? commit_record(&plan) : NULL;
    g_clear_pointer(&actions.admin.events, journal_free);
    g_clear_pointer(&actions.admin.undo, undo_script_free);
    g_autofree char *got = kept ? g_strjoin(" | ", ops, plan.reason ? plan.reason : "", kept, NULL) : g_strdup(ops);
    if (!g_pattern_match_simple(want, got))
        fail_msg("%s %s:\n got  %s\n want %s", r.path, value ? value : "", got, want);
    if (strstr(plan.type == PLAN_TXN ? got + strlen(ops) : got, "sesame"))
        fail_msg("a secret is shown: %s", got);
}

static void check(enum request_type type, const char *path, const char *value, const char *want)
{
    check_request((struct request){.type = type, .path = path, .mode = 0777, .user = 7}, value, want);
}

static void guarded(enum request_type type, const char *path, const char *value, const char *want)
{
    check(type, path, value, want);
    actions.admin.guard = false;
    check(type, path, value, "* | user 7 *");
    actions.admin.guard = true;
}

static void test_protected_keys(void **state)
{
    static const struct {
        const char *key, *value, *broker_key, *broker_value;
        bool is_protected;
    } cases[] = {
            {"retention.ms", "-1", NULL, NULL, true},
            {"retention.ms", "604800001", NULL, NULL, true},
            {"retention.ms", "604800000", NULL, NULL, false},
            {"retention.ms", "3600001", "log.retention.hours", "1", true},
            {"retention.ms", "3600000", "log.retention.hours", "1", false},
            {"retention.ms", "60001", "log.retention.minutes", "1", true},
            {"retention.ms", "-1", "log.retention.hours", "-1", false},
            {"retention.bytes", "-1", NULL, NULL, false},
            {"retention.bytes", "-1", "log.retention.bytes", "5", true},
            {"cleanup.policy", "compact", NULL, NULL, true},
            {"cleanup.policy", "compact, delete", NULL, NULL, false},
            {"cleanup.policy", "delete", "log.cleanup.policy", "compact", true},
            {"delete.retention.ms", "86400001", NULL, NULL, true},
            {"min.compaction.lag.ms", "1", NULL, NULL, true},
            {"max.compaction.lag.ms", "9", "log.cleaner.max.compaction.lag.ms", "8", true},
            {"remote.storage.enable", "TRUE", NULL, NULL, true},
            {"min.insync.replicas", "2", NULL, NULL, true},
            {"min.insync.replicas", "2", "min.insync.replicas", "2", false},
            {"unclean.leader.election.enable", "true", NULL, NULL, false},
            {"unclean.leader.election.enable", "false", "unclean.leader.election.enable", "true", true},
            {"segment.ms", "5", NULL, NULL, false},
    };
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *stored = g_strdup_printf(CONFIG(PAIR("%s", "%s")), cases[i].key, cases[i].value);
        g_autofree char *refusal = g_strdup_printf("EPERM: *: echo -%s >> config/topics/full", cases[i].key);
        g_autofree char *kept = g_strdup_printf("set " FULL "@1 %s;* was kept*", stored);
        g_autofree char *removal = g_strdup_printf("-%s\n", cases[i].key);
        const char *emptied = "set " FULL "@1 " CONFIG("") ";*";
        node(FULL, stored, 1, 0);
        all_files(cases[i].broker_key, cases[i].broker_value, 0);
        guarded(REQ_UNLINK, FULL, NULL, cases[i].is_protected ? refusal : "delete *");
        guarded(REQ_SET, FULL, CONFIG(""), cases[i].is_protected ? refusal : emptied);
        check(REQ_SET, FULL, "# none\n", cases[i].is_protected ? kept : emptied);
        check_request((struct request){.type = REQ_RENAME, FULL, "/consumers/g/away"}, NULL,
                cases[i].is_protected ? refusal : "create /consumers/g/away *; delete " FULL "@1; *topics/full*");
        check(REQ_APPEND, FULL, removal, emptied);
    }
}

static void test_fallbacks(void **state)
{
    node(FULL, CONFIG(PAIR("retention.ms", "5000")), 1, 0);
    check(REQ_UNLINK, FULL, NULL, "delete *");
    files[3].err = EACCES;
    guarded(REQ_UNLINK, FULL, NULL, "EPERM: *on broker 3 is unknown*");
    files[3].err = 0;
    node("/config/brokers/<default>", CONFIG(PAIR("log.retention.ms", "6000")), 1, 0);
    node("/config/brokers/2", CONFIG(PAIR("log.retention.ms", "4000")), 1, 0);
    guarded(REQ_UNLINK, FULL, NULL, "EPERM: *fall back to 4000*");
    check(REQ_UNLINK, "/config/brokers/2", NULL, "delete *");
    node("/config/brokers/2", CONFIG(PAIR("log.retention.ms", "7000")), 1, 0);
    guarded(REQ_UNLINK, "/config/brokers/2", NULL, "EPERM: *fall back to 6000*");
    check(REQ_UNLINK, "/config/brokers/<default>", NULL, "delete *");
    node(T "empty", "{\"partitions\":{\"0\":[9]}}", 1, 0); /* a dead broker holds a replica */
    guarded(REQ_UNLINK, "/config/brokers/<default>", NULL, "EPERM: *on broker 9 is unknown*'config/brokers/<default>'");
    node(FULL, CONFIG("\"retention.ms\":-1"), 1, 0);
    guarded(REQ_UNLINK, FULL, NULL, "EPERM: retention.ms *");
    mirror_load(mirror, FULL, &bytes_denied, &(struct zstat){0});
    check(REQ_APPEND, FULL, "flush.ms=1\n", "EACCES: *");
}

static void test_secrets(void **state)
{
    node("/config/users/anna", CONFIG(PAIR("SCRAM-SHA-256", "sesame")), 1, 0);
    check(REQ_SET, "/config/users/anna", "producer_byte_rate=5\n",
            "set *sesame* | *kept* | *undoes it: echo -producer_byte_rate >> config/users/anna/.data | *");
    guarded(REQ_SET, "/config/users/anna", CONFIG(""), "EPERM: *secret*");
    check(REQ_APPEND, "/config/users/anna", "-SCRAM-SHA-256\n", "*undoes it: nothing, *is secret*");
    check(REQ_SET, "/config/users/anna", NULL, "EPERM: *kafka-configs.sh*");
    check(REQ_APPEND, "/config/brokers/1", "listener.name.x.ssl.key.password=sesame\n", "EPERM: *kafka-configs.sh*");
    check(REQ_APPEND, "/config/brokers/1", "plugin.token=sesame\n", "create *");
    check(REQ_APPEND, "/config/brokers/1", "num.io.threads=8,listener.name.x.ssl.key.password=sesame\n",
            "EINVAL: *one setting per line");
}

static void test_names(void **state)
{
    check(REQ_APPEND, "/config/users/app@corp", "producer_byte_rate=5\n", "EINVAL: *config/users/app%40corp");
    check(REQ_MKDIR, "/config/users/a+b", NULL, "EINVAL: *config/users/a%2Bb");
    check(REQ_APPEND, "/config/users/app%40corp", "producer_byte_rate=5\n", "create *");
    check(REQ_APPEND, "/config/users/<default>", "producer_byte_rate=5\n", "create *");
    check(REQ_CREATE, "/config/changes/config_change_", "{\"version\":2,\"entity_path\":\"users/a@b\"}",
            "EINVAL: *a%40b");
    node("/config/users/a@b", CONFIG(PAIR("producer_byte_rate", "5")), 1, 0);
    check(REQ_RMDIR, "/config/users/a@b", NULL, "delete *\"users/a%40b\"*");
}

static void test_broker_validation(void **state)
{
    check(REQ_APPEND, "/config/brokers/1", "num.io.threads=100\n", "create *");
    rejection = "too many";
    check(REQ_APPEND, "/config/brokers/1", "num.io.threads=100\n", "EINVAL: too many");
    check(REQ_APPEND, FULL, "-x\n", "set *"); /* a repair */
}

static void test_last_in_sync_replica(void **state)
{
#define IN_SYNC(isr) "{\"leader\":3,\"leader_epoch\":0,\"controller_epoch\":1,\"isr\":[" isr "]}"
    node(REASSIGN_PARTITIONS, PLAN("moving", "3"), 1, 0);
    guarded(REQ_UNLINK, REASSIGN_PARTITIONS, NULL, "EBUSY: moving-0*"); /* the state is unknown */
    node(T "moving/partitions/0/state", IN_SYNC(""), 1, 0);             /* offline, as Kafka 4 shows it */
    guarded(REQ_UNLINK, REASSIGN_PARTITIONS, NULL, "EBUSY: moving-0*");
    node(T "moving/partitions/0/state", IN_SYNC("3"), 1, 0);
    guarded(REQ_UNLINK, REASSIGN_PARTITIONS, NULL, "EBUSY: moving-0*");
    guarded(REQ_SET, REASSIGN_PARTITIONS, PLAN("moving", "2"), "EBUSY: moving-0*");
    check(REQ_SET, REASSIGN_PARTITIONS, PLAN("moving", "2,3"), "set *undoes it: echo *\"replicas\":[3]*");
    node(T "moving/partitions/0/state", IN_SYNC("3,1"), 1, 0);
    check(REQ_UNLINK, REASSIGN_PARTITIONS, NULL, "delete *");
    remove_node("/brokers/ids/1");
    guarded(REQ_UNLINK, REASSIGN_PARTITIONS, NULL, "EBUSY: moving-0*");
}

static void test_offline_partition(void **state)
{
#define UNCLEAN "unclean.leader.election.enable"
    const char *plan = PLAN("moving", "3,2"), *refusal = "EBUSY: moving-0 is offline*broker 2*";
    node(T "moving/partitions/0/state", IN_SYNC("3"), 1, 0);
    all_files(UNCLEAN, "true", 0);
    check(REQ_SET, REASSIGN_PARTITIONS, plan, "create *");
    remove_node("/brokers/ids/3");
    guarded(REQ_SET, REASSIGN_PARTITIONS, plan, refusal);
    check(REQ_SET, REASSIGN_PARTITIONS, PLAN("moving", "3,1"), "create *"); /* no new replica */
    all_files(UNCLEAN, "false", ETIMEDOUT);
    guarded(REQ_SET, REASSIGN_PARTITIONS, plan, refusal);
    node("/config/topics/moving", CONFIG(PAIR(UNCLEAN, "false")), 1, 0);
    check(REQ_SET, REASSIGN_PARTITIONS, plan, "create *");
    all_files(UNCLEAN, "false", 0);
    node("/config/topics/moving", CONFIG(""), 1, 0);
    check(REQ_SET, REASSIGN_PARTITIONS, plan, "create *");
    node("/config/topics/moving", CONFIG(PAIR(UNCLEAN, "true")), 1, 0);
    guarded(REQ_SET, REASSIGN_PARTITIONS, plan, refusal);
}

static void test_acls(void **state)
{
    const char *path = "/kafka-acl/Topic/t";
    node(path, ACLS(ACL("a", "Allow") "," ACL("b", "Deny")), 1, 0);
    guarded(REQ_SET, path, ACLS(ACL("a", "Allow")), "EPERM: *--remove --force --topic=t --deny-principal=User:b *");
    check(REQ_SET, path, ACLS(ACL("b", "Deny")), "set *acl_changes_# Topic:t *# not undone: it would add an Allow*");
    node(path, ACLS(ACL("a", "Allow")), 1, 0);
    guarded(REQ_SET, path, ACLS(""), "EPERM: *last entry*");
    check(REQ_SET, path, ACLS(ACL("a", "Allow") "," ACL("b", "Allow")), "set *\nremove_acl kafka-acl/Topic/t *User:b*");
    check(REQ_UNLINK, path, NULL, "EPERM: *kafka-acls.sh --bootstrap-server h:9092 --remove --force --topic=t");
}

static void test_deletions(void **state)
{
    node(T "__consumer_offsets", NULL, 0, 0);
    node(T "__transaction_state", NULL, 0, 0);
    guarded(REQ_MKDIR, "/admin/delete_topics/__consumer_offsets", NULL, "EPERM: *internal*");
    guarded(REQ_SET, "/admin/delete_topics", "{\"topics\":[\"full\",\"__transaction_state\"]}", "EPERM: *internal*");
    guarded(REQ_UNLINK, "/admin/delete_topics/dying", NULL, "EBUSY: *");
    check(REQ_MKDIR, "/admin/delete_topics/typo", NULL, "ENOENT: topic typo does not exist*");
    all_files("delete.topic.enable", "false", 0);
    check(REQ_MKDIR, "/admin/delete_topics/full", NULL, "EPERM: *delete.topic.enable=false");
    remove_node("/controller");
    guarded(REQ_UNLINK, "/admin/delete_topics/dying", NULL, "EBUSY: *");
    mirror_load(mirror, "/admin/delete_topics/full", NULL, &(struct zstat){.czxid = 5}); /* after the controller left */
    check(REQ_RMDIR, "/admin/delete_topics/full", NULL, "delete *");
}

static void test_new_topics(void **state)
{
    check(REQ_MKDIR, T "u", NULL,
            "create *topic_id*user 7 created /config/topics/u, created " T
            "u; what undoes it: mkdir admin/delete_topics/u |*");
    node(T "full", NULL, 1, 0);
    node(T "moving", NULL, 1, 0);
    all_files("inter.broker.protocol.version", "2.7-IV2", 0);
    check(REQ_MKDIR, T "u", NULL,
            "create /config/topics/u *; create " T "u {\"version\":1,\"partitions\":{}} (again) |*");
    all_files("inter.broker.protocol.version", "2.8-IV1", 0);
    check(REQ_MKDIR, T "u", NULL, "create *topic_id*");
    all_files(NULL, NULL, ETIMEDOUT);
    check(REQ_MKDIR, T "empty/partitions/0", NULL, "EAGAIN: *try again*");
    all_files(NULL, NULL, EACCES);
    check(REQ_MKDIR, T "empty/partitions/0", NULL, "EACCES: cannot read default.replication.factor*");
}

static void test_plain_writes(void **state)
{
    node("/consumers/g/file", "text", 8, 0);
    guarded(REQ_RMDIR, "/kafka-acl-changes", NULL, "EPERM: *");
    check(REQ_SET, T "full", NULL, "EPERM: *mkdir admin/delete_topics*");
    check(REQ_UNLINK, "/brokers/ids/1", NULL, "EPERM: *cannot start or stop*");
    check(REQ_UNLINK, "/controller", NULL, "delete /controller@0 *");
    check_request(
            (struct request){.type = REQ_SET, FULL, .raw = true}, "x", "set " FULL "@5 x (again) |*# not undone*");
    node("/controller", "{\"brokerid\":3000,\"kraftControllerEpoch\":0}", 0, 1);
    check(REQ_SET, "/consumers/g/file", "x", "set /consumers/g/file@8 x (again) |*");
    node("/migration", "{\"version\":0,\"kraft_metadata_offset\":0}", 0, 0);
    check(REQ_SET, "/consumers/g/file", "x", "EROFS: *");
}

static void test_missing_value_is_no_removal(void **state)
{
    node(FULL, CONFIG(PAIR("retention.ms", "-1")), 1, 0);
    check(REQ_APPEND, FULL, "retention.ms=", "EINVAL: *");
    check(REQ_SET, FULL, "retention.ms=\n", "EINVAL: *");
}

static void test_writes_without_effect(void **state)
{
    actions.admin.guard = false;
    check(REQ_MKDIR, "/admin/delete_topic", NULL, "EPERM: *no effect; did you mean admin/delete_topics?");
    actions.admin.guard = true;
    check(REQ_CREATE, T "u", "{\"partitions\":{\"0\":[1]},\"config\":{}}", "EINVAL: *are ignored*");
    check(REQ_SET, FULL, "{\"config\":{},\"retention.ms\":\"-1\"}", "EINVAL: *no effect*");
    check(REQ_APPEND, "/config/brokers/1", "retention.ms=-1\n", "EINVAL: *no effect*");
    check(REQ_APPEND, "/config/brokers/1", "log.retention.mss=-1\n", "create * | Kafka has no broker key *");
    check(REQ_CREATE, "/kafka-acl/Cluster/mine", ACLS(ACL("a", "Deny")), "EINVAL: *kafka-cluster");
    actions.admin.readers->config.is_clone = true; /* It does not know whether the brokers allow everyone. */
    guarded(REQ_CREATE, "/kafka-acl/Cluster/kafka-cluster", ACLS(ACL("a", "Deny")), "EPERM: the first entry *");
    check_request((struct request){.type = REQ_MKDIR, T "empty/partitions/1", .context = CONTEXT_COPY, .mode = 0777},
            NULL, "EINVAL: *out of order*");
}

static void test_undo_widens_no_access(void **state)
{
    check(REQ_APPEND, "/config/brokers/1", "log.roll.ms=5\n", "*\nif has *");
    check(REQ_APPEND, "/config/brokers/1", "listener.name.x.ssl.client.auth=required\n", "*# not undone: *widen*");
    check(REQ_CREATE, "/config/brokers/1", "listeners=X://:1\nlistener.security.protocol.map=X:SSL\n",
            "*undoes it: printf %b '" CONFIG("") "' > config/brokers/1 |*# not undone*");
}

static void test_undo_script_is_bounded(void **state)
{
    struct undo_script *script = undo_script_new(13);
    undo_script_add(script, UNDO_OTHER, "first\n", NULL);
    undo_script_add(script, UNDO_OTHER, "second\n", NULL);
    g_autoptr(Bytes) whole_bytes = undo_script_text(script, mirror, NULL);
    const char *whole = whole_bytes->data;
    undo_script_add(script, UNDO_OTHER, "third\n", NULL);
    g_autoptr(Bytes) cut_bytes = undo_script_text(script, mirror, NULL);
    const char *cut = cut_bytes->data;
    assert_true(g_str_has_suffix(whole, "second\nfirst\n" SCRIPT_END));
    assert_non_null(strstr(cut, "third\nsecond\n\necho 'not undone: 1 older"));
    undo_script_free(script);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup_live, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {TEST(test_protected_keys), TEST(test_fallbacks), TEST(test_secrets),
            TEST(test_names), TEST(test_broker_validation), TEST(test_last_in_sync_replica),
            TEST(test_offline_partition), TEST(test_acls), TEST(test_deletions), TEST(test_new_topics),
            TEST(test_plain_writes), TEST(test_missing_value_is_no_removal), TEST(test_writes_without_effect),
            TEST(test_undo_widens_no_access), TEST(test_undo_script_is_bounded)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
