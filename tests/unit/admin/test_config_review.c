/* What -o confirm says of a config write, with brokers and a usage port that answer from a table. */
#include "controller/admin/confirm/confirm.h"
#include "controller/admin/confirm/held_writes.h"
#include "controller/kafka/lookup.h"
#include "controller/admin/configs/protected_keys.h"
#include "controller/mount/namespace/schema.h"
#include "fs/base/explain.h"
#include "tests/unit/admin/admin_fixture.h"

#pragma GCC diagnostic ignored "-Wmissing-field-initializers" /* a row names only what it needs */

#define TOPIC "/config/topics/a"
#define BROKER "/config/brokers/"
#define DEFAULT BROKER "<default>"
#define LAST "; the last message expires within *"
#define ALL "; up to 100 of 100 messages expire; read by billing"
#define OLD "; up to 40 of 100 messages expire within 15 minutes" LAST "; read by billing"
#define OLD_OR_LARGE                                                                                                   \
    "; up to 40 of 100 messages expire within 15 minutes, and more as partitions grow" LAST "; read by billing"
#define NONE "; up to 0 of 100 messages expire now; read by billing"
#define UNSAFE "; up to 100 messages would be kept less safely; read by billing"
#define SECRET "c2VjcmV0"
#define CREDENTIAL(salt) "SCRAM-SHA-256=salt=" salt ",stored_key=" SECRET ",server_key=" SECRET ",iterations=4096"

/* Topic a is on brokers 1 and 2, and b on broker 3. Each has 100 messages, of which 40 are beyond any age limit and 10
 * beyond any size limit. Settings are words such as `key=value`. */
struct world {
    const char *a, *b, *defaults, *user; /* in the tree */
    const char *own[4];                  /* likewise, by broker */
    const char *file[4], *running[4];    /* what a broker tells; NULL for `running`: what is stored */
    int silent;                          /* this broker does not answer */
    const char *empty;                   /* these topics have no messages */
    bool no_counts, no_groups, hidden_topics, all;
};

struct review_case {
    const char *name, *path, *lines; /* appended */
    const char *text;                /* a glob; NULL: the write is not held */
    struct world world;
    const char *limits;  /* the age and size for which the last topic is counted; NULL: not checked */
    struct world later;  /* with `changed`: the world at the confirmation */
    const char *changed; /* what the confirmation's error names; "": it passes */
};

