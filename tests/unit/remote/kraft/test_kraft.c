/* The records of real metadata logs, and each type of record alone. */
#include "tests/unit/remote/kraft/kraft_fixture.h"

#include <stdlib.h>
#include <string.h>
#include "controller/remote/kraft/batch_file.h"
#include "controller/remote/kraft/record_json.h"
#include "fs/base/text.h"

static char *const *samples; /* directories; each has a log, snapshots, and what Kafka's own decoder says of the log */

static char *only_segment(const char *sample)
{
    return g_build_filename(sample, "00000000000000000000.log", NULL);
}

/* ---- Kafka's own decoder ---- */

static char *print_record(struct wire_reader value)
{
    wire_read_uvarint(&value);
    const struct wire_message *message = wire_find(&metadata_records, wire_read_uvarint(&value));
    int version = (int)wire_read_uvarint(&value);
    struct arena *memory = arena_new();
    GString *text = g_string_new(NULL);
    assert_non_null(message);
    const void *record = wire_decode(message, version, &value, memory);
    assert_non_null(record);
    record_json(message, version, record, text);
    arena_free(memory);
    return g_string_free(text, FALSE);
}

static void test_records_read_as_kafka_prints_them(void **state)
{
    for (char *const *sample = samples; *sample; sample++) {
        g_autofree char *path = only_segment(*sample), *list = g_build_filename(*sample, "records.txt", NULL);
        g_autofree char *text = NULL, *why = NULL;
        struct batch_file *file;
        struct batch batch;
        assert_int_equal(batch_file_open(path, &file, &why), 0);
        assert_true(g_file_get_contents(list, &text, NULL, NULL));
        const char *line = text;
        while (batch_file_next(file, &batch, &why) == 1) {
            for (struct record record; batch_next(&batch, &record);) {
                if (batch.control || strtoll(line, NULL, 10) != record.offset)
                    continue;
                g_autofree char *got = print_record(record.value);
                const char *data = strstr(line, "\"data\":") + strlen("\"data\":"), *end = strchr(line, '\n');
                g_autofree char *expected = g_strndup(data, (gsize)(end - data - 1));
                assert_string_equal(got, expected);
                line = end + 1;
            }
        }
        assert_null(why);
        assert_string_equal(line, ""); /* all were found */
        batch_file_close(file);
    }
}

/* ---- a snapshot is what the log says up to there ---- */

/* A copy of the log up to this offset. */
static void cut_log(const char *sample, int64_t offset, const char *to)
{
    g_autofree char *path = only_segment(sample), *copy = only_segment(to), *why = NULL, *bytes = NULL;
    gsize len, keep = 0;
    struct batch_file *file;
    struct batch batch;
    assert_true(g_file_get_contents(path, &bytes, &len, NULL));
    assert_int_equal(batch_file_open(path, &file, &why), 0);
    while (batch_file_next(file, &batch, &why) == 1 && batch.last_offset < offset)
        keep += (gsize)batch_size((const uint8_t *)bytes + keep);
    batch_file_close(file);
    assert_true(g_file_set_contents(copy, bytes, (gssize)keep, NULL));
}

static void test_a_snapshot_is_the_log_up_to_there(void **state)
{
    for (char *const *sample = samples; *sample; sample++) {
        GDir *dir = g_dir_open(*sample, 0, NULL);
        int snapshots = 0;
        for (const char *name; (name = g_dir_read_name(dir));) {
            if (!g_str_has_suffix(name, ".checkpoint") || strtoll(name, NULL, 10) == 0)
                continue;
            struct follower *f = follower_new();
            g_autofree char *path = g_build_filename(*sample, name, NULL), *why = NULL;
            cut_log(*sample, strtoll(name, NULL, 10), f->dir);
            g_autoptr(GHashTable) log = tree_of_source(f->dir, &why), snapshot = tree_of_source(path, &why);
            assert_null(why);
            g_hash_table_remove(log, "/controller"); /* a snapshot does not say who leads */
            g_hash_table_remove(log, "/controller_epoch");
            assert_same_tree(log, snapshot);
            follower_free(f);
            snapshots++;
        }
        assert_true(snapshots > 0);
        g_dir_close(dir);
    }
}

