using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>Where a move is.</summary>
public enum MoveState
{
    /// <summary>Nothing is copied: a node is not heard, or it is not this partition's turn.</summary>
    Waiting = 0,

    /// <summary>New nodes copy the log.</summary>
    Copying = 1,

    /// <summary>The voters are being changed, or the controller is being told that they were.</summary>
    Changing = 2,

    /// <summary>The partition is on the wanted nodes.</summary>
    Done = 3,

    /// <summary>The partition is on the nodes that it had before.</summary>
    Cancelled = 4,
}

/// <summary>How far the move of a partition is, as its leader sees it. Immutable.</summary>
/// <param name="State">Where it is.</param>
/// <param name="Reason">What it waits for or does, in one sentence; never empty.</param>
/// <param name="StateMs">Milliseconds since it came to this state.</param>
/// <param name="BytesLeft">Bytes that the new nodes lack, in sum.</param>
/// <param name="BytesPerSecond">How fast they have copied lately, in sum.</param>
/// <param name="TimeLeftMs">Milliseconds until they have all, with what is written meanwhile; -1 when that is not known, or never.</param>
public sealed record MoveProgress(MoveState State, string Reason, long StateMs, long BytesLeft, long BytesPerSecond, long TimeLeftMs);

/// <summary>Voters that are in force: the leader's row has one list and is committed (R39).</summary>
/// <param name="Epoch">The leader's epoch.</param>
/// <param name="Voters">The list, with the change number of the wish that it fulfils.</param>
public sealed record SettledVoters(Epoch Epoch, VoterWish Voters);
