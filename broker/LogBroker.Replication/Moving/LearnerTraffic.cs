namespace LogBroker.Replication;

/// <summary>Limits shared by all partition reassignments on one node. The metadata partition is exempt. Thread-safe.</summary>
internal sealed class LearnerTraffic
{
    /// <summary>Throttles what this node's leaders send to learners.</summary>
    public MoveThrottle Sent { get; } = new();

    /// <summary>Throttles what this node's learners fetch.</summary>
    public MoveThrottle Fetched { get; } = new();

    /// <summary>The copy slots of the partitions that this node leads.</summary>
    public CopySlots Slots { get; } = new();
}
