using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The identity of this replica, and the voters of the forming. Immutable.</summary>
/// <param name="Self">This node; a learner while it is in no list (R25).</param>
/// <param name="SelfDirectory">The directory id of this node's disk.</param>
/// <param name="Voters">
/// Who votes until a row has lists (R31): each once, at most <see cref="VotersMax"/>, the preferred leader first.
/// </param>
/// <param name="IsReadmitted">False for a wiped or new replica until a leader gives it a vote (R23, R37).</param>
public sealed record RaftConfig(NodeId Self, DirectoryId SelfDirectory, IReadOnlyList<NodeId> Voters, bool IsReadmitted)
{
    /// <summary>Most voters in one list.</summary>
    public const int VotersMax = VoterLists.NodesMax;

    /// <summary>
    /// The fewest ticks without a heard leader before a replica campaigns; at least 1. A leader without a majority waits as long before it
    /// resigns (R7). Brokers set it from their own settings; this default is for tests.
    /// </summary>
    public int ElectionTicksMin { get; init; } = 12;

    /// <summary>The most ticks without a heard leader before a replica campaigns.</summary>
    public int ElectionTicksMax { get; init; } = 24;

    /// <summary>Seed of the election timeouts; should differ between the replicas of a partition.</summary>
    public ulong Seed { get; init; } = 1;

    /// <summary>The fewest ticks between two epochs that a leader begins for the sake of a replica outside its lists (R41).</summary>
    public int RaiseTicks { get; init; } = 1200;

    /// <summary>The change number of the wish that this replica was made for (R37).</summary>
    public long MadeFor { get; init; } = VoterLists.NoChange;

    /// <summary>The epoch of the recovery that made this replica a voter. It campaigns only once its log has that row (R47).</summary>
    public Epoch RecoveryEpoch { get; init; }
}
