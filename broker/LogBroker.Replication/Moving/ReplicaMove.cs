namespace LogBroker.Replication;

/// <summary>The components of one replica that take part in a reassignment. Used only from the partition's loop.</summary>
internal sealed class ReplicaMove
{
    public ReplicaMove(ReplicaContext replica, LeadershipTransfer transfer)
    {
        Copies = new LearnerCopies(replica);
        Change = new VoterChange(replica, Copies, transfer);
        Pace = new LearnerPace(replica);
    }

    public VoterChange Change { get; }

    public LearnerCopies Copies { get; }

    public LearnerPace Pace { get; }

    /// <summary>True while the move depends on time. A move that waits for a copy slot or a node is woken instead.</summary>
    public bool NeedsTick => Copies.HasSlot || Copies.IsThrottled || Pace.IsWaiting;
}
