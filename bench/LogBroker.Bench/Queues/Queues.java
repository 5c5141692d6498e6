import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** JobsLoad.cs with Kafka's Java producer and share consumer. Its argument is the servers. */
public final class Queues {
    private static final String NAME = "jobs";
    private static final long SECOND = 1_000_000_000L;
    private static final long FIRST_WARMUP = 12 * SECOND;
    private static final long WARMUP = 3 * SECOND;
    private static final long MEASURED = 4 * SECOND;
    private static final int BACKLOG_MAX = 20_000;

    private final String servers;
    private final KafkaProducer<byte[], byte[]> producer;
    private final ByteBuffer job = ByteBuffer.allocate(1_024);
    private final AtomicLong handled = new AtomicLong();
    private final AtomicLong checksum = new AtomicLong();
    private final Queue<Long> latencies = new ConcurrentLinkedQueue<>();
    private volatile long latenciesFrom = Long.MAX_VALUE;
    private long sent;
    private int workers;

    private Queues(String servers) {
        this.servers = servers;
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "batch.size", 262_144, "linger.ms", 0);
        producer = new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
        new Random(1).nextBytes(job.array());
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, error) -> exitOn(error));
        try (Admin admin = Admin.create(Map.<String, Object>of("bootstrap.servers", args[0]))) {
            admin.createTopics(List.of(new NewTopic(NAME, 1, (short) 1))).all().get();
            var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, NAME), List.of(earliest))).all().get();
        }
        var load = new Queues(args[0]);
        load.measureRate(1, FIRST_WARMUP);
        load.measureRate(8, WARMUP);
        load.measureLatency();
        load.measureRate(64, WARMUP);
        System.exit(0);
    }

    private void measureRate(int workerCount, long warmup) throws InterruptedException {
        Map<String, Object> config = Map.of("bootstrap.servers", servers, "group.id", NAME, "share.acknowledgement.mode", "explicit");
        for (; workers < workerCount; workers++) {
            var consumer = new KafkaShareConsumer<>(config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
            new Thread(() -> work(consumer)).start();
        }
        send(System.nanoTime()); // the warm-up begins when the group delivers
        drain();
        sendUnthrottled(warmup);
        double rate = sendUnthrottled(MEASURED);
        drain();
        print("jobs/s, workers: " + workerCount, rate);
    }

    private void measureLatency() throws InterruptedException {
        long start = System.nanoTime();
        latenciesFrom = start + WARMUP;
        for (long due = start; due < start + WARMUP + MEASURED; due += SECOND / 1_000) {
            while (System.nanoTime() < due) {
                LockSupport.parkNanos(due - System.nanoTime());
            }
            send(due);
        }
        drain();
        latenciesFrom = Long.MAX_VALUE;
        double[] ms = latencies.stream().mapToDouble(nanos -> nanos / 1e6).sorted().toArray();
        print("produce to handler, median ms", ms[ms.length / 2]);
        print("produce to handler, p99 ms", ms[ms.length * 99 / 100]);
        print("produce to handler, max ms", ms[ms.length - 1]);
    }

    private double sendUnthrottled(long duration) throws InterruptedException {
        long start = System.nanoTime();
        long before = handled.get();
        for (long now = start; now - start < duration; now = System.nanoTime()) {
            if (sent - handled.get() < BACKLOG_MAX) {
                send(now);
            } else {
                Thread.sleep(1);
            }
        }
        return (handled.get() - before) * 1e9 / (System.nanoTime() - start);
    }

    private void send(long intended) {
        sent++;
        checksum.addAndGet(intended);
        producer.send(new ProducerRecord<>(NAME, 0, null, job.putLong(0, intended).array()), (metadata, error) -> exitOn(error));
    }

    private void work(KafkaShareConsumer<ByteBuffer, ByteBuffer> consumer) {
        consumer.subscribe(List.of(NAME));
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                long intended = record.value().getLong();
                if (intended >= latenciesFrom) {
                    latencies.add(System.nanoTime() - intended);
                }
                consumer.acknowledge(record);
                checksum.addAndGet(-intended);
                handled.incrementAndGet();
            }
        }
    }

    private void drain() throws InterruptedException {
        producer.flush();
        for (long start = System.nanoTime(); handled.get() < sent && System.nanoTime() - start < 60 * SECOND; ) {
            Thread.sleep(50);
        }
        if (checksum.get() != 0) {
            throw new IllegalStateException("the " + handled + " jobs that were handled are not the " + sent + " that were sent");
        }
    }

    private static void exitOn(Throwable error) {
        if (error != null) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
    }

    private static void print(String what, double figure) {
        System.out.printf(Locale.ROOT, "%s\t%.3f%n", what, figure);
    }
}
