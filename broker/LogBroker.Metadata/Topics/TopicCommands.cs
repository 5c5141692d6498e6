using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Topic administration: create, configure, add partitions, delete, describe. A change is validated, committed to the metadata log and
/// then carried out, all through <see cref="Controller"/> and under its lock. Stateless.
/// </summary>
internal sealed class TopicCommands(
    LocalNode self, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes, ClusterView cluster,
    Controller controller, TickWatches watches, Func<HostedTopic, CancellationToken, Task<bool?>> findRecords)
{
    /// <summary>Implements <c>IBroker.CreateTopic</c>.</summary>
    public async ValueTask<Result<TopicDescription>> Create(CreateTopicCommand command, CancellationToken cancellation)
    {
        if (cluster.NotReady is { } notReady)
        {
            return notReady;
        }

        Result<TopicInfo> planned = Plan(command);
        if (!planned.IsOk)
        {
            return planned.Error;
        }

        Result<TopicDescription> created = await controller.Run<TopicDescription>(cancellation, async () =>
        {
            TopicInfo topic = planned.Value;
            if (TopicChecks.FindExisting(topic, cluster.Hosted.Catalog) is { } existing)
            {
                return existing.IsOk ? cluster.Hosted.Find(topic.Name)!.Describe() : existing.Error;
            }

            BrokerError? refusal = TopicChecks.Capacity(cluster.Hosted.PartitionCount, topic.PartitionCount)
                ?? TopicChecks.Replicas(command.Replicas, topic.PartitionCount, topic.ReplicationFactor, IsStayingMember)
                ?? CheckNewPartitions(topic, topic.PartitionCount)
                ?? Unregistered(command.Replicas);
            Result<TopicInfo> admitted = refusal ?? TopicSettingEffects.Apply(topic, command.Config, self.Settings.HasArchive);
            if (!admitted.IsOk)
            {
                return admitted.Error;
            }

            topic = admitted.Value;
            if (command.ValidateOnly)
            {
                return new HostedTopic(topic, []).Describe() with { Partitions = PlannedPartitions(topic, command.Replicas) };
            }

            if (await Add(topic, command.Replicas) is { } error)
            {
                return error;
            }

            if (command.ReplicationFactor > 0 && command.ReplicationFactor < topic.ReplicationFactor)
            {
                ControlLog.ReplicationFactorRaised(self.Log, topic.Name, topic.ReplicationFactor, command.ReplicationFactor);
            }

            return cluster.Hosted.Find(topic.Name)!.Describe();
        });
        return created.IsOk && !command.ValidateOnly ? await WithLeaders(created.Value) : created;
    }

    /// <summary>Returns the limit of a prefix that a new topic would break, by this node's metadata; else null. Any node.</summary>
    public BrokerError? CheckLimits(CreateTopicCommand command) => Plan(command) is { IsOk: true, Value: var topic }
        ? cluster.TopicLimits.CheckNewPartitions(topic, topic.PartitionCount, cluster.Hosted.Catalog)
        : null;

    /// <summary>Counts members, not only the nodes registered so far, so that a topic created early gets all its replicas.</summary>
    private Result<TopicInfo> Plan(CreateTopicCommand command)
    {
        int nodes = cluster.NodeCount;
        int replicasMin = cluster.TopicLimits.ReplicasMinOf(command.Name);
        if (command.ReplicationFactor == 0 && replicasMin > ReplicationFactors.Default(nodes) && replicasMin <= nodes)
        {
            command = command with { ReplicationFactor = replicasMin };
        }

        return TopicChecks.Plan(command, self.Defaults, nodes);
    }

    private BrokerError? CheckNewPartitions(TopicInfo topic, int added) =>
        cluster.Metadata.State.TopicLimits.CheckNewPartitions(topic, added, cluster.Metadata.State.Catalog);

    /// <summary>The partitions that a topic would have if it were created now, each with the node that would lead it first.</summary>
    private PartitionDescription[] PlannedPartitions(TopicInfo topic, IReadOnlyList<IReadOnlyList<NodeId>>? replicas)
    {
        bool hasNodes = !self.IsStandalone && topic.ReplicationFactor <= cluster.Metadata.State.EligibleNodes.Count;
        IReadOnlyList<PartitionPlacement> placed = hasNodes ? Place(topic, topic.PartitionCount, replicas, Presences()) : [];
        return
        [
            .. Enumerable.Range(0, topic.PartitionCount).Select(i =>
            {
                NodeId leader = self.IsStandalone ? self.Id : hasNodes ? placed[i].Voters[0].Node : NodeId.None;
                return new PartitionDescription(
                    i,
                    leader,
                    Epoch.None,
                    Offset.Zero,
                    Offset.Zero,
                    0,
                    leader == NodeId.None ? PartitionState.Leaderless : PartitionState.Online,
                    leader == NodeId.None ? "not enough nodes have registered yet" : "");
            }),
        ];
    }

    /// <summary>Commits and hosts a new, validated topic. Call within <see cref="Controller.Run{T}"/>.</summary>
    /// <param name="topic">The topic. It gets a new id unless it has one.</param>
    /// <param name="replicas">The nodes of each partition; null to choose them.</param>
    /// <param name="more">Records to commit in the same batch.</param>
    public async Task<BrokerError?> Add(
        TopicInfo topic, IReadOnlyList<IReadOnlyList<NodeId>>? replicas = null, params IReadOnlyList<MetadataRecord> more)
    {
        if (TooFewNodes(topic) is { } tooFew)
        {
            return tooFew;
        }

        if (topic.Id == default)
        {
            topic = topic with { Id = NewTopicId(topic.Name) };
        }

        var record = new MetadataRecord.TopicCreated(
            topic.Id, topic.Name, topic.PartitionCount, topic.ReplicationFactor, topic.Overrides, topic.RequestId);
        Result<MetadataRecord[]> placed = PlacementRecords(topic, 0, topic.PartitionCount, replicas);
        if (!placed.IsOk)
        {
            return placed.Error;
        }

        if (await controller.CommitAndHost([record, .. placed.Value, .. RecompressionRecords(topic), .. more]) is { } error)
        {
            return error;
        }

        ControlLog.TopicCreated(self.Log, topic.Name, topic.Id.ToString(), topic.PartitionCount);
        return null;
    }

    /// <summary>Waits, with a timeout, until all partitions of a new topic have a leader, so it is usable immediately.</summary>
    private async Task<Result<TopicDescription>> WithLeaders(TopicDescription topic)
    {
        if (self.IsStandalone)
        {
            return topic;
        }

        await watches.Until(
            () => cluster.Hosted.Find(topic.Name) is not { } t || t.Partitions.All(p => p.State != PartitionState.Leaderless),
            Leaderships.LeaderWaitMs);
        return cluster.Hosted.Find(topic.Name) is { } hosted ? hosted.Describe() : topic;
    }

    private static IEnumerable<MetadataRecord> RecompressionRecords(TopicInfo topic) =>
        topic.IsRecompressionEnabled ? [new MetadataRecord.RecompressionEnabled(topic.Id)] : [];

    /// <summary>The record that places new partitions; none in a single-node cluster.</summary>
    private Result<MetadataRecord[]> PlacementRecords(TopicInfo topic, int first, int count, IReadOnlyList<IReadOnlyList<NodeId>>? replicas)
    {
        if (self.IsStandalone)
        {
            return Array.Empty<MetadataRecord>();
        }

        Dictionary<NodeId, NodePresence> presences = Presences();
        IReadOnlyList<PartitionPlacement> placements = Place(topic, count, replicas, presences);
        foreach (PartitionPlacement placement in placements)
        {
            // Only a leader restores voting rights (R24), so a partition without a majority that has them would never elect one.
            NodeId[] unsure = [.. placement.Nodes.Where(node => presences[node].IsStale || presences[node].IsStarting)];
            if (2 * unsure.Length >= placement.Nodes.Count)
            {
                string missing = presences[unsure[0]].IsStale ? "renewed its stale" : "reported its";
                return new BrokerError(
                    ErrorCode.NotLeader, $"node {unsure[0]} is assigned a replica but has not {missing} data directory yet");
            }

            if (placement.Nodes.All(node => presences[node].IsSilent))
            {
                return new BrokerError(
                    ErrorCode.NotLeader,
                    $"none of the nodes that are assigned to a new partition responds ({string.Join(", ", placement.Nodes)}): "
                    + "start one of them, or assign others");
            }
        }

        return new MetadataRecord[] { new MetadataRecord.PartitionsPlaced(topic.Id, first, placements) };
    }

    private Dictionary<NodeId, NodePresence> Presences() =>
        cluster.Metadata.State.Nodes.ToDictionary(node => node.Node, node => NodePresence.Of(node.Node, self, peers));

    private IReadOnlyList<PartitionPlacement> Place(
        TopicInfo topic, int count, IReadOnlyList<IReadOnlyList<NodeId>>? replicas, Dictionary<NodeId, NodePresence> presences) =>
        replicas is null
            ? Placement.Choose(cluster.Metadata.State, node => presences[node], topic.Id, count, topic.ReplicationFactor)
            : Placement.Given(cluster.Metadata.State, node => presences[node], replicas);

    /// <summary>Implements <c>IBroker.AlterTopic</c>.</summary>
    public async ValueTask<Result<TopicDescription>> Alter(AlterTopicCommand command, CancellationToken cancellation) =>
        await controller.Run<TopicDescription>(cancellation, async () =>
        {
            Result<HostedTopic> found = FindForChange(command.Name);
            if (!found.IsOk)
            {
                return found.Error;
            }

            HostedTopic topic = found.Value;
            Result<TopicInfo> planned = TopicChecks.PlanConfig(topic.Info, command, cluster.Metadata.State.Defaults.Values.Topic);
            if (planned.IsOk)
            {
                planned = TopicSettingEffects.Apply(planned.Value, command.Set, self.Settings.HasArchive);
            }

            if (!planned.IsOk)
            {
                return planned.Error;
            }

            BrokerError? invalid = TopicChecks.CheckGaps(topic.Info, planned.Value, command.Gaps)
                ?? cluster.Metadata.State.TopicLimits.CheckConfig(topic.Info, planned.Value.Config);
            if (invalid is not null)
            {
                return invalid;
            }

            if (command.ValidateOnly)
            {
                return (topic with { Info = planned.Value }).Describe();
            }

            List<MetadataRecord> records =
                [new MetadataRecord.ConfigChanged(topic.Info.Id, planned.Value.Overrides), .. RecompressionRecords(planned.Value)];
            if (command.Gaps.Count > 0 && topic.Info.Config.IsMirror)
            {
                records.Add(new MetadataRecord.GapsAdded(topic.Info.Id, command.Gaps));
            }

            if (await controller.CommitAndHost([.. records]) is { } error)
            {
                return error;
            }

            ControlLog.TopicChanged(self.Log, command.Name, "configuration");
            return cluster.Hosted.Find(command.Name)!.Describe();
        });

    /// <summary>Implements <c>IBroker.AddPartitions</c>.</summary>
    public async ValueTask<Result<TopicDescription>> AddPartitions(AddPartitionsCommand command, CancellationToken cancellation) =>
        await controller.Run<TopicDescription>(cancellation, async () =>
        {
            (string topic, int partitions, bool validateOnly) = command;
            Result<HostedTopic> found = FindForChange(topic);
            if (!found.IsOk)
            {
                return found.Error;
            }

            TopicInfo info = found.Value.Info;
            if (info.ReplicationFactor == 1 && info.TargetOf(0) is { } growing)
            {
                info = info with { ReplicationFactor = growing.Nodes.Count }; // no later move would grow the new partitions
            }

            int more = partitions - info.PartitionCount;
            BrokerError? refusal = TopicChecks.CheckPartitionCount(info, partitions)
                ?? TopicChecks.Capacity(cluster.Hosted.PartitionCount, more)
                ?? TopicChecks.Replicas(command.Replicas, more, info.ReplicationFactor, IsStayingMember)
                ?? CheckNewPartitions(info, more)
                ?? Unregistered(command.Replicas)
                ?? (more > 0 ? TooFewNodes(info) : null);
            if (refusal is not null)
            {
                return refusal;
            }

            bool? hasRecords = more > 0 ? await findRecords(found.Value, cancellation) : false;
            if (command.ProtectsTables && TopicChecks.CheckTableGrowth(info, partitions, hasRecords) is { } losesKeys)
            {
                return losesKeys;
            }

            if (validateOnly || more == 0)
            {
                return found.Value.Describe();
            }

            Result<MetadataRecord[]> placed = PlacementRecords(info, info.PartitionCount, more, command.Replicas);
            if (!placed.IsOk)
            {
                return placed.Error;
            }

            MetadataRecord[] marks = hasRecords == false || info.Config.HasMisplacedKeys ? [] : [MarkOfMisplacedKeys(info)];
            var added = new MetadataRecord.PartitionsAdded(info.Id, partitions);
            if (await controller.CommitAndHost([.. marks, added, .. placed.Value]) is { } error)
            {
                return error;
            }

            ControlLog.TopicChanged(self.Log, topic, string.Create(CultureInfo.InvariantCulture, $"{partitions} partitions"));
            return cluster.Hosted.Find(topic)!.Describe();
        });

    /// <summary>Also for a topic that is not compacted, because it may be later.</summary>
    private static MetadataRecord.ConfigChanged MarkOfMisplacedKeys(TopicInfo topic) =>
        new(topic.Id, new Dictionary<string, string>(topic.Overrides) { [TopicConfigKeys.MisplacedKeys] = "true" });

    /// <summary>Implements <c>IBroker.DeleteTopic</c>.</summary>
    public async ValueTask<Result<TopicId>> Delete(string topic, TopicId? id, bool validateOnly, CancellationToken cancellation) =>
        await controller.Run<TopicId>(cancellation, async () =>
        {
            Result<HostedTopic> found = FindForChange(topic);
            if (!found.IsOk)
            {
                return found.Error;
            }

            TopicInfo info = found.Value.Info;
            if (id is { } wanted && wanted != info.Id)
            {
                return PartitionErrors.OtherTopicId(topic, wanted, info.Id);
            }

            if (validateOnly)
            {
                return info.Id;
            }

            BrokerError? error = await controller.CommitAndHost(new MetadataRecord.TopicDeleted(info.Id));
            return error is null ? info.Id : error;
        });

    /// <summary>Implements <c>IBroker.DeleteRecords</c>.</summary>
    public async ValueTask<Result<Offset>> DeleteRecords(
        TopicPartition partition, Offset before, bool validateOnly, CancellationToken cancellation)
    {
        if (changes.IsStopping)
        {
            return PartitionErrors.ShuttingDown(partition);
        }

        if (TopicName.IsInternal(partition.Topic))
        {
            return PartitionErrors.Internal(partition.Topic);
        }

        BrokerError? error = cluster.Find(partition, out HostedPartition hosted);
        if (error is not null)
        {
            return error;
        }

        PartitionReplica replica = hosted.Replica!;
        if (replica.View.Serves && replica.Topic.Config is { Cleanup: TopicCleanup.Compact, IsMirror: false })
        {
            return PartitionErrors.CompactedOnly(partition);
        }

        Task<Result<Offset>> done =
            replica.Context.Archive?.DeleteRecords(before, validateOnly) ?? replica.LogStart.DeleteRecords(before, validateOnly);
        await threads.Until(done).WaitAsync(cancellation); // if cancelled, the deletion continues until its deadline
        return await done;
    }

    /// <summary>Implements <c>IBroker.DescribeTopic</c>.</summary>
    public Result<TopicDescription> Describe(string topic) =>
        cluster.Hosted.Find(topic) is { } hosted ? hosted.Describe() : cluster.MayMissTopics ?? PartitionErrors.UnknownTopic(topic);

    private Result<HostedTopic> FindForChange(string topic)
    {
        if (TopicName.IsInternal(topic))
        {
            return PartitionErrors.Internal(topic);
        }

        return cluster.Hosted.Find(topic) is { } hosted ? hosted : PartitionErrors.UnknownTopic(topic);
    }

    private bool IsStayingMember(NodeId node) => cluster.Metadata.State.Members.IsStaying(node);

    /// <summary>Null if there is a node for each replica. The error is retriable if nodes have yet to register.</summary>
    private BrokerError? TooFewNodes(TopicInfo topic)
    {
        MetadataState state = cluster.Metadata.State;
        int candidates = state.EligibleNodes.Count;
        int staying = state.Members.CountStaying(state.Nodes);
        string needs = $"topic {ShownValue.Of(topic.Name)} needs {topic.ReplicationFactor} nodes";
        if (self.IsStandalone || topic.ReplicationFactor <= candidates)
        {
            return null;
        }

        return topic.ReplicationFactor <= staying
            ? new BrokerError(ErrorCode.NotLeader, $"{needs}; {candidates} have registered so far")
            : new BrokerError(ErrorCode.InvalidReplicationFactor, $"{needs}; the cluster has {staying} that are not being removed");
    }

    /// <summary>Null if all assigned nodes have registered; otherwise a retriable error.</summary>
    private BrokerError? Unregistered(IReadOnlyList<IReadOnlyList<NodeId>>? replicas)
    {
        foreach (NodeId node in self.IsStandalone || replicas is null ? [] : replicas.SelectMany(r => r))
        {
            if (cluster.Metadata.State.Node(node) is null)
            {
                return new BrokerError(ErrorCode.NotLeader, $"node {node} is assigned a replica but has not registered yet");
            }
        }

        return null;
    }

    /// <summary>Returns a new topic id whose directory name no existing or deleted topic uses.</summary>
    private TopicId NewTopicId(string name)
    {
        var used = cluster.Hosted.Catalog.Topics.Select(t => DataDirectory.NameOf(t.Name, t.Id))
            .Concat(cluster.Metadata.State.Deleted.Select(t => DataDirectory.NameOf(t.Value.Name, t.Key)))
            .Concat(directory.ListPartitions().Select(p => p.TopicDirectory))
            .ToHashSet(StringComparer.Ordinal);
        TopicId id;
        do
        {
            id = new TopicId(self.Settings.NewId());
        }
        while (used.Contains(DataDirectory.NameOf(name, id)));
        return id;
    }
}
