import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** Records at a low fixed rate, partitions in turn. */
class Flow extends Thread {
    final AtomicLong acknowledged = new AtomicLong();
    private volatile boolean isOver;
    private volatile Throwable failure;

    Flow() {
        setDaemon(true);
    }

    @Override
    public void run() {
        try (KafkaProducer<byte[], byte[]> producer = Setup.producer()) {
            byte[][] bodies = Setup.bodies(Setup.number("size"));
            long begin = System.nanoTime();
            for (long i = 0; !isOver; i++) {
                long due = begin + (long) (i * 1e9 / Setup.number("rate"));
                for (long now = System.nanoTime(); now < due; now = System.nanoTime()) {
                    LockSupport.parkNanos(due - now);
                }

                producer.send(
                    new ProducerRecord<>(Setup.option("topic"), (int) (i % Setup.number("partitions")), null, bodies[0]),
                    (metadata, e) -> {
                        if (e == null) {
                            acknowledged.incrementAndGet();
                            onAcknowledged(metadata.partition(), due);
                        } else {
                            failure = e;
                        }
                    });
            }

            producer.flush();
        }
    }

    /** Called on the producer's thread. */
    void onAcknowledged(int partition, long dueNanos) {
    }

    void end() throws Exception {
        isOver = true;
        join();
        Setup.require(failure == null, "a record was not acknowledged: " + failure);
    }
}
