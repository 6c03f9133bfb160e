import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.*;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.quota.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.common.utils.Utils;

/**
 * Kafka's own clients behind a pipe. A request is one line: CLUSTER COMMAND ARGUMENT... The response is one line:
 * the result, "none" if it is empty, or "error EXCEPTION: MESSAGE".
 */
public final class Judge {
    private static final Duration MESSAGE_AGE = Duration.ofDays(30); // the default retention is 7 days
    private static final Duration LIMIT = Duration.ofSeconds(20);
    private static final String SENTINEL = "max.connections.per.ip"; // a broker default that "config" omits

    private String bootstrap;
    private Map<String, String> clientSettings;
    private Admin admin;
    private KafkaProducer<String, String> transaction;
    private FutureTask<Integer> producing;
    private volatile boolean keepsProducing;
    private final Map<String, Member> members = new HashMap<>();
    private final Map<String, Object> shareConsumers = new HashMap<>();
    private final Map<String, Integer> received = new HashMap<>(); // by the member of each share group

    public static void main(String[] args) throws IOException {
        PrintStream responses = System.out;
        System.setOut(System.err); // the clients log to stdout
        var requests = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var clusters = new HashMap<String, Judge>();
        for (String line; (line = requests.readLine()) != null;) {
            var words = new ArrayDeque<>(List.of(line.split(" +")));
            String response;
            try {
                response = Objects.toString(clusters.computeIfAbsent(words.pop(), name -> new Judge()).run(words), "");
            } catch (Exception e) {
                Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
                response = "error " + cause.getClass().getSimpleName() + ": " + cause.getMessage();
            }
            responses.println(response.isEmpty() ? "none" : response.replace('\n', ' '));
        }
    }

    private Object run(Deque<String> words) throws Exception {
        String command = words.pop();
        String name = words.poll();
        return switch (command) {
            case "connect" -> connect(name, pairs(words));
            case "topics-with" -> topicsWith(name, words.pop());
            case "brokers" -> sorted(admin.describeCluster().nodes().get().stream().map(Node::id));
            case "unregister" -> admin.unregisterBroker(Integer.parseInt(name)).all().get();
            case "create" -> create(name, words.pop(), pairs(words));
            case "delete" -> admin.deleteTopics(List.of(name)).all().get();
            case "topic-id" -> admin.describeTopics(List.of(name)).allTopicNames().get().get(name).topicId();
            case "topics" -> sorted(topics(admin).filter(topic -> name == null || topic.equals(name)));
            case "replicas" -> partitions(name, p -> p.replicas().stream().map(Node::id));
            case "replica-counts" -> partitions(name, p -> Stream.of(p.replicas().size()));
            case "isr" -> partitions(name, p -> p.isr().stream().map(Node::id).sorted());
            case "leaders" -> partitions(name, p -> Stream.of(p.leader() == null ? -1 : p.leader().id()));
            case "moves" -> sorted(admin.listPartitionReassignments().reassignments().get().keySet().stream());
            case "copy-rows" -> copyRows();
            case "move" -> move(name, words.pop());
            case "elect" -> admin.electLeaders(ElectionType.PREFERRED, null).all().get();
            case "cancel-moves" -> cancelMoves();
            case "config" -> config(resource(name));
            case "set-config" -> setConfig(resource(name), pairs(words));
            case "set-sentinel" -> setConfig(resource("brokers/"), Map.of(SENTINEL, name));
            case "sentinel" -> describe(resource("brokers/" + name)).get(SENTINEL).value();
            case "quotas" -> quotas(name);
            case "set-quota" -> setQuota(name, pairs(words));
            case "acls" -> acls(name);
            case "add-acl" -> addAcl(name, words.pop(), words.pop(), words.pop());
            case "allow" -> permit(AclPermissionType.ALLOW, name, words.pop(), words.pop(), words.pop());
            case "deny" -> permit(AclPermissionType.DENY, name, words.pop(), words.pop(), words.pop());
            case "scram" -> scram(name);
            case "set-password" -> setPassword(name, words.pop());
            case "login" -> login(name, words.pop(), words.pop());
            case "delegation-token" -> delegationToken(name, words.pop(), words.pop());
            case "produce" -> produce(name, Integer.parseInt(words.pop()), Integer.parseInt(words.pop()),
                    words.isEmpty() ? MESSAGE_AGE : Duration.ofDays(Long.parseLong(words.pop())));
            case "produce-once" -> produceOnce(name);
            case "start-producing" -> startProducing(name);
            case "stop-producing" -> stopProducing();
            case "begin-transaction" -> beginTransaction(name);
            case "abort-transaction" -> abortTransaction();
            case "count" -> count(name, settings());
            case "count-as" -> count(name, settingsOf(words.pop(), words.pop(), words.pop()));
            case "commit" -> commit(decode(name), words.pop(), Long.parseLong(words.pop()), decode(words.poll()));
            case "commit-metadata" -> commitMetadata(name);
            case "resume" -> count(words.pop(), settings("group.id=" + name, "enable.auto.commit=false",
                    "auto.offset.reset=latest"));
            case "committed" -> committed(name);
            case "join" -> join(name, words.pop(), words.pop(), words.pop(), pairs(words));
            case "share" -> share(name, words.pop());
            case "process" -> process(name, Integer.parseInt(words.pop()));
            case "leave" -> members.remove(name + " " + words.pop()).leave();
            case "members" -> members(name);
            case "clients" -> clients();
            case "stop-clients" -> stopClients();
            case "size" -> size(name);
            case "trim" -> trim(name, Long.parseLong(words.pop()));
            case "offset-rows" -> offsetRows(name);
            case "commit-rows" -> commitRows(decode(name));
            case "log-rows" -> logRows();
            case "disk-rows" -> diskRows();
            case "quorum-rows" -> quorumRows();
            case "acl-rows" -> aclRows();
            case "effective" -> effective(resource(name), words.pop());
            default -> throw new IllegalArgumentException("unknown command " + command);
        };
    }

