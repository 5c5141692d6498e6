using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>
/// Coordinates the transactional ids of one <c>__transaction_state</c> partition; <see cref="CoordinatorRuntime"/> loads it and writes its
/// records. T-numbers are rules in docs/internals/transactions.md. Used only from the partition's loop, except for
/// <see cref="OpenStartTimesMs"/>.
/// </summary>
public sealed class TransactionCoordinator : ICoordinator, ITransactionParticipant
{
    /// <summary>How long the response to a commit or abort waits for the partitions to append their markers (T4).</summary>
    private const int MarkerAppendWaitMsMax = 20;
    private const int ExpiryCheckMsMin = 1_000;
    private const int ExpiryCheckMsMax = 10 * 60 * 1000;

    private readonly LocalNode _self;
    private readonly TransactionSettings _settings;
    private readonly ClusterView _cluster;
    private readonly ITransactionRouter _router;
    private readonly TransactionStore _store;
    private readonly TransactionRequests _requests;
    private long _expireAtMs;

    internal TransactionCoordinator(
        LocalNode self, TransactionSettings settings, CoordinatorRuntime runtime, ClusterView cluster, ITransactionRouter router,
        TransactionMetrics metrics)
    {
        _self = self;
        _settings = settings;
        Runtime = runtime;
        _cluster = cluster;
        _router = router;
        _store = new TransactionStore(self, runtime, cluster, router, metrics);
        _requests = new TransactionRequests(self, settings, runtime, _store, metrics);
    }

    internal CoordinatorRuntime Runtime { get; }

