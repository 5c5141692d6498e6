import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** TransactionsLoad.cs with Kafka's Java client. */
final class Transactions {
    private final String topic = Setup.option("topic");
    private final int size = Setup.number("size");
    private final int perTransaction = Setup.number("perTransaction");
    private final ByteBuffer value = ByteBuffer.wrap(Setup.bodies(size)[0]);
    private final Histogram visible = Setup.histogram();
    private final AtomicLong read = new AtomicLong();
    private volatile long measuredFrom = Long.MAX_VALUE;
    private long committed;

    void run() throws InterruptedException {
        Properties properties = new Properties();
        properties.put("transactional.id", topic);
        try (var producer = Setup.producer(properties)) {
            new Thread(this::read).start();
            producer.initTransactions();
            commit(producer, System.nanoTime());
            untilRead();
            repeat(producer, Setup.nanos("warmupMs"));

            long before = committed;
            measuredFrom = System.nanoTime();
            Histogram commits = repeat(producer, Setup.nanos("durationMs"));
            double seconds = Setup.secondsSince(measuredFrom);
            untilRead();
            Setup.print("\"Produced\":" + Setup.throughput(committed - before, size, seconds) + ",\"Ack\":" + Setup.latency(commits)
                + ",\"EndToEnd\":" + Setup.latency(visible) + ",\"RecordsAcknowledged\":" + committed + ",\"RecordsFound\":" + read);
        }
    }

    private Histogram repeat(KafkaProducer<byte[], byte[]> producer, long nanos) {
        Histogram commits = Setup.histogram();
        for (long start = System.nanoTime(), begin = start; begin - start < nanos; begin = System.nanoTime()) {
            commit(producer, begin);
            Setup.record(commits, begin, System.nanoTime());
        }

        return commits;
    }

    private void commit(KafkaProducer<byte[], byte[]> producer, long begin) {
        producer.beginTransaction();
        for (int i = 0; i < perTransaction; i++) {
            producer.send(new ProducerRecord<>(topic, 0, null, value.putLong(0, begin).array()));
        }

        // Without it the client can fail with InvalidTxnStateException; see "Known faults of clients" in docs/guides/kafka.md.
        producer.flush();
        producer.commitTransaction();
        committed += perTransaction;
    }

    private void read() {
        Properties properties = new Properties();
        properties.put("isolation.level", "read_committed");
        var consumer = Setup.reader(topic, properties);
        while (true) {
            for (var record : consumer.poll(Duration.ofSeconds(1))) {
                long begin = record.value().getLong();
                if (begin >= measuredFrom) {
                    Setup.record(visible, begin, System.nanoTime());
                }

                read.incrementAndGet();
            }
        }
    }

    private void untilRead() throws InterruptedException {
        Setup.until(() -> read.get() >= committed, "the committed records were not read");
    }
}