/* ---- each type of record ---- */

static struct follower *begin(struct log_writer **ret)
{
    struct follower *f = follower_new();
    g_autofree char *path = only_segment(f->dir);
    *ret = log_writer_new(path, 0);
    log_writer_lead(*ret, 1, 7, 1);
    follow(f);
    return f;
}

static void end(struct follower *f, struct log_writer *w)
{
    log_writer_free(w);
    follower_free(f);
}

#define ADD(w, type, ...) log_writer_add(w, &type##_message, &(struct type){__VA_ARGS__})

static void write_now(struct follower *f, struct log_writer *w)
{
    log_writer_flush(w);
    assert_follows(f);
    g_autofree char *errors = journal_text(f->errors);
    assert_string_equal(errors, "");
}

#define assert_value(f, path, expected)                                                                                \
    do {                                                                                                               \
        g_autofree char *value_ = value_of(f, path);                                                                   \
        assert_true(value_ || !(expected));                                                                            \
        if (value_)                                                                                                    \
            assert_string_equal(value_, (expected) ? (expected) : "(nothing)");                                        \
    } while (0)

static void add_topic(struct log_writer *w, const char *name, uint32_t number, int partitions)
{
    ADD(w, TopicRecord, .Name = name, .TopicId = uuid_of(number));
    for (int32_t id = 0; id < partitions; id++) {
        struct PartitionRecord *p = wire_new(w->memory, &PartitionRecord_message);
        p->PartitionId = id;
        p->TopicId = uuid_of(number);
        p->Leader = 1;
        p->LeaderEpoch = p->PartitionEpoch = 0;
        for (int32_t broker = 1; broker <= 2; broker++) {
            *wire_add(w->memory, p->Replicas) = broker;
            *wire_add(w->memory, p->Isr) = broker;
            *wire_add(w->memory, p->Directories) = uuid_of((uint32_t)broker);
        }
        log_writer_add(w, &PartitionRecord_message, p);
    }
}

static void test_topics(void **state)
{
    struct log_writer *w;
    struct follower *f = begin(&w);
    add_topic(w, "t", 1, 2);
    ADD(w, ConfigRecord, .ResourceType = 2, .ResourceName = "t", .Name = "retention.ms", .Value = "5");
    write_now(f, w);
    assert_value(f, "/brokers/topics/t/partitions/1/state",
            "{\"controller_epoch\":0,\"leader\":1,\"version\":1,\"leader_epoch\":0,\"isr\":[1,2]}");
    assert_value(f, "/config/topics/t", "{\"version\":1,\"config\":{\"retention.ms\":\"5\"}}");

    /* broker 1 leaves: another leader, a smaller set, an eligible replica */
    struct PartitionChangeRecord *change = wire_new(w->memory, &PartitionChangeRecord_message);
    change->TopicId = uuid_of(1);
    change->PartitionId = 0;
    change->Leader = 2;
    *wire_add(w->memory, change->Isr) = 2;
    *wire_add(w->memory, change->EligibleLeaderReplicas) = 1;
    log_writer_add(w, &PartitionChangeRecord_message, change);
    write_now(f, w);
    struct zstat stat;
    assert_int_equal(mirror_get(f->mirror, "/brokers/topics/t/partitions/0/state", NULL, &stat), ZOK);
    assert_int_equal(stat.version, 1); /* the partition's epoch */
    assert_value(f, "/brokers/topics/t/partitions/0/state",
            "{\"controller_epoch\":0,\"leader\":2,\"version\":1,\"leader_epoch\":1,\"isr\":[2]}");
    g_autofree char *extra = value_of(f, "/kraft/topics/t");
    assert_non_null(strstr(extra, "\"eligibleLeaderReplicas\":[1]"));
    ADD(w, ClearElrRecord, .TopicName = "");
    write_now(f, w);
    g_autofree char *cleared = value_of(f, "/kraft/topics/t");
    assert_null(strstr(cleared, "eligible"));

    /* it is moved, which touches the assignment */
    change = wire_new(w->memory, &PartitionChangeRecord_message);
    change->TopicId = uuid_of(1);
    change->PartitionId = 0;
    for (int32_t broker = 1; broker <= 3; broker++)
        *wire_add(w->memory, change->Replicas) = broker;
    *wire_add(w->memory, change->AddingReplicas) = 3;
    log_writer_add(w, &PartitionChangeRecord_message, change);
    write_now(f, w);
    g_autofree char *assignment = value_of(f, "/brokers/topics/t");
    assert_non_null(strstr(assignment, "\"adding_replicas\":{\"0\":[3]}"));

    ADD(w, RemoveTopicRecord, .TopicId = uuid_of(1));
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/brokers/topics/t"));
    assert_false(mirror_exists(f->mirror, "/config/topics/t"));
    assert_false(mirror_exists(f->mirror, "/kraft/topics/t"));
    end(f, w);
}

