import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLongArray;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;

/** A consumer of a group on a thread of its own, and when it got what. */
final class Member extends Thread implements ConsumerRebalanceListener {
    /** Hears of each record, on the thread of the consumer. */
    @FunctionalInterface
    interface Got {
        void record(ConsumerRecord<byte[], byte[]> record, long nowNanos);
    }

    volatile int held;
    volatile long changedNanos;
    volatile long firstNanos;
    volatile Throwable failure;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Got got;
    private final AtomicLongArray first = new AtomicLongArray(Setup.number("partitions"));
    private final Map<Integer, Boolean> mine = new ConcurrentHashMap<>();

    Member(int group, Got got) {
        this.got = got;
        consumer = new KafkaConsumer<>(Setup.consumerProperties(Setup.option("topic") + "-" + group));
        setDaemon(true);
    }

    @Override
    public void run() {
        try (consumer) {
            consumer.subscribe(List.of(Setup.option("topic")), this);
            while (true) {
                ConsumerRecords<byte[], byte[]> records = consumer.poll(Duration.ofMillis(100));
                for (ConsumerRecord<byte[], byte[]> record : records) {
                    long now = System.nanoTime();
                    firstNanos = firstNanos == 0 ? now : firstNanos;
                    first.compareAndSet(record.partition(), 0, now);
                    got.record(record, now);
                }
            }
        } catch (WakeupException e) {
            // It was told to end, and leaves in order.
        } catch (Throwable e) {
            failure = e;
        }
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        partitions.forEach(p -> mine.put(p.partition(), true));
        changed();
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        partitions.forEach(p -> mine.remove(p.partition()));
        changed();
    }

    private void changed() {
        changedNanos = System.nanoTime();
        held = mine.size();
    }

    int[] partitions() {
        return mine.keySet().stream().mapToInt(Integer::intValue).toArray();
    }

    void forget() {
        for (int i = 0; i < first.length(); i++) {
            first.set(i, 0);
        }
    }

    /** When each of them had brought a record; 0 while one has not. */
    long lastFirstOf(int[] partitions) {
        return Arrays.stream(partitions).mapToLong(first::get).reduce(1, (a, b) -> a == 0 || b == 0 ? 0 : Math.max(a, b));
    }

    void end() {
        consumer.wakeup();
    }
}
