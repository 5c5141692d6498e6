import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

/** JobsLoad.cs with Kafka's Java producer and share consumer. */
final class Queues {
    private static final int BACKLOG_MAX = 20_000;

    private final String topic = Setup.option("topic");
    private final int size = Setup.number("size");
    private final int rate = Setup.number("rate");
    private final KafkaProducer<byte[], byte[]> producer = Setup.producer();
    private final ByteBuffer job = ByteBuffer.wrap(Setup.bodies(size)[0]);
    private final AtomicLong handled = new AtomicLong();
    private final AtomicLong checksum = new AtomicLong();
    private final Histogram latencies = Setup.histogram();
    private volatile long measuredFrom = Long.MAX_VALUE;
    private long sent;

    void run() throws Exception {
        try (Admin admin = Admin.create(Setup.connection())) {
            var earliest = new AlterConfigOp(new ConfigEntry("share.auto.offset.reset", "earliest"), AlterConfigOp.OpType.SET);
            admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.GROUP, topic), List.of(earliest))).all().get();
        }

        for (int worker = 0; worker < Setup.number("members"); worker++) {
            new Thread(this::work).start();
        }

        // The warm-up begins when the group delivers.
        send(System.nanoTime());
        drain();
        sendFor(Setup.nanos("warmupMs"));

        long sentBefore = sent;
        long handledBefore = handled.get();
        measuredFrom = System.nanoTime();
        sendFor(Setup.nanos("durationMs"));
        double seconds = Setup.secondsSince(measuredFrom);
        String rates = "\"Produced\":" + Setup.throughput(sent - sentBefore, size, seconds)
            + ",\"Consumed\":" + Setup.throughput(handled.get() - handledBefore, size, seconds);
        drain();
        Setup.print(rates + (rate > 0 ? ",\"EndToEnd\":" + Setup.latency(latencies) : "")
            + ",\"RecordsAcknowledged\":" + sent + ",\"RecordsFound\":" + handled);
    }

    private void sendFor(long nanos) throws InterruptedException {
        long start = System.nanoTime();
        if (rate > 0) {
            for (long due = start; due - start < nanos; due += 1_000_000_000L / rate) {
                Setup.sleepUntil(due);
                send(due);
            }

            return;
        }

        for (long now = start; now - start < nanos; now = System.nanoTime()) {
            if (sent - handled.get() < BACKLOG_MAX) {
                send(now);
            } else {
                Thread.sleep(1);
            }
        }
    }

    private void send(long intended) {
        sent++;
        checksum.addAndGet(intended);
        producer.send(new ProducerRecord<>(topic, 0, null, job.putLong(0, intended).array()), Setup.EXIT_ON_FAILURE);
    }

    private void work() {
        Properties properties = Setup.connection();
        properties.put("group.id", topic);
        properties.put("share.acknowledgement.mode", "explicit");
        var consumer = new KafkaShareConsumer<>(properties, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        consumer.subscribe(List.of(topic));
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                long intended = record.value().getLong();
                if (rate > 0 && intended >= measuredFrom) {
                    Setup.record(latencies, intended, System.nanoTime());
                }

                consumer.acknowledge(record);
                checksum.addAndGet(-intended);
                handled.incrementAndGet();
            }
        }
    }

    private void drain() throws InterruptedException {
        producer.flush();
        Setup.until(() -> handled.get() >= sent, "the jobs were not handled");
        Setup.require(checksum.get() == 0, "the " + handled + " jobs that were handled are not the " + sent + " that were sent");
    }
}
