namespace LogBroker.Bench.Plan;

/// <summary>The SDK beside Confluent.Kafka, both against one node of LogBroker at its defaults.</summary>
internal static class ClientScenarios
{
    public const string Id = "CLIENTS";

    public static Scenario Write { get; } = new()
    {
        Name = $"{Id}-write",
        Title = "One producer at full speed, four partitions",
        Workload = Id,
        Class = DurabilityClass.Defaults,
        Kind = LoadKind.Ingest,
        ComparesClients = true,
        Partitions = 4,
        InFlightBytesMax = 16 * 1024 * 1024,
        BrokerWarmup = BrokerSetup.WarmupOfOneNode,
        Warmup = TimeSpan.FromSeconds(1),
        Duration = TimeSpan.FromSeconds(2),
    };

    public static Scenario Read { get; } = Write with
    {
        Name = $"{Id}-read",
        Title = "One consumer reads 600 MB from the page cache",
        Kind = LoadKind.CatchUp,
        Consumers = 1,
        ReusesBuffers = true,
        PreloadBytes = 600_000_000,
        Warmup = TimeSpan.Zero,
    };
}
