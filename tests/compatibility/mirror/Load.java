import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitionReassignment;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * Load SERVERS: writes plain, compacted and transactional topics of a two-node Kafka, and keeps moving their leaders, until the file "stop"
 * exists. Creates the file "compacted" when the compacted topic has a gap.
 */
public final class Load {
    private static final List<String> TOPICS = List.of("orders", "stock", "payments");
    private static final int PARTITIONS = 2;
    private static final int FIRST_EPOCH = 12;
    private static final long LEADER_CHANGE_MS = 6_000;

    private static int leader = 1;

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> exitOn(error));
        String servers = args[0];
        Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", servers));
        var compacted = Map.of("cleanup.policy", "compact", "segment.ms", "1000", "min.cleanable.dirty.ratio", "0.01");
        admin.createTopics(TOPICS.stream()
            .map(name -> new NewTopic(name, PARTITIONS, (short) 2).configs(name.equals("stock") ? compacted : Map.of()))
            .toList()).all().get();
        for (int epoch = 0; epoch <= FIRST_EPOCH; epoch++) {
            moveLeaders(admin);
        }
        new Thread(() -> awaitCompaction(servers)).start();
        try (var plain = producer(Map.of("bootstrap.servers", servers, "compression.type", "lz4"));
             var atomic = producer(Map.of("bootstrap.servers", servers, "compression.type", "zstd", "transactional.id", "load"))) {
            atomic.initTransactions();
            long movedAt = System.currentTimeMillis();
            for (int round = 0; !Files.exists(Path.of("stop")); round++) {
                write(plain, atomic, round);
                if (System.currentTimeMillis() - movedAt > LEADER_CHANGE_MS) {
                    moveLeaders(admin);
                    movedAt = System.currentTimeMillis();
                }
                Thread.sleep(50);
            }
        }
        System.exit(0);
    }

    private static void write(KafkaProducer<String, String> plain, KafkaProducer<String, String> atomic, int round) {
        boolean aborts = round % 4 == 1;
        atomic.beginTransaction();
        for (int number = round * 100; number < (round + 1) * 100; number++) {
            send(plain, "orders", number, "order-" + number);
            // Every tenth key is never overwritten, so compaction leaves gaps inside batches.
            send(plain, "stock", number % 10 == 9 ? number : number % 50, number % 7 == 0 ? null : "stock-" + number);
            send(atomic, "payments", number, (aborts ? "aborted-" : "payment-") + number);
        }
        atomic.flush();
        if (aborts) {
            atomic.abortTransaction();
        } else {
            atomic.commitTransaction();
        }
    }

    private static void send(KafkaProducer<String, String> producer, String topic, int key, String value) {
        var record = new ProducerRecord<>(topic, key % PARTITIONS, "key-" + key, value);
        record.headers().add("trace", new byte[] {(byte) key});
        producer.send(record, (metadata, error) -> exitOn(error));
    }

    private static void moveLeaders(Admin admin) throws Exception {
        leader = 3 - leader;
        var replicas = new HashMap<TopicPartition, Optional<NewPartitionReassignment>>();
        for (String topic : TOPICS) {
            replicas.put(new TopicPartition(topic, 0), Optional.of(new NewPartitionReassignment(List.of(leader, 3 - leader))));
            replicas.put(new TopicPartition(topic, 1), Optional.of(new NewPartitionReassignment(List.of(3 - leader, leader))));
        }
        admin.alterPartitionReassignments(replicas).all().get();
        admin.electLeaders(ElectionType.PREFERRED, replicas.keySet()).partitions().get();
    }

    private static void awaitCompaction(String servers) {
        var partition = new TopicPartition("stock", 1);
        Map<String, Object> config = Map.of("bootstrap.servers", servers);
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.assign(List.of(partition));
            do {
                Thread.sleep(200);
                consumer.seek(partition, 0);
            } while (consumer.poll(Duration.ofSeconds(5)).records(partition).stream().limit(1).noneMatch(first -> first.offset() > 0));
            Files.createFile(Path.of("compacted"));
        } catch (Exception error) {
            exitOn(error);
        }
    }

    private static KafkaProducer<String, String> producer(Map<String, Object> config) {
        return new KafkaProducer<>(config, new StringSerializer(), new StringSerializer());
    }

    private static void exitOn(Throwable error) {
        if (error != null) {
            error.printStackTrace();
            System.exit(1);
        }
    }
}
