import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.StringDeserializer;

/** JobWorker.cs with Kafka's share consumer, except that no job is slow. Arguments: the servers, and the name of the queue and its topic. */
public class JobWorker {
    public static void main(String[] args) {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", args[0], "group.id", args[1], "share.acknowledgement.mode", "explicit", "max.poll.records", 20);
        try (var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(List.of(args[1]));
            while (true) {
                var accepted = new ArrayList<ConsumerRecord<String, String>>();
                for (var job : consumer.poll(Duration.ofSeconds(1))) {
                    print("Started", job);
                    AcknowledgeType type = resultOf(job);
                    if (type == AcknowledgeType.ACCEPT) {
                        print("Succeeded", job);
                        accepted.add(job);
                    }

                    consumer.acknowledge(job, type);
                }

                try {
                    consumer.commitSync(Duration.ofSeconds(1)).forEach((partition, error) -> accepted.stream()
                        .filter(job -> error.isEmpty() && job.partition() == partition.partition())
                        .forEach(job -> print("Acknowledged", job)));
                } catch (TimeoutException e) {
                    // The outcome is unknown, so these jobs do not count as acknowledged.
                }
            }
        } catch (RuntimeException e) {
            // Java's source launcher hides an exception without a stack trace, as Kafka's are, behind one of its own.
            e.printStackTrace();
            System.exit(1);
        }
    }

    private static AcknowledgeType resultOf(ConsumerRecord<String, String> job) {
        return switch (job.value()) {
            case "Invalid" -> AcknowledgeType.REJECT;
            case "Poison" -> AcknowledgeType.RELEASE;
            case "Flaky" -> job.deliveryCount().orElseThrow() == 1 ? AcknowledgeType.RELEASE : AcknowledgeType.ACCEPT;
            default -> AcknowledgeType.ACCEPT;
        };
    }

    private static void print(String step, ConsumerRecord<String, String> job) {
        System.out.println("job " + System.nanoTime() + " " + step + " " + job.partition() + " " + job.offset() + " "
            + job.deliveryCount().orElseThrow() + " .");
    }
}
