namespace LogBroker.Client;

/// <summary>Decides which flushes of a producer throw for the failed records that have no callback or task. Thread-safe.</summary>
/// <remarks>
/// <list type="bullet">
/// <item>A scope's flush throws for the records that were enqueued through it.</item>
/// <item>In a handler, the producer's flush throws for that call's records, and for unreported failures of no running call.</item>
/// <item>
/// Elsewhere it throws for the failures that were unreported when it began, and for those since its method's first unflushed record.
/// </item>
/// </list>
/// </remarks>
internal sealed class FlushFailures
{
    private readonly Lock _lock = new();
    private readonly AsyncLocal<FirstRecord?> _firstRecord = new();

    /// <summary>Failures of records without an owner, and those that a flush has taken from <see cref="_leftByOwners"/>.</summary>
    private readonly FailureCounter _common = new();

    /// <summary>Failures that a flush outside of handlers has taken from running calls. Other calls do not see them.</summary>
    private readonly FailureCounter _takenFromCalls = new();

    /// <summary>The calls that have failures, and that were running when they were last checked.</summary>
    private readonly Dictionary<HandlerScope, FlushScope> _calls = [];

    /// <summary>Unreported failures of scopes, and of calls that have ended.</summary>
    private UnreportedFailures _leftByOwners = new();

    /// <summary>Returns the listener for a record. No async method may lie between the application and this call.</summary>
    public Delivery OnEnqueue(FlushScope? scope)
    {
        HandlerScope? call = HandlerScope.Current is { IsRunning: true } running ? running : null;
        if (scope is not null || call is not null)
        {
            return new Delivery((object?)scope ?? call, call);
        }

        if (_firstRecord.Value is not { IsFlushed: false })
        {
            _firstRecord.Value = new FirstRecord(_common.Failed);
        }

        return default;
    }

    /// <summary>Removes this producer from the calling flow, which may outlive it.</summary>
    public void ForgetCaller() => _firstRecord.Value = null;

    /// <summary>Adds failed records that have no owner.</summary>
    public void Add(LogBrokerException failure, int records)
    {
        lock (_lock)
        {
            _common.Add(failure, records);
        }
    }

    /// <summary>Adds one failed record that has a scope, a call, or both.</summary>
    public void AddOwned(LogBrokerException failure, FlushScope? scope, HandlerScope? call)
    {
        lock (_lock)
        {
            FlushScope? ofCall = call?.FindOrAdd(this);
            FailedRecords? newest = (scope ?? ofCall)!.Unreported.LastOrDefault();
            FailedRecords records = newest?.Matches(failure, scope, call) == true ? newest : new FailedRecords(failure, scope, call);
            records.AddOne();
            foreach (FlushScope owner in OwnersOf(scope, ofCall))
            {
                owner.Failures.Add(failure, 1);
                if (records != newest)
                {
                    owner.Unreported.Add(records);
                }
            }

            if (call is not { IsRunning: true })
            {
                records.CountIn(_leftByOwners);
            }
            else if (_calls.TryAdd(call, ofCall!))
            {
                RemoveEndedCalls();
            }
        }
    }

    /// <summary>Runs a flush of a scope or, if that is null, of the producer.</summary>
    public Task FlushAsync(FlushScope? scope, Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation) =>
        scope is null ? FlushProducerAsync(waitForRecords, cancellation) : FlushScopeAsync(scope, waitForRecords, cancellation);

    /// <summary>Throws for the failures that no flush has reported.</summary>
    public void ThrowUnreported()
    {
        lock (_lock)
        {
            (ReportCommon(_common.Reported) + ReportRunningCalls(_takenFromCalls.Reported)).ThrowIfAny();
        }
    }

    private static IEnumerable<FlushScope> OwnersOf(FlushScope? scope, FlushScope? ofCall)
    {
        for (FlushScope? owner = scope; owner is not null; owner = owner.Parent)
        {
            yield return owner;
        }

        if (ofCall is not null)
        {
            yield return ofCall;
        }
    }

    private async Task FlushScopeAsync(FlushScope scope, Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation)
    {
        long known;
        lock (_lock)
        {
            known = scope.Failures.Reported;
        }

        await waitForRecords(cancellation).ConfigureAwait(false);
        lock (_lock)
        {
            scope.ReportAfter(known).ThrowIfAny();
        }
    }

    private async Task FlushProducerAsync(Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation)
    {
        HandlerScope? call = HandlerScope.Current;
        bool isInHandler = call is { IsRunning: true };
        FirstRecord? first = !isInHandler && _firstRecord.Value is { IsFlushed: false } unflushed ? unflushed : null;
        long knownCommon;
        long knownOfCalls;
        long knownOwn;
        lock (_lock)
        {
            knownCommon = Math.Min(_common.Reported, first?.EarlierFailures ?? long.MaxValue);
            knownOfCalls = _takenFromCalls.Reported;
            knownOwn = call?.Find(this)?.Failures.Reported ?? 0;
        }

        first?.IsFlushed = true;
        try
        {
            await waitForRecords(cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            first?.IsFlushed = false;
            throw;
        }

        lock (_lock)
        {
            FailureSummary own = call?.Find(this)?.ReportAfter(knownOwn) ?? default;
            (own + ReportCommon(knownCommon) + (isInHandler ? default : ReportRunningCalls(knownOfCalls))).ThrowIfAny();
        }
    }

    private FailureSummary ReportCommon(long known)
    {
        RemoveEndedCalls();
        if (!_leftByOwners.IsEmpty)
        {
            _leftByOwners.MoveTo(_common);
            _leftByOwners = new UnreportedFailures();
        }

        return _common.ReportAfter(known);
    }

    private FailureSummary ReportRunningCalls(long known)
    {
        if (_calls.Count > 0)
        {
            var taken = new UnreportedFailures();
            foreach (FailedRecords records in _calls.Values.SelectMany(static ofCall => ofCall.Unreported))
            {
                records.CountIn(taken);
            }

            taken.MoveTo(_takenFromCalls);
        }

        return _takenFromCalls.ReportAfter(known);
    }

    private void RemoveEndedCalls()
    {
        foreach ((HandlerScope call, FlushScope ofCall) in _calls)
        {
            if (!call.IsRunning)
            {
                _calls.Remove(call);
                foreach (FailedRecords records in ofCall.Unreported)
                {
                    records.CountIn(_leftByOwners);
                }
            }
        }
    }

    /// <summary>The first record without an owner that an async method has enqueued since its last flush.</summary>
    private sealed class FirstRecord(long earlierFailures)
    {
        public long EarlierFailures => earlierFailures;

        public bool IsFlushed { get; set; }
    }
}
