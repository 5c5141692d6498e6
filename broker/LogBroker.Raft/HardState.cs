using LogBroker.Protocol;

namespace LogBroker.Raft;

/// <summary>
/// A replica's persistent Raft state: the newest epoch it knows, and its vote in that epoch with the candidate's directory id. It is
/// one value, written in one synced batch before any message that reveals it is sent (R2). Immutable. Rules: docs/internals/replication.md.
/// </summary>
/// <param name="Epoch">The newest epoch known.</param>
/// <param name="VotedFor">The candidate that has this replica's vote in <paramref name="Epoch"/>, or <see cref="NodeId.None"/>.</param>
/// <param name="VotedForDirectory">The directory id of that candidate.</param>
public readonly record struct HardState(Epoch Epoch, NodeId VotedFor, DirectoryId VotedForDirectory)
{
    /// <summary>The state of a replica that does not know any epoch yet.</summary>
    public static HardState None => default;

    /// <summary>
    /// True when storing this state allows sending a message that discloses <paramref name="revealed"/>, because the replica can then never
    /// contradict that message. The states of a replica are ordered, because it votes once per epoch and never revokes a vote.
    /// </summary>
    public bool Covers(HardState revealed) =>
        Epoch > revealed.Epoch || (Epoch == revealed.Epoch && (revealed.VotedFor == NodeId.None || revealed == this));
}
