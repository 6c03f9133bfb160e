import static java.nio.file.StandardOpenOption.APPEND;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;

/**
 * Injects errors into the hosted cluster that is mounted at the given directory, and checks what Kafka's admin client makes of
 * them. It prints each mismatch, and a line `covered REQUEST` for each row. It runs with the clients of Kafka 3.9 and 4.
 */
@SuppressWarnings({"deprecation", "removal"})
class InjectedErrors {
    /** Starts a call about the names, and returns the future of each. */
    interface Call extends Function<List<String>, Function<String, KafkaFuture<?>>> {}

    /** `condition` is `topic`, `group` or null. `isWhole` says that the response has one error for all names. */
    record Row(String request, Errors error, String condition, boolean isWhole, Call call) {
        Row(String request, Errors error, String condition, Call call) {
            this(request, error, condition, false, call);
        }
    }

    static final List<String> NAMES = List.of("hit", "spared");
    static final Errors TOPIC = Errors.TOPIC_AUTHORIZATION_FAILED, GROUP = Errors.GROUP_AUTHORIZATION_FAILED,
            CLUSTER = Errors.CLUSTER_AUTHORIZATION_FAILED;
    static final Map<String, Uuid> ids = new HashMap<>();
    static Admin admin;
    static Path mount;

    static <T> List<T> each(List<String> names, Function<String, T> item) {
        return names.stream().map(item).toList();
    }

    static <K, V> Map<K, V> each(List<String> names, Function<String, K> key, V value) {
        return names.stream().collect(Collectors.toMap(key, name -> value));
    }

    static <R> Call call(Function<List<String>, R> start, BiFunction<R, String, KafkaFuture<?>> future) {
        return names -> {
            R result = start.apply(names);
            return name -> future.apply(result, name);
        };
    }

    static Call whole(Function<List<String>, KafkaFuture<?>> start) {
        return call(start, (future, name) -> future);
    }

    static <R> Call byId(Function<TopicCollection, R> start, Function<R, Map<Uuid, ? extends KafkaFuture<?>>> futures) {
        return call(names -> start.apply(TopicCollection.ofTopicIds(each(names, ids::get))), (r, n) -> futures.apply(r).get(ids.get(n)));
    }

    static TopicPartition partition(String topic) {
        return new TopicPartition(topic, 0);
    }

    static TopicPartitionReplica replica(String topic) {
        return new TopicPartitionReplica(topic, 0, 1);
    }

    static ConfigResource config(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }

    static NewTopic newTopic(String name) {
        return new NewTopic(name, Map.of(0, List.of(1)));
    }

    static AclBinding acl(String topic) {
        return new AclBinding(new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
                new AccessControlEntry("User:app", "*", AclOperation.READ, AclPermissionType.ALLOW));
    }

    static ClientQuotaEntity user(String name) {
        return new ClientQuotaEntity(Map.of(ClientQuotaEntity.USER, name));
    }