static void test_brokers(void **state)
{
    struct log_writer *w;
    struct follower *f = begin(&w);
    struct RegisterBrokerRecord *r = wire_new(w->memory, &RegisterBrokerRecord_message);
    r->BrokerId = 4;
    r->BrokerEpoch = w->next;
    r->Rack = NULL;
    struct RegisterBrokerRecord_BrokerEndpoint *e = wire_add(w->memory, r->EndPoints);
    e->Name = "INSIDE";
    e->Host = "::1";
    e->Port = 40000;
    e->SecurityProtocol = 3;
    log_writer_add(w, &RegisterBrokerRecord_message, r);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/brokers/ids/4"));
    ADD(w, BrokerRegistrationChangeRecord, .BrokerId = 4, .Fenced = -1, .CordonedLogDirs.n = -1);
    write_now(f, w);
    assert_value(f, "/brokers/ids/4",
            "{\"features\":{},\"listener_security_protocol_map\":{\"INSIDE\":\"SASL_SSL\"},\"endpoints\":[\"INSIDE://"
            "[::1]:40000\"],\"jmx_port\":-1,\"port\":-1,\"host\":null,\"version\":5,\"timestamp\":\"-1\"}");
    struct zstat stat;
    assert_int_equal(mirror_get(f->mirror, "/brokers/ids/4", NULL, &stat), ZOK);
    assert_int_equal(stat.czxid, r->BrokerEpoch);
    ADD(w, FenceBrokerRecord, .Id = 4);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/brokers/ids/4"));
    ADD(w, UnfenceBrokerRecord, .Id = 4);
    write_now(f, w);
    assert_true(mirror_exists(f->mirror, "/brokers/ids/4"));
    ADD(w, UnregisterBrokerRecord, .BrokerId = 4);
    ADD(w, RegisterControllerRecord, .ControllerId = 9);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/brokers/ids/4"));
    assert_false(mirror_exists(f->mirror, "/kraft/brokers/4"));
    assert_true(mirror_exists(f->mirror, "/kraft/controllers/9"));
    ADD(w, UnregisterControllerRecord, .ControllerId = 9);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/kraft/controllers/9"));
    end(f, w);
}

static void add_quota(struct log_writer *w, const char *user, const char *client, const char *key, double value)
{
    struct ClientQuotaRecord *r = wire_new(w->memory, &ClientQuotaRecord_message);
    const char *const types[] = {"user", "client-id"}, *const names[] = {user, client};
    for (int i = 0; i < 2; i++) {
        if (strcmp(names[i], "") != 0) {
            struct ClientQuotaRecord_EntityData *e = wire_add(w->memory, r->Entity);
            e->EntityType = types[i];
            e->EntityName = strcmp(names[i], "<default>") == 0 ? NULL : names[i];
        }
    }
    r->Key = key;
    r->Value = value;
    r->Remove = value < 0;
    log_writer_add(w, &ClientQuotaRecord_message, r);
}