    private static String sorted(Stream<?> items) {
        return items.map(String::valueOf).sorted().collect(Collectors.joining(" "));
    }

    /** Semicolons separate the rows, and spaces their fields. */
    private static String rows(Stream<List<?>> rows) {
        return rows.map(row -> row.stream().map(String::valueOf).collect(Collectors.joining(" "))).sorted()
                .collect(Collectors.joining(";"));
    }

    private static String decode(String word) {
        return word == null ? "" : URLDecoder.decode(word, StandardCharsets.UTF_8);
    }

    private static Map<String, String> pairs(Collection<String> words) {
        return words.stream().map(word -> word.split("=", 2)).collect(Collectors.toMap(p -> p[0], p -> p[1]));
    }

    private static List<Integer> ids(String list) {
        return Stream.of(list.split(",")).map(Integer::valueOf).toList();
    }

    private Map<String, Object> settings(String... more) {
        var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", bootstrap, "retry.backoff.ms", 10,
                "enable.metrics.push", false, "auto.include.jmx.reporter", false,
                "request.timeout.ms", (int) LIMIT.toMillis(), "default.api.timeout.ms", (int) LIMIT.toMillis()));
        settings.putAll(clientSettings);
        settings.putAll(pairs(List.of(more)));
        return settings;
    }

    private Void connect(String servers, Map<String, String> more) {
        if (admin != null)
            admin.close(Duration.ZERO);
        bootstrap = servers;
        clientSettings = more;
        admin = servers == null ? null : Admin.create(settings());
        return null;
    }

    // Topics. An assignment separates partitions with a slash: 1,2/2,1.

    private Void create(String topic, String assignment, Map<String, String> config) throws Exception {
        var replicas = new HashMap<Integer, List<Integer>>();
        for (String list : assignment.split("/"))
            replicas.put(replicas.size(), ids(list));
        return admin.createTopics(List.of(new NewTopic(topic, replicas).configs(config))).all().get();
    }

    private static Stream<String> topics(Admin client) throws Exception {
        return client.listTopics(new ListTopicsOptions().listInternal(true)).names().get().stream();
    }

    private static String topicsWith(String propertiesFile, String servers) throws Exception {
        Properties properties = Utils.loadProps(propertiesFile);
        properties.put("bootstrap.servers", servers);
        properties.put("request.timeout.ms", "10000");
        properties.put("default.api.timeout.ms", "10000");
        try (Admin client = Admin.create(properties)) {
            return topics(client).collect(Collectors.joining(" "));
        }
    }

    private String partitions(String topic, Function<TopicPartitionInfo, Stream<Integer>> field) throws Exception {
        return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions().stream()
                .map(p -> field.apply(p).map(String::valueOf).collect(Collectors.joining(",")))
                .collect(Collectors.joining("/"));
    }

    private Void move(String topic, String assignment) throws Exception {
        var targets = new HashMap<TopicPartition, Optional<NewPartitionReassignment>>();
        for (String list : assignment.split("/"))
            targets.put(new TopicPartition(topic, targets.size()), Optional.of(new NewPartitionReassignment(ids(list))));
        return admin.alterPartitionReassignments(targets).all().get();
    }

    /** TOPIC PARTITION BROKER, for each replica that a move adds. */
    private String copyRows() throws Exception {
        return rows(admin.listPartitionReassignments().reassignments().get().entrySet().stream()
                .flatMap(move -> move.getValue().addingReplicas().stream()
                        .map(broker -> List.of(move.getKey().topic(), move.getKey().partition(), broker))));
    }

    private Void cancelMoves() throws Exception {
        var targets = new HashMap<TopicPartition, Optional<NewPartitionReassignment>>();
        admin.listPartitionReassignments().reassignments().get().forEach((p, move) -> targets.put(p, Optional.empty()));
        return admin.alterPartitionReassignments(targets).all().get();
    }

    // Configuration overrides of topics/NAME, brokers/ID, or brokers/ for the default. KEY= removes a key.

    private static ConfigResource resource(String path) {
        // The type goes by its name, because GROUP is missing from older clients.
        var type = ConfigResource.Type.valueOf(path.startsWith("topics/") ? "TOPIC" : path.startsWith("groups/") ? "GROUP" : "BROKER");
        return new ConfigResource(type, path.substring(path.indexOf('/') + 1));
    }

    private Config describe(ConfigResource resource) throws Exception {
        return admin.describeConfigs(List.of(resource)).all().get().get(resource);
    }

    private String config(ConfigResource resource) throws Exception {
        String source = "DYNAMIC_" + (resource.isDefault() ? "DEFAULT_" : "") + resource.type() + "_CONFIG";
        return sorted(describe(resource).entries().stream()
                .filter(entry -> entry.source().name().equals(source) && !entry.name().equals(SENTINEL))
                .map(entry -> entry.name() + "=" + entry.value()));
    }

    /** VALUE SOURCE */
    private String effective(ConfigResource resource, String key) throws Exception {
        var entry = describe(resource).get(key);
        return entry.value() + " " + entry.source();
    }

    private Void setConfig(ConfigResource resource, Map<String, String> values) throws Exception {
        Collection<AlterConfigOp> changes = new ArrayList<>();
        values.forEach((key, value) -> changes.add(new AlterConfigOp(new ConfigEntry(key, value),
                value.isEmpty() ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET)));
        return admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
    }

    // Quotas of an entity such as user=anna/client-id=etl, or user=<default>. KEY= removes a quota.

    private static ClientQuotaEntity entity(String name) {
        var entries = new HashMap<>(pairs(List.of(name.split("/"))));
        entries.replaceAll((type, value) -> value.equals("<default>") ? null : value);
        return new ClientQuotaEntity(entries);
    }

    private String quotas(String name) throws Exception {
        var all = admin.describeClientQuotas(ClientQuotaFilter.all()).entities().get();
        Function<ClientQuotaEntity, Stream<String>> values = entity -> all.getOrDefault(entity, Map.of()).entrySet()
                .stream().map(quota -> quota.getKey() + "=" + quota.getValue().longValue());
        if (name != null)
            return sorted(values.apply(entity(name)));
        return sorted(all.keySet().stream().flatMap(entity -> values.apply(entity)
                .map(quota -> sorted(entity.entries().entrySet().stream()).replace(' ', '/') + ":" + quota)));
    }

    private Void setQuota(String name, Map<String, String> values) throws Exception {
        var changes = new ArrayList<ClientQuotaAlteration.Op>();
        values.forEach((key, value) -> changes.add(new ClientQuotaAlteration.Op(key, value.isEmpty() ? null : Double.valueOf(value))));
        return admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity(name), changes))).all().get();
    }

    // ACLs and users.

    private String acls(String resource) throws Exception {
        var all = admin.describeAcls(AclBindingFilter.ANY).values().get().stream();
        if (resource == null)
            return sorted(all.map(acl -> acl.toString().replace(" ", "")));
        return sorted(all.filter(acl -> acl.pattern().name().equals(resource))
                .map(acl -> acl.entry().principal().replace("User:", "") + "=" + acl.entry().permissionType()));
    }

    /** PATTERN_TYPE RESOURCE_TYPE NAME PERMISSION OPERATION HOST PRINCIPAL */
    private String aclRows() throws Exception {
        return rows(admin.describeAcls(AclBindingFilter.ANY).values().get().stream().map(acl -> List.of(
                acl.pattern().patternType(), acl.pattern().resourceType(), acl.pattern().name(),
                acl.entry().permissionType(), acl.entry().operation(), acl.entry().host(), acl.entry().principal())));
    }

    private Void addAcl(String topic, String patternType, String user, String permission) throws Exception {
        var pattern = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.valueOf(patternType));
        var entry = new AccessControlEntry("User:" + user, "*", AclOperation.READ, AclPermissionType.valueOf(permission));
        return admin.createAcls(List.of(new AclBinding(pattern, entry))).all().get();
    }

    /** allow USER DESCRIBE_CONFIGS TOPIC orders */
    private Void permit(AclPermissionType permission, String user, String operation, String type, String name)
            throws Exception {
        var pattern = new ResourcePattern(ResourceType.valueOf(type), name, PatternType.LITERAL);
        var entry = new AccessControlEntry("User:" + user, "*", AclOperation.valueOf(operation), permission);
        return admin.createAcls(List.of(new AclBinding(pattern, entry))).all().get();
    }

    private String scram(String user) throws Exception {
        var all = admin.describeUserScramCredentials().all().get();
        // Kafka 2.8 lists the names of the znodes
        var found = all.getOrDefault(user, all.get(URLEncoder.encode(user, StandardCharsets.UTF_8)));
        return found == null ? null : sorted(found.credentialInfos().stream().map(c -> c.mechanism().mechanismName()));
    }

    private Void setPassword(String user, String password) throws Exception {
        var info = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
        return admin.alterUserScramCredentials(List.of(new UserScramCredentialUpsertion(user, info, password))).all().get();
    }

    /** The topics that the user may see. */
    private String login(String user, String password, String server) throws Exception {
        try (Admin client = adminAs(user, password, server)) {
            return sorted(topics(client));
        }
    }

    private String delegationToken(String user, String password, String server) throws Exception {
        try (Admin client = adminAs(user, password, server)) {
            var token = client.createDelegationToken().delegationToken().get();
            return token.tokenInfo().tokenId() + " " + token.hmacAsBase64String();
        }
    }

    private Admin adminAs(String user, String password, String server) {
        return Admin.create(settingsOf(user, password, server));
    }

    private Map<String, Object> settingsOf(String user, String password, String server) {
        return settings("bootstrap.servers=" + server, "security.protocol=SASL_PLAINTEXT",
                "sasl.mechanism=SCRAM-SHA-256", "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule"
                        + " required username=\"" + user + "\" password=\"" + password + "\";");
    }

    // Messages. TOPIC means partition 0, and TOPIC:N partition N.

    private static TopicPartition partition(String name) {
        String[] parts = (name + ":0").split(":");
        return new TopicPartition(parts[0], Integer.parseInt(parts[1]));
    }

    /** produce TOPIC COUNT BYTES [AGE_IN_DAYS] */
    private Void produce(String topic, int count, int bytes, Duration age) throws Exception {
        var to = partition(topic);
        long timestamp = System.currentTimeMillis() - age.toMillis();
        var settings = settings("enable.idempotence=false", "max.in.flight.requests.per.connection=1");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            var sent = new ArrayList<Future<?>>();
            for (int i = 0; i < count; i++)
                sent.add(producer.send(new ProducerRecord<>(to.topic(), to.partition(), timestamp, "key" + i, "x".repeat(bytes))));
            for (Future<?> result : sent)
                result.get();
        }
        return null;
    }

    /** One message with acks=all, and no retry, so that the broker's error shows. */
    private Void produceOnce(String topic) throws Exception {
        var settings = settings("enable.idempotence=false", "acks=all", "retries=0");
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            producer.send(new ProducerRecord<>(topic, "key", "value")).get();
        }
        return null;
    }

    /** Sends one message after the other, without waiting for the followers. */
    private Void startProducing(String topic) {
        var settings = settings("enable.idempotence=false", "acks=1", "linger.ms=0");
        keepsProducing = true;
        producing = new FutureTask<>(() -> {
            int sent = 0;
            try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
                for (; keepsProducing; sent++)
                    producer.send(new ProducerRecord<>(topic, "value")).get();
            }
            return sent;
        });
        new Thread(producing).start();
        return null;
    }

    /** Returns the number of messages that were sent. */
    private int stopProducing() throws Exception {
        keepsProducing = false;
        return producing.get();
    }

    /** Writes one old message, and leaves its transaction open. */
    private Void beginTransaction(String topic) throws Exception {
        transaction = new KafkaProducer<>(settings("transactional.id=judge"), new StringSerializer(), new StringSerializer());
        transaction.initTransactions();
        transaction.beginTransaction();
        transaction.send(new ProducerRecord<>(topic, 0, System.currentTimeMillis() - MESSAGE_AGE.toMillis(), "key", "value")).get();
        return null;
    }

    private Void abortTransaction() {
        transaction.abortTransaction();
        transaction.close();
        transaction = null;
        return null;
    }

    private int count(String topic, Map<String, Object> settings) {
        var partition = partition(topic);
        settings.putIfAbsent("auto.offset.reset", "earliest");
        settings.put("fetch.max.wait.ms", 5);
        try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            long end = consumer.endOffsets(List.of(partition)).get(partition);
            long started = System.nanoTime();
            int count = 0;
            while (consumer.position(partition) < end && System.nanoTime() - started < LIMIT.toNanos())
                count += consumer.poll(Duration.ofMillis(20)).count();
            return count;
        }
    }

    private Void trim(String topic, long start) throws Exception {
        return admin.deleteRecords(Map.of(partition(topic), RecordsToDelete.beforeOffset(start))).all().get();
    }

    private ListOffsetsResult.ListOffsetsResultInfo offset(TopicPartition partition, OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition, spec)).partitionResult(partition).get();
    }

    private String lastWrite(TopicPartition partition) throws Exception {
        try {
            long ms = offset(partition, OffsetSpec.maxTimestamp()).timestamp();
            return ms < 0 ? "-" : Instant.ofEpochSecond(ms / 1000).toString();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnsupportedVersionException)
                return "-";
            throw e;
        }
    }

    /** TOPIC PARTITION START END LAST_WRITE */
    private String offsetRows(String topic) throws Exception {
        var rows = new ArrayList<List<?>>();
        for (var info : admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic).partitions()) {
            var p = new TopicPartition(topic, info.partition());
            rows.add(List.of(topic, p.partition(), offset(p, OffsetSpec.earliest()).offset(),
                    offset(p, OffsetSpec.latest()).offset(), lastWrite(p)));
        }
        return rows(rows.stream());
    }

    // Disks and the quorum.

    private Map<Integer, Map<String, LogDirDescription>> logDirs() throws Exception {
        var brokers = admin.describeCluster().nodes().get().stream().map(Node::id).toList();
        return admin.describeLogDirs(brokers).allDescriptions().get();
    }

    /** TOPIC PARTITION BROKER BYTES */
    private String logRows() throws Exception {
        var rows = new ArrayList<List<?>>();
        logDirs().forEach((broker, dirs) -> dirs.values().forEach(dir -> dir.replicaInfos()
                .forEach((p, log) -> rows.add(List.of(p.topic(), p.partition(), broker, log.size())))));
        return rows(rows.stream());
    }

    /** BROKER BYTES TOTAL PATH */
    private String diskRows() throws Exception {
        var rows = new ArrayList<List<?>>();
        logDirs().forEach((broker, dirs) -> dirs.forEach((path, dir) -> rows.add(List.of(broker,
                dir.replicaInfos().values().stream().mapToLong(ReplicaInfo::size).sum(),
                dir.totalBytes().isPresent() ? dir.totalBytes().getAsLong() : "-", path))));
        return rows(rows.stream());
    }

    /** NODE ROLE END_OFFSET */
    private String quorumRows() throws Exception {
        var quorum = admin.describeMetadataQuorum().quorumInfo().get();
        var rows = new ArrayList<List<?>>();
        for (var node : quorum.voters())
            rows.add(List.of(node.replicaId(), node.replicaId() == quorum.leaderId() ? "leader" : "follower", node.logEndOffset()));
        for (var node : quorum.observers())
            rows.add(List.of(node.replicaId(), "observer", node.logEndOffset()));
        return rows(rows.stream());
    }

    /** Bytes on disk, of all replicas. */
    private long size(String topic) throws Exception {
        return logDirs().values().stream()
                .flatMap(dirs -> dirs.values().stream()).flatMap(dir -> dir.replicaInfos().entrySet().stream())
                .filter(replica -> replica.getKey().topic().equals(topic)).mapToLong(replica -> replica.getValue().size()).sum();
    }

    // Consumer groups.

    /** A consumer that polls until it leaves. It commits nothing. */
    private record Member(KafkaConsumer<String, String> consumer, Thread thread) {
        Void leave() throws InterruptedException {
            consumer.wakeup();
            thread.join();
            return null;
        }
    }

    /** join GROUP CLIENT TOPIC,... classic|consumer. "members" shows when it has partitions; "leave GROUP CLIENT" ends it. */
    private Void join(String group, String client, String topics, String protocol, Map<String, String> extra) {
        var settings = settings("group.id=" + group, "client.id=" + client, "group.protocol=" + protocol,
                "enable.auto.commit=false", "allow.auto.create.topics=false", "fetch.max.wait.ms=100");
        settings.putAll(extra);
        if (protocol.equals("classic"))
            settings.put("heartbeat.interval.ms", 100);
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        var thread = new Thread(() -> {
            try (consumer) {
                consumer.subscribe(List.of(topics.split(",")));
                while (true)
                    consumer.poll(Duration.ofMillis(100));
            } catch (WakeupException e) {
                // from leave()
            }
        });
        thread.setDaemon(true);
        thread.start();
        members.put(group + " " + client, new Member(consumer, thread));
        return null;
    }

    /** share GROUP TOPIC: joins a share group, and stays. It uses reflection, because older clients lack the class. */
    private Void share(String group, String topic) throws Exception {
        var type = Class.forName("org.apache.kafka.clients.consumer.KafkaShareConsumer");
        var strings = StringDeserializer.class.getName();
        setConfig(new ConfigResource(ConfigResource.Type.valueOf("GROUP"), group), Map.of("share.auto.offset.reset", "earliest"));
        var consumer = type.getConstructor(Map.class).newInstance(settings("group.id=" + group, "fetch.max.wait.ms=20",
                "key.deserializer=" + strings, "value.deserializer=" + strings));
        shareConsumers.put(group, consumer);
        type.getMethod("subscribe", Collection.class).invoke(consumer, List.of(topic));
        received.put(group, poll(consumer));
        return null;
    }

    private static int poll(Object shareConsumer) throws Exception {
        var method = shareConsumer.getClass().getMethod("poll", Duration.class);
        return ((ConsumerRecords<?, ?>) method.invoke(shareConsumer, Duration.ofMillis(100))).count();
    }

    /** process GROUP COUNT: the member of a share group acknowledges at least so many messages, and leaves. */
    private int process(String group, int count) throws Exception {
        try (var consumer = (AutoCloseable) shareConsumers.remove(group)) {
            long started = System.nanoTime();
            while (received.get(group) < count && System.nanoTime() - started < LIMIT.toNanos())
                received.merge(group, poll(consumer), Integer::sum);
            consumer.getClass().getMethod("commitSync").invoke(consumer);
            return received.get(group);
        }
    }

    /** The consumers and the transaction that earlier requests have left running. */
    private String clients() {
        var names = new ArrayList<>(shareConsumers.keySet());
        members.keySet().forEach(member -> names.add(member.replace(' ', '/')));
        if (transaction != null)
            names.add("transaction");
        return sorted(names.stream());
    }

    private Void stopClients() throws Exception {
        for (Member member : members.values())
            member.leave();
        members.clear();
        for (Object consumer : shareConsumers.values())
            ((AutoCloseable) consumer).close();
        shareConsumers.clear();
        return transaction == null ? null : abortTransaction();
    }

    /** CLIENT=T-P,T-P for each member. */
    private String members(String group) throws Exception {
        return sorted(admin.describeConsumerGroups(List.of(group)).all().get().get(group).members().stream()
                .map(m -> m.clientId() + "=" + sorted(m.assignment().topicPartitions().stream()).replace(' ', ',')));
    }

    /** commit GROUP TOPIC OFFSET [METADATA]. The group and the metadata are percent-encoded. */
    private Void commit(String group, String topic, long offset, String metadata) throws Exception {
        var offsets = Map.of(partition(topic), new OffsetAndMetadata(offset, metadata));
        return admin.alterConsumerGroupOffsets(group, offsets).all().get();
    }

    /** TOPIC PARTITION COMMITTED */
    private String commitRows(String group) throws Exception {
        return rows(admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get().entrySet().stream()
                .map(commit -> List.of(commit.getKey().topic(), commit.getKey().partition(), commit.getValue().offset())));
    }

    private String commitMetadata(String group) throws Exception {
        var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        return sorted(offsets.values().stream().map(o -> URLEncoder.encode(o.metadata(), StandardCharsets.UTF_8)));
    }

    private String committed(String group) throws Exception {
        var offsets = admin.listConsumerGroupOffsets(group).partitionsToOffsetAndMetadata().get();
        return sorted(offsets.values().stream().map(OffsetAndMetadata::offset));
    }
}
