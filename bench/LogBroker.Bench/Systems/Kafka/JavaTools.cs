using LogBroker.Bench.Plan;

namespace LogBroker.Bench.Systems.Kafka;

/// <summary>Kafka's own tools, ready to be run against one broker.</summary>
internal sealed class JavaTools(string home, KafkaBroker broker, string dataDirectory, IProcessStarter processes)
{
    public const int Unthrottled = -1;
    private const int ConsumerTimeoutMs = 60_000;
    private const int DayMs = 24 * 60 * 60 * 1000;

    private static readonly Dictionary<string, string> Environment = JvmOptions.Environment(JvmOptions.ClientHeapMegabytes);

    private string PayloadPrefix => Path.Combine(dataDirectory, "payload-");

    private string PayloadOf(Scenario scenario) => $"{PayloadPrefix}{scenario.ValueBytes}.txt";

    private string Shorten(string argument) =>
        argument.StartsWith(PayloadPrefix, StringComparison.Ordinal) ? Path.GetFileName(argument) : argument;

    public Task WritePayloadAsync(Scenario scenario, CancellationToken cancellationToken) =>
        File.WriteAllTextAsync(PayloadOf(scenario), PayloadFile.Text(scenario.ValueBytes), cancellationToken);

    public IReadOnlyList<string> ProducerArguments(
        string topic, Scenario scenario, long records, long warmupRecords = 0, int recordsPerSecond = Unthrottled) =>
        JavaCommands.Produce(broker.Address, topic, PayloadOf(scenario), scenario, records, warmupRecords, recordsPerSecond);

    public IReadOnlyList<string> ConsumerArguments(string topic, string group, long records) =>
        JavaCommands.Consume(broker.Address, topic, group, records, ConsumerTimeoutMs);

    public Task<FinishedProcess> ProduceAsync(IReadOnlyList<string> arguments, CancellationToken cancellationToken) =>
        processes.RunAsync(Tool("kafka-producer-perf-test"), arguments, Environment, cancellationToken);

    public Task<FinishedProcess> ConsumeAsync(IReadOnlyList<string> arguments, CancellationToken cancellationToken) =>
        processes.RunAsync(Tool("kafka-consumer-perf-test"), arguments, Environment, cancellationToken);

    /// <summary>A reader that waits for records for a day, unless it is ended before.</summary>
    public IRunningProcess StartWaitingConsumer(string topic, string group) =>
        processes.Start(
            Tool("kafka-consumer-perf-test"),
            JavaCommands.Consume(broker.Address, topic, group, long.MaxValue, DayMs),
            Environment);

    /// <summary>A producer that runs until it is stopped.</summary>
    public IRunningProcess StartProducer(IReadOnlyList<string> arguments, Action<string>? onLine) =>
        processes.Start(Tool("kafka-producer-perf-test"), arguments, Environment, onLine);

    public WindowedTool StartProducer(IReadOnlyList<string> arguments) =>
        WindowedTool.Start(
            processes,
            Tool("kafka-producer-perf-test"),
            arguments,
            Environment,
            line => ProducerPerfOutput.Window(line) is { } window ? (window.Records, window.Seconds) : null,
            "99.9th");

    /// <summary>What was run, without the directories of the machine.</summary>
    public string CommandLine(string tool, IReadOnlyList<string> arguments, int processCount = 1)
    {
        string one = $"{tool}.sh {string.Join(' ', arguments.Select(Shorten))}";
        return processCount == 1 ? one : $"{processCount} × {one}";
    }

    private string Tool(string name) => Path.Combine(home, "bin", name + ".sh");
}
