using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>One request about a transactional id.</summary>
/// <param name="Id">The id.</param>
/// <param name="Decide">Applies the request to the state machine. Called again after every wait.</param>
/// <param name="Succeed">Called with the resulting state, once it is committed.</param>
/// <param name="Fail">Called instead, with the error.</param>
internal sealed record TransactionRequest(
    string Id, Func<TransactionMachine, Decision> Decide, Action<TransactionalId, TransactionState> Succeed, Action<BrokerError> Fail)
{
    /// <summary>See <see cref="TransactionCaller.Connection"/>.</summary>
    public long? Connection { get; init; }

    /// <summary>True if the sender detects stale responses itself, so that a success needs no leadership check.</summary>
    public bool AcceptsStale { get; init; }

    /// <summary>Called with the resulting state while it is uncommitted; null if nothing may be revealed that early.</summary>
    public Action<TransactionState>? BeforeCommit { get; init; }
}

/// <summary>
/// Executes requests about transactional ids. A response is sent only after the records that it depends on are committed. A request that
/// writes nothing confirms the leadership with a majority instead, because a deposed coordinator lacks the newest records (T2). T-numbers
/// are rules in docs/internals/transactions.md. Used only from the partition's loop.
/// </summary>
internal sealed class TransactionRequests(
    LocalNode self, TransactionSettings settings, CoordinatorRuntime runtime, TransactionStore store, TransactionMetrics metrics)
{
    private const int WaitMsMax = 5_000;
    private const int WaitingPerIdMax = 2 * TransactionMachine.PartitionsMax;

    private readonly Func<ProducerId> _newProducerId = store.NewProducerId;

    public void Run(TransactionRequest request) => Run(request, isConfirmed: false);

    /// <summary>Continues on the partition's loop once a majority has confirmed this node's leadership, or fails.</summary>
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

        if (entity.State.AreMarkersDone || entity.MarkerCommitWaiters.Count >= WaitingPerIdMax)
        {
            resume(entity.State.AreMarkersDone ? null : TransactionCoordinatorErrors.TooManyWaiting(entity.Id, WaitingPerIdMax));
            return;
        }

        entity.MarkerCommitWaiters.Add(new MarkerWaiter(self.MonotonicMs + WaitMsMax, resume));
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
        var machine = new TransactionMachine(id, entity?.State, self.WallClockMs, _newProducerId)
        {
            IsMarkerOverdue = entity is { IsMarkerOverdue: true },
        };
        Decision decision = request.Decide(machine);
        bool writes = decision.State is { } next && !ReferenceEquals(next, entity?.State);
        if (decision.Error is null && ValidateAndTrackConnection(request, entity) is { } error)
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

        TransactionalId entity = written.Value;
        TransactionState state = written.Value.Written;
        if (entity.Pending.Count > 0)
        {
            request.BeforeCommit?.Invoke(state);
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

    /// <summary>Rejects a new id beyond the limit, and a request on a connection older than the id's latest (T8).</summary>
    private BrokerError? ValidateAndTrackConnection(TransactionRequest request, TransactionalId? entity)
    {
        if (entity is null)
        {
            return store.All.Count < settings.IdsPerPartitionMax
                ? null : TransactionCoordinatorErrors.TooManyIds(request.Id, settings.IdsPerPartitionMax);
        }

        if (request.Connection < entity.Connection)
        {
            metrics.LateRequests.Add(1);
            return TransactionCoordinatorErrors.Late(request.Id);
        }

        entity.Connection = request.Connection ?? entity.Connection;
        return null;
    }
}
