/**
 * What Kafka's own tools do not measure: transactions and queues.
 * Compiled and run on the libraries of the distribution: {@code java -cp 'CLASSES:libs/*' FeatureLoads MODE key=value …}.
 * The last line that it prints is JSON.
 */
public final class FeatureLoads {
    private FeatureLoads() {
    }

    public static void main(String[] args) throws Exception {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
        });
        for (int i = 1; i < args.length; i++) {
            String[] parts = args[i].split("=", 2);
            Setup.OPTIONS.put(parts[0], parts[1]);
        }

        switch (args[0]) {
            case "transactions" -> new Transactions().run();
            case "queues" -> new Queues().run();
            default -> throw new IllegalArgumentException("no mode " + args[0]);
        }

        System.exit(0); // what still runs has nothing to say
    }
}