    /// <summary>When each open transaction began, as of about a second ago. Thread-safe.</summary>
    internal long[] OpenStartTimesMs { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); } = [];

    internal void Init(TransactionInit init, Action<Result<ProducerIdentity>> response) => _requests.Run(new TransactionRequest(
        init.Id,
        machine => machine.Init(init),
        (entity, state) =>
        {
            // The new epoch fences every late request, so any connection may be used again.
            if (entity.State is { OpenPartitions.IsEmpty: true, Name.Number: 0 })
            {
                entity.Connection = 0;
            }

            _requests.AfterMarkers(entity, error => response(error is null ? state.Identity : error));
        },
        error => response(error)));

    internal void Add(TransactionCaller caller, IReadOnlyList<PartitionId> partitions, Action<BrokerError?> response) => _requests.Run(
        new TransactionRequest(caller.Id, machine => machine.Add(caller.Producer, partitions), (_, _) => response(null), response)
        {
            Connection = caller.Connection,
        });

    internal void End(TransactionCaller caller, TransactionEnd how, Action<Result<ProducerIdentity>> response) => _requests.Run(
        new TransactionRequest(
            caller.Id,
            machine => machine.End(caller.Producer, how),
            (entity, state) => AfterAppended(entity, () => response(state.Last!.Successor)),
            error => response(error))
        {
            Connection = caller.Connection,
        });

    internal void Abort(string id, Action<Result<TransactionDescription>> response)
    {
        TransactionDescription? before = null;
        Decision Decide(TransactionMachine machine)
        {
            before = _store.Find(id) is { } entity ? Describe(entity) : null;
            return machine.Abort(EndedBy.Operator);
        }

        _requests.Run(
            new TransactionRequest(id, Decide, (entity, _) => AfterAppended(entity, () => response(before!)), error => response(error)));
    }

    internal void Describe(string id, Action<Result<TransactionDescription>> response)
    {
        TransactionDescription? found = null;
        Decision Decide(TransactionMachine _)
        {
            TransactionalId? entity = _store.Find(id);
            found = entity is null ? null : Describe(entity);
            return entity is null ? TransactionCoordinatorErrors.Unknown(id) : entity.State;
        }

        _requests.Run(new TransactionRequest(id, Decide, (_, _) => response(found!), error => response(error)));
    }

    internal Result<TransactionDescription[]> List() => Runtime.Refusal("") is { } error ? error : _store.All.Select(Describe).ToArray();

    public void Receive(NodeId from, TransactionMessage message)
    {
        switch (Runtime.IsServing ? message : null)
        {
            case AdmissionRequest request:
                Admit(from, request);
                break;
            case MarkerResponse response:
                _store.OnMarkerResponse(response);
                break;
            case OutcomeRequest { Fences: true } request when _store.Find(request.Producer) is { } entity:
                Fence(entity, from, request);
                break;
            case OutcomeRequest request:
                _requests.Confirm("", () => ReportOutcome(from, request), Ignore);
                break;
            case AbortRequest request when _store.Find(request.Producer) is { } entity:
                AbortIf(entity, EndedBy.Operator, state => state.Identity == new ProducerIdentity(request.Producer, request.Epoch));
                break;
        }
    }

    public BrokerError? Load(IEnumerable<LiveRecord> liveRecords)
    {
        long connection = TransactionCaller.NextConnection();
        foreach (LiveRecord live in liveRecords)
        {
            string id = CoordinatorKeys.HeadOf(live.Key)!.Value.Id;
            if (TransactionRecord.Read(live.Value) is not { } state)
            {
                return new BrokerError(ErrorCode.Internal, $"the record of transactional id {ShownValue.Of(id)} cannot be read");
            }

            _store.Load(id, state, connection);
        }

        return null;
    }

    public void OnServing()
    {
        EndLoss loss = Runtime.FindEndLoss();
        if (loss != EndLoss.None)
        {
            ContinueAfter(loss);
        }

        Runtime.WakeAt(0);
    }

    public void OnLoadFailed(BrokerError error) => TransactionLog.Unreadable(_self.Log, Runtime.Replica.Name.ToString(), error.Message);

    public void Unload()
    {
        _store.Clear();
        OpenStartTimesMs = [];
    }

    public void CheckTimers(long nowMs)
    {
        foreach (TransactionalId entity in _store.Active.ToArray())
        {
            _store.CheckTimers(entity, nowMs);
            if (nowMs >= entity.TimeoutAtMs)
            {
                TransactionLog.TimedOut(_self.Log, ShownValue.Of(entity.Id), entity.State.TimeoutMs);
                AbortIf(entity, EndedBy.Timeout, static _ => true);
            }

            _store.UpdateTimers(entity);
        }

        if (nowMs >= _expireAtMs)
        {
            _expireAtMs = nowMs + Math.Clamp(_self.Defaults.TransactionalIdExpiryMs, ExpiryCheckMsMin, ExpiryCheckMsMax);
            long beforeMs = _self.DeletionClockMs - _self.Defaults.TransactionalIdExpiryMs;
            TransactionalId[] expired =
                [.. _store.All.Where(e => e is { WakeAtMs: long.MaxValue, Pending.Count: 0 } && e.State.UpdatedMs <= beforeMs)];
            foreach (TransactionalId entity in expired)
            {
                _store.Remove(entity);
            }
        }

        Runtime.WakeAt(_expireAtMs);
    }

    public void Maintain() =>
        OpenStartTimesMs = [.. _store.Active.Where(static e => !e.State.OpenPartitions.IsEmpty).Select(static e => e.State.StartMs)];

    /// <summary>Drops an error. The partition repeats its request, so a transient error needs no response.</summary>
    private static void Ignore(BrokerError error)
    {
    }

    private void Admit(NodeId from, AdmissionRequest request)
    {
        var producer = new ProducerIdentity(request.Producer, request.Epoch);
        var response = new AdmissionResponse(request.Producer, request.Partition, request.Id, default);
        void Refuse(BrokerError error)
        {
            if (!ErrorCatalogue.Get(error.Code).IsRetriable && error.Code != ErrorCode.OutcomeUnknown)
            {
                _router.Send(from, response with { Error = error });
            }
        }

        void AdmitEarly(TransactionState state)
        {
            if (state.HasEpochPerTransaction && !request.NeedsLeadershipCheck)
            {
                _router.Send(from, response with { Name = state.Name }); // the partition may write before the record commits (T10)
            }
        }

        _requests.Run(new TransactionRequest(
            request.Sender.Id,
            machine => machine.Admit(producer, request.Partition, request.Sender.AddsPartitions),
            (_, state) => _router.Send(from, response with { Name = state.Name, IsEnlisted = true }),
            Refuse)
        {
            AcceptsStale = !request.NeedsLeadershipCheck,
            BeforeCommit = AdmitEarly,
        });
    }

    /// <summary>
    /// Sends a partition the outcome of its open transaction (T13). If each transaction has its own epoch, an earlier coordinator may have
    /// let the partition write and failed before it recorded that. Such a partition is added to the transaction now.
    /// </summary>
    private void ReportOutcome(NodeId from, OutcomeRequest request)
    {
        TransactionalId? entity = _store.Find(request.Producer);
        var producer = new ProducerIdentity(request.Producer, request.Epoch);
        if (entity is { State.HasEpochPerTransaction: true } && entity.State.Identity == producer
            && !entity.State.OpenPartitions.Contains(request.Partition))
        {
            _requests.Run(
                new TransactionRequest(entity.Id, machine => machine.Enlist(producer, [request.Partition]), static (_, _) => { }, Ignore));
        }

        OutcomeResponse response = TransactionMachine.Outcome(entity?.Written, request);
        (entity ?? new CoordinatedEntity("")).AfterCommit(() => _router.Send(from, response));
    }

    private void Fence(TransactionalId entity, NodeId from, OutcomeRequest request) => _requests.Run(new TransactionRequest(
        entity.Id,
        machine => machine.Fence(new ProducerIdentity(request.Producer, request.Epoch)),
        (_, state) => _router.Send(from, TransactionMachine.Outcome(state, request)),
        Ignore));

    private void ContinueAfter(EndLoss loss)
    {
        foreach (TransactionalId entity in _store.All.ToArray())
        {
            TransactionState next =
                new TransactionMachine(entity.Id, entity.State, _self.WallClockMs, _store.NewProducerId).AfterLoss(loss);
            if (!ReferenceEquals(next, entity.State))
            {
                _store.Write(entity.Id, next);
            }
        }
    }

    private void AbortIf(TransactionalId entity, EndedBy by, Func<TransactionState, bool> applies) => _requests.Run(new TransactionRequest(
        entity.Id,
        machine => applies(entity.State) ? machine.Abort(by) : TransactionCoordinatorErrors.Unknown(entity.Id),
        static (_, _) => { },
        Ignore));

    private void AfterAppended(TransactionalId entity, Action then)
    {
        if (entity.AwaitingMarkerAppend.Count == 0 || !Runtime.IsServing)
        {
            then();
            return;
        }

        entity.MarkerAppendWaiters.Add(new MarkerWaiter(_self.MonotonicMs + MarkerAppendWaitMsMax, _ => then()));
        _store.UpdateTimers(entity);
    }

    private TransactionDescription Describe(TransactionalId entity)
    {
        TransactionState state = entity.State;
        TopicCatalog topics = _cluster.Hosted.Catalog;
        IEnumerable<TopicPartition> partitions =
            from partition in state.OpenPartitions.IsEmpty ? state.Last?.AwaitingMarker ?? [] : state.OpenPartitions
            let topic = topics.Find(partition.Topic)
            where topic is not null
            select new TopicPartition(topic.Name, partition.Index);
        return new TransactionDescription(
            entity.Id, state.Identity, state.Phase, state.TimeoutMs, state.StartMs,
            [.. partitions.OrderBy(static p => p.Topic, StringComparer.Ordinal).ThenBy(static p => p.Partition)]);
    }
}
