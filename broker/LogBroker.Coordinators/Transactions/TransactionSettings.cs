namespace LogBroker.Coordinators;

/// <summary>Limits for transactions. Immutable.</summary>
public sealed record TransactionSettings
{
    /// <summary>Partitions of <c>__transaction_state</c> when it is created.</summary>
    public int Partitions { get; init; } = 50;

    /// <summary>The longest transaction timeout that a producer may request, in milliseconds.</summary>
    public int TimeoutMsMax { get; init; } = 900_000;

    /// <summary>Maximum number of transactional ids per partition of the topic. Each has at most one open transaction.</summary>
    public int IdsPerPartitionMax { get; init; } = 200_000;
}
