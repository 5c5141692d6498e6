namespace LogBroker.Cluster;

/// <summary>The parts of one replica that a move needs: as its leader, and as its learner. Owned by the partition's loop.</summary>
internal sealed class ReplicaMove
{
    public ReplicaMove(ReplicaContext replica, HandOver handOver)
    {
        Copies = new LearnerCopies(replica);
        Change = new VoterChange(replica, Copies, handOver);
        Pace = new LearnerPace(replica);
    }

    public VoterChange Change { get; }

    public LearnerCopies Copies { get; }

    public LearnerPace Pace { get; }

    /// <summary>True while time counts. A move that waits for its turn or for a node needs no ticks: it is woken.</summary>
    public bool NeedsTick => Copies.HasTurn || Copies.IsThrottled || Pace.IsWaiting;
}
