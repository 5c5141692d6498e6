using LogBroker.Protocol;

namespace LogBroker.Queues;

/// <summary>
/// A worker's session: it posts settlements and fetches to the loops of their partitions. Requests are posted under a lock, so none of a
/// replaced session arrives after one of its successor. Thread-safe.
/// </summary>
internal sealed class QueueWorker(LocalNode self, ClusterView cluster, WorkerIdentity identity, Action<QueueWorker> onClosed) : IQueueWorker
{
    private static readonly Task<QueueDelivery[]> NoDeliveries = Task.FromResult<QueueDelivery[]>([]);

    private readonly Lock _sending = new();
    private readonly List<PendingFetch> _fetches = [];
    private volatile bool _isClosed;
    private uint _turn = (uint)Holder.Of(identity.Id, identity.Protocol).Hash / 2;

    public WorkerIdentity Identity => identity;

    public Holder Holder { get; } = Holder.Of(identity.Id, identity.Protocol);

    public bool IsClosed => _isClosed;

    public WorkerResponse Send(IReadOnlyList<PartitionSettlements> settlements, QueueFetch? fetch, CancellationToken stopWaiting)
    {
        var results = new SettleResults(settlements);
        lock (_sending)
        {
            var settling = new Dictionary<TopicPartition, int>(settlements.Count);
            for (int i = 0; i < settlements.Count; i++)
            {
                BrokerError? error = _isClosed ? QueueErrors.Replaced(identity) : SettleOperation.Validate(settlements[i]);
                if (error is not null || !settling.TryAdd(settlements[i].Partition, i))
                {
                    results.Set(i, error ?? new(ErrorCode.InvalidArgument, $"one request settles {settlements[i].Partition} twice"));
                }
            }

            PendingFetch? pending = fetch is null || _isClosed ? null : Start(fetch, stopWaiting);
            _turn++; // the first partition may use up the credit, so they take turns
            for (int i = 0; pending is not null && i < fetch!.Partitions.Count; i++)
            {
                TopicPartition partition = fetch.Partitions[(int)((_turn + i) % fetch.Partitions.Count)];
                Post(partition, results, settling.Remove(partition, out int index) ? index : null, pending);
            }

            foreach ((TopicPartition partition, int index) in settling)
            {
                Post(partition, results, index, null);
            }

            return new WorkerResponse(results.All, pending?.Result ?? NoDeliveries);
        }
    }

    public void Close()
    {
        End(releasesRecords: Holder.IsKafka);
        onClosed(this);
    }

    /// <summary>Ends the session's fetches, unless it has ended before.</summary>
    public void End(bool releasesRecords)
    {
        lock (_sending)
        {
            if (_isClosed)
            {
                return;
            }

            _isClosed = true;
            PendingFetch[] fetches;
            lock (_fetches)
            {
                fetches = [.. _fetches];
            }

            foreach (var fetch in fetches)
            {
                fetch.Complete();
            }

            foreach ((_, HostedPartition partition) in releasesRecords ? cluster.PartitionsOf(cluster.Queues.Find(identity.Queue)) : [])
            {
                if (partition.Replica is { View.Serves: true } replica)
                {
                    ReplicaQueues.Post(replica, identity.Queue, Release);
                }
            }
        }
    }

    private void Release(Result<QueuePartition> found)
    {
        if (found.IsOk && found.Value.Machine?.State.Locks.CountOf(Holder).Held > 0)
        {
            found.Value.Submit(machine => machine.TryEndSession(Holder), static _ => { }, timesOut: false);
        }
    }

    private PendingFetch Start(QueueFetch fetch, CancellationToken stopWaiting)
    {
        var pending = new PendingFetch(Holder, fetch, completed =>
        {
            lock (_fetches)
            {
                _fetches.Remove(completed);
            }
        });
        lock (_fetches)
        {
            _fetches.Add(pending);
        }

        pending.Start(self.Time, stopWaiting);
        return pending;
    }

    private void Post(TopicPartition partition, SettleResults results, int? settlement, PendingFetch? fetch)
    {
        if (cluster.Find(partition, out HostedPartition hosted) is { } error)
        {
            Handle(error);
        }
        else
        {
            ReplicaQueues.Post(hosted.Replica!, identity.Queue, Handle);
        }

        void Handle(Result<QueuePartition> found)
        {
            if (settlement is { } index)
            {
                Settle(found, results, index);
            }

            if (found.IsOk && fetch is not null)
            {
                found.Value.Fetches.Add(fetch);
            }
            else if (!found.IsOk)
            {
                fetch?.Fail(partition, found.Error, wasExamined: false);
            }
        }
    }

    private void Settle(Result<QueuePartition> found, SettleResults results, int index)
    {
        if (!found.IsOk)
        {
            results.Set(index, found.Error);
            return;
        }

        if (results.Requests[index].Ranges.Count == 0 && found.Value.Machine?.State.Locks.CountOf(Holder).Held == 0)
        {
            results.Set(index, Array.Empty<SettleOutcome>()); // a worker that connects to an idle queue causes no write
            return;
        }

        var operation = new SettleOperation(Holder, results.Requests[index], found.Value.Key.Generation);
        found.Value.Submit(operation.TryApply, error => results.Set(index, error is null ? operation.Outcomes : error));
    }

    /// <summary>Collects the results of one request from the loops of its partitions.</summary>
    private sealed class SettleResults(IReadOnlyList<PartitionSettlements> requests)
    {
        private readonly TaskCompletionSource<Result<SettleOutcome[]>[]> _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        private readonly Result<SettleOutcome[]>[] _results = new Result<SettleOutcome[]>[requests.Count];
        private int _received;

        public PartitionSettlements[] Requests { get; } = [.. requests];

        public Task<Result<SettleOutcome[]>[]> All => _results.Length == 0 ? Task.FromResult(_results) : _done.Task;

        public void Set(int index, Result<SettleOutcome[]> result)
        {
            _results[index] = result;
            if (Interlocked.Increment(ref _received) == _results.Length)
            {
                _done.SetResult(_results);
            }
        }
    }
}
