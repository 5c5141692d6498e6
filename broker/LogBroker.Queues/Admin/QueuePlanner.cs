using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// Validates a change, and works out the new definition with its start offsets (Q21, Q22). It stores nothing. Thread-safe.
/// </summary>
internal sealed class QueuePlanner(QueueNode node, AdminCalls calls)
{
    private TopicCatalog Topics => node.Cluster.Hosted.Catalog;

    /// <summary>Returns the current definition itself if the change has no effect.</summary>
    public async Task<Result<QueueInfo>> Plan(QueueInfo current, QueueChange change)
    {
        if (change.Authorize?.Invoke(current) is { } denied)
        {
            return denied;
        }

        Dictionary<string, string> overrides = OverridesAfter(current, change);
        Dictionary<string, string> ofQueue = overrides.Where(o => !ConsumerGroupConfig.HasKey(o.Key)).ToDictionary();
        Result<QueueConfig> config = CheckRequest(current, change) ?? QueueConfigKeys.Resolve(ofQueue);
        if (!config.IsOk)
        {
            return config.Error;
        }

        List<QueueTopic> topics = [.. current.Topics.Where(topic => !change.RemoveTopics.Contains(Topics.Find(topic.Id)?.Name))];
        if (CheckConfig(current, config.Value, topics, change.AddTopics) is { } conflict)
        {
            return conflict;
        }

        foreach (string name in change.AddTopics)
        {
            if (await Add(topics, current.Name, name, config.Value) is { } error)
            {
                return error;
            }
        }

        foreach (IGrouping<string, QueueReset> resets in change.Resets.GroupBy(reset => reset.Partition.Topic))
        {
            if (await Reset(topics, current.Name, [.. resets], config.Value) is { } error)
            {
                return error;
            }
        }

        if (await RequireExpiry(change, config.Value) is { } unsupported)
        {
            return unsupported;
        }

        bool exists = current.Exists || change.Mode != QueueChangeMode.Configure;
        if (exists && NeedsId(current, change, config.Value))
        {
            overrides.TryAdd(NewQueueSettings.IdKey, node.Calls.RandomId().ToString("x16", CultureInfo.InvariantCulture));
        }

        bool isSame = exists == current.Exists && topics.SequenceEqual(current.Topics)
            && overrides.Count == current.Overrides.Count && !overrides.Except(current.Overrides).Any();
        return isSame ? current : new QueueInfo(current.Name, exists, overrides, topics);
    }

    private static Dictionary<string, string> OverridesAfter(QueueInfo current, QueueChange change)
    {
        Dictionary<string, string> overrides = current.Overrides.Where(kept => !change.Settings.ContainsKey(kept.Key)).ToDictionary();
        foreach ((string key, string? value) in change.Settings.Where(set => set.Value is not null))
        {
            overrides[key] = value!;
        }

        if (change is { Mode: QueueChangeMode.Create, AddTopics: [var first, ..] })
        {
            foreach ((string key, string value) in NewQueueSettings.For(first))
            {
                overrides.TryAdd(key, value);
            }
        }

        return overrides;
    }

    /// <summary>A share group gets its id only with a dead-letter topic, so that until then it has no setting, as in Kafka (Q30).</summary>
    private static bool NeedsId(QueueInfo current, QueueChange change, QueueConfig config)
    {
        bool hadDeadLetters = current.Exists && current.Overrides.ContainsKey(QueueConfigKeys.DeadLetterTopic);
        return !change.Settings.ContainsKey(NewQueueSettings.IdKey)
            && (change.Mode == QueueChangeMode.Create || (config.DeadLetterTopic.Length > 0 && !hadDeadLetters));
    }

    /// <summary>The settings of a consumer group come only from Kafka's listener, which has validated them.</summary>
    private static bool IsKnown(string key, QueueChangeMode mode) =>
        QueueConfigKeys.Find(key) is not null || (mode == QueueChangeMode.Configure && ConsumerGroupConfig.HasKey(key));

    /// <summary>Refuses a setting that a node of 0.6.0 would ignore. A time to live is the first use of the feature (Q29).</summary>
    private async ValueTask<BrokerError?> RequireExpiry(QueueChange change, QueueConfig config)
    {
        bool setsTtl = change.Settings.ContainsKey(NewQueueSettings.TtlKey) && config.TtlMs is not null;
        bool setsExpiry = change.Settings.ContainsKey(NewQueueSettings.ExpiryKey) && config.ObeysExpiry;
        if (setsTtl && !change.ValidateOnly)
        {
            return await node.Feature.Use();
        }

        return setsTtl || setsExpiry ? node.Feature.Unsupported : null;
    }

