import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** The loads of bench/mirror.sh: "fill SOURCE RECORDS", "read SOURCE RECORDS" and "lag SOURCE TARGET". */
public final class Mirror {
    private static final String TOPIC = "mirrored";
    private static final int VALUE_BYTES = 1_000;
    private static final int RECORDS_PER_BATCH = 250;
    private static final int RATE = 20_000;
    private static final int WARMUP_RECORDS = 7 * RATE;
    private static final int MEASURED_RECORDS = 5 * RATE;

    public static void main(String[] args) throws Exception {
        switch (args[0]) {
            case "fill" -> fill(args[1], Integer.parseInt(args[2]));
            case "read" -> read(args[1], Integer.parseInt(args[2]));
            default -> measureLag(args[1], args[2]);
        }
    }

    private static void fill(String source, int records) {
        byte[] value = new byte[VALUE_BYTES];
        new Random(1).nextBytes(value);
        try (var producer = producer(source)) {
            int partitions = producer.partitionsFor(TOPIC).size();
            for (int number = 0; number < records; number++) {
                producer.send(new ProducerRecord<>(TOPIC, number / RECORDS_PER_BATCH % partitions, null, value));
            }
        }
    }

    /** Reads the topic twice, and reports the faster pass. */
    private static void read(String source, int records) {
        try (var consumer = consumer(source)) {
            long nanos = Long.MAX_VALUE;
            for (int pass = 0; pass < 2; pass++) {
                consumer.seekToBeginning(List.of());
                long start = System.nanoTime();
                for (int count = 0; count < records; ) {
                    count += consumer.poll(Duration.ofSeconds(1)).count();
                }
                nanos = Math.min(nanos, System.nanoTime() - start);
            }
            print("read Kafka, MB/s", 1e3 * records * VALUE_BYTES / nanos);
        }
    }

    /** The lag of a record runs from its acknowledgement by the source to its arrival at a consumer of the target. */
    private static void measureLag(String source, String target) throws InterruptedException {
        int records = WARMUP_RECORDS + MEASURED_RECORDS;
        long[] acknowledged = new long[records];
        long[] received = new long[records];
        try (var consumer = consumer(target)) {
            consumer.endOffsets(consumer.assignment()).forEach(consumer::seek);
            var writer = new Thread(() -> writeAtRate(source, acknowledged));
            writer.start();
            for (int count = 0; count < records; ) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    received[record.value().getInt()] = System.nanoTime();
                    count++;
                }
            }
            writer.join();
        }
        long[] lags = IntStream.range(WARMUP_RECORDS, records).mapToLong(n -> received[n] - acknowledged[n]).sorted().toArray();
        print("load, records/s", 1e9 * MEASURED_RECORDS / (acknowledged[records - 1] - acknowledged[WARMUP_RECORDS]));
        print("lag p50, ms", lags[lags.length / 2] / 1e6);
        print("lag p99, ms", lags[lags.length / 100 * 99] / 1e6);
    }

    private static void writeAtRate(String source, long[] acknowledged) {
        var value = ByteBuffer.allocate(VALUE_BYTES);
        try (var producer = producer(source)) {
            long start = System.nanoTime();
            IntStream.range(0, acknowledged.length).forEach(number -> {
                while (System.nanoTime() - start < number * 1_000_000_000L / RATE) {
                    LockSupport.parkNanos(1_000_000);
                }
                var record = new ProducerRecord<byte[], byte[]>(TOPIC, value.putInt(0, number).array());
                producer.send(record, (metadata, error) -> acknowledged[number] = System.nanoTime());
            });
        }
    }

    private static KafkaProducer<byte[], byte[]> producer(String servers) {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "batch.size", 262_144, "linger.ms", 5);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }

    private static KafkaConsumer<ByteBuffer, ByteBuffer> consumer(String servers) {
        Map<String, Object> config = Map.of(
            "bootstrap.servers", servers, "max.poll.records", 10_000, "receive.buffer.bytes", -1, "fetch.max.bytes", 8 << 20,
            "fetch.max.wait.ms", 100);
        var consumer = new KafkaConsumer<>(config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        consumer.assign(consumer.partitionsFor(TOPIC).stream().map(info -> new TopicPartition(TOPIC, info.partition())).toList());
        return consumer;
    }

    private static void print(String what, double figure) {
        System.out.printf(Locale.ROOT, "%s\t%.0f%n", what, figure);
    }
}
