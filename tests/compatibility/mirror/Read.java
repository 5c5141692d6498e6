import java.io.PrintWriter;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Read SERVERS GROUP TOPIC...: reads committed records as a group member up to the current end, and commits.
 * Prints topic, partition, offset, key, value, timestamp, headers and leader epoch.
 */
public final class Read {
    public static void main(String[] args) {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", args[0], "group.id", args[1], "auto.offset.reset", "earliest", "isolation.level", "read_committed",
            "enable.auto.commit", false, "fetch.max.wait.ms", 100);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer());
             var output = new PrintWriter(System.out)) {
            List<String> topics = List.of(args).subList(2, args.length);
            Map<TopicPartition, Long> ends = consumer.endOffsets(topics.stream()
                .flatMap(topic -> consumer.partitionsFor(topic).stream())
                .map(info -> new TopicPartition(info.topic(), info.partition()))
                .toList());
            consumer.subscribe(topics);
            while (!ends.keySet().stream().allMatch(p -> consumer.assignment().contains(p) && consumer.position(p) >= ends.get(p))) {
                for (var r : consumer.poll(Duration.ofMillis(100))) {
                    output.println(r.topic() + "\t" + r.partition() + "\t" + r.offset() + "\t" + r.key() + "\t" + r.value() + "\t"
                        + r.timestamp() + "\t" + Arrays.toString(r.headers().toArray()) + "\t" + r.leaderEpoch().orElse(-1));
                }
            }
            consumer.commitSync();
        }
    }
}
