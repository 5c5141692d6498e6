using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Queues;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Executes one ShareFetch or ShareAcknowledge request in its session, and collects the result of each partition that the response must
/// list. Not thread-safe.
/// </summary>
internal sealed class ShareRequest(IBroker broker, ShareSession session, KafkaCall call, bool isRenewAck)
{
    private readonly TopicCatalog _topics = broker.Topics;
    private readonly KafkaPermissions _permissions = KafkaPermissions.Of((KafkaApi)call.Header.Key);
    private readonly Dictionary<PartitionId, SharePartitionResult> _results = [];

    /// <summary>The settings of the group.</summary>
    public QueueConfig Config { get; } = QueueConfig.Of(broker.Queues.Find(session.Key.Group));

    /// <summary>The size of the acquired batches.</summary>
    public long FetchedBytes { get; private set; }

    /// <summary>The results by topic id.</summary>
    public IEnumerable<IGrouping<Guid, SharePartitionResult>> Results => _results.Values.GroupBy(static result => result.Id.Topic.Value);

    /// <summary>Checks the caller's permission on the group, and the ids.</summary>
    public static AdminError Check(KafkaPermissions permissions, ShareSessionKey key, Caller caller)
    {
        if (permissions.CheckGroup(caller, key.Group) is { } denied)
        {
            return AdminErrors.Of(denied);
        }

        return key.Validate() is { } problem ? AdminErrors.Create(KafkaError.InvalidRequest, problem) : AdminError.None;
    }

    /// <summary>Lists a partition in the response.</summary>
    public SharePartitionResult Include(PartitionId id)
    {
        if (!_results.TryGetValue(id, out SharePartitionResult? result))
        {
            AdminError error = Resolve(id, out TopicPartition name);
            _results[id] = result = new SharePartitionResult(id, name) { Error = error };
        }

        return result;
    }

    /// <summary>Adds an acknowledgement batch. If one batch of a partition is invalid, none of them is applied.</summary>
    public void Acknowledge(PartitionId id, long first, long last, sbyte[] types)
    {
        SharePartitionResult result = Include(id);
        if (!result.AcknowledgeError.IsError)
        {
            result.AcknowledgeError = result.Error.IsError ? result.Error
                : new Acknowledgements(isRenewAck, Config.AllowsRenewal).Append(result.Settlements, first, last, types);
        }
    }

    /// <summary>Returns the session's partitions that the caller can fetch. The others are listed with their errors.</summary>
    public List<TopicPartition> ResolvePartitions()
    {
        var names = new List<TopicPartition>(session.Partitions.Count);
        foreach (PartitionId id in session.Partitions)
        {
            if (Resolve(id, out TopicPartition name).IsError)
            {
                Include(id);
            }
            else
            {
                names.Add(name);
            }
        }

        return names;
    }

    /// <summary>Applies the acknowledgements, and then fetches. The batches stay in the log until the response is sent.</summary>
    public async Task RunAsync(QueueFetch? fetch)
    {
        SharePartitionResult[] settling = [.. _results.Values.Where(static r => r.Settlements.Count > 0 && !r.AcknowledgeError.IsError)];
        PartitionSettlements[] settlements = Array.ConvertAll(settling, result => new PartitionSettlements(
            result.Name, session.Generations.TryGetValue(result.Id, out long generation) ? generation : null, result.Settlements));
        using CancellationTokenSource? stop =
            fetch is { WaitMsMax: > 0 } ? CancellationTokenSource.CreateLinkedTokenSource(call.Aborted, call.Stopping) : null;
        WorkerResponse response = session.Worker.Send(settlements, fetch, stop?.Token ?? call.Aborted);
        foreach (QueueDelivery delivery in await response.Fetched)
        {
            call.DisposeAtEnd(delivery);
            Add(delivery);
        }

        Result<SettleOutcome[]>[] settled = await response.Settled;
        for (int i = 0; i < settling.Length; i++)
        {
            settling[i].AcknowledgeError = ShareErrors.OfAcknowledgements(settled[i], settling[i].Settlements);
        }
    }

    private void Add(QueueDelivery delivery)
    {
        var id = new PartitionId(_topics.Find(delivery.Partition.Topic)!.Id, delivery.Partition.Partition);
        SharePartitionResult result = Include(id);

        // Checked again after the wait, because the permission may have been revoked meanwhile.
        result.Error = Resolve(id, out _) is { IsError: true } denied ? denied : ShareErrors.OfFetch(delivery.Error);
        if (!result.Error.IsError && delivery.Ranges.Length > 0)
        {
            result.Delivery = delivery;
            session.Generations[id] = delivery.Generation;
            FetchedBytes += delivery.Batches.Length;
            call.Traffic.OnDelivered(delivery);
        }
    }

    /// <summary>The request has only the topic's id, so a denial must not reveal its name.</summary>
    private AdminError Resolve(PartitionId id, out TopicPartition name)
    {
        TopicInfo? topic = _topics.Find(id.Topic);
        name = new TopicPartition(topic?.Name ?? "", id.Index);
        if (topic is null)
        {
            return AdminErrors.Create(KafkaError.UnknownTopicId, "no topic has this id");
        }

        if (_permissions.CheckTopic(call.Caller, topic.Name) is not null)
        {
            return AdminErrors.Create(KafkaError.TopicAuthorizationFailed, "no permission to Read this topic");
        }

        if ((uint)id.Index >= (uint)topic.PartitionCount)
        {
            return AdminErrors.Create(KafkaError.UnknownTopicOrPartition, $"topic {topic.Name} has no partition {id.Index}");
        }

        return AdminError.None;
    }
}

/// <summary>One partition of a <see cref="ShareRequest"/>.</summary>
internal sealed class SharePartitionResult(PartitionId id, TopicPartition name)
{
    public PartitionId Id => id;

    public TopicPartition Name => name;

    /// <summary>The acknowledgements in the request.</summary>
    public List<Settlement> Settlements { get; } = [];

    /// <summary>Why the partition cannot be fetched.</summary>
    public AdminError Error { get; set; }

    /// <summary>Why the acknowledgements failed.</summary>
    public AdminError AcknowledgeError { get; set; }

    /// <summary>The acquired records, or null.</summary>
    public QueueDelivery? Delivery { get; set; }

    /// <summary>The leader if the client must use another node; else -1 for both.</summary>
    public (int Leader, int Epoch) LeaderHint(LeaderHints leaders) =>
        IsRedirect(Error) || IsRedirect(AcknowledgeError) ? leaders.Of(name) : (-1, -1);

    private static bool IsRedirect(AdminError error) => error.Code == (short)KafkaError.NotLeaderOrFollower;
}
