using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.Client;

/// <summary>
/// Calls the coordinator of one group or transactional id, and follows it when it moves. Any node can locate it. Thread-safe.
/// </summary>
internal sealed class CoordinatorCalls(
    BrokerCalls calls, string what, Func<CallRules, CancellationToken, Task<(FindCoordinatorResponse Response, string Server)>> find)
{
    /// <summary>The number of consecutive redirects before a call backs off, because two nodes may redirect to each other.</summary>
    private const int RedirectsMax = 3;

    /// <summary>The maximum number of offsets to commit or fetch in one request; more are split over several.</summary>
    public const int OffsetsPerRequestMax = 10_000;

    private volatile string? _server;

    /// <summary>Calls the coordinator of a group.</summary>
    public CoordinatorCalls(BrokerCalls calls, string group)
        : this(calls, $"group {ShownValue.Of(group)}", (rules, cancellation) => calls.CallAsync(
            GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = group }, rules, cancellation))
    {
    }

    /// <summary>Returns the coordinator's address, and looks it up if it is not cached.</summary>
    /// <exception cref="LogBrokerException">No node knows it, or no node is reachable.</exception>
    public async ValueTask<string> FindAsync(CancellationToken cancellation)
    {
        if (_server is { } known)
        {
            return known;
        }

        var rules = new CallRules(null, IsRepeatable: true, AttemptTimeout: CallRules.WorkTimeout);
        (FindCoordinatorResponse found, _) = await find(rules, cancellation).ConfigureAwait(false);
        if (calls.Servers.AddressOf(found.NodeId) is null)
        {
            // The advertised address may be unreachable from here. Metadata reveals which node is at the address that we already use.
            await new ClusterCalls(calls).GetMetadataAsync([], cancellation).ConfigureAwait(false);
        }

        string server = AddressOf(found.NodeId, found.GrpcAddress)
            ?? throw new LogBrokerException(
                ErrorCode.NotCoordinator,
                $"the coordinator of {what} is node {found.NodeId}, whose address is not known");
        _server = server;
        return server;
    }

    /// <summary>Updates or clears the cached coordinator after a failure. True if the failure named a different one.</summary>
    public bool ApplyCoordinatorHint(LogBrokerException failure)
    {
        string? failed = failure.Endpoint;
        if (failure is ServerUnreachableException && failed is not null)
        {
            calls.Servers.MarkUnreachable(failed);
        }
        else if (failure.Reason == ErrorCode.Timeout && failed is not null)
        {
            calls.Servers.Suspect(failed);
        }

        if (failure.Reason == ErrorCode.CoordinatorLoading)
        {
            return false;
        }

        string? named = failure.Reason == ErrorCode.NotCoordinator ? HintedCoordinator(failure) : null;
        bool isRedirect = named is not null && !string.Equals(named, failed, StringComparison.OrdinalIgnoreCase);
        if (isRedirect)
        {
            _server = named;
        }
        else if (failed is null || string.Equals(_server, failed, StringComparison.OrdinalIgnoreCase))
        {
            _server = null;
        }

        return isRedirect;
    }

    /// <summary>Calls the coordinator, retrying until a timeout while it moves or loads. The request must be safe to repeat.</summary>
    /// <param name="method">The method.</param>
    /// <param name="request">Builds the request for each attempt.</param>
    /// <param name="limit">The timeout; at most <see cref="LogBrokerClientOptions.RequestTimeout"/>.</param>
    /// <param name="cancellation">Cancels the call.</param>
    /// <exception cref="LogBrokerException">The coordinator rejects the request, or was not found in time.</exception>
    public async Task<TResponse> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, Func<TRequest> request, TimeSpan limit, CancellationToken cancellation)
    {
        TimeProvider time = calls.Options.TimeProvider;
        limit = limit < calls.Options.RequestTimeout ? limit : calls.Options.RequestTimeout;
        long begin = time.GetTimestamp();
        for (int attempt = 1, redirects = 0; ; attempt++)
        {
            LogBrokerException failure;
            try
            {
                string server = await FindAsync(cancellation).ConfigureAwait(false);
                TimeSpan left = limit - time.GetElapsedTime(begin);
                return await OnceAsync(server, method, request(), attempt, begin, left, cancellation).ConfigureAwait(false);
            }
            catch (LogBrokerException e) when (MayRetry(e))
            {
                failure = e;
            }

            if (ApplyCoordinatorHint(failure) && redirects++ < RedirectsMax)
            {
                continue;
            }

            redirects = 0;
            TimeSpan wait = calls.Retry.Wait(attempt, failure.RetryAfter);
            TimeSpan timeLimit = failure is ServerUnreachableException && calls.Options.ConnectTimeout < limit
                ? calls.Options.ConnectTimeout
                : limit;
            if (time.GetElapsedTime(begin) + wait >= timeLimit)
            {
                throw failure;
            }

            LogEvents.CallRetried(calls.Log, attempt, wait.TotalMilliseconds, failure.Message);
            await Task.Delay(wait, time, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>True when the same request may succeed shortly, without an operator's intervention.</summary>
    public static bool MayRetry(LogBrokerException failure) =>
        failure.Reason is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading or ErrorCode.OutcomeUnknown
        || (failure.IsRetriable && failure.Reason is not (
            ErrorCode.UnknownMember or ErrorCode.FencedMemberEpoch or ErrorCode.GroupNotEmpty or ErrorCode.GroupFull));

    private async Task<TResponse> OnceAsync<TRequest, TResponse>(
        string server,
        Method<TRequest, TResponse> method,
        TRequest request,
        int attempt,
        long begin,
        TimeSpan left,
        CancellationToken cancellation)
    {
        TimeSpan timeout = CallRules.TimeoutOfAttempt(CallRules.WorkTimeout, attempt);
        timeout = timeout < left && calls.Servers.HasSeveral ? timeout : left;
        try
        {
            return await calls.OnceAsync(server, method, request, timeout, cancellation).ConfigureAwait(false);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            TimeSpan elapsed = calls.Options.TimeProvider.GetElapsedTime(begin);
            throw CallErrors.ToException(e, new CallInfo(server, Attempts: attempt, Elapsed: elapsed));
        }
    }

    private string? HintedCoordinator(LogBrokerException failure)
    {
        IReadOnlyDictionary<string, string> details = failure.Details;
        string? text = details.GetValueOrDefault("coordinatorNodeId");
        int node = int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int number) ? number : 0;
        return AddressOf(node, details.GetValueOrDefault("coordinatorAddress") ?? string.Empty);
    }

    /// <summary>
    /// Resolves the address of a node that a response named. A new address is trusted, because the node may have restarted with it.
    /// Otherwise the address at which the node last responded is used.
    /// </summary>
    private string? AddressOf(int node, string address)
    {
        if (node > 0)
        {
            calls.Servers.Learn(node, address);
        }

        return (node > 0 ? calls.Servers.AddressOf(node) : null) ?? ServerList.TryParseOne(address);
    }
}
