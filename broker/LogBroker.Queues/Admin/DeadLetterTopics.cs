using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// Lifts the default time limit of the queues' dead-letter topics, on the controller. It marks each topic in the same record, so it
/// changes none twice, and an operator's later choice stays. Thread-safe.
/// </summary>
public sealed class DeadLetterTopics(QueueNode node, IBrokerThreads threads, Controller controller)
{
    private const int CheckTicks = 20;

    private long _ticks;
    private int _isRunning;
    private QueueCatalog? _checkedQueues;
    private TopicCatalog? _checkedTopics;

    /// <summary>The settings of a new dead-letter topic. The SDK's handlers give theirs the same durability and time limit.</summary>
    internal static Dictionary<string, string> SettingsOfNew(int batchBytesMax) => new()
    {
        ["cleanup.policy"] = "delete",
        ["durability"] = "fsync",
        ["max.message.bytes"] = $"{batchBytesMax}",
        [TopicConfigKeys.RetentionMs] = "-1",
        [TopicConfigKeys.DeadLetters] = "true",
    };

    /// <summary>The change that a queue's dead-letter topic still needs, if any. A mirror topic gets it after its promotion.</summary>
    public static IEnumerable<MetadataRecord.ConfigChanged> ChangesFor(QueueInfo queue, TopicCatalog topics) =>
        queue.Exists && topics.Find(QueueConfig.Of(queue).DeadLetterTopic) is { Config: { HasDeadLetters: false, IsMirror: false } } topic
            ? [new MetadataRecord.ConfigChanged(topic.Id, QueueRetention.ForDeadLetters(topic))]
            : [];

    /// <summary>Finds the topics of earlier versions, and those promoted or created after their queue. Tick thread only.</summary>
    public void Tick()
    {
        if (++_ticks % CheckTicks != 0 || !node.Cluster.IsController)
        {
            return;
        }

        QueueCatalog queues = node.Cluster.Queues;
        TopicCatalog topics = node.Cluster.Hosted.Catalog;
        if (ReferenceEquals(queues, _checkedQueues) && ReferenceEquals(topics, _checkedTopics))
        {
            return;
        }

        if (!queues.All.Any(queue => ChangesFor(queue, topics).Any()))
        {
            _checkedQueues = queues;
            _checkedTopics = topics;
        }
        else if (Interlocked.Exchange(ref _isRunning, 1) == 0)
        {
            threads.Start(ChangeAll);
        }
    }

    /// <summary>Takes the controller's lock once for each topic. After a failure, the next check continues.</summary>
    private async Task ChangeAll()
    {
        try
        {
            foreach (QueueInfo queue in node.Cluster.Queues.All.Where(queue => ChangesFor(queue, node.Cluster.Hosted.Catalog).Any()))
            {
                if (!(await controller.RunReconciled(CancellationToken.None, () => Change(queue.Name))).IsOk)
                {
                    return;
                }
            }
        }
        finally
        {
            Volatile.Write(ref _isRunning, 0);
        }
    }

    private async Task<Result<bool>> Change(string name)
    {
        MetadataState state = node.Cluster.Metadata.State;
        if (state.Queues.Find(name) is not { } queue || ChangesFor(queue, state.Catalog).FirstOrDefault() is not { } change)
        {
            return false;
        }

        if (await controller.CommitAndHost(change) is { } error)
        {
            return error;
        }

        ControlLog.TopicChanged(node.Self.Log, QueueConfig.Of(queue).DeadLetterTopic, "configuration, as a queue's dead-letter topic");
        return true;
    }
}
