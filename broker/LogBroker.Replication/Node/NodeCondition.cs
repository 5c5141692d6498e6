namespace LogBroker.Replication;

/// <summary>How well a node can write, as its heartbeats report it. The numbers are those of peer.proto.</summary>
public enum NodeCondition
{
    /// <summary>Nothing is wrong, or the node runs an older version.</summary>
    Healthy = 0,

    /// <summary>It was sick a short time ago. It can lead, but its preferred leaderships do not return yet.</summary>
    Recovering = 1,

    /// <summary>It is slow, or its disk is nearly full. It keeps its leaderships, and takes none from a sick node.</summary>
    Slow = 2,

    /// <summary>Its disk is full or hangs, or a partition loop is stuck. It gives its leaderships to healthy nodes.</summary>
    Sick = 3,
}