    /** Kafka 4 has removed this call. */
    static AlterConfigsResult alterConfigs(List<String> topics) {
        try {
            return (AlterConfigsResult) Admin.class.getMethod("alterConfigs", Map.class)
                    .invoke(admin, each(topics, InjectedErrors::config, new Config(List.of())));
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** An election reports a partition's error as a value. It is no failure that the preferred replica leads already. */
    static KafkaFuture<?> elected(ElectLeadersResult result, String topic) {
        return result.partitions().thenApply(errors -> {
            if (errors.get(partition(topic)).orElse(null) instanceof KafkaException e && Errors.forException(e) != Errors.ELECTION_NOT_NEEDED)
                throw e;
            return null;
        });
    }

    static List<Row> rows() throws Exception {
        String dir = mount.resolve(".state/brokers/1/log_dirs/0").toRealPath().toString();
        var setRetention = List.of(new AlterConfigOp(new ConfigEntry("retention.ms", "7000"), AlterConfigOp.OpType.SET));
        var setRate = List.of(new ClientQuotaAlteration.Op("producer_byte_rate", 1e6));
        var scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        Call describeGroups = call(admin::describeConsumerGroups, (r, n) -> r.describedGroups().get(n));
        return List.of(
            // For a topic that it describes by id, the client turns every error into UnknownTopicIdException.
            new Row("Metadata", TOPIC, "topic", call(admin::describeTopics, (r, n) -> r.topicNameValues().get(n))),
            new Row("DescribeCluster", CLUSTER, null, whole(names -> admin.describeCluster().nodes())),
            new Row("CreateTopics", Errors.POLICY_VIOLATION, "topic",
                call(names -> admin.createTopics(each(names, InjectedErrors::newTopic)), (r, n) -> r.values().get(n))),
            new Row("DeleteTopics", Errors.TOPIC_DELETION_DISABLED, "topic", call(admin::deleteTopics, (r, n) -> r.topicNameValues().get(n))),
            new Row("DeleteTopics", TOPIC, "topic", byId(admin::deleteTopics, DeleteTopicsResult::topicIdValues)),
            new Row("CreatePartitions", Errors.INVALID_PARTITIONS, "topic",
                call(names -> admin.createPartitions(each(names, n -> n, NewPartitions.increaseTo(2))), (r, n) -> r.values().get(n))),
            new Row("ElectLeaders", CLUSTER, "topic",
                call(names -> admin.electLeaders(ElectionType.PREFERRED, Set.copyOf(each(names, InjectedErrors::partition))), InjectedErrors::elected)),
            new Row("AlterPartitionReassignments", Errors.INVALID_REPLICA_ASSIGNMENT, "topic",
                call(names -> admin.alterPartitionReassignments(each(names, InjectedErrors::partition, Optional.of(new NewPartitionReassignment(List.of(1))))),
                    (r, n) -> r.values().get(partition(n)))),
            new Row("ListPartitionReassignments", CLUSTER, null, whole(names -> admin.listPartitionReassignments().reassignments())),
            new Row("ListPartitionReassignments", CLUSTER, "topic", true,
                whole(names -> admin.listPartitionReassignments(Set.copyOf(each(names, InjectedErrors::partition))).reassignments())),
            new Row("ListOffsets", TOPIC, "topic",
                call(names -> admin.listOffsets(each(names, InjectedErrors::partition, OffsetSpec.latest())), (r, n) -> r.partitionResult(partition(n)))),
            new Row("DeleteRecords", Errors.OFFSET_OUT_OF_RANGE, "topic",
                call(names -> admin.deleteRecords(each(names, InjectedErrors::partition, RecordsToDelete.beforeOffset(0))),
                    (r, n) -> r.lowWatermarks().get(partition(n)))),
            new Row("DescribeProducers", TOPIC, "topic",
                call(names -> admin.describeProducers(each(names, InjectedErrors::partition)), (r, n) -> r.partitionResult(partition(n)))),
            new Row("DescribeLogDirs", CLUSTER, null, whole(names -> admin.describeLogDirs(List.of(1)).allDescriptions())),
            new Row("AlterReplicaLogDirs", Errors.KAFKA_STORAGE_ERROR, "topic",
                call(names -> admin.alterReplicaLogDirs(each(names, InjectedErrors::replica, dir)), (r, n) -> r.values().get(replica(n)))),
            new Row("DescribeConfigs", TOPIC, "topic",
                call(names -> admin.describeConfigs(each(names, InjectedErrors::config)), (r, n) -> r.values().get(config(n)))),
            new Row("AlterConfigs", Errors.INVALID_CONFIG, "topic", call(InjectedErrors::alterConfigs, (r, n) -> r.values().get(config(n)))),
            new Row("IncrementalAlterConfigs", Errors.POLICY_VIOLATION, "topic",
                call(names -> admin.incrementalAlterConfigs(each(names, InjectedErrors::config, setRetention)), (r, n) -> r.values().get(config(n)))),
            new Row("DescribeClientQuotas", CLUSTER, null, whole(names -> admin.describeClientQuotas(ClientQuotaFilter.all()).entities())),
            new Row("AlterClientQuotas", Errors.INVALID_REQUEST, null,
                call(names -> admin.alterClientQuotas(each(names, n -> new ClientQuotaAlteration(user(n), setRate))), (r, n) -> r.values().get(user(n)))),
            new Row("DescribeUserScramCredentials", CLUSTER, null, whole(names -> admin.describeUserScramCredentials().all())),
            new Row("AlterUserScramCredentials", Errors.UNACCEPTABLE_CREDENTIAL, null,
                call(names -> admin.alterUserScramCredentials(each(names, n -> new UserScramCredentialUpsertion(n, scram, "secret"))),
                    (r, n) -> r.values().get(n))),
            new Row("DescribeAcls", Errors.SECURITY_DISABLED, null, whole(names -> admin.describeAcls(AclBindingFilter.ANY).values())),
            new Row("DescribeAcls", CLUSTER, "topic", true, whole(names -> admin.describeAcls(acl("hit").toFilter()).values())),
            new Row("CreateAcls", CLUSTER, "topic", call(names -> admin.createAcls(each(names, InjectedErrors::acl)), (r, n) -> r.values().get(acl(n)))),
            new Row("DeleteAcls", CLUSTER, "topic",
                call(names -> admin.deleteAcls(each(names, n -> acl(n).toFilter())), (r, n) -> r.values().get(acl(n).toFilter()))),
            new Row("FindCoordinator", GROUP, "group", describeGroups),
            new Row("DescribeGroups", GROUP, "group", describeGroups),
            new Row("ListGroups", CLUSTER, null, whole(names -> admin.listConsumerGroups().all())),
            new Row("DeleteGroups", Errors.NON_EMPTY_GROUP, "group", call(admin::deleteConsumerGroups, (r, n) -> r.deletedGroups().get(n))),
            new Row("OffsetFetch", GROUP, "group",
                call(names -> admin.listConsumerGroupOffsets(each(names, n -> n, new ListConsumerGroupOffsetsSpec())),
                    ListConsumerGroupOffsetsResult::partitionsToOffsetAndMetadata)),
            new Row("OffsetCommit", Errors.OFFSET_METADATA_TOO_LARGE, "topic",
                call(names -> commit("hit", names), (r, n) -> r.partitionResult(partition(n)))),
            new Row("OffsetCommit", GROUP, "group", names -> group -> commit(group, names).all()),
            new Row("OffsetDelete", Errors.GROUP_SUBSCRIBED_TO_TOPIC, "topic",
                call(names -> deleteOffsets("hit", names), (r, n) -> r.partitionResult(partition(n)))),
            new Row("OffsetDelete", GROUP, "group", names -> group -> deleteOffsets(group, names).all()),
            new Row("ListTransactions", CLUSTER, null, whole(names -> admin.listTransactions().all())),
            new Row("DescribeTransactions", Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED, null,
                call(admin::describeTransactions, DescribeTransactionsResult::description)));
    }

    static AlterConsumerGroupOffsetsResult commit(String group, List<String> topics) {
        return admin.alterConsumerGroupOffsets(group, each(topics, InjectedErrors::partition, new OffsetAndMetadata(0)));
    }

    static DeleteConsumerGroupOffsetsResult deleteOffsets(String group, List<String> topics) {
        return admin.deleteConsumerGroupOffsets(group, Set.copyOf(each(topics, InjectedErrors::partition)));
    }

    static String outcome(KafkaFuture<?> future) throws InterruptedException {
        try {
            future.get();
            return "ok";
        } catch (ExecutionException e) {
            return e.getCause().getClass().getSimpleName();
        }
    }

    static String exception(Errors error) {
        return error.exception().getClass().getSimpleName();
    }

    static void expect(String what, Object actual, Object expected) {
        if (!actual.equals(expected))
            System.out.println("mismatch: " + what + ": got " + actual + ", want " + expected);
    }

    static List<String> existingTopics() throws Exception {
        Files.readString(mount.resolve(".state/settled"));
        return NAMES.stream().filter(name -> Files.exists(mount.resolve("brokers/topics/" + name))).toList();
    }

    /** Removes the faults. Then the topics exist and both groups have offsets, unless the next request creates the topics. */
    static void prepare(String request) throws Exception {
        Files.writeString(mount.resolve(".state/faults"), "none\n");
        if (request.equals("CreateTopics") || request.equals("CreatePartitions"))
            admin.deleteTopics(existingTopics()).all().get();
        List<String> existing = existingTopics();
        if (request.equals("CreateTopics"))
            return;
        var created = admin.createTopics(each(NAMES.stream().filter(name -> !existing.contains(name)).toList(), InjectedErrors::newTopic));
        for (String name : created.values().keySet())
            ids.put(name, created.topicId(name).get());
        existingTopics();
        for (String group : NAMES)
            commit(group, NAMES).all().get();
    }

    static void check(Row row, String effect, String... expected) throws Exception {
        String line = row.request() + " " + effect;
        prepare(row.request());
        Files.writeString(mount.resolve(".state/faults"), line + "\n", APPEND);
        var futures = row.call().apply(NAMES);
        expect(line, List.of(outcome(futures.apply("hit")), outcome(futures.apply("spared"))), List.of(expected));
    }

    static void check(Row row) throws Exception {
        for (Errors error : List.of(row.error(), Errors.UNKNOWN_SERVER_ERROR))
            for (String effect : List.of("error=" + error, "error=" + error + " applied")) {
                String thrown = exception(error);
                check(row, effect, thrown, thrown);
                if (row.condition() != null)
                    check(row, effect + " " + row.condition() + "=h*", thrown, row.isWhole() ? thrown : "ok");
            }
        System.out.println("covered " + row.request());
    }

    static void checkEffects(Row create) throws Exception {
        String error = "error=" + create.error(), thrown = exception(create.error()), exists = exception(Errors.TOPIC_ALREADY_EXISTS);
        check(create, error + " topic=hit", thrown, "ok");
        expect("topics after an error", existingTopics(), List.of("spared"));
        check(create, error + " applied", thrown, thrown);
        expect("topics after an applied error", existingTopics(), NAMES);
        check(create, "drop count=1", "ok", "ok");
        // The client sends the request again after the lost response, and meets its own first attempt.
        check(create, "drop applied count=1", exists, exists);
        // This is the control: the fault is for another client, so a mismatch must be printed.
        check(create, error + " client=another", thrown, thrown);
    }

    public static void main(String[] args) throws Exception {
        mount = Path.of(args[0]);
        Map<String, Object> settings = Map.of("bootstrap.servers", Files.readString(mount.resolve(".state/bootstrap")).strip(),
                "retry.backoff.ms", 5, "retries", 5);
        try (var client = Admin.create(settings)) {
            admin = client;
            for (Row row : rows()) {
                if (!row.request().equals("AlterConfigs") || Arrays.stream(Admin.class.getMethods()).anyMatch(m -> m.getName().equals("alterConfigs")))
                    check(row);
                if (row.request().equals("CreateTopics"))
                    checkEffects(row);
            }
        }
    }
}