static const struct review_case cases[] = {
        /* each protected key */
        {"a shorter retention", TOPIC, "retention.ms=7", "retention.ms 8 -> 7" OLD, {"retention.ms=8"},
                .limits = "7 -1"},
        {"a longer retention", TOPIC, "retention.ms=9", NULL, {"retention.ms=8"}},
        {"the same retention", TOPIC, "retention.ms=8", NULL, {"retention.ms=8"}},
        {"a retention of zero", TOPIC, "retention.ms=0", "retention.ms -1 -> 0" OLD, {"retention.ms=-1"},
                .limits = "0 -1"},
        {"no retention limit", TOPIC, "retention.ms=-1", NULL, {"retention.ms=8"}},
        {"a size limit", TOPIC, "retention.bytes=5", "retention.bytes -1 (default) -> 5; up to 10 of 100 *",
                .limits = "-1 5"},
        {"both limits", TOPIC, "retention.bytes=5\nretention.ms=7",
                "retention.bytes * -> 5; retention.ms * -> 7" OLD_OR_LARGE, .limits = "7 5"},
        {"compaction begins", TOPIC, "cleanup.policy=compact",
                "cleanup.policy delete (default) -> compact; up to 100 of 100 messages expire; producers that send no "
                "key will fail; read by billing"},
        {"deletion begins", TOPIC, "cleanup.policy=compact,delete",
                "cleanup.policy compact -> compact,delete" OLD_OR_LARGE, {"cleanup.policy=compact retention.bytes=5"},
                .limits = "604800000 5"},
        {"a policy ends", TOPIC, "cleanup.policy=compact", NULL, {"cleanup.policy=compact,delete"}},
        {"retention of a compacted topic", TOPIC, "retention.ms=7", "retention.ms * -> 7" NONE,
                {"cleanup.policy=compact"}},
        {"tombstones", TOPIC, "delete.retention.ms=1", "delete.retention.ms 86400000 (default) -> 1" ALL,
                {"cleanup.policy=compact"}},
        {"tombstones without compaction", TOPIC, "delete.retention.ms=1", "delete.retention.ms * -> 1" NONE},
        {"the least compaction lag", TOPIC, "min.compaction.lag.ms=1", "min.compaction.lag.ms 2 -> 1" ALL,
                {"cleanup.policy=compact min.compaction.lag.ms=2"}},
        {"the greatest compaction lag", TOPIC, "max.compaction.lag.ms=1", "max.compaction.lag.ms * (default) -> 1" ALL,
                {"cleanup.policy=compact"}},
        {"local size", TOPIC, "local.retention.bytes=1", "local.retention.bytes -2 (default) -> 1" UNSAFE},
        {"local age", TOPIC, "local.retention.ms=1", "local.retention.ms -2 (default) -> 1" UNSAFE},
        {"fewer in-sync replicas", TOPIC, "min.insync.replicas=1", "min.insync.replicas 2 -> 1" UNSAFE,
                {"min.insync.replicas=2"}},
        {"more in-sync replicas", TOPIC, "min.insync.replicas=2"},
        {"unclean elections", TOPIC, "unclean.leader.election.enable=TRUE",
                "unclean.leader.election.enable false (default) -> TRUE" UNSAFE},
        {"copying to remote storage", TOPIC, "remote.log.copy.disable=false",
                "remote.log.copy.disable true -> false" UNSAFE, {"remote.log.copy.disable=true"}},
        {"deleting the remote log", TOPIC, "remote.log.delete.on.disable=true",
                "remote.log.delete.on.disable false (default) -> true" ALL},
        {"remote storage ends", TOPIC, "remote.storage.enable=false", "remote.storage.enable true -> false" ALL,
                {"remote.storage.enable=true remote.log.delete.on.disable=true"}},
        {"another key", TOPIC, "segment.ms=1"},
        {"another key beside a loss", TOPIC, "segment.ms=1\nretention.ms=7",
                "retention.ms *; segment.ms 604800000 (default) -> 1" OLD},
        {"another key with confirm=all", TOPIC, "segment.ms=1", "segment.ms 2 -> 1", {"segment.ms=2", .all = true}},
        {"no change with confirm=all", TOPIC, "segment.ms=2", NULL, {"segment.ms=2", .all = true}},

        /* fallbacks */
        {"-KEY to Kafka's default", TOPIC, "-retention.ms", "retention.ms -1 -> 604800000 (default)" OLD,
                {"retention.ms=-1"}, .limits = "604800000 -1"},
        {"-KEY to a better value", TOPIC, "-retention.ms", NULL, {"retention.ms=8"}},
        {"-KEY to the cluster's default", TOPIC, "-retention.ms", "retention.ms 8 -> 7 (default)" OLD,
                {"retention.ms=8", .defaults = "log.retention.ms=7"}},
        {"-KEY to a file in hours", TOPIC, "-retention.ms", "retention.ms -1 -> 3600000 (default)" OLD,
                {"retention.ms=-1", .file = {[1] = "log.retention.hours=-1", "log.retention.hours=1"}}},
        {"-KEY counts by the worst broker", TOPIC, "-retention.ms", "retention.ms 8 -> *" OLD,
                {"retention.ms=8", .own = {[1] = "log.retention.ms=6", "log.retention.ms=5", "log.retention.ms=4"}},
                .limits = "5 -1"},
        {"-KEY names the value that it counts by", TOPIC, "-retention.ms", "retention.ms 8 -> 5 (default)" OLD,
                {"retention.ms=8", .own = {[1] = "log.retention.ms=6", "log.retention.ms=5"}}},
        {"-KEY on a broker that lags", TOPIC, "-retention.ms", "retention.ms 8 -> 7 (default)" OLD,
                {"retention.ms=8", .running = {[2] = "log.retention.ms=7"}}, .limits = "7 -1"},
        {"-KEY ignores a broker without replicas", TOPIC, "-retention.ms", NULL,
                {"retention.ms=8", .own = {[3] = "log.retention.ms=7"}}},
        {"an override below one broker's value", TOPIC, "retention.ms=7", "retention.ms 8 (default) -> 7" OLD,
                {.defaults = "log.retention.ms=6", .own = {[2] = "log.retention.ms=8"}}},
        {"an override above all brokers' values", TOPIC, "retention.ms=7", NULL, {.defaults = "log.retention.ms=6"}},

        /* brokers */
        {"the default", DEFAULT, "log.retention.ms=7",
                "log.retention.ms unset -> 7; up to 80 of 200 messages expire within 15 minutes" LAST
                "; read by audit, "
                "billing; retention.ms 604800000 -> 7 for a, b"},
        {"the default spares overrides", DEFAULT, "log.retention.ms=7", "*" OLD "; * -> 7 for a",
                {.b = "retention.ms=9"}},
        {"the default spares empty topics", DEFAULT, "log.retention.ms=7", "*" OLD "; * -> 7 for a", {.empty = "b"}},
        {"the default spares a broker's own value", DEFAULT, "log.retention.ms=7", "*" OLD "; * -> 7 for a",
                {.own = {[3] = "log.retention.ms=9"}}},
        {"the default for no topic", DEFAULT, "log.retention.ms=7", NULL, {"retention.ms=9", .empty = "b"}},
        {"a better default", DEFAULT, "log.retention.ms=9", NULL, {.defaults = "log.retention.ms=8"}},
        {"the default on brokers that differ", DEFAULT, "log.retention.ms=7",
                "* 60000 -> 7 for b; * 604800000 -> 7 for a", {.file = {[3] = "log.retention.minutes=1"}}},
        {"the default is removed", DEFAULT, "-log.retention.ms",
                "log.retention.ms -1 -> unset" OLD "; * -1 -> 604800000 for a",
                {.defaults = "log.retention.ms=-1", .file = {[3] = "log.retention.ms=-1"}}},
        {"the default policy", DEFAULT, "log.cleanup.policy=compact",
                "*; up to 100 of 100 messages expire; producers that send no key will fail; read by billing; "
                "cleanup.policy delete -> compact for a",
                {.b = "cleanup.policy=delete"}},
        {"one broker", BROKER "2", "log.retention.ms=7", "*" OLD "; * 604800000 -> 7 for a", .limits = "7 -1"},
        {"one broker falls back to the default", BROKER "2", "-log.retention.ms", "*" OLD "; * 8 -> 7 for a",
                {.defaults = "log.retention.ms=7", .own = {[2] = "log.retention.ms=8"}}},
        {"another broker key", DEFAULT, "log.cleaner.threads=2"},

        /* what is unknown */
        {"-KEY with a silent broker", TOPIC, "-retention.ms",
                "retention.ms 8 -> unknown (default); up to 100 of 100 messages expire" LAST
                "; read by billing; not every value is known: broker 2 * it is silent",
                {"retention.ms=8", .silent = 2}},
        {"an override with a silent broker", TOPIC, "retention.ms=999999999",
                "retention.ms unknown (default) -> 999999999" OLD "; * broker 2 *", {.silent = 2}},
        {"no limit with a silent broker", TOPIC, "retention.ms=-1", NULL, {.silent = 2}},
        {"a silent broker without replicas", TOPIC, "retention.ms=999999999", NULL, {.silent = 3}},
        {"the default with a silent broker", DEFAULT, "log.retention.ms=999999999", "* unknown -> 999999999 for b",
                {.silent = 3}},
        {"an empty topic", TOPIC, "retention.ms=7", NULL, {.empty = "a"}},
        {"unknown counts", TOPIC, "retention.ms=7",
                "* -> 7; an unknown number of messages may expire" LAST
                "; read by billing; not everything is known: denied",
                {.no_counts = true}},
        {"unknown groups", TOPIC, "retention.ms=7",
                "* expire within 15 minutes" LAST "; groups unknown; not everything is known: denied",
                {.no_groups = true}},
        {"topics that the tree lacks", DEFAULT, "log.retention.ms=7", "*; other topics may lose messages too: hidden",
                {.empty = "ab", .hidden_topics = true}},
        {"a better default for topics that the tree lacks", DEFAULT, "log.retention.ms=-1", NULL,
                {.hidden_topics = true}},

        /* secrets */
        {"a new credential", "/config/users/u", CREDENTIAL("YQ==")},
        {"a new credential with confirm=all", "/config/users/u", CREDENTIAL("YQ=="), "sets the secret SCRAM-SHA-256",
                {.all = true}},
        {"a credential is replaced", "/config/users/u", CREDENTIAL("YQ=="),
                "user u loses its credential SCRAM-SHA-256 for a new one", {.user = CREDENTIAL("Yg==")}},
        {"a credential is removed", "/config/users/u", "-SCRAM-SHA-256", "user u loses its credential SCRAM-SHA-256",
                {.user = CREDENTIAL("Yg==")}},
        {"a plugin's key may be a secret", BROKER "1", "plugin.token=" SECRET "2",
                "broker 1 loses its secret plugin.token for a new one; would warn: *",
                {.own = {[1] = "plugin.token=" SECRET}}},

        /* confirming */
        {"confirm: another key has changed", TOPIC, "retention.ms=7", "*", .later = {"segment.ms=1"}, .changed = ""},
        {"confirm: the topic is empty now", TOPIC, "retention.ms=7", "*", .later = {.empty = "a"}, .changed = ""},
        {"confirm: the old value", TOPIC, "retention.ms=7", "*", {"retention.ms=8"}, .later = {"retention.ms=9"},
                .changed = "topic a"},
        {"confirm: the fallback", TOPIC, "-retention.ms", "*", {"retention.ms=8", .defaults = "log.retention.ms=7"},
                .later = {"retention.ms=8", .defaults = "log.retention.ms=6"}, .changed = "settings of topic a"},
        {"confirm: the policy", TOPIC, "retention.ms=7", "*" NONE, {"cleanup.policy=compact"},
                .later = {"cleanup.policy=delete"}, .changed = "settings of topic a"},
        {"confirm: another topic has messages", DEFAULT, "log.retention.ms=7", "*", {.empty = "b"},
                .changed = "topic b"},
        {"confirm: a preview has become a loss", TOPIC, "retention.ms=7",
                "retention.ms 604800000 (default) -> 7; read by billing", {.empty = "a", .all = true},
                .changed = "topic a"},
        {"confirm: topics are hidden now", DEFAULT, "log.retention.ms=7", "*", .later = {.hidden_topics = true},
                .changed = "still held*hidden"},
        {"confirm: the old secret", "/config/users/u", "-SCRAM-SHA-256", "*", {.user = CREDENTIAL("Yg==")},
                .later = {.user = CREDENTIAL("YQ==")}, .changed = "the value of SCRAM-SHA-256"},
};

