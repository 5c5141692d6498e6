import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.concurrent.CountDownLatch;

/** A flow until SIGTERM that writes down every acknowledgement, in the form and on the clock of the bench's AckLog. */
final class Steady extends Flow {
    private static final int ENTRY_BYTES = 20;

    private final ByteArrayOutputStream acks = new ByteArrayOutputStream();
    private final BitSet seen = new BitSet();

    static void untilStopped() throws Exception {
        CountDownLatch stop = new CountDownLatch(1);
        CountDownLatch done = new CountDownLatch(1);
        Runtime.getRuntime().addShutdownHook(new Thread(() -> {
            stop.countDown();
            try {
                done.await();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }));
        Steady flow = new Steady();
        flow.start();
        stop.await();
        flow.end();
        Files.write(Path.of(Setup.option("acksFile")), flow.acks.toByteArray());
        Setup.print("\"RecordsAcknowledged\":" + flow.acknowledged.get());
        done.countDown();
    }

    @Override
    void onAcknowledged(int partition, long dueNanos) {
        ByteBuffer entry = ByteBuffer.allocate(ENTRY_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        acks.writeBytes(entry.putInt(partition).putLong(dueNanos).putLong(System.nanoTime()).array());
        if (!seen.get(partition)) {
            seen.set(partition);
            if (seen.cardinality() == Setup.number("partitions")) {
                System.out.println("steady");
            }
        }
    }
}
