using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Topic administration: create, configure, add partitions, delete, describe. A change is validated, committed to the metadata log and
/// then carried out, all through <see cref="Controller"/> and under its lock. Thread-safe.
/// </summary>
public sealed class TopicCommands(
    LocalNode self, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes, ClusterView cluster,
    Controller controller, TickWatches watches, Func<HostedTopic, CancellationToken, Task<bool?>> findRecords)
{
    private readonly WaitingChanges<TopicCreation> _creations = new(controller);
    private readonly WaitingChanges<TopicAlteration> _alterations = new(controller);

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

        if (command.ValidateOnly)
        {
            return await controller.Run(cancellation, () => Task.FromResult(Preview(command, planned.Value)));
        }

        Result<TopicDescription> created = await _creations.Run(new TopicCreation(command, planned.Value), CreateAll, cancellation);
        return created.IsOk ? await WithLeaders(created.Value) : created;
    }

    private Result<TopicDescription> Preview(CreateTopicCommand command, TopicInfo planned)
    {
        if (DescribeExisting(planned) is { } existing)
        {
            return existing;
        }

        Result<TopicInfo> admitted = Admit(command, planned, uncommitted: []);
        return admitted.IsOk
            ? new HostedTopic(admitted.Value, []).Describe() with { Partitions = PlannedPartitions(admitted.Value, command.Replicas) }
            : admitted.Error;
    }

    /// <summary>Null if the name is free; the topic if the same request has created it; otherwise an error.</summary>
    private Result<TopicDescription>? DescribeExisting(TopicInfo topic)
    {
        if (TopicChecks.FindExisting(topic, cluster.Hosted.Catalog) is not { } existing)
        {
            return null;
        }

        return existing.IsOk ? cluster.Hosted.Find(topic.Name)!.Describe() : existing.Error;
    }

    /// <summary>Checks a new topic against the cluster, and against the topics that are committed before it or with it.</summary>
    private Result<TopicInfo> Admit(CreateTopicCommand command, TopicInfo topic, IReadOnlyList<TopicInfo> uncommitted)
    {
        int partitionsBefore = cluster.Hosted.PartitionCount + uncommitted.Sum(other => other.PartitionCount);
        BrokerError? refusal = TopicChecks.Capacity(partitionsBefore, topic.PartitionCount)
            ?? TopicChecks.Replicas(command.Replicas, topic.PartitionCount, topic.ReplicationFactor, IsStayingMember)
            ?? CheckNewPartitions(topic, topic.PartitionCount, uncommitted)
            ?? Unregistered(command.Replicas);
        return refusal ?? TopicSettingEffects.Apply(topic, command.Config, self.Settings.HasArchive);
    }

    /// <summary>Creates topics. Each is checked and placed as if those before it existed.</summary>
    private async Task CreateAll(List<TopicCreation> creations)
    {
        var usedDirectories = new Lazy<HashSet<string>>(UsedDirectories);
        List<TopicInfo> uncommitted = [];
        List<AdmittedChange> admitted = [];
        foreach (TopicCreation creation in creations)
        {
            if (DescribeExisting(creation.Planned) is { } existing)
            {
                creation.Done.SetResult(existing);
                continue;
            }

            Result<TopicInfo> topic = Admit(creation.Command, creation.Planned, uncommitted);
            Result<NewTopic> prepared =
                topic.IsOk ? Prepare(topic.Value, creation.Command.Replicas, usedDirectories, uncommitted) : topic.Error;
            if ((prepared.Error ?? cluster.Metadata.CheckSize(prepared.Value.Records)) is { } refusal)
            {
                creation.Done.SetResult(refusal);
                continue;
            }

            uncommitted.Add(prepared.Value.Topic);
            admitted.Add(new AdmittedChange(creation, prepared.Value.Records, () => OnCreated(creation.Command, prepared.Value.Topic)));
        }

        await CommitAll(admitted);
    }

    /// <summary>Uses as few commits as the changes fit into. Those after a failed commit get its error.</summary>
    private async Task CommitAll(List<AdmittedChange> admitted)
    {
        BrokerError? error = null;
        while (admitted.Count > 0)
        {
            int count = admitted.Count;
            while (count > 1 && cluster.Metadata.CheckSize([.. admitted.Take(count).SelectMany(each => each.Records)]) is not null)
            {
                count /= 2;
            }

            error ??= await controller.CommitAndHost([.. admitted.Take(count).SelectMany(each => each.Records)]);
            foreach (AdmittedChange each in admitted.Take(count))
            {
                each.Change.Done.SetResult(error is null ? each.OnCommitted() : error);
            }

            admitted.RemoveRange(0, count);
        }
    }

    private TopicDescription OnCreated(CreateTopicCommand command, TopicInfo topic)
    {
        ControlLog.TopicCreated(self.Log, topic.Name, topic.Id.ToString(), topic.PartitionCount);
        if (command.ReplicationFactor > 0 && command.ReplicationFactor < topic.ReplicationFactor)
        {
            ControlLog.ReplicationFactorRaised(self.Log, topic.Name, topic.ReplicationFactor, command.ReplicationFactor);
        }

        return cluster.Hosted.Find(topic.Name)!.Describe();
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

    private BrokerError? CheckNewPartitions(TopicInfo topic, int added, IReadOnlyList<TopicInfo> uncommitted) =>
        cluster.Metadata.State.TopicLimits.CheckNewPartitions(topic, added, cluster.Metadata.State.Catalog, uncommitted);

    /// <summary>The partitions that a topic would have if it were created now, each with the node that would lead it first.</summary>
    private PartitionDescription[] PlannedPartitions(TopicInfo topic, IReadOnlyList<IReadOnlyList<NodeId>>? replicas)
    {
        bool hasNodes = !self.IsStandalone && topic.ReplicationFactor <= cluster.Metadata.State.EligibleNodes.Count;
        IReadOnlyList<PartitionPlacement> placed = hasNodes ? Place(topic, topic.PartitionCount, replicas, Presences(), []) : [];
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
        Result<NewTopic> prepared = Prepare(topic, replicas, new Lazy<HashSet<string>>(UsedDirectories), uncommitted: []);
        if ((prepared.Error ?? await controller.CommitAndHost([.. prepared.Value.Records, .. more])) is { } error)
        {
            return error;
        }

        ControlLog.TopicCreated(self.Log, topic.Name, prepared.Value.Topic.Id.ToString(), topic.PartitionCount);
        return null;
    }

    /// <summary>Gives a new topic an id unless it has one, and places its partitions.</summary>
    private Result<NewTopic> Prepare(
        TopicInfo topic, IReadOnlyList<IReadOnlyList<NodeId>>? replicas, Lazy<HashSet<string>> usedDirectories,
        IReadOnlyList<TopicInfo> uncommitted)
    {
        if (TooFewNodes(topic) is { } tooFew)
        {
            return tooFew;
        }

        if (topic.Id == default)
        {
            topic = topic with { Id = NewTopicId(topic.Name, usedDirectories.Value) };
        }

        var record = new MetadataRecord.TopicCreated(
            topic.Id, topic.Name, topic.PartitionCount, topic.ReplicationFactor, topic.Overrides, topic.RequestId);
        Result<MetadataRecord.PartitionsPlaced[]> placed = PlacementRecords(topic, 0, topic.PartitionCount, replicas, uncommitted);
        if (!placed.IsOk)
        {
            return placed.Error;
        }

        topic = topic with { Placements = [.. placed.Value.SelectMany(each => each.Placements)] };
        return new NewTopic(topic, [record, .. placed.Value, .. RecompressionRecords(topic)]);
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
    private Result<MetadataRecord.PartitionsPlaced[]> PlacementRecords(
        TopicInfo topic, int first, int count, IReadOnlyList<IReadOnlyList<NodeId>>? replicas, IReadOnlyList<TopicInfo> uncommitted)
    {
        if (self.IsStandalone)
        {
            return Array.Empty<MetadataRecord.PartitionsPlaced>();
        }

        Dictionary<NodeId, NodePresence> presences = Presences();
        IReadOnlyList<PartitionPlacement> placements = Place(topic, count, replicas, presences, uncommitted);
        foreach (PartitionPlacement placement in placements)
        {
            // Only a leader restores voting rights (R24), so a partition without a majority that has them would never elect one.
            NodeId[] unsure = [.. placement.Nodes.Where(node => presences[node].MayHaveOtherDirectory(cluster.Metadata.State.Node(node)!))];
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

        return new[] { new MetadataRecord.PartitionsPlaced(topic.Id, first, placements) };
    }

    private Dictionary<NodeId, NodePresence> Presences() =>
        cluster.Metadata.State.Nodes.ToDictionary(node => node.Node, node => NodePresence.Of(node.Node, self, peers));

    private IReadOnlyList<PartitionPlacement> Place(
        TopicInfo topic, int count, IReadOnlyList<IReadOnlyList<NodeId>>? replicas, Dictionary<NodeId, NodePresence> presences,
        IReadOnlyList<TopicInfo> uncommitted) =>
        replicas is null
            ? Placement.Choose(cluster.Metadata.State, node => presences[node], topic.Id, count, topic.ReplicationFactor, uncommitted)
            : Placement.Given(cluster.Metadata.State, node => presences[node], replicas);

    /// <summary>Implements <c>IBroker.AlterTopic</c>.</summary>
    public async ValueTask<Result<TopicDescription>> Alter(AlterTopicCommand command, CancellationToken cancellation) =>
        await _alterations.Run(new TopicAlteration(command), AlterAll, cancellation);

    /// <summary>Changes the configuration of different topics. The check of one does not depend on the others.</summary>
    private async Task AlterAll(List<TopicAlteration> alterations)
    {
        List<AdmittedChange> admitted = [];
        foreach (TopicAlteration alteration in alterations)
        {
            AlterTopicCommand command = alteration.Command;
            Result<HostedTopic> planned = Plan(command);
            if (!planned.IsOk || command.ValidateOnly)
            {
                alteration.Done.SetResult(planned.IsOk ? planned.Value.Describe() : planned.Error);
                continue;
            }

            TopicInfo topic = planned.Value.Info;
            List<MetadataRecord> records = [new MetadataRecord.ConfigChanged(topic.Id, topic.Overrides), .. RecompressionRecords(topic)];
            if (command.Gaps.Count > 0 && cluster.Hosted.Find(command.Name)!.Info.Config.IsMirror)
            {
                records.Add(new MetadataRecord.GapsAdded(topic.Id, command.Gaps));
            }

            if (cluster.Metadata.CheckSize(records) is { } tooLarge)
            {
                alteration.Done.SetResult(tooLarge);
                continue;
            }

            admitted.Add(new AdmittedChange(alteration, records, () => OnAltered(command.Name)));
        }

        await CommitAll(admitted);
    }

    /// <summary>Returns the topic as it will be.</summary>
    private Result<HostedTopic> Plan(AlterTopicCommand command)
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
        return invalid is null ? topic with { Info = planned.Value } : invalid;
    }

    private TopicDescription OnAltered(string topic)
    {
        ControlLog.TopicChanged(self.Log, topic, "configuration");
        return cluster.Hosted.Find(topic)!.Describe();
    }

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
                ?? CheckNewPartitions(info, more, uncommitted: [])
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

            Result<MetadataRecord.PartitionsPlaced[]> placed = PlacementRecords(info, info.PartitionCount, more, command.Replicas, []);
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

    /// <summary>The directory names of the existing and the deleted topics.</summary>
    private HashSet<string> UsedDirectories() => cluster.Hosted.Catalog.Topics.Select(t => DataDirectory.NameOf(t.Name, t.Id))
        .Concat(cluster.Metadata.State.Deleted.Select(t => DataDirectory.NameOf(t.Value.Name, t.Key)))
        .Concat(directory.ListPartitions().Select(p => p.TopicDirectory))
        .ToHashSet(StringComparer.Ordinal);

    /// <summary>Returns a new topic id whose directory name is not used, and adds that name.</summary>
    private TopicId NewTopicId(string name, HashSet<string> usedDirectories)
    {
        TopicId id;
        do
        {
            id = new TopicId(self.Settings.NewId());
        }
        while (!usedDirectories.Add(DataDirectory.NameOf(name, id)));
        return id;
    }

    /// <summary>A topic with its id and placements, and the records that create it.</summary>
    private sealed record NewTopic(TopicInfo Topic, MetadataRecord[] Records);

    /// <summary>A change that has passed its checks, and its records, which fit into one batch.</summary>
    private sealed record AdmittedChange(TopicChange Change, IReadOnlyList<MetadataRecord> Records, Func<TopicDescription> OnCommitted);
}