static void test_configurations(void **state)
{
    static const struct {
        int8_t type;
        const char *name, *path;
    } entities[] = {
            {2, "t", "/config/topics/t"},
            {4, "", "/config/brokers/<default>"},
            {4, "3", "/config/brokers/3"},
            {8, "3", "/config/broker-loggers/3"},
            {16, "m", "/config/client-metrics/m"},
            {32, "a/b", "/config/groups/a%2Fb"},
            {32, "a%2Fb", "/config/groups/a%252Fb"},
            {32, "..", "/config/groups/%2E%2E"},
            {32, "a" TEXT_NUL, "/config/groups/a%00"},
    };
    struct log_writer *w;
    struct follower *f = begin(&w);
    add_topic(w, "t", 1, 1);
    for (size_t i = 0; i < G_N_ELEMENTS(entities); i++)
        ADD(w, ConfigRecord, .ResourceType = entities[i].type, .ResourceName = entities[i].name, .Name = "k",
                .Value = "v");
    write_now(f, w);
    for (size_t i = 0; i < G_N_ELEMENTS(entities); i++)
        assert_value(f, entities[i].path, "{\"version\":1,\"config\":{\"k\":\"v\"}}");
    for (size_t i = 0; i < G_N_ELEMENTS(entities); i++)
        ADD(w, ConfigRecord, .ResourceType = entities[i].type, .ResourceName = entities[i].name, .Name = "k");
    write_now(f, w);
    assert_value(
            f, "/config/topics/t", "{\"version\":1,\"config\":{}}"); /* as in ZooKeeper, while there is the topic */
    assert_false(mirror_exists(f->mirror, "/config/brokers/3"));
    assert_false(mirror_exists(f->mirror, "/config/groups"));

    add_quota(w, "a b", "", "request_percentage", 12.5);
    add_quota(w, "a b", "<default>", "consumer_byte_rate", 1e9);
    add_quota(w, "", "app", "request_percentage", 200);
    ADD(w, UserScramCredentialRecord, .Name = "a b", .Mechanism = 2, .Iterations = 4096);
    write_now(f, w);
    assert_value(f, "/config/users/a%20b",
            "{\"version\":1,\"config\":{\"SCRAM-SHA-512\":\"salt=,stored_key=,server_key=,iterations=4096\","
            "\"request_percentage\":\"12.5\"}}");
    assert_value(f, "/config/users/a%20b/clients/<default>",
            "{\"version\":1,\"config\":{\"consumer_byte_rate\":\"1000000000\"}}");
    assert_value(f, "/config/clients/app", "{\"version\":1,\"config\":{\"request_percentage\":\"200.0\"}}");
    ADD(w, RemoveUserScramCredentialRecord, .Name = "a b", .Mechanism = 2);
    add_quota(w, "a b", "", "request_percentage", -1);
    write_now(f, w);
    assert_true(mirror_exists(f->mirror, "/config/users/a%20b/clients/<default>"));
    add_quota(w, "a b", "<default>", "consumer_byte_rate", -1);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/config/users/a%20b"));
    end(f, w);
}

static void test_the_rest(void **state)
{
    struct log_writer *w;
    struct follower *f = begin(&w);
    assert_value(f, "/controller_epoch", "7");
    const struct AccessControlEntryRecord acl = {.Id = uuid_of(1),
            .ResourceType = 3,
            .ResourceName = "g",
            .PatternType = 4,
            .Principal = "User:a",
            .Host = "*",
            .Operation = 3,
            .PermissionType = 2};
    log_writer_add(w, &AccessControlEntryRecord_message, &acl);
    ADD(w, FeatureLevelRecord, .Name = "metadata.version", .FeatureLevel = 21);
    ADD(w, ProducerIdsRecord, .BrokerId = 2, .NextProducerId = 3000);
    ADD(w, ZkMigrationStateRecord, .ZkMigrationState = 3);
    ADD(w, DelegationTokenRecord, .Owner = "User:a", .Requester = "User:b", .TokenId = "id", .MaxTimestamp = 9);
    ADD(w, NoOpRecord);
    write_now(f, w);
    assert_value(f, "/kafka-acl-extended/prefixed/Group/g",
            "{\"version\":1,\"acls\":[{\"principal\":\"User:a\",\"permissionType\":\"Deny\",\"operation\":\"Read\","
            "\"host\":\"*\"}]}");
    assert_value(f, "/feature",
            "{\"features\":{\"metadata.version\":{\"max_version_level\":21}},\"version\":2,\"status\":1}");
    assert_value(f, "/latest_producer_id_block",
            "{\"version\":1,\"broker\":2,\"block_start\":\"2000\",\"block_end\":\"2999\"}");
    assert_value(f, "/kraft/zkMigrationState", "{\"zkMigrationState\":3}");
    assert_value(f, "/delegation_token/tokens/id",
            "{\"version\":3,\"owner\":\"User%3Aa\",\"tokenRequester\":\"User%3Ab\",\"renewers\":[],\"issueTimestamp\":"
            "0,\"expiryTimestamp\":0,\"maxTimestamp\":9,\"tokenId\":\"id\"}");
    ADD(w, RemoveAccessControlEntryRecord, .Id = uuid_of(1));
    ADD(w, RemoveDelegationTokenRecord, .TokenId = "id");
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/kafka-acl-extended"));
    assert_false(mirror_exists(f->mirror, "/delegation_token"));
    end(f, w);
}

