using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>Makes unary calls to one server, or to a leader by following NOT_LEADER redirects. Owns no channels. Thread-safe.</summary>
internal sealed class LeaderCalls(BrokerCalls calls)
{
    /// <summary>The number of consecutive redirects before a call backs off, because two nodes may redirect to each other.</summary>
    private const int RedirectsMax = 3;

    /// <summary>Sends one request to one server, within <see cref="LogBrokerClientOptions.RequestTimeout"/>.</summary>
    /// <exception cref="LogBrokerException">The server rejects it or is unreachable.</exception>
    public Task<TResponse> CallServerAsync<TRequest, TResponse>(
        string server, Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation) =>
        CallServerAsync(server, method, request, new CallInfo(server), calls.Options.RequestTimeout, cancellation);

    /// <summary>Calls a leader, following leader changes, until <see cref="LogBrokerClientOptions.RequestTimeout"/> expires.</summary>
    /// <param name="method">The method; repeating it must be harmless.</param>
    /// <param name="request">The request.</param>
    /// <param name="find">Returns the likely leader's address; null if no leader is known.</param>
    /// <param name="addressOf">Returns a node's address when a response names only its id.</param>
    /// <param name="what">The name of the partition, for the error when it has no leader.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="LogBrokerException">The leader rejects the request, or none was found in time.</exception>
    public async Task<TResponse> CallLeaderAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method,
        TRequest request,
        Func<CancellationToken, Task<string?>> find,
        Func<int, CancellationToken, Task<string?>> addressOf,
        string what,
        CancellationToken cancellation)
    {
        TimeProvider time = calls.Options.TimeProvider;
        long begin = time.GetTimestamp();
        string? server = null;
        for (int attempt = 1, redirects = 0; ; attempt++)
        {
            LogBrokerException failure;
            try
            {
                server ??= await find(cancellation).ConfigureAwait(false)
                    ?? throw new LogBrokerException(ErrorCode.NotLeader, $"no leader of {what} is known");
                TimeSpan elapsed = time.GetElapsedTime(begin);
                return await CallServerAsync(
                    server,
                    method,
                    request,
                    new CallInfo(server, Attempts: attempt, Elapsed: elapsed),
                    calls.Options.RequestTimeout - elapsed,
                    cancellation).ConfigureAwait(false);
            }
            catch (LogBrokerException e) when (e.IsRetriable && e.Reason != ErrorCode.Timeout)
            {
                failure = e;
                server = e.Reason == ErrorCode.NotLeader ? await NamedLeaderAsync(e, addressOf, cancellation).ConfigureAwait(false) : null;
            }

            if (server is not null && redirects++ < RedirectsMax)
            {
                continue;
            }

            redirects = 0;
            TimeSpan wait = calls.Retry.Wait(attempt, failure.RetryAfter);
            if (time.GetElapsedTime(begin) + wait >= calls.Options.RequestTimeout)
            {
                throw failure;
            }

            LogEvents.CallRetried(calls.Log, attempt, wait.TotalMilliseconds, failure.Message);
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }
    }

    private static async Task<string?> NamedLeaderAsync(
        LogBrokerException failure, Func<int, CancellationToken, Task<string?>> addressOf, CancellationToken cancellation)
    {
        if (!LeaderHint.TryRead(failure, out LeaderHint hint))
        {
            return null;
        }

        if (hint.Address is not null)
        {
            return hint.Address;
        }

        try
        {
            return await addressOf(hint.NodeId, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException)
        {
            // The address cannot be resolved now. The leader is looked up again after the backoff.
            return null;
        }
    }

    /// <summary>Sends one request to one server, within a timeout.</summary>
    public async Task<TResponse> CallServerAsync<TRequest, TResponse>(
        string server,
        Method<TRequest, TResponse> method,
        TRequest request,
        CallInfo callInfo,
        TimeSpan timeout,
        CancellationToken cancellation)
    {
        try
        {
            return await calls.OnceAsync(server, method, request, timeout, cancellation).ConfigureAwait(false);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            throw CallErrors.ToException(e, callInfo);
        }
    }
}
