using System.Text;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// Changes queue definitions. Any node plans a change; the controller stores the result only if the definition is still the one that was
/// planned from. So the controller never waits for a partition's leader. Stateless and thread-safe.
/// </summary>
internal sealed class QueueCommands(
    QueueNode node, AdminCalls calls, Controller controller, TopicCommands topics, CoordinatorTopic stateTopic)
{
    private const int AttemptsMax = 10;
    private const int PropagationTimeoutMs = 500;

    private readonly QueuePlanner _planner = new(node, calls);

    /// <summary>Implements <see cref="IQueues.Change"/>.</summary>
    public Task<Result<QueueInfo>> Change(QueueChange change) => Run(
        change.Queue, current => _planner.Plan(current, change), change.ValidateOnly,
        createsDeadLetterTopic: change.Mode == QueueChangeMode.Create || change.Settings.ContainsKey(QueueConfigKeys.DeadLetterTopic));

    /// <summary>Implements <see cref="IQueues.Delete"/>.</summary>
    public async Task<BrokerError?> Delete(string queue, bool keepsSettings)
    {
        Result<QueueInfo> Plan(QueueInfo current)
        {
            if (!current.Exists)
            {
                return QueueErrors.Unknown(queue);
            }

            var kept = current.Overrides.Where(o => keepsSettings ? o.Key != NewQueueSettings.IdKey : ConsumerGroupConfig.HasKey(o.Key));
            return Absent(queue) with { Overrides = kept.ToDictionary() };
        }

        return (await Run(queue, current => Task.FromResult(Plan(current)), validateOnly: false, createsDeadLetterTopic: false)).Error;
    }

    /// <summary>Stores a definition on the controller, after the topics that it needs. Returns the metadata offset after it.</summary>
    public async Task<Result<long>> Put(QueuePeerRequest.Types.PutQueue put)
    {
        var record = new MetadataRecord.QueueChanged(QueueInfoCodec.FromWire(put.Queue));
        CancellationToken never = CancellationToken.None;
        Result<bool> allowed = await controller.Run(never, () =>
            Task.FromResult<Result<bool>>(Check(record, put.ExpectedVersion) is { } error ? error : true));
        BrokerError? failure = allowed.Error ?? (record.Queue.Exists ? await stateTopic.Create(never) : null);
        if (failure is null && put.DeadLetterTopic.Length > 0 && node.Cluster.Hosted.Find(put.DeadLetterTopic) is null)
        {
            failure = (await topics.Create(DeadLetterTopicOf(record.Queue, put.DeadLetterTopic), never)).Error;
        }

        return failure is { Code: not ErrorCode.TopicAlreadyExists } ? failure : await controller.Run<long>(never, async () =>
        {
            MetadataRecord[] records = [record, .. DeadLetterTopics.ChangesFor(record.Queue, node.Cluster.Metadata.State.Catalog)];
            BrokerError? error = Check(record, put.ExpectedVersion) ?? await controller.CommitAndHost(records);
            return error is null ? node.Cluster.AppliedOffset.Value : error;
        });
    }

    private static QueueInfo Absent(string queue) => new(queue, Exists: false, new Dictionary<string, string>(), []);

    /// <summary>Its batches may be larger than those of the queue's topics, by the size of the added headers.</summary>
    private CreateTopicCommand DeadLetterTopicOf(QueueInfo queue, string name)
    {
        const int HeaderBytes = 64 * 1024;
        int bytesMax = queue.Topics.Max(topic => node.Cluster.Hosted.Catalog.Find(topic.Id)?.Config.BatchBytesMax)
            ?? node.Self.Defaults.Topic.BatchBytesMax;
        Dictionary<string, string> config = DeadLetterTopics.SettingsOfNew(Math.Min(bytesMax + HeaderBytes, Limits.BatchBytesMax));
        return new CreateTopicCommand(name, Partitions: 1, ReplicationFactor: 0, config, RequestId: "", ValidateOnly: false);
    }

    private BrokerError? Check(MetadataRecord.QueueChanged record, long expectedVersion)
    {
        MetadataState state = node.Cluster.Metadata.State;
        QueueInfo? stored = state.Queues.Find(record.Queue.Name);
        if ((stored?.Version ?? 0) != expectedVersion || record.Queue.Topics.Any(topic => state.Topic(topic.Id) is null))
        {
            return QueueErrors.About(ErrorCode.FencedEpoch, record.Queue.Name, "or its topics were changed at the same time; try again");
        }

        return stored is null && state.Queues.Count >= node.Settings.QueuesMax
            ? QueueErrors.About(
                ErrorCode.LimitExceeded, record.Queue.Name,
                $"would exceed the limit of {node.Settings.QueuesMax} queues and groups with settings; delete one, or a group's settings")
            : node.Cluster.Metadata.CheckSize(record);
    }

    private async Task<Result<QueueInfo>> Run(
        string queue, Func<QueueInfo, Task<Result<QueueInfo>>> plan, bool validateOnly, bool createsDeadLetterTopic)
    {
        if (Encoding.UTF8.GetByteCount(queue) is 0 or > Limits.GroupNameBytesMax)
        {
            return QueueErrors.About(ErrorCode.InvalidGroupId, queue, $"needs a name of 1 to {Limits.GroupNameBytesMax} bytes");
        }

        for (int attempt = 1; ; attempt++)
        {
            BrokerError? outdated = await calls.RefreshMetadata();
            QueueInfo current = node.Cluster.Queues.Find(queue) ?? Absent(queue);
            Result<QueueInfo> planned = outdated ?? await plan(current);
            string deadLetterTopic = planned.IsOk && createsDeadLetterTopic ? QueueConfig.Of(planned.Value).DeadLetterTopic : "";
            bool lacksTopic = deadLetterTopic.Length > 0 && node.Cluster.Hosted.Find(deadLetterTopic) is null;
            if (validateOnly && lacksTopic && topics.CheckLimits(DeadLetterTopicOf(planned.Value, deadLetterTopic)) is { } violation)
            {
                return violation;
            }

            if (!planned.IsOk || validateOnly || (ReferenceEquals(planned.Value, current) && !lacksTopic))
            {
                return planned;
            }

            StoredQueue wanted = QueueInfoCodec.ToWire(planned.Value);
            Result<QueuePeerResponse> stored = await calls.ToController(
                new() { PutQueue = new() { Queue = wanted, ExpectedVersion = current.Version, DeadLetterTopic = deadLetterTopic } });
            if (stored.IsOk)
            {
                await AwaitPropagation(stored.Value.Offset);
                return node.Cluster.Queues.Find(queue) ?? planned.Value;
            }

            if (stored.Error.Code != ErrorCode.FencedEpoch || attempt == AttemptsMax)
            {
                return stored.Error;
            }
        }
    }

    /// <summary>Gives all nodes a moment to apply a change, so that the client's next request sees it wherever it goes.</summary>
    private async Task AwaitPropagation(long offset)
    {
        var request = new QueuePeerRequest { MetadataOffset = offset };
        await Waiting.All([.. calls.ReachableNodes.Select(member => node.Calls.Call(member, request, PropagationTimeoutMs))]);
        await calls.AwaitMetadata(offset);
    }
}
