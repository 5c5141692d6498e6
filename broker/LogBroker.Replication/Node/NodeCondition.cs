namespace LogBroker.Replication;

/// <summary>How well a node can write, as its heartbeats report it. The numbers are those of peer.proto.</summary>
public enum NodeCondition
{
    /// <summary>Nothing is wrong.</summary>
    Healthy = 0,

    /// <summary>It was unhealthy recently. It can lead, but its preferred leaderships do not return yet.</summary>
    Recovering = 1,

    /// <summary>It is slow, or its disk is nearly full. It keeps its leaderships, and takes none from an unhealthy node.</summary>
    Slow = 2,

    /// <summary>Its disk is full or hangs, or a partition loop is stuck. It transfers its leaderships to healthy nodes.</summary>
    Unhealthy = 3,
}
