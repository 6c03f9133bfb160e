import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Semaphore;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Java's client behaves as other clients do. The arguments are a broker, a command, and its topics. */
public final class Imitations {
    private static String broker;

    /** Assigns only partition 0 of the first topic. kafka-go misses new partitions, and KafkaJS other members' topics. */
    public static final class FirstPartition implements ConsumerPartitionAssignor {
        public String name() {
            return "first";
        }

        public GroupAssignment assign(Cluster cluster, GroupSubscription group) {
            var members = group.groupSubscription();
            String topic = members.values().stream().flatMap(s -> s.topics().stream()).sorted().findFirst().get();
            var assignments = new HashMap<String, Assignment>();
            members.forEach((id, s) -> assignments.put(id,
                    new Assignment(s.topics().contains(topic) ? List.of(new TopicPartition(topic, 0)) : List.of())));
            return new GroupAssignment(assignments);
        }
    }

    public static void main(String[] args) throws Exception {
        broker = args[0];
        Thread.currentThread().setContextClassLoader(Imitations.class.getClassLoader());
        var topics = List.of(args).subList(2, args.length);
        switch (args[1]) {
            case "consume" -> topics.forEach(topic -> new Thread(() -> consume(topics.get(0), topic)).start());
            case "cooperate" -> cooperate(topics.get(0));
            case "overlap" -> overlap(topics.get(0));
            case "undated" -> undated(topics.get(0));
            case "overwrite" -> overwrite(topics.get(0));
            default -> throw new IllegalArgumentException(args[1]);
        }
    }

    /** Commits after each message, and so never beyond a marker. It prints each message's place. */
    private static void consume(String group, String topic) {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", group, "enable.auto.commit", false,
                "isolation.level", "read_committed", "auto.offset.reset", "earliest", "heartbeat.interval.ms", 200,
                "session.timeout.ms", 6000, "partition.assignment.strategy", FirstPartition.class.getName());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(Set.of(topic));
        while (true) {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
                var partition = new TopicPartition(topic, record.partition());
                System.out.println("read " + partition + " " + record.offset());
                consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(record.offset() + 1)), null);
            }
        }
    }

    /** A member reads nothing. Once it has both partitions, a second one joins, and the hand-over never ends. */
    private static void cooperate(String topic) {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", topic, "enable.auto.commit", false,
                "heartbeat.interval.ms", 200, "partition.assignment.strategy", CooperativeStickyAssignor.class.getName());
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(Set.of(topic), new ConsumerRebalanceListener() {
            public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                consumer.pause(partitions);
                if (partitions.size() == 2)
                    new Thread(() -> cooperate(topic)).start();
            }

            public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
                System.out.println("revoking " + partitions);
                new Semaphore(0).acquireUninterruptibly();
            }
        });
        while (true)
            consumer.poll(Duration.ofMillis(200));
    }

    private static KafkaProducer<String, String> producer(String key, String value) {
        return new KafkaProducer<>(Map.of("bootstrap.servers", broker, key, value), new StringSerializer(), new StringSerializer());
    }

    /** Leaves two messages, an aborted one, and three markers. */
    private static void overlap(String topic) throws Exception {
        var producers = new ArrayList<KafkaProducer<String, String>>();
        for (int i = 0; i < 3; i++) {
            var producer = producer("transactional.id", topic + i);
            producer.initTransactions();
            producer.beginTransaction();
            producer.send(new ProducerRecord<>(topic, "value")).get();
            producers.add(producer);
        }
        producers.get(0).commitTransaction();
        producers.get(1).commitTransaction();
        producers.get(2).abortTransaction();
    }

    /** Java's record refuses the timestamp -1, which means that there is none. */
    private static void undated(String topic) throws Exception {
        var producer = producer("acks", "all");
        for (int i = 0; i < 10; i++) {
            producer.send(new ProducerRecord<String, String>(topic, "value") {
                public Long timestamp() {
                    return -1L;
                }
            }).get();
        }
    }

    private static void overwrite(String topic) throws Exception {
        var producer = producer("acks", "all");
        for (int i = 0; i < 100; i++)
            producer.send(new ProducerRecord<>(topic, "key", "v".repeat(1000))).get();
    }
}