static const struct world *world;
static char limits[64];

static void add_pairs(GHashTable *pairs, const char *words)
{
    g_auto(GStrv) each = g_strsplit(words ? words : "", " ", -1);
    for (char **word = each; *word; word++)
        g_hash_table_replace(pairs, g_strndup(*word, strcspn(*word, "=")), g_strdup(strchr(*word, '=') + 1));
}

static void add_member(void *key, void *value, void *json)
{
    g_string_append_printf(json, "\"%s\":\"%s\",", (char *)key, (char *)value);
}

static void config(const char *path, const char *words)
{
    g_autoptr(GHashTable) pairs = config_pairs(NULL);
    g_autoptr(GString) json = g_string_new("{\"version\":1,\"config\":{");
    add_pairs(pairs, words);
    g_hash_table_foreach(pairs, add_member, json);
    node(path, g_string_append(g_string_truncate(json, json->len - (words != NULL)), "}}")->str, 0, 0);
}

static int describe_broker(
        void *ctx, int32_t id, const char *const *keys, GHashTable *effective, GHashTable *in_file, char **ret_why)
{
    if (id == world->silent)
        return explain(ETIMEDOUT, ret_why, "it is silent");
    add_pairs(in_file, world->file[id]);
    const char *levels[] = {world->file[id], world->defaults, world->own[id], world->running[id]};
    for (size_t i = 0; i < G_N_ELEMENTS(levels); i++)
        add_pairs(effective, levels[i]);
    return 0;
}

