using LogBroker.Client;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Groups;

namespace LogBroker.Mirror.Running;

/// <summary>A running mirror at one moment.</summary>
/// <param name="Partitions">The partitions of all mirror topics.</param>
/// <param name="Groups">The result of the last copy of offsets.</param>
/// <param name="Errors">The topics, groups and ACLs that are not being copied.</param>
/// <param name="Records">The records that this process has copied.</param>
/// <param name="Bytes">The size of their batches.</param>
internal sealed record RunStatus(
    IReadOnlyList<PartitionStatus> Partitions, IReadOnlyList<SyncedGroup> Groups, IReadOnlyList<MirrorNote> Errors,
    long Records, long Bytes)
{
    private const int ProblemCharsMax = 300;

    public long Lag => Partitions.Sum(p => p.Lag);

    /// <summary>The lag and the most serious problem of each topic.</summary>
    public IEnumerable<MirrorReport> Reports => Partitions.GroupBy(p => p.Partition.Topic).Select(topic => new MirrorReport(
        topic.Key, topic.Sum(p => p.Lag), topic.Max(p => p.LagTime), string.Concat(ProblemOf(topic).Take(ProblemCharsMax))));

    public int Count(CopyPhase phase) => Partitions.Count(p => p.Phase == phase);

    /// <summary>Names the open transactions that have held up their partitions for more than a few seconds.</summary>
    public static IEnumerable<string> OpenTransactions(IEnumerable<PartitionStatus> partitions) => partitions
        .Where(p => p.WaitsForTransaction && p.LagTime.TotalSeconds > 5)
        .Select(p => $"{p.Partition} waits for an open transaction at offset {p.End}");

    private static string ProblemOf(IEnumerable<PartitionStatus> partitions) =>
        partitions.OrderByDescending(p => p.Phase).Select(p => p.Problem).Concat(OpenTransactions(partitions))
            .FirstOrDefault(problem => problem is not null) ?? "";
}
