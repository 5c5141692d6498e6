using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>One request about a transactional id.</summary>
/// <param name="Id">The id.</param>
/// <param name="Decide">Applies the rules; called again after every wait.</param>
/// <param name="Succeed">Called with the resulting state, once it is committed.</param>
/// <param name="Fail">Called instead, with the error.</param>
internal sealed record TransactionRequest(
    string Id, Func<TransactionMachine, Decision> Decide, Action<TransactionalId, TransactionState> Succeed, Action<BrokerError> Fail)
{
    /// <summary>See <see cref="TransactionCaller.Connection"/>.</summary>
    public long? Connection { get; init; }

    /// <summary>True if the sender recognizes a stale success by itself, so that none needs a leadership check.</summary>
    public bool AcceptsStale { get; init; }

    /// <summary>Called with the resulting state while it is uncommitted; null if nothing may be revealed that early.</summary>
    public Action<TransactionState>? Early { get; init; }
}

/// <summary>
/// Carries out requests. No response leaves before the records that it rests on are committed. One that writes nothing needs a leadership
/// check instead, because a deposed coordinator lacks the newest records (T2). Owned by the partition's poll.
/// </summary>
internal sealed class TransactionRequests(
    LocalNode self, TransactionSettings settings, CoordinatorRuntime runtime, TransactionStore store, TransactionMetrics metrics)
{
    private const int WaitMsMax = 5_000;
    private const int WaitingPerIdMax = 2 * TransactionMachine.PartitionsMax;

    private readonly Func<ProducerId> _newProducerId = store.NewProducerId;

    public void Run(TransactionRequest request) => Run(request, isConfirmed: false);

    /// <summary>Continues in a later poll, once a majority has confirmed this leadership; or fails.</summary>
    public void Confirm(string id, Action then, Action<BrokerError> fail) =>
        runtime.Replica.ConfirmLeadership(isConfirmed => runtime.Post(() =>
        {
            if ((isConfirmed ? runtime.Refusal(id) : runtime.Redirect(id)) is { } error)
            {
                fail(error);
            }
            else
            {
                then();
            }
        }));

    /// <summary>Calls back once the last transaction has all its markers, or with an error after five seconds (T5).</summary>
    public void AfterMarkers(TransactionalId entity, Action<BrokerError?> resume)
    {
        if (!runtime.IsServing)
        {
            resume(runtime.WhyNotServed(entity.Id));
            return;
        }

        if (entity.State.AreMarkersDone || entity.UntilDone.Count >= WaitingPerIdMax)
        {
            resume(entity.State.AreMarkersDone ? null : TransactionRefusals.TooManyWaiting(entity.Id, WaitingPerIdMax));
            return;
        }

        entity.UntilDone.Add(new MarkerWaiter(self.RunningMs + WaitMsMax, resume));
        store.UpdateTimers(entity);
    }

    private void Run(TransactionRequest request, bool isConfirmed)
    {
        string id = request.Id;
        if ((runtime.Refusal(id) ?? runtime.Writer.BusyError(id)) is { } refusal)
        {
            request.Fail(refusal);
            return;
        }

        TransactionalId? entity = store.Find(id);
        Decision decision = request.Decide(new TransactionMachine(id, entity?.State, self.WallClockMs, _newProducerId));
        bool writes = decision.State is { } next && !ReferenceEquals(next, entity?.State);
        if (decision.Error is null && CheckAndTake(request, entity) is { } error)
        {
            request.Fail(error);
        }
        else if (decision == Decision.Wait)
        {
            AfterMarkers(entity!, timedOut => Continue(timedOut, request.Fail, () => Run(request)));
        }
        else if (!writes && !isConfirmed && (decision.Error is not null || !request.AcceptsStale))
        {
            Confirm(id, () => Run(request, isConfirmed: true), request.Fail);
        }
        else if (decision.Error is { } refused)
        {
            (entity ?? new CoordinatedEntity(id)).Await(notCommitted => request.Fail(notCommitted ?? refused));
        }
        else
        {
            Complete(request, writes ? store.Write(id, decision.State!) : entity!);
        }
    }

    private static void Complete(TransactionRequest request, Result<TransactionalId> written)
    {
        if (!written.IsOk)
        {
            request.Fail(written.Error);
            return;
        }

        (TransactionalId entity, TransactionState state) = (written.Value, written.Value.Written);
        if (entity.Pending.Count > 0)
        {
            request.Early?.Invoke(state);
        }

        entity.Await(error => Continue(error, request.Fail, () => request.Succeed(entity, state)));
    }

    private static void Continue(BrokerError? error, Action<BrokerError> fail, Action then)
    {
        if (error is null)
        {
            then();
        }
        else
        {
            fail(error);
        }
    }

    /// <summary>Refuses a new id beyond the limit, and a request on an older connection than the id's last one (T8).</summary>
    private BrokerError? CheckAndTake(TransactionRequest request, TransactionalId? entity)
    {
        if (entity is null)
        {
            return store.All.Count < settings.IdsPerPartitionMax
                ? null : TransactionRefusals.TooManyIds(request.Id, settings.IdsPerPartitionMax);
        }

        if (request.Connection < entity.Connection)
        {
            metrics.LateRequests.Add(1);
            return TransactionRefusals.Late(request.Id);
        }

        entity.Connection = request.Connection ?? entity.Connection;
        return null;
    }
}
