using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Reports completed reassignments from a leader to the controller (rule R39 in docs/internals/replication.md). Repeated until they are in
/// the metadata log. Sent only if the cluster uses <see cref="ClusterFeature.Membership"/>.
/// </summary>
/// <param name="Outcomes">At most <see cref="OutcomesMax"/>.</param>
public sealed record VotersReport(IReadOnlyList<ReportedVoters> Outcomes) : PeerMessage
{
    /// <summary>The maximum number of completions per message.</summary>
    public const int OutcomesMax = 1_000;
}

/// <summary>The completed reassignment of one partition.</summary>
public sealed record ReportedVoters(PartitionId Partition, SettledVoters Settled);

/// <summary>Requests a <see cref="LoadsReport"/>.</summary>
/// <param name="Round">A correlation id, which the response repeats.</param>
/// <param name="OnlyMoving">True when partitions that do not move may be left out.</param>
public sealed record LoadsQuery(long Round, bool OnlyMoving) : PeerMessage;

/// <summary>Reports the partitions that the sender leads. A large response is split into several messages.</summary>
/// <param name="Round">The request's correlation id.</param>
/// <param name="Loads">At most <see cref="LoadsMax"/>.</param>
/// <param name="IsLast">True for the last message of a response.</param>
public sealed record LoadsReport(long Round, IReadOnlyList<PartitionLoad> Loads, bool IsLast) : PeerMessage
{
    /// <summary>The maximum number of partitions per message.</summary>
    public const int LoadsMax = 1_000;

    /// <summary>The sender's free disk space above its low watermark, or a negative number. Version 0.6.0 never reports that.</summary>
    public long? SpareBytes { get; init; }
}

/// <summary>A partition as its leader sees it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">The size of its log.</param>
/// <param name="IsInSync">True when all its voters are in sync.</param>
/// <param name="Move">The progress of its reassignment; null if there is none.</param>
public sealed record PartitionLoad(PartitionId Partition, long Bytes, bool IsInSync, MoveProgress? Move)
{
    /// <summary>True if it has no record, committed or not. Version 0.6.0 never reports that.</summary>
    public bool IsEmpty { get; init; }
}
