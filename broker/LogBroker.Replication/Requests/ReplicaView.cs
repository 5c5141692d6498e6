using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A replica's leader state as other threads see it. Immutable; published atomically.</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
/// <param name="Leader">The leader, or none.</param>
/// <param name="Epoch">The epoch it leads.</param>
/// <param name="Serves">True when this replica leads and accepts appends and reads.</param>
/// <param name="Detail">Why it does not serve, in one sentence; "" when it does.</param>
public sealed record ReplicaView(NodeId Leader, Epoch Epoch, bool Serves, string Detail)
{
    public static ReplicaView Starting { get; } = new(NodeId.None, Epoch.None, false, "the partition is starting");

    /// <summary>
    /// The epoch in which this leader began serving. It serves on, without truncating, if it starts the next epoch itself (R33).
    /// </summary>
    public Epoch ServesSince { get; init; }
}
