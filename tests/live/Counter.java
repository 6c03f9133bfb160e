import java.util.Properties;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Grouped;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.state.Stores;

/** A Kafka Streams application that counts the keys of the topic clicks. Its arguments are a broker and a directory. */
public final class Counter {
    public static void main(String[] args) throws InterruptedException {
        var builder = new StreamsBuilder();
        builder.stream("clicks", Consumed.with(Serdes.String(), Serdes.String()))
                .groupBy((key, value) -> key, Grouped.with("totals", Serdes.String(), Serdes.String()))
                .count(Materialized.as(Stores.inMemoryKeyValueStore("totals")));
        var settings = new Properties();
        settings.put("application.id", "counter");
        settings.put("bootstrap.servers", args[0]);
        settings.put("state.dir", args[1]);
        settings.put("group.protocol", "classic");
        settings.put("commit.interval.ms", "100");
        new KafkaStreams(builder.build(), settings).start();
        Thread.currentThread().join();
    }
}
