using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The arguments of a read. Null <c>Partitions</c> means all; null <c>Until</c> means no end.</summary>
internal sealed record ReadPlan(string[] Topics, int[]? Partitions, Position From, Position? Until, ReadOptions Options)
{
    /// <summary>A copy of <see cref="ReadOptions.StartPositions"/>, because the caller may update those while it reads.</summary>
    public Dictionary<TopicPartition, Position> Starts { get; } = Options.StartPositions?.ToDictionary() ?? [];

    public Position StartOf(TopicPartition partition) => Starts.GetValueOrDefault(partition, From);
}
