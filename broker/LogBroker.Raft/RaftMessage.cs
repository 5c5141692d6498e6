using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>The sender of a message: the node and its data directory. A wiped node has another directory id.</summary>
public readonly record struct RaftSender(NodeId Node, DirectoryId Directory);

/// <summary>
/// One message between two replicas of a partition; records are not part of it. The transport adds cluster, partition and sender. It may
/// lose, repeat, delay and reorder messages. Immutable. Rules: docs/internals/replication.md.
/// </summary>
/// <param name="Epoch">The epoch of the sender; in a pre-vote the epoch in which it would campaign.</param>
public abstract record RaftMessage(Epoch Epoch);

/// <summary>Asks for a vote (R3, R4), or whether it would be given (R5).</summary>
/// <param name="Epoch">The epoch to lead.</param>
/// <param name="Appended">The candidate's appended position.</param>
/// <param name="IsPreVote">True for a pre-vote, which changes no epoch and no vote.</param>
/// <param name="HasVotingRights">True if the candidate has voting rights; otherwise it gets no vote (R3).</param>
public sealed record VoteRequest(Epoch Epoch, LogPosition Appended, bool IsPreVote, bool HasVotingRights) : RaftMessage(Epoch);

/// <summary>The response to a <see cref="VoteRequest"/>.</summary>
/// <param name="Epoch">The epoch of the voter.</param>
/// <param name="RequestedEpoch">The epoch that was requested.</param>
/// <param name="IsGranted">The vote.</param>
/// <param name="IsPreVote">As in the request.</param>
/// <param name="Leader">The leader of <paramref name="Epoch"/> as the voter knows it, or none.</param>
/// <param name="CandidateDirectory">The candidate's directory id: a grant for another one does not count (R4, S26).</param>
public sealed record VoteResult(
    Epoch Epoch, Epoch RequestedEpoch, bool IsGranted, bool IsPreVote, NodeId Leader, DirectoryId CandidateDirectory) : RaftMessage(Epoch)
{
    /// <summary>True for a grant that counts only if every voter grants, because the voter may have lost entries (R68).</summary>
    public bool IsInDoubt { get; init; }
}

/// <summary>The sender leads this epoch; repeated until the receiver fetches in it. Also makes a quiet follower fetch (R55).</summary>
public sealed record BeginEpoch(Epoch Epoch) : RaftMessage(Epoch);

/// <summary>Reports the position of a follower or learner, and requests the log entries after it.</summary>
/// <param name="Epoch">The follower's epoch.</param>
/// <param name="Appended">Its appended position.</param>
/// <param name="Durable">The position up to which its log is on disk; at most the appended position.</param>
/// <param name="HighWatermark">The high watermark it knows.</param>
/// <param name="SeenLeadershipCheck">The latest leadership check (Raft's ReadIndex) that it has seen in this epoch (R22).</param>
/// <param name="HasVotingRights">False while it has no voting rights, because it is new or lost its data (R23).</param>
/// <param name="WantsEntries">False for a report only: entries for this position are in flight, or cannot be appended now.</param>
/// <param name="LogStart">First offset it keeps; 0 also if not sent.</param>
public sealed record FetchRequest(
    Epoch Epoch,
    LogPosition Appended,
    LogPosition Durable,
    Offset HighWatermark,
    long SeenLeadershipCheck,
    bool HasVotingRights,
    bool WantsEntries,
    Offset LogStart = default) : RaftMessage(Epoch)
{
    /// <summary>The id of the reassignment that the replica was created for (R37, R38).</summary>
    public long ReassignmentId { get; init; } = VoterSets.NoReassignment;

    /// <summary>True when a new high watermark may wait for the next log entries, or the next tick (R13).</summary>
    public bool AcceptsDeferredWatermark { get; init; }

    /// <summary>The number of a repeated fetch, which asks the leader to confirm that nothing is missing (R55); 0 for any other.</summary>
    public long Repetition { get; init; }
}

/// <summary>The kind of a <see cref="FetchResult"/>.</summary>
public enum FetchOutcome
{
    /// <summary>The position matches; the log entries after it follow, if any (R15 e).</summary>
    Entries = 0,

    /// <summary>The logs diverge at <see cref="FetchResult.Target"/> (R15 b, c).</summary>
    Diverging = 1,

    /// <summary>The leader's log starts after the position: the follower restarts at <see cref="FetchResult.Target"/> (R15 a, d).</summary>
    Reset = 2,

    /// <summary>The fetch was of a lower epoch, or the receiver does not lead; epoch and leader redirect the fetch (R14).</summary>
    NotLeader = 3,
}

/// <summary>A leader's response to a <see cref="FetchRequest"/>.</summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="Outcome">The kind of response.</param>
/// <param name="RequestedPosition">The appended position from the request (R16).</param>
/// <param name="RequesterDirectory">The directory id of the requester (R16).</param>
/// <param name="Target">The position of <see cref="FetchOutcome.Diverging"/> and <see cref="FetchOutcome.Reset"/>.</param>
/// <param name="LeadershipCheck">The leader's current leadership check (R22).</param>
/// <param name="HighWatermark">The leader's high watermark.</param>
/// <param name="LogStart">First offset the leader keeps.</param>
/// <param name="GrantsVotingRights">True to grant the requester voting rights (R24).</param>
/// <param name="Leader">The leader as the sender knows it.</param>
public sealed record FetchResult(
    Epoch Epoch,
    FetchOutcome Outcome,
    LogPosition RequestedPosition,
    DirectoryId RequesterDirectory,
    LogPosition Target,
    long LeadershipCheck,
    Offset HighWatermark,
    Offset LogStart,
    bool GrantsVotingRights,
    NodeId Leader) : RaftMessage(Epoch)
{
    /// <summary>With <see cref="FetchOutcome.Reset"/>: the voter sets of the epoch of <see cref="Target"/>, if it has any (R31).</summary>
    public VoterSets? TargetVoters { get; init; }

    /// <summary>The <see cref="FetchRequest.Repetition"/> that showed the follower to lack nothing (R55), or 0.</summary>
    public long ConfirmedRepetition { get; init; }
}

/// <summary>The sender gives up its leadership; the first of <paramref name="Successors"/> campaigns at once (R18).</summary>
public sealed record EndEpoch(Epoch Epoch, IReadOnlyList<NodeId> Successors) : RaftMessage(Epoch)
{
    /// <summary>The high watermark of this epoch's leader; zero if not sent.</summary>
    public Offset HighWatermark { get; init; }
}

/// <summary>A message and where it goes.</summary>
public readonly record struct RaftEnvelope(NodeId To, RaftMessage Message);
