using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// A leader tells the controller outcomes (R39); repeated until the metadata log has them. Sent only where the cluster uses
/// <see cref="ClusterFeature.Membership"/>.
/// </summary>
/// <param name="Outcomes">At most <see cref="OutcomesMax"/>.</param>
public sealed record VotersTold(IReadOnlyList<ToldVoters> Outcomes) : PeerMessage
{
    /// <summary>Most outcomes in one message.</summary>
    public const int OutcomesMax = 1_000;
}

/// <summary>The outcome of one partition.</summary>
public sealed record ToldVoters(PartitionId Partition, SettledVoters Settled);

/// <summary>Asks for a <see cref="LoadsTold"/>. Goes only to nodes that read <see cref="ClusterFeature.Membership"/>.</summary>
/// <param name="Round">Chosen by the sender; the answer repeats it.</param>
/// <param name="OnlyMoving">True when partitions that do not move may be left out.</param>
public sealed record LoadsAsked(long Round, bool OnlyMoving) : PeerMessage;

/// <summary>What the sender leads; in several messages when it is much.</summary>
/// <param name="Round">As it was asked.</param>
/// <param name="Loads">At most <see cref="LoadsMax"/>.</param>
/// <param name="IsLast">True for the last message of an answer.</param>
public sealed record LoadsTold(long Round, IReadOnlyList<PartitionLoad> Loads, bool IsLast) : PeerMessage
{
    /// <summary>Most partitions in one message.</summary>
    public const int LoadsMax = 1_000;
}

/// <summary>A partition as its leader sees it.</summary>
/// <param name="Partition">The partition.</param>
/// <param name="Bytes">The size of its log.</param>
/// <param name="IsInSync">True when all its voters are in sync.</param>
/// <param name="Move">How far its move is; null when it does not move.</param>
public sealed record PartitionLoad(PartitionId Partition, long Bytes, bool IsInSync, MoveProgress? Move);
