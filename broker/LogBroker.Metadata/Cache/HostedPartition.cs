using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// The state of a partition on this node. Immutable: a transition publishes another instance, under <see cref="ChangeLock"/>.
/// <code>
///   from         when                                             to
///   Elsewhere    the metadata gives this node a replica           (opening)
///   Open         its log has a CloseReason, the partition was     (opening), once the replica has stopped
///                recovered, or the data directory is stale
///   Quarantined  a repair has succeeded, its damaged segment      (opening)
///                was deleted, or it was recovered
///   Postponed    at each retry                                    (opening)
///   Open, Postponed  a finished move no longer needs it           Elsewhere
///
///   (opening)    the log opens                                    Open
///                the log has a LogDamage                          Quarantined
///                the log has a ResourceShortage                   Postponed
///                this node has neither an assignment nor files    Elsewhere
/// </code>
/// <c>PartitionOpener</c> does the opening, and <see cref="MayBecome"/> is asserted at each transition.
/// A start begins with it, and until it ends, the earlier state stays published. The deletion of its topic ends any state.
/// A repair needs no operator; a recovery is an operator's decision. A quarantined replica is moved away only once it is open again.
/// </summary>
public abstract class HostedPartition
{
    private HostedPartition(int index) => Index = index;

    /// <summary>Its index in the topic.</summary>
    public int Index { get; }

    /// <summary>The replica while it is <see cref="Open"/>; otherwise null.</summary>
    public virtual PartitionReplica? Replica => null;

    /// <summary>Why its log is closed, or is about to be; otherwise null.</summary>
    public abstract CloseReason? CloseReason { get; }

    /// <summary>Its leadership as this node knows it, even while its loop is stuck; null if nothing is known.</summary>
    public abstract ReplicaView? View { get; }

    /// <summary>Its leader as this node knows it, or none.</summary>
    public NodeId Leader => View?.Leader ?? NodeId.None;

    /// <summary>The state that clients are shown.</summary>
    public abstract PartitionState State { get; }

    /// <summary>The error for requests to this partition, or null if it has an open replica.</summary>
    public abstract BrokerError? Refusal(TopicPartition name);

    public virtual PartitionDescription Describe() =>
        new(Index, Leader, View?.Epoch ?? Epoch.None, Offset.Zero, Offset.Zero, 0, State, CloseReason?.ToString() ?? View!.Detail);

    /// <summary>Two replicas never run on one log. A move stops its replica only after clients are sent elsewhere.</summary>
    internal bool MayBecome(HostedPartition next) => next == this || (this, next) switch
    {
        _ when next.Index != Index => false,
        (Open, Elsewhere) => true,
        (Open open, _) => open.Replica.IsStopped && open.Replica != next.Replica,
        _ => true,
    };

    /// <summary>This node holds no replica.</summary>
    public sealed class Elsewhere(int index, RemotePartition remote) : HostedPartition(index)
    {
        public override CloseReason? CloseReason => null;

        public override ReplicaView View => remote.View;

        public override PartitionState State => Leader == NodeId.None ? PartitionState.Leaderless : PartitionState.Online;

        public override BrokerError Refusal(TopicPartition name) => remote.NotLeader(name);
    }

    /// <summary>The replica runs. From when its log has a CloseReason until it is closed, clients are shown a quarantine.</summary>
    public sealed class Open(PartitionReplica replica) : HostedPartition(replica.Index)
    {
        public override PartitionReplica Replica => replica;

        public override CloseReason? CloseReason => replica.Log.CloseReason;

        public override ReplicaView View => replica.AdvertisedView;

        public override PartitionState State => (CloseReason, replica.HasLeader) switch
        {
            (not null, _) => PartitionState.Quarantined,
            (_, true) => PartitionState.Online,
            _ => PartitionState.Leaderless,
        };

        public override BrokerError? Refusal(TopicPartition name) => null;

        public override PartitionDescription Describe()
        {
            ReplicaView view = View;
            LogBounds bounds = replica.Log.Bounds;
            string detail = CloseReason?.ToString() ?? (State == PartitionState.Online ? "" : view.Detail);
            return new(Index, view.Leader, view.Epoch, replica.Context.Start, bounds.HighWatermark, replica.Log.SizeBytes, State, detail)
            {
                LocalStart = bounds.LogStart,
                ArchivedBytes = replica.Context.Archive?.Bytes ?? 0,
                Gaps = replica.Topic.GapsOf(Index),
            };
        }
    }

    /// <summary>The replica is closed, so it neither votes nor leads. Only a repair, a recovery or retention changes its files.</summary>
    /// <param name="index">Its index in the topic.</param>
    /// <param name="damage">The damage.</param>
    /// <param name="others">Where clients are sent; null if this is the only replica.</param>
    public sealed class Quarantined(int index, LogDamage damage, RemotePartition? others) : HostedPartition(index)
    {
        public LogDamage Damage => damage;

        public override CloseReason CloseReason => damage;

        public override ReplicaView? View => others?.View;

        public override PartitionState State => PartitionState.Quarantined;

        public override BrokerError Refusal(TopicPartition name) =>
            others?.Quarantined(name, damage) ?? PartitionErrors.Quarantined(name, damage);
    }

    /// <summary>This node should have a replica, but lacks the space or the descriptors to open it.</summary>
    public sealed class Postponed(int index, ResourceShortage shortage) : HostedPartition(index)
    {
        public override CloseReason CloseReason => shortage;

        public override ReplicaView? View => null;

        public override PartitionState State => PartitionState.Leaderless;

        public override BrokerError Refusal(TopicPartition name) =>
            PartitionErrors.NotLeader(name, ReplicaView.Starting with { Detail = shortage.ToString() });
    }
}
