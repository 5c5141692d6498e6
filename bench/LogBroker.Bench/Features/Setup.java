import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** What all loads need: options, clients, waiting, and the JSON that they print. */
final class Setup {
    static final Map<String, String> OPTIONS = new HashMap<>();
    static final Callback EXIT_ON_FAILURE = (metadata, failure) -> {
        if (failure != null) {
            require(false, "a record was not acknowledged: " + failure);
        }
    };

    private static final long MICROSECONDS_MAX = 600_000_000L;
    private static final long LIMIT_NANOS = 120_000_000_000L;
    private static final int HEAD_BYTES = 16;

    private Setup() {
    }

    static String option(String name) {
        return OPTIONS.get(name);
    }

    static Properties connection() {
        Properties properties = new Properties();
        properties.put("bootstrap.servers", option("servers"));

        return properties;
    }

    /** A consumer without a group, of all partitions from their start. */
    static KafkaConsumer<ByteBuffer, ByteBuffer> reader(String topic, Properties own) {
        Properties properties = connection();
        properties.put("auto.offset.reset", "earliest");
        properties.put("max.poll.records", "10000");
        properties.put("receive.buffer.bytes", "-1");
        properties.putAll(own);
        var consumer = new KafkaConsumer<>(properties, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        consumer.assign(consumer.partitionsFor(topic).stream().map(info -> new TopicPartition(topic, info.partition())).toList());
        return consumer;
    }

    static KafkaProducer<byte[], byte[]> producer() {
        return producer(new Properties());
    }

    static KafkaProducer<byte[], byte[]> producer(Properties own) {
        Properties properties = connection();
        properties.putAll(own);
        properties.put("acks", "all");
        properties.put("batch.size", option("batchBytes"));
        properties.put("linger.ms", option("lingerMs"));
        properties.put("buffer.memory", option("bufferBytes"));
        return new KafkaProducer<>(properties, new ByteArraySerializer(), new ByteArraySerializer());
    }

    static byte[][] bodies(int size) {
        Random random = new Random(1);
        byte[][] bodies = new byte[256][size];
        for (byte[] body : bodies) {
            byte[] half = new byte[(size - HEAD_BYTES) / 2];
            random.nextBytes(half);
            System.arraycopy(half, 0, body, HEAD_BYTES, half.length);
            Arrays.fill(body, HEAD_BYTES + half.length, size, (byte) 'v');
        }

        return bodies;
    }

    static void until(BooleanSupplier isThere, String otherwise) throws InterruptedException {
        long begin = System.nanoTime();
        while (!isThere.getAsBoolean()) {
            require(System.nanoTime() - begin < LIMIT_NANOS, otherwise + " within " + LIMIT_NANOS / 1_000_000_000L + " s");
            Thread.sleep(1);
        }
    }

    static void require(boolean condition, String message) {
        if (!condition) {
            System.err.println(message);
            System.exit(1);
        }
    }

    static int number(String option) {
        return Integer.parseInt(option(option));
    }

    /** The value of an option in milliseconds, as nanoseconds. */
    static long nanos(String option) {
        return number(option) * 1_000_000L;
    }

    static double secondsSince(long nanos) {
        return (System.nanoTime() - nanos) / 1e9;
    }

    static void sleepUntil(long nanos) {
        for (long now = System.nanoTime(); now < nanos; now = System.nanoTime()) {
            LockSupport.parkNanos(Math.max(100_000, nanos - now));
        }
    }

    static Histogram histogram() {
        return new Histogram(MICROSECONDS_MAX, 3);
    }

    /** Records the microseconds between two times. Any thread may call it. */
    static void record(Histogram histogram, long fromNanos, long untilNanos) {
        synchronized (histogram) {
            histogram.recordValue(Math.min(MICROSECONDS_MAX, Math.max(0, (untilNanos - fromNanos) / 1000)));
        }
    }

    static String throughput(long records, int size, double seconds) {
        return "{\"Records\":" + records + ",\"Bytes\":" + records * size + ",\"Seconds\":" + seconds + "}";
    }

    static String latency(Histogram h) {
        List<String> curve = new ArrayList<>();
        for (double p : new double[] {0, 10, 25, 50, 75, 90, 95, 97, 98, 99, 99.5, 99.7, 99.8, 99.9, 99.95, 99.97, 99.99, 100}) {
            curve.add("{\"Percentile\":" + p + ",\"Microseconds\":" + h.getValueAtPercentile(p) + "}");
        }

        return "{\"Count\":" + h.getTotalCount() + ",\"P50\":" + h.getValueAtPercentile(50) + ",\"P90\":" + h.getValueAtPercentile(90)
            + ",\"P99\":" + h.getValueAtPercentile(99) + ",\"P999\":" + h.getValueAtPercentile(99.9) + ",\"Max\":" + h.getMaxValue()
            + ",\"Mean\":" + h.getMean() + ",\"Curve\":" + curve + "}";
    }

    static void print(String fields) {
        System.out.println("{\"Client\":\"" + option("client") + "\"," + fields + "}");
    }
}