static void test_a_transaction_counts_at_its_end(void **state)
{
    struct log_writer *w;
    struct follower *f = begin(&w);
    ADD(w, BeginTransactionRecord, .Name = "x");
    add_topic(w, "t", 1, 1);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/brokers/topics/t"));
    ADD(w, EndTransactionRecord);
    write_now(f, w);
    assert_true(mirror_exists(f->mirror, "/brokers/topics/t"));
    ADD(w, BeginTransactionRecord, .Name = "y");
    add_topic(w, "u", 2, 1);
    ADD(w, AbortTransactionRecord, .Reason = "no");
    add_topic(w, "v", 3, 1);
    write_now(f, w);
    assert_false(mirror_exists(f->mirror, "/brokers/topics/u"));
    assert_true(mirror_exists(f->mirror, "/brokers/topics/v"));
    end(f, w);
}

static void test_what_cannot_be_used_is_said_once(void **state)
{
    struct log_writer *w;
    struct follower *f = begin(&w);
    for (int i = 0; i < 3; i++) {
        log_writer_add_value(w, "\1\x63\0\0", 4);                                 /* type 99 */
        log_writer_add_value(w, "\1\2\5\0", 4);                                   /* TopicRecord, version 5 */
        ADD(w, RemoveTopicRecord, .TopicId = uuid_of(1));                         /* there is none */
        ADD(w, ConfigRecord, .ResourceType = 99, .ResourceName = "", .Name = ""); /* of a later Kafka */
    }
    add_topic(w, "t", 1, 1);
    log_writer_flush(w);
    assert_follows(f);
    assert_true(mirror_exists(f->mirror, "/brokers/topics/t"));
    g_autofree char *errors = journal_text(f->errors);
    g_auto(GStrv) lines = g_strsplit(errors, "\n", 0);
    assert_int_equal(g_strv_length(lines), 5); /* four, and what is behind the last newline */
    assert_non_null(strstr(
            lines[0], "offset 1: a record of type 99 was skipped: it was written by a Kafka version that is newer"));
    assert_non_null(
            strstr(lines[1], "offset 2: TopicRecord was skipped: it was written by a Kafka version that is newer"));
    assert_non_null(strstr(lines[2], "offset 3: RemoveTopicRecord was skipped: there is no such topic"));
    end(f, w);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
            cmocka_unit_test(test_records_read_as_kafka_prints_them),
            cmocka_unit_test(test_a_snapshot_is_the_log_up_to_there),
            cmocka_unit_test(test_topics),
            cmocka_unit_test(test_brokers),
            cmocka_unit_test(test_configurations),
            cmocka_unit_test(test_the_rest),
            cmocka_unit_test(test_a_transaction_counts_at_its_end),
            cmocka_unit_test(test_what_cannot_be_used_is_said_once),
    };
    samples = argv + 1;
    return argc < 2 ? EXIT_FAILURE : cmocka_run_group_tests(tests, NULL, NULL);
}
