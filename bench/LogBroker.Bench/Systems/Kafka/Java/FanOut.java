import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.HdrHistogram.Histogram;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/** One producer at a fixed rate, and groups of one consumer each; all latencies from the intended time. */
final class FanOut {
    private FanOut() {
    }

    static void run() throws Exception {
        int groups = Setup.number("groups");
        int rate = Setup.number("rate");
        int size = Setup.number("size");
        long warmup = Setup.number("warmupMs") * 1_000_000L;
        long measured = Setup.number("durationMs") * 1_000_000L;
        AtomicLong[] counts = new AtomicLong[groups];
        AtomicLong[] sums = new AtomicLong[groups];
        List<Histogram> latencies = new ArrayList<>();
        long[] start = {Long.MAX_VALUE};
        List<Member> members = new ArrayList<>();
        for (int g = 0; g < groups; g++) {
            int group = g;
            counts[g] = new AtomicLong();
            sums[g] = new AtomicLong();
            Histogram latency = new Histogram(600_000_000L, 3);
            latencies.add(latency);
            Member member = new Member(g, (record, now) -> {
                ByteBuffer head = ByteBuffer.wrap(record.value());
                long due = head.getLong();
                long from = start[0] + warmup;
                if (due >= from && due < from + measured) {
                    latency.recordValue(Math.min(600_000_000L, Math.max(0, (now - due) / 1000)));
                }

                sums[group].addAndGet(head.getLong());
                counts[group].incrementAndGet();
            });
            members.add(member);
            member.start();
        }

        int partitions = Setup.number("partitions");
        Setup.until(() -> members.stream().allMatch(m -> m.held == partitions), members, "the groups did not get all partitions");
        Histogram acks = new Histogram(600_000_000L, 3);
        AtomicLong failures = new AtomicLong();
        long cpuAtStart = 0;
        long sent = 0;
        long sum = 0;
        try (KafkaProducer<byte[], byte[]> producer = Setup.producer()) {
            byte[][] bodies = Setup.bodies(size);
            producer.partitionsFor(Setup.option("topic"));
            start[0] = System.nanoTime() + 50_000_000L;
            long end = start[0] + warmup + measured;
            for (;; sent++) {
                long due = start[0] + (long) (sent * 1e9 / rate);
                if (due >= end) {
                    break;
                }

                for (long now = System.nanoTime(); now < due; now = System.nanoTime()) {
                    LockSupport.parkNanos(Math.max(100_000, due - now));
                }

                if (cpuAtStart == 0 && due >= start[0] + warmup) {
                    cpuAtStart = Setup.cpuNanos();
                }

                byte[] value = bodies[(int) (sent % bodies.length)].clone();
                ByteBuffer.wrap(value).putLong(due).putLong(sent);
                sum += sent;
                producer.send(new ProducerRecord<>(Setup.option("topic"), value), (metadata, failure) -> {
                    if (failure != null) {
                        failures.incrementAndGet();
                    } else if (due >= start[0] + warmup) {
                        synchronized (acks) {
                            acks.recordValue(Math.min(600_000_000L, Math.max(0, (System.nanoTime() - due) / 1000)));
                        }
                    }
                });
            }

            producer.flush();
        }

        long records = sent;
        Setup.until(() -> Arrays.stream(counts).allMatch(c -> c.get() >= records), members, "the groups did not get all records");
        double cpuSeconds = (Setup.cpuNanos() - cpuAtStart) / 1e9;
        for (int g = 0; g < groups; g++) {
            Setup.require(failures.get() == 0 && counts[g].get() == records && sums[g].get() == sum,
                "group " + g + " got " + counts[g].get() + " of " + records + " records, " + failures.get() + " were not acknowledged");
        }

        Histogram all = new Histogram(600_000_000L, 3);
        latencies.forEach(all::add);
        long count = acks.getTotalCount();
        double seconds = measured / 1e9;
        Setup.print("\"Produced\":" + Setup.throughput(count, size, seconds)
            + ",\"Consumed\":" + Setup.throughput(all.getTotalCount(), size, seconds)
            + ",\"Ack\":" + Setup.latency(acks) + ",\"EndToEnd\":" + Setup.latency(all) + ",\"GroupP99Microseconds\":"
            + latencies.stream().map(h -> h.getValueAtPercentile(99)).toList()
            + ",\"CpuSeconds\":" + cpuSeconds + ",\"CpuBytes\":" + (count + all.getTotalCount()) * size
            + ",\"RecordsAcknowledged\":" + records);
    }
}
