using LogBroker.Storage;
using QueueCounts = LogBroker.Protocol.Peer.V1.QueuePeerResponse.Types.Counts;

namespace LogBroker.Cluster;

/// <summary>The counters of a topic's replicas on this node.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Records">The records that the replicas have appended as leaders since they were opened.</param>
/// <param name="Bytes">The size of those records.</param>
/// <param name="LogBytes">The size of the replicas.</param>
public readonly record struct TopicCounts(TopicInfo Topic, long Records, long Bytes, long LogBytes);

/// <summary>The counters of a queue in those partitions of one topic that this node leads.</summary>
/// <param name="Queue">The queue.</param>
/// <param name="Topic">The topic.</param>
/// <param name="Partitions">A hash of the partitions' numbers. The totals of two readings are comparable only if it is the same.</param>
/// <param name="Counts">The sums, and the largest age.</param>
public readonly record struct QueueTopicCounts(string Queue, string Topic, int Partitions, QueueCounts Counts);

/// <summary>Reads the counters of this node's topics, groups and queues, without waiting for a partition. Not thread-safe.</summary>
public sealed class NodeCounts
{
    private readonly LogEnvironment _logs;
    private readonly ClusterView _cluster;
    private readonly SampledLags _lags;

    internal NodeCounts(LogEnvironment logs, ClusterView cluster, SampledLags lags)
    {
        _logs = logs;
        _cluster = cluster;
        _lags = lags;
    }

    /// <summary>All topics, as of the last <see cref="Read"/>.</summary>
    public List<TopicCounts> Topics { get; } = [];

    /// <summary>The groups that this node coordinates, as of the last <see cref="Read"/>.</summary>
    public List<GroupTopicLag> Groups { get; } = [];

    /// <summary>The queues of the partitions that this node leads, as of the last <see cref="Read"/>.</summary>
    public List<QueueTopicCounts> Queues { get; } = [];

    /// <summary>The free space of the data disk.</summary>
    public long DiskFreeBytes => _logs.Space.Space.FreeBytes;

    /// <summary>Requests current offsets from coordinators and other nodes. Call it shortly before <see cref="Read"/>.</summary>
    public void Prepare() => _lags.Prepare();

    /// <summary>Replaces the contents of the lists.</summary>
    public void Read()
    {
        Topics.Clear();
        Groups.Clear();
        Queues.Clear();
        bool hasQueues = _cluster.Queues.All.Any();
        foreach (HostedTopic topic in _cluster.Hosted.Topics)
        {
            long records = 0;
            long bytes = 0;
            long logBytes = 0;
            foreach (HostedPartition partition in topic.Partitions)
            {
                if (partition.Replica is { } replica)
                {
                    records += replica.Context.AppendedRecords;
                    bytes += replica.Context.AppendedBytes;
                    logBytes += replica.Log.SizeBytes;
                }
            }

            Topics.Add(new TopicCounts(topic.Info, records, bytes, logBytes));
            if (hasQueues)
            {
                ReadQueues(topic);
            }
        }

        _lags.Read(Groups);
    }

    private static QueueCounts Sum(QueueCounts a, QueueCounts b) => new()
    {
        Ready = a.Ready + b.Ready,
        Held = a.Held + b.Held,
        Waiting = a.Waiting + b.Waiting,
        BlockedByKey = a.BlockedByKey + b.BlockedByKey,
        DeadLettering = a.DeadLettering + b.DeadLettering,
        Accepted = a.Accepted + b.Accepted,
        Dead = a.Dead + b.Dead,
        OldestReadyAgeMs = Math.Max(a.OldestReadyAgeMs, b.OldestReadyAgeMs),
    };

    private void ReadQueues(HostedTopic topic)
    {
        Dictionary<string, QueueTopicCounts>? queues = null;
        foreach (HostedPartition hosted in topic.Partitions)
        {
            foreach (QueuePartition partition in hosted.Replica is { } replica ? ReplicaQueues.Of(replica)?.Partitions ?? [] : [])
            {
                if (partition.Monitor.Published?.Counts is { } counts)
                {
                    QueueTopicCounts sum = (queues ??= []).GetValueOrDefault(partition.Key.Queue);
                    queues[partition.Key.Queue] = new QueueTopicCounts(
                        partition.Key.Queue, topic.Info.Name, HashCode.Combine(sum.Partitions, hosted.Index),
                        sum.Counts is null ? counts : Sum(sum.Counts, counts));
                }
            }
        }

        if (queues is not null)
        {
            Queues.AddRange(queues.Values);
        }
    }
}
