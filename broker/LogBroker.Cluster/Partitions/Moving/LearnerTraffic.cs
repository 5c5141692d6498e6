namespace LogBroker.Cluster;

/// <summary>What the moves of one node share. The metadata partition takes no part in it. Thread-safe.</summary>
internal sealed class LearnerTraffic
{
    /// <summary>What this node's leaders send to learners.</summary>
    public MoveThrottle Sent { get; } = new();

    /// <summary>What this node's learners fetch.</summary>
    public MoveThrottle Fetched { get; } = new();

    /// <summary>Which of the partitions that this node leads are copied now.</summary>
    public CopyTurns Turns { get; } = new();
}
