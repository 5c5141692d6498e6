using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>Calls the one node that can handle a request, such as a leader or a coordinator, and follows redirects to it.</summary>
internal abstract class RedirectedCalls(BrokerCalls calls)
{
    /// <summary>The number of consecutive redirects before a call backs off, because two nodes may redirect to each other.</summary>
    private const int RedirectsMax = 3;

    protected BrokerCalls Calls => calls;

    /// <summary>Calls the node, and retries until a timeout while it moves or loads. The request must be safe to repeat.</summary>
    /// <param name="method">The method.</param>
    /// <param name="request">Builds the request for each attempt.</param>
    /// <param name="limit">The timeout; at most <see cref="LogBrokerClientOptions.RequestTimeout"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="LogBrokerException">The node rejects the request, or was not found in time.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Func<TRequest> request, TimeSpan limit, CancellationToken cancellation)
    {
        TimeProvider time = Calls.Options.TimeProvider;
        if (limit >= Calls.Options.RequestTimeout)
        {
            limit = Calls.Options.RequestTimeout;
        }

        long begin = time.GetTimestamp();
        for (int attempt = 1, redirects = 0; ; attempt++)
        {
            LogBrokerException failure;
            try
            {
                string server = await FindAsync(cancellation).ConfigureAwait(false);
                TimeSpan timeout = TimeoutOfAttempt(attempt, limit - time.GetElapsedTime(begin));
                try
                {
                    return await Calls.OnceAsync(server, method, request(), timeout, cancellation).ConfigureAwait(false);
                }
                catch (RpcException e)
                {
                    cancellation.ThrowIfCancellationRequested();
                    throw CallErrors.ToException(e, new CallInfo(server, Attempts: attempt, Elapsed: time.GetElapsedTime(begin)));
                }
            }
            catch (LogBrokerException e) when (IsWorthRetrying(e))
            {
                failure = e;
            }

            if (await RedirectAsync(failure, cancellation).ConfigureAwait(false) && redirects++ < RedirectsMax)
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
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Returns the node's address, and looks it up if it is not known.</summary>
    /// <exception cref="LogBrokerException">No node knows it, or no node is reachable.</exception>
    public abstract ValueTask<string> FindAsync(CancellationToken cancellation);

    protected abstract bool IsWorthRetrying(LogBrokerException failure);

    /// <summary>Updates or forgets the node's address after a failure. True if the failure named a node to call at once.</summary>
    protected abstract ValueTask<bool> RedirectAsync(LogBrokerException failure, CancellationToken cancellation);

    protected virtual TimeSpan TimeoutOfAttempt(int attempt, TimeSpan left) => left;

    /// <summary>The time after which a call gives up, if its last attempt had this failure.</summary>
    protected virtual TimeSpan LimitAfter(LogBrokerException failure, TimeSpan limit) => limit;
}
