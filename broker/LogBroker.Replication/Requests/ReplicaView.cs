using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>A replica's leader state as other threads see it. Immutable; published atomically.</summary>
/// <param name="Leader">The leader, or none.</param>
/// <param name="Epoch">The epoch it leads.</param>
/// <param name="Serves">True when this replica leads and accepts appends and reads.</param>
/// <param name="Detail">Why it does not serve, in one sentence; "" when it does.</param>
internal sealed record ReplicaView(NodeId Leader, Epoch Epoch, bool Serves, string Detail)
{
    public static ReplicaView Starting { get; } = new(NodeId.None, Epoch.None, false, "the partition is starting");

    /// <summary>The epoch in which it started serving. Across epoch renewals (R33) it keeps serving and never truncates its log.</summary>
    public Epoch ServesSince { get; init; }
}