static int accept_all(
        void *ctx, const struct config_entity *e, const GPtrArray *keys, GHashTable *after, char **ret_why)
{
    return 0;
}

void __wrap_usage_read(struct query *q, struct usage *u);
void __wrap_usage_read(struct query *q, struct usage *u)
{
    for (guint i = 0; i < u->topics->len; i++) {
        struct topic_usage *t = &g_array_index(u->topics, struct topic_usage, i);
        g_snprintf(
                limits, sizeof limits, "%" G_GINT64_FORMAT " %" G_GINT64_FORMAT, t->retention_ms, t->retention_bytes);
        t->empty = world->empty && strstr(world->empty, t->name);
        if (!world->no_counts) {
            t->messages = t->empty ? 0 : 100;
            t->expiring = MIN(t->messages, t->retention_ms >= 0 ? 40 : t->retention_bytes >= 0 ? 10 : 0);
        }
        if (!world->no_groups) {
            t->groups = g_ptr_array_new();
            g_ptr_array_add(t->groups, (char *)(strcmp(t->name, "a") == 0 ? "billing" : "audit"));
        }
    }
    u->unknown = world->no_counts || world->no_groups ? g_strdup("denied") : NULL;
    u->hidden = u->find_hidden && world->hidden_topics ? g_strdup("hidden") : NULL;
}

