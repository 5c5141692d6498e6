using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Interprets committed offsets, including those that a Kafka client committed as a <see cref="LogicalOffset"/> (a negative number that
/// means "earliest" or "latest").
/// </summary>
internal static class CommittedPositions
{
    /// <summary>True if the commit specifies a position.</summary>
    public static bool IsUsable(CommittedOffset commit) =>
        commit.Offset >= 0 || LogicalOffset.IsCommitted(commit.Offset, commit.CommittedAtMs);

    /// <summary>The position that a logical offset names: the start or the end of the partition.</summary>
    public static Position OfLogical(long offset) => offset == LogicalOffset.Latest ? Position.End : Position.Start;

    /// <summary>The usable commits, with each logical offset replaced by the offset that it means now.</summary>
    public static async Task<CommittedOffset[]> ResolveAsync(
        IEnumerable<CommittedOffset> commits, OffsetFinder lookup, CancellationToken cancellation)
    {
        CommittedOffset[] usable = [.. commits.Where(IsUsable)];
        foreach (IGrouping<(string Topic, long Offset), CommittedOffset> same in
            usable.Where(static c => c.Offset < 0).ToLookup(static c => (c.Topic, c.Offset)))
        {
            IReadOnlyList<ListedOffset> listed = await lookup.ListAsync(
                same.Key.Topic, OfLogical(same.Key.Offset), [.. same.Select(static c => c.Partition)], cancellation).ConfigureAwait(false);
            foreach ((CommittedOffset commit, ListedOffset found) in same.Zip(listed))
            {
                commit.Offset = found.Offset;
            }
        }

        return usable;
    }

    /// <summary>Resolves a logical offset in a partition whose start and end are known.</summary>
    public static GroupPartition Resolve(GroupPartition partition) => partition switch
    {
        { Committed: LogicalOffset.Earliest } => partition with { Committed = partition.LogStart },
        { Committed: LogicalOffset.Latest, CommittedAt: not null } => partition with { Committed = partition.HighWatermark },
        { Committed: < -1 } => partition with { Committed = -1 },
        _ => partition,
    };
}
