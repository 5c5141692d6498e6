import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

/** TransactionsCommand.cs with Kafka's Java client, which speaks version 2 of the transaction protocol. Its argument is the servers. */
public final class Transactions {
    private static final String TOPIC = "java";
    private static final long PHASE_NANOS = 3_000_000_000L;
    private static final ProducerRecord<byte[], byte[]> RECORD = new ProducerRecord<>(TOPIC, 0, null, new byte[1_000]);
    private static volatile boolean isReading = true;

    private record Span(long start, long end) {}

    public static void main(String[] args) throws Exception {
        try (var plain = producer(args[0], null); var transactional = producer(args[0], TOPIC)) {
            transactional.initTransactions();
            write(transactional, 1, true);
            BlockingQueue<Long> seen = new LinkedBlockingQueue<>();
            new Thread(() -> read(args[0], seen)).start();
            seen.take();
            List<Span> commits = List.of();
            List<Span> visible = new ArrayList<>();
            for (int pass = 0; pass < 3; pass++) { // two warm up
                commits = repeat(transactional, 1, true);
                visible.clear();
                for (Span commit : commits) {
                    visible.add(new Span(commit.start(), seen.take()));
                }
            }
            isReading = false;
            print("transactions/s", rate(commits));
            print("commit, median ms", percentile(commits, 50));
            print("visible, p99 ms", percentile(visible, 99));
            print("plain write, median ms", percentile(repeat(plain, 1, false), 50));
            print("transactions of 1,000, records/s", 1_000 * rate(repeat(transactional, 1_000, true)));
            print("plain, waiting after 1,000, records/s", 1_000 * rate(repeat(plain, 1_000, false)));
            print("plain, records/s", 50_000 * rate(repeat(plain, 50_000, false)));
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(String servers, String transactionalId) {
        Map<String, Object> config = new HashMap<>(Map.of("bootstrap.servers", servers, "batch.size", 262_144));
        config.put("transactional.id", transactionalId);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static void read(String servers, BlockingQueue<Long> seen) {
        Map<String, Object> config =
            Map.of("bootstrap.servers", servers, "isolation.level", "read_committed", "auto.offset.reset", "earliest");
        try (var consumer = new KafkaConsumer<>(config, new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
            consumer.assign(List.of(new TopicPartition(TOPIC, 0)));
            while (isReading) {
                consumer.poll(Duration.ofMillis(100)).forEach(record -> seen.add(System.nanoTime()));
            }
        }
    }

    private static void write(KafkaProducer<byte[], byte[]> producer, int records, boolean inTransaction) {
        if (inTransaction) {
            producer.beginTransaction();
        }
        for (int i = 0; i < records; i++) {
            producer.send(RECORD);
        }
        if (inTransaction) {
            producer.commitTransaction();
        } else {
            producer.flush();
        }
    }

    private static List<Span> repeat(KafkaProducer<byte[], byte[]> producer, int records, boolean inTransaction) {
        List<Span> writes = new ArrayList<>();
        for (long first = System.nanoTime(), start = first; start - first < PHASE_NANOS; start = writes.get(writes.size() - 1).end()) {
            write(producer, records, inTransaction);
            writes.add(new Span(start, System.nanoTime()));
        }
        return writes;
    }

    private static double rate(List<Span> writes) {
        return writes.size() * 1e9 / (writes.get(writes.size() - 1).end() - writes.get(0).start());
    }

    private static double percentile(List<Span> spans, int percent) {
        return spans.stream().mapToLong(span -> span.end() - span.start()).sorted().toArray()[spans.size() * percent / 100] / 1e6;
    }

    private static void print(String what, double figure) {
        System.out.printf(Locale.ROOT, "%s\t%.3f%n", what, figure);
    }
}
