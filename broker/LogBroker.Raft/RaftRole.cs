namespace LogBroker.Raft;

/// <summary>A replica's role in its current epoch. Rules: docs/internals/replication.md.</summary>
public enum RaftRole
{
    /// <summary>Neither leads nor campaigns; every replica starts as one (R6).</summary>
    Follower = 0,

    /// <summary>Has voted for itself and waits for the vote to be durable and for a majority (R4).</summary>
    Candidate = 1,

    /// <summary>Leads its epoch: it has appended the epoch marker, Raft's no-op entry (R8).</summary>
    Leader = 2,
}
