namespace LogBroker.Client;

/// <summary>
/// Decides which flushes throw for the failed records that have no callback or task. Failures are numbered by counting their records. A
/// flush throws for those that no flush had reported when it began, and for all since its caller's first unflushed record. Thread-safe.
/// </summary>
/// <remarks>
/// A caller is an asynchronous flow. What an async method stores in the flow is gone when it returns, so a flush that finds no records of
/// its caller may still have some. It throws for recent failures too, unless every caller that has enqueued has also flushed.
/// </remarks>
internal sealed class FlushFailures(TimeProvider clock)
{
    /// <summary>How long a reported failure counts as recent.</summary>
    public static readonly TimeSpan RecentTime = TimeSpan.FromSeconds(30);

    private readonly Lock _lock = new();
    private readonly AsyncLocal<Caller?> _caller = new();
    private long _unflushedCallers;
    private long _failed;
    private long _reported;
    private long _reportedAt;
    private long _failedBeforeRecent;
    private LogBrokerException? _first;
    private (LogBrokerException Failure, long Failed)? _lastUnknown;

    private bool HasRecent => _reported > 0 && clock.GetElapsedTime(_reportedAt) < RecentTime;

    /// <summary>Notes that the calling flow has a record. No async method may lie between the application and this call.</summary>
    public void OnEnqueue()
    {
        if (_caller.Value is not { HasFlushed: false })
        {
            Interlocked.Increment(ref _unflushedCallers);
            _caller.Value = new Caller { KnownFailures = Volatile.Read(ref _failed) };
        }
    }

    /// <summary>Removes this producer from the calling flow, which may outlive it.</summary>
    public void ForgetCaller() => _caller.Value = null;

    public void Add(LogBrokerException failure, int records)
    {
        lock (_lock)
        {
            if (_failed == _reported)
            {
                _first = failure;
            }

            Volatile.Write(ref _failed, _failed + records);
            if (failure is OutcomeUnknownException)
            {
                _lastUnknown = (failure, _failed);
            }
        }
    }

    /// <summary>Runs a flush of the calling flow, and throws for its failures. Called as <see cref="OnEnqueue"/> is.</summary>
    public Task FlushAsync(Func<CancellationToken, Task> waitForRecords, CancellationToken cancellation)
    {
        // Flows that have inherited the same caller must not learn from each other's flushes.
        Caller? inherited = _caller.Value;
        Caller caller = inherited is { HasFlushed: false }
            ? inherited
            : new() { HasFlushed = true, KnownFailures = inherited?.KnownFailures ?? 0 };
        _caller.Value = caller;
        long known;
        lock (_lock)
        {
            known = Math.Min(caller.KnownFailures, _reported);
            if (caller.HasFlushed)
            {
                known = HasRecent && Volatile.Read(ref _unflushedCallers) > 0 ? Math.Max(known, _failedBeforeRecent) : _reported;
            }

            SetFlushed(caller, true);
        }

        return ThrowAfterAsync(waitForRecords(cancellation), caller, known);
    }

    /// <summary>Throws for the failures that no flush has reported.</summary>
    public void ThrowUnreported()
    {
        lock (_lock)
        {
            ThrowAfter(_reported);
        }
    }

    private static LogBrokerException WithMessage(LogBrokerException first, string message) => first switch
    {
        OutcomeUnknownException => new OutcomeUnknownException(message, first)
        {
            Topic = first.Topic,
            Partition = first.Partition,
            Endpoint = first.Endpoint,
            Elapsed = first.Elapsed,
        },
        ServerUnreachableException => new ServerUnreachableException(message, first)
        {
            Topic = first.Topic,
            Partition = first.Partition,
            Endpoint = first.Endpoint,
            Elapsed = first.Elapsed,
        },
        _ => new LogBrokerException(first.Reason, message, first)
        {
            Topic = first.Topic,
            Partition = first.Partition,
            Endpoint = first.Endpoint,
            Elapsed = first.Elapsed,
        },
    };

    private async Task ThrowAfterAsync(Task flushed, Caller caller, long known)
    {
        try
        {
            await flushed.ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            lock (_lock)
            {
                caller.KnownFailures = known;
                SetFlushed(caller, false);
            }

            throw;
        }

        lock (_lock)
        {
            caller.KnownFailures = _failed;
            ThrowAfter(known);
        }
    }

    private void SetFlushed(Caller caller, bool hasFlushed)
    {
        if (caller.HasFlushed != hasFlushed)
        {
            caller.HasFlushed = hasFlushed;
            Interlocked.Add(ref _unflushedCallers, hasFlushed ? -1 : 1);
        }
    }

    private void ThrowAfter(long known)
    {
        if (_failed > _reported)
        {
            if (!HasRecent)
            {
                _failedBeforeRecent = _reported;
            }

            _reported = _failed;
            _reportedAt = clock.GetTimestamp();
        }

        if (_failed > known)
        {
            // Any other exception would say that none of them was written.
            LogBrokerException cause = _lastUnknown is { } unknown && unknown.Failed > known ? unknown.Failure : _first!;
            throw WithMessage(cause, $"{_failed - known} records that were enqueued on this producer failed, such as: {cause.Message}");
        }
    }

    private sealed class Caller
    {
        /// <summary>The number of failed records that precede its own, or of which it was told.</summary>
        public long KnownFailures { get; set; }

        public bool HasFlushed { get; set; }
    }
}
