namespace LogBroker.Client;

/// <summary>Decides which flushes of a producer throw for the failed records that have no callback or task. Thread-safe.</summary>
/// <remarks>
/// <list type="bullet">
/// <item>A scope's flush throws for the records that were enqueued through it.</item>
/// <item>That of a service scope also throws for those of the current call, and for unreported failures without an owner.</item>
/// <item>In a handler, the producer's flush throws for that call's records, and for unreported failures without an owner.</item>
/// <item>
/// Elsewhere it throws for the failures that were unreported when it began, and for those since its method's first unflushed record. That
/// leaves out the records of calls, whose attempts report them.
/// </item>
/// </list>
/// </remarks>
internal sealed class FlushFailures
{
    private readonly Lock _lock = new();
    private readonly AsyncLocal<FirstRecord?> _firstRecord = new();

    /// <summary>Failures of records that have neither a scope nor a call.</summary>
    private readonly FailureCounter _withoutOwner = new();

    /// <summary>Failures that a flush outside of handlers has taken from <see cref="_leftByScopes"/>.</summary>
    private readonly FailureCounter _takenFromScopes = new();

    /// <summary>Failures that their scopes have not reported.</summary>
    private UnreportedFailures _leftByScopes = new();

    /// <summary>The call of a handler in which the current code runs, or null.</summary>
    private static HandlerScope? RunningCall => HandlerScope.Current is { IsRunning: true } call ? call : null;

    /// <summary>Notes that the calling method enqueues a record without an owner. No async method may lie between the two.</summary>
    public void OnEnqueueWithoutOwner()
    {
        if (_firstRecord.Value is not { IsFlushed: false })
        {
            _firstRecord.Value = new FirstRecord(_withoutOwner.Failed);
        }
    }

    /// <summary>Removes this producer from the calling flow, which may outlive it.</summary>
    public void ForgetCaller() => _firstRecord.Value = null;

    /// <summary>Adds failed records that have no owner.</summary>
    public void Add(LogBrokerException failure, int records)
    {
        lock (_lock)
        {
            _withoutOwner.Add(failure, records);
        }
    }

    /// <summary>Adds one failed record that has a scope, a call, or both.</summary>
    public void AddOwned(LogBrokerException failure, FlushScope? scope, HandlerScope? call)
    {
        lock (_lock)
        {
            FlushScope? ofCall = call?.FindOrAdd(this);
            FailedRecords? newest = (scope ?? ofCall)!.Unreported.LastOrDefault();
            FailedRecords records = newest?.Matches(failure, scope, call) == true
                ? newest
                : new FailedRecords(failure, scope, call, call is null ? _leftByScopes : null);
            records.AddOne();
            foreach (FlushScope owner in OwnersOf(scope, ofCall))
            {
                owner.Failures.Add(failure, 1);
                if (records != newest)
                {
                    owner.Unreported.Add(records);
                }
            }
        }
    }

    /// <summary>Runs a flush of a scope or, if that is null, of the producer.</summary>
    public Task FlushAsync(FlushScope? scope, Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation)
    {
        if (scope is not null)
        {
            return FlushScopeAsync(scope, waitForRecords, cancellation);
        }

        return RunningCall is { } call
            ? FlushInCallAsync(call, waitForRecords, cancellation)
            : FlushElsewhereAsync(waitForRecords, cancellation);
    }

    /// <summary>Throws for the failures that no flush has reported, except those of other calls than the current one.</summary>
    public void ThrowUnreported()
    {
        lock (_lock)
        {
            FailureSummary own = RunningCall is { } call ? ReportCall(call, ReportedTo(call)) : default;
            (own + _withoutOwner.ReportAfter(_withoutOwner.Reported) + ReportScopes(_takenFromScopes.Reported)).ThrowIfAny();
        }
    }

    /// <summary>The failures of a call on this producer that no flush in that call has reported.</summary>
    public FailureSummary UnreportedIn(FlushScope ofCall)
    {
        lock (_lock)
        {
            return ofCall.Unreported.Aggregate(default(FailureSummary), static (sum, records) => sum + records.Unreported);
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
        long knownWithoutOwner;
        lock (_lock)
        {
            known = scope.Failures.Reported;
            knownWithoutOwner = _withoutOwner.Reported;
        }

        await waitForRecords(cancellation).ConfigureAwait(false);
        lock (_lock)
        {
            HandlerScope? call = RunningCall;
            FailureSummary failures = scope.ReportAfter(known, call);
            if (scope.ReplacesProducer)
            {
                failures += ReportRestOf(call) + _withoutOwner.ReportAfter(knownWithoutOwner);
            }

            failures.ThrowIfAny();
        }
    }

    private async Task FlushInCallAsync(HandlerScope call, Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation)
    {
        long knownOwn;
        long knownWithoutOwner;
        lock (_lock)
        {
            knownOwn = ReportedTo(call);
            knownWithoutOwner = _withoutOwner.Reported;
        }

        await waitForRecords(cancellation).ConfigureAwait(false);
        lock (_lock)
        {
            (ReportCall(call, knownOwn) + _withoutOwner.ReportAfter(knownWithoutOwner)).ThrowIfAny();
        }
    }

    private async Task FlushElsewhereAsync(Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation)
    {
        FirstRecord? first = _firstRecord.Value is { IsFlushed: false } unflushed ? unflushed : null;
        long knownWithoutOwner;
        long knownOfScopes;
        lock (_lock)
        {
            knownWithoutOwner = Math.Min(_withoutOwner.Reported, first?.EarlierFailures ?? long.MaxValue);
            knownOfScopes = _takenFromScopes.Reported;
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
            (_withoutOwner.ReportAfter(knownWithoutOwner) + ReportScopes(knownOfScopes)).ThrowIfAny();
        }
    }

    private long ReportedTo(HandlerScope call) => call.Find(this)?.Failures.Reported ?? 0;

    /// <summary>A flush that outlives its call throws too, but leaves the failures to the attempt, because no handler awaits it.</summary>
    private FailureSummary ReportCall(HandlerScope call, long known)
    {
        if (call.Find(this) is not { } ofCall)
        {
            return default;
        }

        return call.IsRunning ? ofCall.ReportAfter(known, call) : ofCall.Failures.ReportAfter(known);
    }

    /// <summary>Reports the failures of a running call that no scope has reported to it.</summary>
    private FailureSummary ReportRestOf(HandlerScope? call)
    {
        if (call?.Find(this) is not { } ofCall)
        {
            return default;
        }

        FailureSummary rest = UnreportedIn(ofCall);
        ofCall.ReportAfter(ofCall.Failures.Reported, call);
        return rest;
    }

    private FailureSummary ReportScopes(long known)
    {
        if (!_leftByScopes.IsEmpty)
        {
            _leftByScopes.MoveTo(_takenFromScopes);
            _leftByScopes = new UnreportedFailures();
        }

        return _takenFromScopes.ReportAfter(known);
    }

    /// <summary>The first record without an owner that an async method has enqueued since its last flush.</summary>
    private sealed class FirstRecord(long earlierFailures)
    {
        public long EarlierFailures => earlierFailures;

        public bool IsFlushed { get; set; }
    }
}
