using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Holds the transactional ids of one coordinator, writes their records and sends their markers. Markers are sent once the record of the
/// commit or abort is committed, and resent until each partition has committed its marker (T2, T3). T-numbers are rules in
/// docs/internals/transactions.md. Used only from the partition's loop.
/// </summary>
internal sealed class TransactionStore(
    LocalNode self, CoordinatorRuntime runtime, ClusterView cluster, ITransactionRouter router, TransactionMetrics metrics)
{
    private const int CommitMsMax = 5_000;
    private const int ResendMs = 200;
    private const int StoreAfterMs = 1_000;

    /// <summary>After a failover, an open transaction gets at least this long, so that its producer can find the new coordinator.</summary>
    private const int TakeoverMsMin = 1_000;

    private readonly Dictionary<string, TransactionalId> _byId = new(StringComparer.Ordinal);
    private readonly Dictionary<ProducerId, TransactionalId> _byProducer = [];
    private readonly HashSet<TransactionalId> _active = [];

    public IReadOnlyCollection<TransactionalId> All => _byId.Values;

    /// <summary>The ids that may have a timer.</summary>
    public IReadOnlyCollection<TransactionalId> Active => _active;

    public TransactionalId? Find(string id) => _byId.GetValueOrDefault(id);

    public TransactionalId? Find(ProducerId producer) => _byProducer.GetValueOrDefault(producer);

    public ProducerId NewProducerId()
    {
        ProducerId producer;
        do
        {
            producer = TransactionsTopic.ProducerIdOf(runtime.Replica.Index, self.Settings.NewRandomNumber());
        }
        while (_byProducer.ContainsKey(producer));
        return producer;
    }

    /// <summary>Adds an id from a committed record. Requests on connections from before the load count as late (T8).</summary>
    public void Load(string id, TransactionState state, long connection)
    {
        var entity = new TransactionalId(id, state) { Connection = connection };
        Index(entity);
        if (!state.OpenPartitions.IsEmpty && !state.IsAborting)
        {
            long leftMs = state.StartMs + state.TimeoutMs - self.EarliestClockMs;
            entity.TimeoutAtMs = self.MonotonicMs + Math.Min(state.TimeoutMs, Math.Max(leftMs, TakeoverMsMin));
        }

        if (!state.AreMarkersDone)
        {
            entity.AwaitingMarkerAppend = [.. state.Last!.AwaitingMarker];
            entity.ResendAtMs = 0;
        }

        UpdateTimers(entity);
    }

    /// <summary>Queues an id's next record, or returns an error if it is too large.</summary>
    public Result<TransactionalId> Write(string id, TransactionState next)
    {
        next = next with { UpdatedMs = self.WallClockMs };
        TransactionalId? known = Find(id);
        TransactionalId entity = known ?? new TransactionalId(id, next);
        TransactionState before = entity.State;
        bool endsTransaction = next.Last is { } last && (last.Producer, last.Name) != (before.Last?.Producer, before.Last?.Name);
        var record = new RecordToWrite(TransactionRecord.Key(id), TransactionRecord.Value(next, cluster.Hosted.Catalog));
        var change = new CoordinatorWrite(entity, [record])
        {
            DeadlineMs = self.MonotonicMs + CommitMsMax,
            Apply = endsTransaction ? () => OnDecided(entity, next.Last!) : null,
        };
        if (runtime.Writer.Write(change) is { } error)
        {
            return error;
        }

        Unindex(entity);
        entity.State = next;
        entity.Written = next;
        entity.StoreAtMs = long.MaxValue;
        Index(entity);
        if (next.OpenPartitions.IsEmpty || next.IsAborting)
        {
            entity.TimeoutAtMs = long.MaxValue;
        }
        else if (before.OpenPartitions.IsEmpty)
        {
            entity.TimeoutAtMs = self.MonotonicMs + next.TimeoutMs;
        }

        UpdateTimers(entity);
        return entity;
    }

    /// <summary>Deletes an idle id.</summary>
    public void Remove(TransactionalId entity)
    {
        Invariant.Require(
            runtime.Writer.Write(new CoordinatorWrite(entity, [new RecordToWrite(TransactionRecord.Key(entity.Id), null)])) is null);
        Unindex(entity);
        _byId.Remove(entity.Id);
        _active.Remove(entity);
    }

    public void OnMarkerResponse(MarkerResponse response)
    {
        if (Find(response.Producer) is { State.Last: { } last, ResendAtMs: < long.MaxValue } entity
            && (last.Producer, last.Name) == (response.Producer, response.Name))
        {
            OnMarked(entity, response.Partition, response.IsCommitted);
        }
    }

    /// <summary>Resends markers, records that all markers are committed, and times out waiting requests.</summary>
    public void CheckTimers(TransactionalId entity, long nowMs)
    {
        if (nowMs >= entity.ResendAtMs)
        {
            entity.AreMarkersResent = true;
            SendMarkers(entity);
        }

        if (nowMs >= entity.StoreAtMs)
        {
            entity.StoreAtMs = long.MaxValue;
            Write(entity.Id, entity.State);
        }

        if (entity.MarkerAppendWaiters is [var end, ..] && nowMs >= end.DeadlineMs)
        {
            ResumeEndRequests(entity);
        }

        while (entity.MarkerCommitWaiters is [var waiter, ..] && nowMs >= waiter.DeadlineMs)
        {
            entity.MarkerCommitWaiters.RemoveAt(0);
            waiter.Resume(TransactionCoordinatorErrors.MarkersPending(entity.Id, entity.State.Last!.AwaitingMarker.Count));
        }
    }

    /// <summary>Call after a timer of the id has changed.</summary>
    public void UpdateTimers(TransactionalId entity)
    {
        if (entity.WakeAtMs == long.MaxValue)
        {
            _active.Remove(entity);
        }
        else
        {
            _active.Add(entity);
        }

        runtime.WakeAt(entity.WakeAtMs);
    }

    /// <summary>Drops all ids. A waiting commit or abort is already durable, so it succeeds; other requests are redirected.</summary>
    public void Clear()
    {
        foreach (TransactionalId entity in _active)
        {
            ResumeEndRequests(entity);
            foreach (var waiter in entity.MarkerCommitWaiters)
            {
                waiter.Resume(runtime.WhyNotServed(entity.Id));
            }
        }

        _active.Clear();
        _byId.Clear();
        _byProducer.Clear();
    }

    private static void ResumeEndRequests(TransactionalId entity)
    {
        List<MarkerWaiter> ends = entity.MarkerAppendWaiters;
        entity.MarkerAppendWaiters = [];
        foreach (var end in ends)
        {
            end.Resume(null);
        }
    }

    private void Index(TransactionalId entity)
    {
        _byId[entity.Id] = _byProducer[entity.State.Producer] = entity;
        _byProducer[entity.State.Last?.Producer ?? entity.State.Producer] = entity;
    }

    private void Unindex(TransactionalId entity)
    {
        _byProducer.Remove(entity.State.Producer);
        _byProducer.Remove(entity.State.Last?.Producer ?? entity.State.Producer);
    }

    private void OnDecided(TransactionalId entity, EndedTransaction decided)
    {
        metrics.OnEnded(decided);
        entity.AreMarkersResent = false;
        if (!decided.AwaitingMarker.IsEmpty)
        {
            entity.AwaitingMarkerAppend = [.. decided.AwaitingMarker];
            SendMarkers(entity);
            UpdateTimers(entity);
        }
    }

    private void SendMarkers(TransactionalId entity)
    {
        entity.ResendAtMs = self.MonotonicMs + ResendMs;
        EndedTransaction last = entity.State.Last!;
        foreach (PartitionId partition in last.AwaitingMarker)
        {
            if (cluster.IsDeleted(partition.Topic))
            {
                OnMarked(entity, partition, isCommitted: true);
            }
            else
            {
                router.Send(new MarkerRequest(last.Producer, partition, last.Name, last.Marker));
            }
        }
    }

    private void OnMarked(TransactionalId entity, PartitionId partition, bool isCommitted)
    {
        bool isAborting = entity.State.IsAborting;
        if (entity.AwaitingMarkerAppend.Remove(partition) && entity.AwaitingMarkerAppend.Count == 0)
        {
            ResumeEndRequests(entity);
        }

        if (isCommitted)
        {
            entity.State = entity.State.WithMarkerDone(partition);
        }

        if (entity.State.AreMarkersDone)
        {
            entity.ResendAtMs = long.MaxValue;
            entity.StoreAtMs = self.MonotonicMs + StoreAfterMs;
            if (isAborting)
            {
                Write(entity.Id, entity.State.WithAbortDecided());
            }

            List<MarkerWaiter> waiters = entity.MarkerCommitWaiters;
            entity.MarkerCommitWaiters = [];
            foreach (var waiter in waiters)
            {
                waiter.Resume(null);
            }
        }

        UpdateTimers(entity);
    }
}
