import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.IntStream;

/** Steps of the life of a consumer group, the first of each kind not counted. */
final class Steps {
    private static final long QUIET_MS = 300;

    private Steps() {
    }

    private static List<Double> converge() throws Exception {
        int partitions = Setup.number("partitions");
        int count = Setup.number("members");
        int share = partitions / count;
        List<Double> seconds = new ArrayList<>();
        for (int repeat = 0; repeat <= Setup.number("repeats"); repeat++) {
            List<Member> members = new ArrayList<>();
            long begin = System.nanoTime();
            for (int i = 0; i < count; i++) {
                members.add(new Member(repeat, (record, now) -> { }));
            }

            members.forEach(Thread::start);
            Setup.until(() -> members.stream().allMatch(m -> m.held == share), members, "there were no even shares");
            long end = members.stream().mapToLong(m -> m.changedNanos).max().getAsLong();
            Thread.sleep(QUIET_MS);
            Setup.require(members.stream().allMatch(m -> m.held == share), "the shares did not stay even");
            seconds.add((end - begin) / 1e9);
            members.forEach(Member::end);
            for (Member member : members) {
                member.join();
            }
        }

        return seconds;
    }

    static void run(String mode) throws Exception {
        if (mode.equals("converge")) {
            Setup.print(fields(converge()));
            return;
        }

        Flow flow = new Flow();
        flow.start();
        List<Double> seconds = switch (mode) {
            case "join" -> join();
            case "death" -> death();
            default -> besideAnother(mode.equals("leave"));
        };
        flow.end();
        Setup.print(fields(seconds) + ",\"RecordsAcknowledged\":" + flow.acknowledged.get());
    }

    private static List<Double> join() throws Exception {
        List<Double> seconds = new ArrayList<>();
        for (int repeat = 0; repeat <= Setup.number("repeats"); repeat++) {
            Thread.sleep(QUIET_MS);
            long begin = System.nanoTime();
            Member member = new Member(0, (record, now) -> { });
            member.start();
            Setup.until(() -> member.firstNanos != 0, List.of(member), "no record came");
            seconds.add((member.firstNanos - begin) / 1e9);
            member.end();
            member.join();
        }

        return seconds;
    }

    private static List<Double> besideAnother(boolean leaves) throws Exception {
        int half = Setup.number("partitions") / 2;
        List<Double> joined = new ArrayList<>();
        List<Double> left = new ArrayList<>();
        Member first = new Member(0, (record, now) -> { });
        first.start();
        Setup.until(() -> first.firstNanos != 0, List.of(first), "no record came");
        for (int repeat = 0; repeat <= Setup.number("repeats"); repeat++) {
            Thread.sleep(QUIET_MS);
            long begin = System.nanoTime();
            Member second = new Member(0, (record, now) -> { });
            second.start();
            Setup.until(() -> second.firstNanos != 0, List.of(first, second), "the second member got no record");
            joined.add((second.firstNanos - begin) / 1e9);
            Setup.until(() -> first.held == half && second.held == half, List.of(first, second), "there were no even shares");
            Thread.sleep(QUIET_MS);
            int[] partitions = second.partitions();
            first.forget();
            long leaving = System.nanoTime();
            second.end();
            Setup.until(() -> first.lastFirstOf(partitions) != 0, List.of(first), "nothing came from what was left");
            left.add((first.lastFirstOf(partitions) - leaving) / 1e9);
            second.join();
        }

        return leaves ? left : joined;
    }

    private static List<Double> death() throws Exception {
        int half = Setup.number("partitions") / 2;
        List<Double> seconds = new ArrayList<>();
        Member first = new Member(0, (record, now) -> { });
        first.start();
        Setup.until(() -> first.firstNanos != 0, List.of(first), "no record came");
        for (int repeat = 0; repeat <= Setup.number("repeats"); repeat++) {
            List<String> command = new ArrayList<>(List.of(
                ProcessHandle.current().info().command().orElse("java"), "-Xmx256m", "-cp", System.getProperty("java.class.path"),
                GroupLoads.class.getName(), "member"));
            Setup.OPTIONS.forEach((key, value) -> command.add(key + "=" + value));
            Process second = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
            CountDownLatch reading = new CountDownLatch(1);
            Thread listener = new Thread(() -> new BufferedReader(new InputStreamReader(second.getInputStream())).lines()
                .filter("reading"::equals).forEach(line -> reading.countDown()));
            listener.setDaemon(true);
            listener.start();
            Setup.until(() -> first.held == half && reading.getCount() == 0, List.of(first), "there were no even shares");
            Thread.sleep(QUIET_MS);
            boolean[] mine = new boolean[Setup.number("partitions")];
            for (int partition : first.partitions()) {
                mine[partition] = true;
            }

            int[] partitions = IntStream.range(0, mine.length).filter(p -> !mine[p]).toArray();
            first.forget();
            long killed = System.nanoTime();
            second.destroyForcibly();
            Setup.until(() -> first.lastFirstOf(partitions) != 0, List.of(first), "nothing came from what was left");
            seconds.add((first.lastFirstOf(partitions) - killed) / 1e9);
            second.waitFor();
        }

        return seconds;
    }

    static void member() throws Exception {
        boolean[] isReading = {false};
        Member member = new Member(0, (record, now) -> {
            if (!isReading[0]) {
                isReading[0] = true;
                System.out.println("reading");
            }
        });
        member.start();
        member.join();
    }

    private static String fields(List<Double> seconds) {
        return "\"StepSeconds\":" + seconds.subList(1, seconds.size());
    }
}
