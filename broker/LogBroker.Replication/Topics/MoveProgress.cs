using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The state of a reassignment.</summary>
public enum MoveState
{
    /// <summary>Nothing is being copied: a node is unreachable, or the partition is queued.</summary>
    Waiting = 0,

    /// <summary>New nodes copy the log.</summary>
    Copying = 1,

    /// <summary>The voter set is being changed, or the change is being reported to the controller.</summary>
    Changing = 2,

    /// <summary>The partition is on the target nodes.</summary>
    Done = 3,

    /// <summary>The partition is on the nodes that it had before.</summary>
    Cancelled = 4,
}

/// <summary>The progress of a partition's reassignment, as its leader sees it. Immutable. Rules: docs/internals/replication.md.</summary>
/// <param name="State">Its state.</param>
/// <param name="Reason">What it waits for or does, in one sentence; never empty.</param>
/// <param name="StateMs">Milliseconds since it entered this state.</param>
/// <param name="BytesLeft">Total bytes that the new nodes have yet to copy.</param>
/// <param name="BytesPerSecond">Their combined recent copy rate.</param>
/// <param name="TimeLeftMs">Milliseconds until they catch up, allowing for new writes; -1 if unknown or never.</param>
public sealed record MoveProgress(MoveState State, string Reason, long StateMs, long BytesLeft, long BytesPerSecond, long TimeLeftMs);

/// <summary>The voters in effect: the leader's epoch marker is committed and holds a single voter set (R39).</summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="Voters">The voter set, with the id of the reassignment that it completes.</param>
public sealed record SettledVoters(Epoch Epoch, ReplicaAssignment Voters);
