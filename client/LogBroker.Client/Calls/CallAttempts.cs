using System.Collections.Concurrent;
using System.Runtime.ExceptionServices;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Sends the attempts of one call and sets their timeouts. A node that hangs and one that is only slow look the same, so a read that times
/// out stays in flight beside the next attempts, and the first response ends the call. A change is cancelled before its next attempt.
/// </summary>
/// <remarks>
/// The caller's retry loop waits with <see cref="Cancellation"/>, so that a late response interrupts a backoff or a metadata refresh. When
/// the loop throws and <see cref="HasTimedOutRead"/>, <see cref="LateResponseAsync"/> has the result. The loop starts one attempt at a
/// time, but may await several together.
/// </remarks>
/// <param name="calls">The client's calls.</param>
/// <param name="rules">The call's rules.</param>
/// <param name="begin">The timestamp from which <paramref name="limit"/> counts.</param>
/// <param name="limit">The timeout of the whole call.</param>
/// <param name="cancellation">The caller's token.</param>
internal sealed class CallAttempts<TResponse>(
    BrokerCalls calls, CallRules rules, long begin, TimeSpan limit, CancellationToken cancellation) : IDisposable
{
    /// <summary>Created on first use, so that a table look-up on a stream does not pay for it.</summary>
    private Overlap? _overlap;

    /// <summary>The least time that an attempt gets, even if the call has less left.</summary>
    public TimeSpan TimeoutMin { get; init; }

    /// <summary>Cancelled by the caller, or by the response to a read that had timed out.</summary>
    public CancellationToken Cancellation => HasTimedOutRead ? Reads.End.Token : cancellation;

    public bool HasTimedOutRead => _overlap is { TimedOut.IsEmpty: false };

    private TimeProvider Clock => calls.Options.TimeProvider;

    private Overlap Reads => _overlap ??= new Overlap(cancellation);

    /// <summary>The time from now until the retry loop stops waiting for an attempt.</summary>
    public TimeSpan TimeoutOf(CallInfo attempt) => TimesOf(attempt).Timeout;

    /// <summary>Sends an attempt to its <see cref="CallInfo.Endpoint"/>, and waits for the response until the attempt's timeout.</summary>
    /// <param name="attempt">The server and the attempt's number.</param>
    /// <param name="method">The method.</param>
    /// <param name="request">The request.</param>
    /// <param name="endsCall">As in <see cref="KeepInFlight"/>.</param>
    /// <exception cref="RpcException">The attempt failed or timed out.</exception>
    public async Task<TResponse> SendAsync<TRequest>(
        CallInfo attempt, Method<TRequest, TResponse> method, TRequest request, Func<TResponse, bool>? endsCall = null)
    {
        Cancellation.ThrowIfCancellationRequested();
        (TimeSpan timeout, TimeSpan left) = TimesOf(attempt);
        try
        {
            if (!rules.IsRead || timeout >= left)
            {
                return await calls.OnceAsync(attempt.Endpoint!, method, request, timeout, Cancellation).ConfigureAwait(false);
            }

            Task<TResponse> response = calls.OnceAsync(attempt.Endpoint!, method, request, left, Reads.End.Token);
            try
            {
                return await response.WaitAsync(timeout, Clock, CancellationToken.None).ConfigureAwait(false);
            }
            catch (TimeoutException)
            {
                throw KeepInFlight(attempt, response, endsCall);
            }
        }
        catch (RpcException)
        {
            cancellation.ThrowIfCancellationRequested();
            Cancellation.ThrowIfCancellationRequested();
            throw;
        }
    }

    /// <summary>Keeps waiting for a read that has timed out. Returns the timeout for the retry loop to handle.</summary>
    /// <param name="attempt">The server and the attempt's number.</param>
    /// <param name="response">Its response, or an <see cref="RpcException"/>.</param>
    /// <param name="endsCall">
    /// For a call of several requests: takes the late response, and returns true if it was the last one missing. It may throw a
    /// <see cref="LogBrokerException"/> to fail the call.
    /// </param>
    public RpcException KeepInFlight(CallInfo attempt, Task<TResponse> response, Func<TResponse, bool>? endsCall = null)
    {
        calls.Channels.Reconnect(attempt.Endpoint!);
        Reads.TimedOut.Enqueue(WatchAsync(attempt, response, endsCall));
        return new RpcException(new Rpc.Status(StatusCode.DeadlineExceeded, "The deadline of the call passed."));
    }

    /// <summary>Returns the response to a read that had timed out, and the server that sent it.</summary>
    /// <param name="failure">The exception that ended the retry loop. It is thrown if there is no such response.</param>
    /// <exception cref="LogBrokerException">That response is a permanent error.</exception>
    public async Task<(TResponse Response, string Server)> LateResponseAsync(Exception failure)
    {
        // The loop gives up when its next backoff does not fit, which may be long before the deadline.
        TimeSpan left = limit - Clock.GetElapsedTime(begin);
        if (failure is LogBrokerException { IsRetriable: true } and not ServerUnreachableException && left > TimeSpan.Zero)
        {
            await Task.WhenAll(Reads.TimedOut).WaitAsync(left, Clock, cancellation).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // The caller's code may block, so it must not run inside a receive loop or a cancellation callback.
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        cancellation.ThrowIfCancellationRequested();
        if (!Reads.First.Task.IsCompleted)
        {
            ExceptionDispatchInfo.Throw(failure);
        }

        return await Reads.First.Task.ConfigureAwait(false);
    }

    /// <summary>Cancels the attempts that are still in flight.</summary>
    public void Dispose() => _overlap?.Dispose();

    private (TimeSpan Timeout, TimeSpan Left) TimesOf(CallInfo attempt)
    {
        TimeSpan elapsed = Clock.GetElapsedTime(begin);
        TimeSpan left = limit - elapsed > TimeoutMin ? limit - elapsed : TimeoutMin;
        if (rules is not { IsRepeatable: true, AttemptTimeout: { } first })
        {
            return (left, left);
        }

        TimeSpan timeout = first * (1 << Math.Min(attempt.Attempts - 1, 10));

        // A change loses its progress when it is cancelled. With one server, that pays only if the next, doubled attempt still fits.
        if (!rules.IsRead && !calls.Servers.HasSeveral && left < 3 * timeout)
        {
            return (left, left);
        }

        // A look-up whose stream has ended continues the same attempt as a unary call.
        TimeSpan rest = timeout - (elapsed - attempt.Elapsed);
        return (TimeSpan.FromTicks(Math.Clamp(rest.Ticks, 0, left.Ticks)), left);
    }

    private async Task WatchAsync(CallInfo attempt, Task<TResponse> pending, Func<TResponse, bool>? endsCall)
    {
        try
        {
            TResponse response = await pending.WaitAsync(Reads.End.Token).ConfigureAwait(false);
            if (endsCall is not null && !endsCall(response))
            {
                return;
            }

            Reads.First.TrySetResult((response, attempt.Endpoint!));
        }
        catch (RpcException e)
        {
            // The retry loop has already moved on from this attempt, so only a permanent error matters.
            LogBrokerException failure = CallErrors.ToException(e, attempt with { Elapsed = Clock.GetElapsedTime(begin) });
            if (failure.IsRetriable || failure.Reason == ErrorCode.OutcomeUnknown || CallErrors.IsTlsFailure(e))
            {
                return;
            }

            Reads.First.TrySetException(failure);
        }
        catch (LogBrokerException e)
        {
            Reads.First.TrySetException(e);
        }
        catch (OperationCanceledException)
        {
            // Nothing awaits the cancelled attempt any more, so its exception would be reported as unobserved.
            _ = pending.ContinueWith(static t => t.Exception, TaskScheduler.Default);
            return;
        }

        _ = Reads.First.Task.Exception;
        await Reads.End.CancelAsync().ConfigureAwait(false);
    }

    /// <summary>The state of the reads that may overlap.</summary>
    private sealed class Overlap : IDisposable
    {
        private readonly CancellationTokenRegistration _registration;

        public Overlap(CancellationToken caller) =>
            _registration = caller.UnsafeRegister(static end => ((CancellationTokenSource)end!).Cancel(), End);

        /// <summary>Cancels all reads. It is never disposed of, because a response may cancel it after the call has ended.</summary>
        public CancellationTokenSource End { get; } = new();

        /// <summary>One task for each read that has timed out, which completes when that read ends.</summary>
        public ConcurrentQueue<Task> TimedOut { get; } = new();

        /// <summary>The first response to one of them.</summary>
        public TaskCompletionSource<(TResponse Response, string Server)> First { get; } = new();

        public void Dispose()
        {
            _registration.Unregister();
            End.Cancel();
        }
    }
}
