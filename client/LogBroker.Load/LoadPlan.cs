using LogBroker.Client;

namespace LogBroker.Load;

/// <summary>The topic of a load, and the settings of its clients.</summary>
/// <param name="Topic">The topic, which exists.</param>
/// <param name="Partitions">Its partition count.</param>
/// <param name="ValueBytes">At least <see cref="ValueChecksum.HeadBytes"/>.</param>
/// <param name="Connect">Creates a client for one producer or reader, so that each has its own connections like a separate program.</param>
internal sealed record LoadPlan(string Topic, int Partitions, int ValueBytes, Func<LogBrokerClient> Connect)
{
    public required ProducerOptions ProducerOptions { get; init; }

    /// <summary>The readers that share the partitions; at most one for each.</summary>
    public required int Readers { get; init; }

    /// <summary>How long the readers may take to catch up after the last acknowledgement.</summary>
    public TimeSpan ReadTimeout { get; init; } = TimeSpan.FromSeconds(30);

    public int[] PartitionsOf(int reader) => [.. Enumerable.Range(0, Partitions).Where(p => p % Readers == reader)];
}