static int64_t no_time(void *ctx)
{
    return 0;
}

/* Replaces the fixture's tree, whose topics would all be harmed by a broker's setting. */
static void enter(const struct world *w)
{
    static const char *const directories[] = {"/", "/brokers", "/brokers/ids", "/brokers/topics", "/config",
            "/config/changes", "/config/topics", "/config/brokers", "/config/users"};
    teardown(NULL);
    actions.admin.mirror = mirror = mirror_new(kafka_always_directory, NULL);
    actions.admin.readers = readers_new(&(struct readers_config){.tree = mirror, .brokers = &actions.admin.brokers});
    for (size_t i = 0; i < G_N_ELEMENTS(directories); i++)
        node(directories[i], NULL, 0, 0);
    node(T "a", "{\"version\":3,\"topic_id\":\"" ID_A "\",\"partitions\":{\"0\":[1,2]}}", 0, 0);
    node(T "b", "{\"version\":3,\"topic_id\":\"" ID_B "\",\"partitions\":{\"0\":[3]}}", 0, 0);
    for (int id = 1; id <= 3; id++) {
        g_autofree char *path = g_strdup_printf(BROKER "%d", id);
        broker(id, NULL);
        config(path, w->own[id]);
    }
    config(TOPIC, w->a);
    config("/config/topics/b", w->b);
    config("/config/users/u", w->user);
    config(DEFAULT, w->defaults);
    actions.admin.topics = topic_index_new(mirror);
    world = w;
}

static bool is_secret(void *ctx, const char *path)
{
    return path_has(path, PATH_SECRET);
}

