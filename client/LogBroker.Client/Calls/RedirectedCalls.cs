using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>Calls the one node that can handle a request, such as a leader or a coordinator, and follows redirects to it.</summary>
internal abstract class RedirectedCalls(BrokerCalls calls)
{
    /// <summary>The number of consecutive redirects before a call backs off, because two nodes may redirect to each other.</summary>
    private const int RedirectsMax = 3;

    protected BrokerCalls Calls => calls;

    /// <summary>See <see cref="CallRules.AttemptTimeout"/>.</summary>
    protected virtual TimeSpan? AttemptTimeout => null;

    /// <summary>Calls the node, and retries until a timeout while it moves or loads. The request must be safe to repeat.</summary>
    /// <param name="method">The method.</param>
    /// <param name="request">Builds the request for each attempt.</param>
    /// <param name="limit">The timeout; at most <see cref="LogBrokerClientOptions.RequestTimeout"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="LogBrokerException">The node rejects the request, or was not found in time.</exception>
    public Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Func<TRequest> request, TimeSpan limit, CancellationToken cancellation) =>
        CallAsync(method, request, isRead: false, limit, cancellation);

    /// <summary>Calls the node in the same way with a request that changes nothing, so its attempts may overlap.</summary>
    public Task<TResponse> ReadAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Func<TRequest> request, TimeSpan limit, CancellationToken cancellation) =>
        CallAsync(method, request, isRead: true, limit, cancellation);

    /// <summary>Returns the node's address, and looks it up if it is not known.</summary>
    /// <exception cref="LogBrokerException">No node knows it, or no node is reachable.</exception>
    public abstract ValueTask<string> FindAsync(CancellationToken cancellation);

    protected abstract bool IsWorthRetrying(LogBrokerException failure);

    /// <summary>Updates or forgets the node's address after a failure. True if the failure named a node to call at once.</summary>
    protected abstract ValueTask<bool> RedirectAsync(LogBrokerException failure, CancellationToken cancellation);

    /// <summary>Called when a node responds, even with an error, after its attempt has timed out.</summary>
    protected virtual void OnLateResponse(string server)
    {
    }

    /// <summary>The time after which a call gives up, if its last attempt had this failure.</summary>
    protected virtual TimeSpan LimitAfter(LogBrokerException failure, TimeSpan limit) => limit;

    private async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Func<TRequest> request, bool isRead, TimeSpan limit, CancellationToken cancellation)
    {
        if (limit >= Calls.Options.RequestTimeout)
        {
            limit = Calls.Options.RequestTimeout;
        }

        long begin = Calls.Options.TimeProvider.GetTimestamp();
        var rules = new CallRules(null, IsRepeatable: true, AttemptTimeout: AttemptTimeout, IsRead: isRead);
        using var attempts = new CallAttempts<TResponse>(Calls, rules, begin, limit, cancellation);
        try
        {
            return await RetryAsync(attempts, method, request, begin, limit).ConfigureAwait(false);
        }
        catch (Exception e) when (attempts.HasTimedOutRead)
        {
            try
            {
                (TResponse response, string server) = await attempts.LateResponseAsync(e).ConfigureAwait(false);
                OnLateResponse(server);
                return response;
            }
            catch (LogBrokerException rejection) when (rejection != e)
            {
                OnLateResponse(rejection.Endpoint!);
                throw;
            }
        }
    }

    private async Task<TResponse> RetryAsync<TRequest, TResponse>(
        CallAttempts<TResponse> attempts, Method<TRequest, TResponse> method, Func<TRequest> request, long begin, TimeSpan limit)
    {
        TimeProvider time = Calls.Options.TimeProvider;
        for (int attempt = 1, redirects = 0; ; attempt++)
        {
            LogBrokerException failure;
            try
            {
                string server = await FindAsync(attempts.Cancellation).ConfigureAwait(false);
                var callInfo = new CallInfo(server, Attempts: attempt, Elapsed: time.GetElapsedTime(begin));
                try
                {
                    return await attempts.SendAsync(callInfo, method, request()).ConfigureAwait(false);
                }
                catch (RpcException e)
                {
                    throw CallErrors.ToException(e, callInfo with { Elapsed = time.GetElapsedTime(begin) });
                }
            }
            catch (LogBrokerException e) when (IsWorthRetrying(e))
            {
                failure = e;
            }

            if (await RedirectAsync(failure, attempts.Cancellation).ConfigureAwait(false) && redirects++ < RedirectsMax)
            {
                continue;
            }

            redirects = 0;
            TimeSpan wait = Calls.Retry.Wait(attempt, failure.RetryAfter);
            if (time.GetElapsedTime(begin) + wait >= LimitAfter(failure, limit))
            {
                throw failure;
            }

            LogEvents.CallRetried(Calls.Log, attempt, wait.TotalMilliseconds, failure.Message);
            await Task.Delay(wait, time, attempts.Cancellation).ConfigureAwait(false);
        }
    }
}
