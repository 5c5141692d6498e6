using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Cluster;

/// <summary>What a restore needs of this cluster's queues.</summary>
/// <param name="Settings">Their limits, which define the pages of a stored state.</param>
/// <param name="StateTopic">Creates the topic of their state.</param>
internal sealed record QueueSupport(QueueSettings Settings, CoordinatorTopic StateTopic);

/// <summary>
/// Restores the source's queues with their settings, on the controller. Each partition starts again at its oldest unfinished record, as
/// after a reset; without a backup of its state, where the queue first started. Both steps can be repeated. Throws the store's failures.
/// </summary>
internal sealed class QueueRestore(
    ArchiveNode node, Controller controller, QueueSupport support, SourceCluster source, CancellationToken cancellation)
{
    private readonly Dictionary<QueueStateKey, (long Start, long WrittenMs)> _stored = [];
    private readonly Dictionary<TopicId, MetadataRecord.ConfigChanged> _deadLetterTopics = source.State.Queues.All
        .SelectMany(queue => DeadLetterTopics.ChangesFor(queue, source.State.Catalog))
        .DistinctBy(change => change.Id).ToDictionary(change => change.Id);

    /// <summary>A topic's own settings. A dead-letter topic of 0.6.0 loses its default time limit before retention can apply it.</summary>
    public IReadOnlyDictionary<string, string> OverridesOf(TopicInfo topic) =>
        _deadLetterTopics.GetValueOrDefault(topic.Id)?.Overrides ?? topic.Overrides;

    /// <summary>Stores the definitions. Call it before creating the topics, so that no retention runs without the queues.</summary>
    public async Task<BrokerError?> Add(IEnumerable<(TopicInfo Topic, TopicRestored Restored)> topics)
    {
        if (source.State.Queues.Count == 0)
        {
            return null;
        }

        await ReadStarts();
        var restored = topics.ToDictionary(entry => entry.Topic.Id);
        BrokerError? error = await support.StateTopic.Create(cancellation);
        foreach (QueueInfo queue in source.State.Queues.All)
        {
            IEnumerable<QueueTopic> read = queue.Topics.Where(topic => restored.ContainsKey(topic.Id))
                .Select(topic => Restart(queue.Name, topic, restored[topic.Id].Topic, restored[topic.Id].Restored));
            error ??= await Commit(queue with { Topics = [.. read] });
        }

        return error;
    }

    /// <summary>Removes from the queues the topics that could not be created after all.</summary>
    public async Task<BrokerError?> RemoveMissingTopics()
    {
        BrokerError? error = null;
        foreach (QueueInfo queue in node.Cluster.Queues.All)
        {
            QueueTopic[] existing = [.. queue.Topics.Where(topic => node.Cluster.Hosted.Catalog.Find(topic.Id) is not null)];
            if (existing.Length < queue.Topics.Count)
            {
                error ??= await Commit(queue with { Topics = existing });
            }
        }

        return error;
    }

    /// <summary>Describes what the queues have lost, one sentence each.</summary>
    public static IEnumerable<string> Losses(SourceCluster source)
    {
        QueueInfo[] queues = [.. source.State.Queues.All.Where(queue => queue.Exists)];
        if (queues.Length > 0)
        {
            yield return "Queues continue at their oldest unfinished records, so later jobs may run again. Dead letters and redrives from "
                + "the time of the source's last uploads may be lost.";
        }

        foreach (QueueInfo queue in queues)
        {
            TopicInfo? topic = source.State.Catalog.Find(QueueConfig.Of(queue).DeadLetterTopic);
            if (topic is { Config: { IsArchived: false, IsCompacted: false } })
            {
                yield return $"The dead letters of queue {ShownValue.Of(queue.Name)} are lost, because {topic.Name} was not archived.";
            }
        }
    }

    private async Task ReadStarts()
    {
        TopicInfo? topic = source.State.Catalog.Find(QueueCoordinator.Kind.Topic);
        for (int index = 0; index < topic?.PartitionCount; index++)
        {
            var starts = new StoredStarts(support.Settings);
            await source.EachRecord(new PartitionId(topic.Id, index), $"{topic.Name}/{index}", starts.Apply);
            foreach ((QueueStateKey key, long start, long writtenMs) in starts.All())
            {
                _stored[key] = (start, writtenMs);
            }
        }
    }

    private QueueTopic Restart(string queue, QueueTopic read, TopicInfo topic, TopicRestored restored)
    {
        List<QueueStart> starts = [];
        foreach ((int index, TopicRestored.Types.Partition partition) in restored.Partitions.Index())
        {
            QueueStart first = read.StartOf(index);
            var key = new QueueStateKey(queue, new PartitionId(topic.Id, index), first.Generation);
            (long start, long writtenMs) = _stored.GetValueOrDefault(key, (first.Offset, 0));

            // Like a group, it goes back to where a recovery has cut the log, and passes the gap if it had finished everything (A20).
            start = new CommittedEntry(start, -1, "", writtenMs, topic.Id).AfterRecoveries(topic, index).Offset;
            starts.Add(new QueueStart(QueueStart.NewGeneration, start < partition.End ? Math.Max(start, partition.Start) : partition.Next));
        }

        return new QueueTopic(topic.Id, QueueStart.NewGeneration, starts);
    }

    private async Task<BrokerError?> Commit(QueueInfo queue)
    {
        Result<bool> committed = await controller.RunReconciled<bool>(cancellation, async () =>
        {
            var record = new MetadataRecord.QueueChanged(queue);
            return (node.Cluster.Metadata.CheckSize(record) ?? await controller.CommitAndHost(record)) is { } error ? error : true;
        });
        return committed.Error;
    }
}