static void plan_with(void *ctx, const struct request *request, struct review *review, struct plan *ret)
{
    actions_plan_reviewed(&actions, request, review, ret);
}

/* The plan as text. */
static char *write_lines(enum request_type type, const char *path, const char *lines)
{
    __attribute__((cleanup(plan_clear))) struct plan plan = {0};
    g_autofree char *text = g_strconcat(lines, "\n", NULL);
    g_autoptr(Bytes) value = bytes_from_string(text);
    confirm_plan(&actions.admin, &(struct request_planner){NULL, plan_with, is_secret},
            &(struct request){.type = type,
                    .path = path,
                    .context = g_str_has_prefix(path, "/.state") ? CONTEXT_STATE : CONTEXT_TREE,
                    .value = value,
                    .by_owner = true},
            &plan);
    if (plan.type == PLAN_TXN)
        return g_strdup("applied");
    assert_null(strstr(plan.reason ? plan.reason : "", SECRET));
    return describe(&plan, path);
}

/* tests/e2e/admin/previews.bats checks those. */
static char *without_units(const char *line)
{
    g_autoptr(GRegex) alone = g_regex_new(" \\((about )?[0-9.]+ \\w+\\)", 0, 0, NULL);
    g_autoptr(GRegex) with_default = g_regex_new("\\((about )?[0-9.]+ \\w+, default\\)", 0, 0, NULL);
    g_autofree char *rest = g_regex_replace_literal(alone, line, -1, 0, "", 0, NULL);
    return g_regex_replace_literal(with_default, rest, -1, 0, "(default)", 0, NULL);
}

static void test_case(void **state)
{
    const struct review_case *c = *state;
    live_begin(OF_ZNODES);
    enter(&c->world);
    actions.admin.dialect.canonical = true; /* ZooKeeper mode refuses two of the protected keys */
    actions.admin.confirm = c->world.all ? CONFIRM_ALL : CONFIRM_LOSSES;
    actions.admin.held = held_writes_new(&(struct held_config){NULL, no_time, no_chance});
    actions.admin.brokers.describe = describe_broker;
    actions.admin.brokers.validate = accept_all;
    limits[0] = '\0';

    g_autofree char *line = write_lines(REQ_APPEND, c->path, c->lines), *got = without_units(line);
    const char *end = strchr(c->lines, '\n') ? "; afterwards the file has *; covers *" : ". To apply it: *";
    g_autofree char *want = c->text ? g_strdup_printf("EPERM: held as 020304: %s%s", c->text, end) : NULL;
    assert_matches(c->lines, got, want ? want : "applied");
    if (c->limits)
        assert_string_equal(limits, c->limits);
    if (!c->changed)
        return;
    enter(&c->later);
    g_autofree char *confirmed = write_lines(REQ_SET, CONFIRM_FILE, "020304");
    g_autofree char *refusal = g_strdup_printf("EBUSY: 020304 *%s*", c->changed);
    assert_matches("the confirmation", confirmed, *c->changed ? refusal : "applied");
}

static int end_case(void **state)
{
    held_writes_free(actions.admin.held);
    return live_end(state);
}

static void each_protected_key_has_a_case(void **state)
{
    for (size_t k = 0; k < N_PROTECTED_KEYS; k++) {
        size_t i = 0;
        while (i < G_N_ELEMENTS(cases) && !(cases[i].text && g_str_has_prefix(cases[i].text, protected_keys[k].name)))
            i++;
        if (i == G_N_ELEMENTS(cases))
            fail_msg("%s", protected_keys[k].name);
    }
}

int main(void)
{
    struct CMUnitTest tests[G_N_ELEMENTS(cases) + 1] = {cmocka_unit_test(each_protected_key_has_a_case)};
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++)
        tests[i + 1] = (struct CMUnitTest){cases[i].name, test_case, NULL, end_case, (void *)&cases[i]};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
