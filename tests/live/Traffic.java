import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Producers, and consumers that keep up with them. Its argument is a broker. It exits if one of them fails. */
public final class Traffic {
    private static final Duration FOR_EVER = Duration.ofDays(1);
    private static final List<String> TOPICS = List.of("clicks", "payments", "profiles");
    private static String broker;

    public static void main(String[] args) throws InterruptedException {
        broker = args[0];
        List<Callable<Void>> clients = List.of(() -> produce("clicks", null), () -> produce("profiles", null),
                () -> produce("payments", "till-1"), () -> produce("payments", "till-2"), Traffic::commitEach, Traffic::share,
                () -> consume("classic", "classic", FOR_EVER), () -> consume("classic", "classic", Duration.ofSeconds(11)),
                () -> consume("modern", "consumer", FOR_EVER), () -> consume("modern", "consumer", Duration.ofSeconds(13)),
                () -> consume("lone-classic", "classic", Duration.ofSeconds(7)),
                () -> consume("lone-modern", "consumer", Duration.ofSeconds(9)));
        var threads = new ExecutorCompletionService<Void>(Executors.newCachedThreadPool());
        clients.forEach(threads::submit);
        try {
            threads.take().get();
        } catch (Exception e) {
            e.printStackTrace();
        }
        System.exit(1);
    }

    /** Every fifth transaction is aborted. Those of two producers overlap. */
    private static Void produce(String topic, String transactionalId) throws InterruptedException {
        boolean transactional = transactionalId != null;
        var settings = new HashMap<String, Object>(Map.of("bootstrap.servers", broker));
        if (transactional)
            settings.put("transactional.id", transactionalId);
        var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer());
        if (transactional)
            producer.initTransactions();
        for (int batch = 1;; batch++) {
            if (transactional)
                producer.beginTransaction();
            for (int i = 0; i < 20; i++)
                producer.send(new ProducerRecord<>(topic, "key" + i, "value"));
            Thread.sleep(500);
            if (transactional && batch % 5 == 0)
                producer.abortTransaction();
            else if (transactional)
                producer.commitTransaction();
        }
    }

    /** As in Kafka Connect and librdkafka, the commit follows the last message, and not the markers after it. */
    private static Void commitEach() {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", "each", "enable.auto.commit", false,
                "isolation.level", "read_committed", "auto.offset.reset", "earliest");
        var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(List.of("payments"));
        while (true) {
            for (var record : consumer.poll(Duration.ofMillis(200))) {
                var partition = new TopicPartition(record.topic(), record.partition());
                consumer.commitAsync(Map.of(partition, new OffsetAndMetadata(record.offset() + 1)), null);
            }
        }
    }

    private static Void share() {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", "workers");
        var consumer = new KafkaShareConsumer<>(settings, new StringDeserializer(), new StringDeserializer());
        consumer.subscribe(TOPICS);
        while (true)
            consumer.poll(Duration.ofMillis(200));
    }

    /** After each lifetime the consumer leaves, and stays away for as long as a process would need to start. */
    private static Void consume(String group, String protocol, Duration lifetime) throws InterruptedException {
        Map<String, Object> settings = Map.of("bootstrap.servers", broker, "group.id", group, "group.protocol", protocol,
                "isolation.level", "read_committed", "auto.offset.reset", "earliest");
        while (true) {
            try (var consumer = new KafkaConsumer<>(settings, new StringDeserializer(), new StringDeserializer())) {
                consumer.subscribe(TOPICS);
                for (long started = System.nanoTime(); System.nanoTime() - started < lifetime.toNanos();)
                    consumer.poll(Duration.ofMillis(200));
            }
            Thread.sleep(3000);
        }
    }
}