    private BrokerError? CheckRequest(QueueInfo current, QueueChange change)
    {
        string queue = current.Name;
        return (change.Mode, current.Exists, change.AddTopics.Count) switch
        {
            (QueueChangeMode.Create, true, _) => QueueErrors.About(ErrorCode.QueueAlreadyExists, queue, "exists already"),
            (QueueChangeMode.Create, _, 0) => QueueErrors.About(ErrorCode.InvalidArgument, queue, "needs at least one topic"),
            (QueueChangeMode.Update, false, _) or (QueueChangeMode.Configure, false, > 0) => QueueErrors.Unknown(queue),
            _ => change.Settings.Keys.Where(key => !IsKnown(key, change.Mode)).Select(QueueConfigKeys.Unknown)
                .Concat(change.AddTopics.Select(n => TopicName.IsInternal(n) ? PartitionErrors.Internal(n) : TopicName.Check(n)))
                .Concat(change.RemoveTopics.Where(name => IndexOf(current.Topics, name) < 0).Select(n => QueueErrors.DoesNotRead(queue, n)))
                .FirstOrDefault(error => error is not null),
        };
    }

    private BrokerError? CheckConfig(QueueInfo current, QueueConfig config, List<QueueTopic> kept, IReadOnlyList<string> added)
    {
        QueueConfig before = QueueConfig.Of(current);
        if (kept.Count > 0 && (config.Order, config.Schedules) != (before.Order, before.Schedules))
        {
            return Invalid(
                "cannot change queue.order or queue.schedule while it reads topics; remove its topics first, or create another queue");
        }

        if (added.Contains(config.DeadLetterTopic) || IndexOf(kept, config.DeadLetterTopic) >= 0)
        {
            return Invalid($"cannot read its own dead-letter topic {ShownValue.Of(config.DeadLetterTopic)}; name another one");
        }

        return null;

        BrokerError Invalid(string problem) => QueueErrors.About(ErrorCode.InvalidConfig, current.Name, problem);
    }

    private int IndexOf(IReadOnlyList<QueueTopic> topics, string name) =>
        Topics.Find(name) is { } info ? topics.Select(topic => topic.Id).ToList().IndexOf(info.Id) : -1;

    private async Task<BrokerError?> Add(List<QueueTopic> topics, string queue, string name, QueueConfig config)
    {
        if (Topics.Find(name) is not { } topic)
        {
            return PartitionErrors.UnknownTopic(name);
        }

        if (IndexOf(topics, name) >= 0)
        {
            return null;
        }

        (LogQueryKind kind, long value) = config.StartsAgo switch
        {
            null => (LogQueryKind.BeforeEnd, 0L),
            { Ticks: long.MaxValue } => (LogQueryKind.AfterStart, 0L),
            { } ago => (LogQueryKind.Timestamp, Math.Max(0, node.Self.WallClockMs - (long)ago.TotalMilliseconds)),
        };
        topics.Add(new QueueTopic(topic.Id, QueueStart.NewGeneration, []));
        QueueReset[] starts = [.. Enumerable.Range(0, topic.PartitionCount).Select(index => new QueueReset(new(name, index), kind, value))];
        return await Reset(topics, queue, starts, config);
    }

    /// <summary>Asks the leaders for the offsets of resets in one topic, and gives those partitions a new generation.</summary>
    private async Task<BrokerError?> Reset(List<QueueTopic> topics, string queue, QueueReset[] resets, QueueConfig config)
    {
        string name = resets[0].Partition.Topic;
        int at = IndexOf(topics, name);
        if (at < 0)
        {
            return QueueErrors.DoesNotRead(queue, name);
        }

        Result<QueuePeerResponse>[] found = await Waiting.All(
        [
            .. resets.Select(reset => calls.ToLeader(queue, reset.Partition, request => request.FindOffset = new()
            {
                Kind = (int)reset.Kind,
                Value = reset.Value,
                ReadsUncommitted = !config.ReadsCommitted,
            })),
        ]);
        if (found.Select(response => response.Error).FirstOrDefault(error => error is not null) is { } failure)
        {
            return failure.Code == ErrorCode.OutcomeUnknown ? failure with { Code = ErrorCode.Busy } : failure; // nothing was changed
        }

        int partitions = Math.Max(topics[at].Starts.Count, resets.Max(reset => reset.Partition.Partition) + 1);
        QueueStart[] starts = [.. Enumerable.Range(0, partitions).Select(topics[at].StartOf)];
        foreach ((QueueReset reset, Result<QueuePeerResponse> response) in resets.Zip(found))
        {
            starts[reset.Partition.Partition] = new QueueStart(QueueStart.NewGeneration, Math.Max(0, response.Value.Offset));
        }

        topics[at] = topics[at] with { Starts = starts };
        return null;
    }
}
