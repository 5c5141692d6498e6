using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The identity of this replica, and the initial voters. Immutable. Rules: docs/internals/replication.md.</summary>
/// <param name="Self">This node; a learner while it is in no voter set (R25).</param>
/// <param name="SelfDirectory">The directory id of this node's data directory.</param>
/// <param name="Voters">The voters until a marker has voter sets (R31): distinct, at most <see cref="VotersMax"/>, preferred leader
/// first.</param>
/// <param name="HasVotingRights">False for a wiped or new replica until a leader grants it voting rights (R23, R37).</param>
public sealed record RaftConfig(NodeId Self, DirectoryId SelfDirectory, IReadOnlyList<NodeId> Voters, bool HasVotingRights)
{
    /// <summary>Maximum size of a voter set.</summary>
    public const int VotersMax = VoterSets.NodesMax;

    /// <summary>
    /// Minimum ticks without a reachable leader before a replica campaigns; at least 1. A leader without a majority waits as long before it
    /// resigns (R7). Brokers set it from their own settings; this default is for tests.
    /// </summary>
    public int ElectionTicksMin { get; init; } = 12;

    /// <summary>Maximum ticks without a reachable leader before a replica campaigns.</summary>
    public int ElectionTicksMax { get; init; } = 24;

    /// <summary>Seed of the election timeouts; should differ between the replicas of a partition.</summary>
    public ulong Seed { get; init; } = 1;

    /// <summary>Minimum ticks between two epochs that a leader starts because a non-voter is in a higher epoch (R41).</summary>
    public int EpochBumpTicks { get; init; } = 1200;

    /// <summary>The id of the reassignment that this replica was created for (R37).</summary>
    public long ReassignmentId { get; init; } = VoterSets.NoReassignment;

    /// <summary>The epoch of the recovery that made this replica a voter. It campaigns only once its log has that epoch (R47).</summary>
    public Epoch RecoveryEpoch { get; init; }

    /// <summary>The greatest epoch to which a recovery or a restore is known to have jumped. A message near it is plausible (R1).</summary>
    public Epoch RecordedEpoch { get; init; }
}
