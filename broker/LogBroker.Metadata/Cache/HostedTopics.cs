using System.Collections.Frozen;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>A partition on this node: its replica, or the reason there is none.</summary>
/// <param name="Index">Its index in the topic.</param>
/// <param name="Replica">The replica, or null.</param>
/// <param name="Damage">The damage that quarantined it and keeps it closed, or null.</param>
/// <param name="Detail">Why there is no replica, in one sentence.</param>
internal sealed record HostedPartition(int Index, PartitionReplica? Replica, LogDamage? Damage, string Detail)
{
    /// <summary>Its location if this node holds no replica of it; otherwise null.</summary>
    public RemotePartition? RemoteState { get; init; }

    /// <summary>Where clients are sent while this node's replica is quarantined; null if it is the only one.</summary>
    public RemotePartition? OtherReplicas { get; init; }

    /// <summary>Its leadership as this node knows it, even while its loop is stuck; null if its replica could not be opened.</summary>
    public ReplicaView? View => Replica?.AdvertisedView ?? (RemoteState ?? OtherReplicas)?.View;

    /// <summary>Its leader as this node knows it, or none.</summary>
    public NodeId Leader => View?.Leader ?? NodeId.None;

    /// <summary>True if this node should have a replica but could not open it; opening is retried.</summary>
    public bool IsMissing => Replica is null && Damage is null && RemoteState is null;

    /// <summary>A partition that this node holds no replica of.</summary>
    public static HostedPartition Remote(PartitionId id, PeerRouter peers, Func<NodeId, string?> clientAddressOf) =>
        new(id.Index, null, null, "") { RemoteState = new RemotePartition(id, peers, clientAddressOf) };

    public PartitionState State
    {
        get
        {
            if (Damage is not null || Replica?.Log.Damage is not null)
            {
                return PartitionState.Quarantined;
            }

            bool hasLeader = Replica is { HasLeader: true } || RemoteState?.View.Leader is { Value: > 0 };
            return hasLeader ? PartitionState.Online : PartitionState.Leaderless;
        }
    }

    /// <summary>The error for requests to this partition, or null if it has a local replica.</summary>
    public BrokerError? Refusal(TopicPartition name) => this switch
    {
        { Replica: not null } => null,
        { RemoteState: { } remote } => remote.NotLeader(name),
        { Damage: { } damage, OtherReplicas: { } others } => others.Quarantined(name, damage),
        { Damage: { } damage } => PartitionErrors.Quarantined(name, damage),
        _ => PartitionErrors.NotLeader(name, ReplicaView.Starting with { Detail = Detail }),
    };

    public PartitionDescription Describe()
    {
        if (RemoteState is not null)
        {
            ReplicaView known = RemoteState.View;
            return new PartitionDescription(Index, known.Leader, known.Epoch, Offset.Zero, Offset.Zero, 0, State, known.Detail);
        }

        if (Replica is null)
        {
            string detail = Damage?.ToString() ?? Detail;
            return new PartitionDescription(Index, Leader, View?.Epoch ?? Epoch.None, Offset.Zero, Offset.Zero, 0, State, detail);
        }

        ReplicaView view = Replica.AdvertisedView;
        LogBounds bounds = Replica.Log.Bounds;
        return new PartitionDescription(
            Index,
            view.Leader,
            view.Epoch,
            Replica.Context.Start,
            bounds.HighWatermark,
            Replica.Log.SizeBytes,
            State,
            Replica.Log.Damage?.ToString() ?? (State == PartitionState.Online ? "" : view.Detail))
        {
            LocalStart = bounds.LogStart,
            ArchivedBytes = Replica.Context.Archive?.Bytes ?? 0,
            Gaps = Replica.Topic.GapsOf(Index),
        };
    }
}

/// <summary>A topic with its partitions on this node. Immutable.</summary>
internal sealed record HostedTopic(TopicInfo Info, HostedPartition[] Partitions)
{
    public TopicDescription Describe() => new(
        Info.Name, Info.Id, Info.ReplicationFactor, Info.Overrides, Info.Config, [.. Partitions.Select(p => p.Describe())])
    {
        IgnoresCompressionType = Info.IgnoresCompressionType,
    };
}

/// <summary>All topics of this node as of one metadata record; used for partition lookups. Immutable.</summary>
internal sealed class HostedTopics
{
    private readonly FrozenDictionary<string, HostedTopic> _byName;

    public HostedTopics(IEnumerable<HostedTopic> topics)
    {
        _byName = topics.ToFrozenDictionary(t => t.Info.Name, StringComparer.Ordinal);
        Catalog = new TopicCatalog(_byName.Values.Select(t => t.Info));
    }

    public static HostedTopics None { get; } = new([]);

    public TopicCatalog Catalog { get; }

    public IEnumerable<HostedTopic> Topics => _byName.Values;

    /// <summary>Partitions of all topics, wherever their replicas are.</summary>
    public int PartitionCount => Topics.Sum(t => t.Partitions.Length);

    public IEnumerable<PartitionReplica> Replicas =>
        _byName.Values.SelectMany(t => t.Partitions).Select(p => p.Replica).OfType<PartitionReplica>();

    public HostedTopic? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>This node's state of a partition; null until it is hosted.</summary>
    public HostedPartition? Find(PartitionInfo partition) => Find(partition.Topic.Name)?.Partitions.ElementAtOrDefault(partition.Index);

    /// <summary>This node's state of a partition; null until it is hosted.</summary>
    public HostedPartition? Find(PartitionId partition) =>
        Catalog.Find(partition.Topic) is { } topic ? _byName[topic.Name].Partitions.ElementAtOrDefault(partition.Index) : null;

    public BrokerError? Find(TopicPartition name, out HostedPartition partition)
    {
        partition = null!;
        if (Find(name.Topic) is not { } topic)
        {
            return PartitionErrors.Unknown(name, isTopicKnown: false);
        }

        if ((uint)name.Partition >= (uint)topic.Partitions.Length)
        {
            return PartitionErrors.Unknown(name, isTopicKnown: true);
        }

        partition = topic.Partitions[name.Partition];
        return partition.Refusal(name);
    }

    public HostedTopics With(IReadOnlyCollection<HostedTopic> topics)
    {
        var replaced = topics.Select(t => t.Info.Name).ToHashSet(StringComparer.Ordinal);
        return new HostedTopics(_byName.Values.Where(t => !replaced.Contains(t.Info.Name)).Concat(topics));
    }

    public HostedTopics Without(TopicId id) => new(_byName.Values.Where(t => t.Info.Id != id));
}
