import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** Asks the cluster at the given address for two topics, as applications do, and prints their numbers of partitions. */
class AskForTopics {
    public static void main(String[] args) {
        Map<String, Object> consuming = Map.of("bootstrap.servers", args[0], "allow.auto.create.topics", false);
        try (var consumer = new KafkaConsumer<>(consuming, new StringDeserializer(), new StringDeserializer())) {
            System.out.println("declined " + consumer.partitionsFor("declined").size());
        }
        // Hosted brokers give out no producer ids, which an idempotent producer needs.
        Map<String, Object> producing =
                Map.of("bootstrap.servers", args[0], "client.id", "billing", "enable.idempotence", false);
        try (var producer = new KafkaProducer<>(producing, new StringSerializer(), new StringSerializer())) {
            System.out.println("orders " + producer.partitionsFor("orders").size());
        }
    }
}
