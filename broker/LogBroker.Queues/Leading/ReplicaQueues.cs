using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Queues;

/// <summary>
/// Keeps a <see cref="QueuePartition"/> for each queue that reads a replica's topic, while the replica leads. Without queues it does
/// almost nothing. Ownership: the partition's loop, except where a member says otherwise.
/// </summary>
public sealed class ReplicaQueues(QueueNode node, PartitionReplica replica) : IReplicaHook
{
    private readonly Dictionary<string, QueuePartition> _byName = [];
    private volatile QueuePartition[] _partitions = [];
    private QueueCatalog _catalog = QueueCatalog.Empty;
    private Epoch _servesSince;
    private ITimer? _timer;
    private long _timerAtMs = long.MaxValue;

    /// <summary>Any thread may read the array.</summary>
    public QueuePartition[] Partitions => _partitions;

    /// <summary>Null for a replica of an internal topic. Any thread.</summary>
    public static ReplicaQueues? Of(PartitionReplica replica) => replica.Hooks.Find<ReplicaQueues>();

    /// <summary>Runs an action on the replica's loop, with a queue's partition or the reason why it is not here. Any thread.</summary>
    internal static void Post(PartitionReplica replica, string queue, Action<Result<QueuePartition>> action) =>
        replica.Post(() => action(Of(replica)?.Wake(queue) ?? QueueErrors.DoesNotRead(queue, replica.Topic.Name)));

    /// <summary>Like <see cref="Post"/>, for a request: if the queue's partition is not found, it responds with the error.</summary>
    internal static void PostRequest(
        PartitionReplica replica, string queue, Action<QueuePeerResponse> respond, Action<QueuePartition> action) =>
        Post(replica, queue, found =>
        {
            if (found.IsOk)
            {
                action(found.Value);
            }
            else
            {
                respond(QueueCalls.ResponseOf(found.Error));
            }
        });

    /// <summary>Like <see cref="Post"/>, for an action that only reads. It runs once the state is loaded, or known to be stuck.</summary>
    internal static void Inspect(
        PartitionReplica replica, string queue, Action<Result<QueuePartition>> read) => Post(replica, queue, found =>
    {
        if (found.IsOk)
        {
            found.Value.Inspections.Add(read);
        }
        else
        {
            read(found);
        }
    });

