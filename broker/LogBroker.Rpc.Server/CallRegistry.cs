using Microsoft.Extensions.Logging;

namespace LogBroker.Rpc.Server;

/// <summary>
/// Tracks the calls in flight: enforces their limit, checks their timeouts with one shared timer, and lets a stopping server wait for them.
/// Thread-safe; never calls out while it holds its lock.
/// </summary>
internal sealed class CallRegistry : IDisposable
{
    private static readonly TimeSpan SweepPeriodMin = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan SweepPeriodMax = TimeSpan.FromSeconds(1);

    /// <summary>The status of calls that a stopping server ends or refuses.</summary>
    public static readonly Grpc.Core.Status StoppingStatus = new(Grpc.Core.StatusCode.Unavailable, "The server is stopping.");

    private readonly GrpcServerOptions _options;
    private readonly ILogger _logger;
    private readonly ITimer _sweep;
    private readonly Lock _lock = new();
    private readonly HashSet<ServerCall> _calls = [];
    private readonly TaskCompletionSource _drained = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _closed;

    public CallRegistry(GrpcServerOptions options, ILogger logger)
    {
        _logger = logger;
        _options = options;
        TimeSpan[] timeouts =
            [options.MessageReadTimeout, options.MessageWriteTimeout, options.StreamIdleTimeout, options.CancelledCallGrace];
        var shortest = timeouts
            .Where(static timeout => timeout > TimeSpan.Zero).DefaultIfEmpty(SweepPeriodMax).Min();
        var period = TimeSpan.FromTicks(Math.Clamp(shortest.Ticks / 4, SweepPeriodMin.Ticks, SweepPeriodMax.Ticks));
        _sweep = options.TimeProvider.CreateTimer(static state => ((CallRegistry)state!).Sweep(), this, period, period);
    }

    public int Count
    {
        get
        {
            lock (_lock)
            {
                return _calls.Count;
            }
        }
    }

    /// <summary>Registers a call. Returns null if it may run, else the status that rejects it.</summary>
    public Grpc.Core.Status? TryEnter(ServerCall call)
    {
        lock (_lock)
        {
            if (_closed)
            {
                return StoppingStatus;
            }

            if (_calls.Count >= _options.CallsMax)
            {
                return new(
                    Grpc.Core.StatusCode.ResourceExhausted, $"Too many calls at the same time: limit {_options.CallsMax}.");
            }

            _calls.Add(call);
            return null;
        }
    }

    public void Exit(ServerCall call)
    {
        lock (_lock)
        {
            _calls.Remove(call);
            if (_closed && _calls.Count == 0)
            {
                _drained.TrySetResult();
            }
        }
    }

    /// <summary>Admits no more calls; the task completes when the last has ended.</summary>
    public Task CloseAsync()
    {
        lock (_lock)
        {
            _closed = true;
            if (_calls.Count == 0)
            {
                _drained.TrySetResult();
            }

            return _drained.Task;
        }
    }

    /// <summary>Ends all calls that still run.</summary>
    public void CancelAll(Grpc.Core.Status status)
    {
        foreach (var call in Snapshot())
        {
            call.ForceEnd(status);
        }
    }

    public void Dispose() => _sweep.Dispose();

    private ServerCall[] Snapshot()
    {
        lock (_lock)
        {
            return [.. _calls];
        }
    }

    private void RecheckAuthorizations()
    {
        foreach (var call in Snapshot())
        {
            try
            {
                if (call.Forced is null && call.Authorization?.Recheck() is { } reason)
                {
                    call.ForceEnd(new(Grpc.Core.StatusCode.Unavailable, reason));
                }
            }
            catch (Exception exception)
            {
                RpcLog.SweepFailed(_logger, call.Method.FullName, exception);
            }
        }
    }

    private void Sweep()
    {
        RecheckAuthorizations();
        List<(ServerCall Call, Overdue What)>? overdue = null;
        var now = _options.TimeProvider.GetTimestamp();
        lock (_lock)
        {
            foreach (var call in _calls)
            {
                if (FindOverdue(call, now) is { } kind)
                {
                    (overdue ??= []).Add((call, kind));
                }
            }
        }
        foreach (var (call, kind) in overdue ?? [])
        {
            try
            {
                EndOverdue(call, kind);
            }
            catch (Exception exception)
            {
                RpcLog.SweepFailed(_logger, call.Method.FullName, exception);
            }
        }
    }

    private Overdue? FindOverdue(ServerCall call, long now)
    {
        if (call.Forced is { } forced)
        {
            return HasTimedOut(forced.Timestamp, _options.CancelledCallGrace, now) ? Overdue.Handler : null;
        }

        if (HasTimedOut(call.Waits.MessageSince, _options.MessageReadTimeout, now))
        {
            return Overdue.Message;
        }

        if (HasTimedOut(call.Waits.FlushSince, _options.MessageWriteTimeout, now))
        {
            return Overdue.Flush;
        }

        return !call.AllowsIdleRequests && HasTimedOut(call.Waits.IdleSince, _options.StreamIdleTimeout, now) ? Overdue.Stream : null;
    }

    private bool HasTimedOut(long since, TimeSpan timeout, long now) =>
        since != 0 && timeout != Timeout.InfiniteTimeSpan && _options.TimeProvider.GetElapsedTime(since, now) >= timeout;

    private void EndOverdue(ServerCall call, Overdue kind)
    {
        switch (kind)
        {
            case Overdue.Message:
                call.ForceEnd(new(Grpc.Core.StatusCode.DeadlineExceeded,
                    $"A request message did not arrive whole within {_options.MessageReadTimeout.TotalSeconds} s."));
                break;
            case Overdue.Stream:
                call.ForceEnd(new(Grpc.Core.StatusCode.Cancelled,
                    $"No request message for {_options.StreamIdleTimeout.TotalSeconds} s."));
                break;
            case Overdue.Flush:
                // A status would be queued after data that the client is not reading.
                string reason = $"The client did not read for {_options.MessageWriteTimeout.TotalSeconds} s.";
                call.ForceEnd(new(Grpc.Core.StatusCode.Cancelled, reason), resets: true);
                break;
            case Overdue.Handler:
                call.Reset(GrpcProtocol.ErrorCancel);
                break;
        }
    }

    private enum Overdue
    {
        Message,
        Stream,
        Flush,
        Handler,
    }
}