    public void OnPoll()
    {
        Reconcile();
        if (_partitions.Length == 0)
        {
            return;
        }

        long nowMs = node.Self.MonotonicMs;
        long wakeAtMs = long.MaxValue;
        foreach (QueuePartition partition in _partitions)
        {
            partition.Poll(nowMs);
            wakeAtMs = Math.Min(wakeAtMs, partition.WakeAtMs);
        }

        // A timer instead of the node's ticks, which would make a scheduled record up to 100 ms late.
        if (wakeAtMs <= nowMs)
        {
            replica.Schedule();
        }
        else if (wakeAtMs < _timerAtMs)
        {
            _timerAtMs = wakeAtMs;
            _timer ??= node.Self.Time.CreateTimer(_ => OnTimer(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            _timer.Change(TimeSpan.FromMilliseconds(wakeAtMs - nowMs), Timeout.InfiniteTimeSpan);
        }
    }

    public void OnCommitted()
    {
        if (Array.Exists(_partitions, static partition => partition.WaitsForRecords))
        {
            replica.Schedule();
        }
    }

    public void OnStable() => OnCommitted();

    public void OnLeaderChanged()
    {
        if (_partitions.Length > 0 || node.Cluster.Queues.Count > 0)
        {
            replica.Schedule();
        }
    }

    /// <summary>Q20 in docs/internals/queues.md.</summary>
    public Offset LimitRetention(Offset wanted, Offset bySize)
    {
        TopicInfo topic = replica.Topic;
        if (!QueueRetention.MayWait(topic))
        {
            return wanted;
        }

        long limit = node.Cluster.MayMissTopics is null && IsRestored() ? wanted.Value : 0; // first: the metadata may catch up meanwhile
        Reconcile();
        QueuePartition[] awaited =
            Array.FindAll(_partitions, partition => QueueRetention.WaitsFor(topic, QueueConfig.Of(_catalog.Find(partition.Key.Queue))));
        limit = awaited.Select(partition => partition.Machine?.State.Start ?? 0).Append(limit).Min();
        if (limit > replica.Context.Start.Value)
        {
            limit = awaited.Select(partition => partition.AllowDeletion(limit)).Append(limit).Min();
        }

        return topic.Config.RetentionForQueues == RetentionForQueues.Wait ? new Offset(limit) : Offset.Max(new Offset(limit), bySize);
    }

    public void OnClosed() => Reconcile();

    private void OnTimer() => replica.Post(() => _timerAtMs = long.MaxValue);

    /// <summary>Returns a queue's partition, which this poll will then run.</summary>
    private Result<QueuePartition> Wake(string queue)
    {
        Reconcile();
        if (!_byName.TryGetValue(queue, out QueuePartition? partition))
        {
            return WhyNotHere(queue);
        }

        partition.Wake();
        return partition;
    }

    private BrokerError WhyNotHere(string queue) => replica.Context.CheckServesAsLeader(replica.View, Epoch.None)
        ?? node.Cluster.MayMissTopics
        ?? (IsRestored() ? null : PartitionErrors.NotYetServing(replica.Name))
        ?? (_catalog.Find(queue)?.Exists == true ? QueueErrors.DoesNotRead(queue, replica.Topic.Name) : QueueErrors.Unknown(queue));

    /// <summary>False while a restore still loads the log. A queue would take its short end for lost records (Q7), and go back.</summary>
    private bool IsRestored() => replica.Topic.Archive.Restored is null
        || replica.Log.Bounds.End.Value >= (replica.Topic.Archive.RestoredPartition(replica.Index)?.Next ?? 0);

    /// <summary>Opens and closes partitions to match the leadership and the metadata.</summary>
    private void Reconcile()
    {
        ReplicaView view = replica.View;
        QueueCatalog catalog = view.Serves && IsRestored() ? node.Cluster.Queues : QueueCatalog.Empty;
        if (catalog != _catalog || view.ServesSince != _servesSince || Array.Exists(_partitions, static p => p.Coordinator.IsFenced))
        {
            bool isSameLeadership = view.ServesSince == _servesSince;
            _catalog = catalog;
            _servesSince = view.ServesSince;
            Replace([.. catalog.Reading(replica.Topic.Id)], isSameLeadership);
        }
    }

    private void Replace(QueueInfo[] queues, bool isSameLeadership)
    {
        QueuePartition[] partitions = [.. queues.Select(queue => KeepOrOpen(queue, isSameLeadership))];
        foreach ((string name, QueuePartition gone) in _byName)
        {
            gone.Close(WhyNotHere(name));
        }

        _byName.Clear();
        foreach (var partition in partitions)
        {
            _byName.Add(partition.Key.Queue, partition);
        }

        _partitions = partitions;
        if (partitions.Length == 0)
        {
            _timer?.Dispose();
            _timer = null;
            _timerAtMs = long.MaxValue;
        }
    }

    private QueuePartition KeepOrOpen(QueueInfo queue, bool isSameLeadership)
    {
        if (_byName.Remove(queue.Name, out QueuePartition? earlier)
            && isSameLeadership && !earlier.Coordinator.IsFenced && earlier.Key.Generation == queue.StartOf(replica.Id)?.Generation)
        {
            earlier.Configure(queue);
            return earlier;
        }

        var opened = new QueuePartition(node, replica, queue);
        if (earlier is not null)
        {
            opened.Fetches.TakeOver(earlier.Fetches);
            earlier.Close(QueueErrors.NotCommitted(queue.Name, replica.Name));
        }

        return opened;
    }
}
