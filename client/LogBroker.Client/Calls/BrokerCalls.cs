using LogBroker.Protocol;
using LogBroker.Rpc;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>Makes unary calls to any reachable server or to the controller, with retries. Owns the channels. Thread-safe.</summary>
internal sealed class BrokerCalls : IDisposable
{
    /// <summary>The maximum number of redirects to the controller in one round (one pass over the servers).</summary>
    private const int RedirectsMax = 4;

    private readonly LogBrokerClientOptions _options;
    private readonly RetryPolicy _retry;
    private readonly ILogger _log;
    private volatile string? _controller;

    public BrokerCalls(LogBrokerClientOptions options)
    {
        _options = options;
        _retry = new RetryPolicy(options);
        _log = new GuardedLog(options.LoggerFactory.CreateLogger(SdkTelemetry.Name));
        Channels = new ChannelPool(options, _log);
        Servers = new KnownServers(ServerList.Parse(options.Servers), options.TimeProvider) { OnUnreachable = Channels.Reconnect };
        Advertised = new AdvertisedAddresses(this);
    }

    public KnownServers Servers { get; }

    public AdvertisedAddresses Advertised { get; }

    public ChannelPool Channels { get; }

    public LogBrokerClientOptions Options => _options;

    public RetryPolicy Retry => _retry;

    public ILogger Log => _log;

    /// <summary>
    /// Tries one server after another until one responds. If none does, it backs off and starts over, for as long as
    /// <see cref="LogBrokerClientOptions.ConnectTimeout"/> allows while servers are unreachable, and
    /// <see cref="LogBrokerClientOptions.RequestTimeout"/> while errors are retriable.
    /// </summary>
    /// <exception cref="OutcomeUnknownException">The response was lost and repeating the request may do harm.</exception>
    /// <exception cref="LogBrokerException">The request was rejected, or no server is reachable.</exception>
    public async Task<(TResponse Response, string Server)> CallAsync<TRequest, TResponse>(
        Method<TRequest, TResponse> method, TRequest request, CallRules rules, CancellationToken cancellation)
    {
        long begin = _options.TimeProvider.GetTimestamp();
        using var attempts = new CallAttempts<TResponse>(this, rules, begin, _options.RequestTimeout, cancellation);
        (TResponse Response, string Server) result;
        try
        {
            result = await RetryAsync(attempts, method, request, rules, begin).ConfigureAwait(false);
        }
        catch (Exception e) when (attempts.HasTimedOutRead)
        {
            result = await attempts.LateResponseAsync(e).ConfigureAwait(false);
        }

        Servers.OnResponse(result.Server);
        if (rules.NeedsController)
        {
            _controller = result.Server;
        }

        return result;
    }

    /// <summary>Sends one request to one server, with a timeout of at least 1 ms. Any failure is an <see cref="RpcException"/>.</summary>
    public async Task<TResponse> OnceAsync<TRequest, TResponse>(
        string server, Method<TRequest, TResponse> method, TRequest request, TimeSpan timeout, CancellationToken cancellation)
    {
        using AsyncUnaryCall<TResponse> call = Channels.For(server, ChannelUse.Control).Unary(
            method, request, new CallOptions(timeout: Max(timeout, TimeSpan.FromMilliseconds(1)), cancellationToken: cancellation));
        try
        {
            return await call.ResponseAsync.ConfigureAwait(false);
        }
        catch (RpcException e) when (e is { StatusCode: StatusCode.DeadlineExceeded, RpcStatus: null })
        {
            Channels.Reconnect(server);
            throw;
        }
    }

    /// <summary>Sends one request to one server, within <see cref="LogBrokerClientOptions.RequestTimeout"/>.</summary>
    /// <exception cref="LogBrokerException">The server rejects it or is unreachable.</exception>
    public Task<TResponse> CallServerAsync<TRequest, TResponse>(
        string server, Method<TRequest, TResponse> method, TRequest request, CancellationToken cancellation) =>
        CallServerAsync(server, method, request, new CallInfo(server), _options.RequestTimeout, cancellation);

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
            return await OnceAsync(server, method, request, timeout, cancellation).ConfigureAwait(false);
        }
        catch (RpcException e)
        {
            cancellation.ThrowIfCancellationRequested();
            throw CallErrors.ToException(e, callInfo);
        }
    }

    /// <summary>
    /// How long a call may last while these servers are unreachable. The wait for a look-up ends before the request timeout, so that the
    /// server is reported as unreachable rather than slow.
    /// </summary>
    public TimeSpan UnreachableLimit(params IEnumerable<string?> servers) =>
        servers.OfType<string>().Any(server => _options.PendingLookup(server) is not null)
            ? Max(_options.ConnectTimeout, _options.RequestTimeout * 0.8)
            : _options.ConnectTimeout;

    public void Dispose() => Channels.Dispose();

    private async Task<(TResponse Response, string Server)> RetryAsync<TRequest, TResponse>(
        CallAttempts<TResponse> attempts, Method<TRequest, TResponse> method, TRequest request, CallRules rules, long begin)
    {
        LogBrokerException? lastError = null;
        bool mayBeApplied = false;
        for (int attempt = 1; ; attempt++)
        {
            long roundBegin = _options.TimeProvider.GetTimestamp();
            string? first = rules.NeedsController && _controller is { } known && !Servers.IsInBackoff(known) ? known : null;
            var round = new Round(Servers.InOrder(rules.UseOtherServer || attempt > 1), first);
            while (round.TryNext(Servers, out string? server))
            {
                var callInfo = new CallInfo(server, rules.Topic, null, attempt, _options.TimeProvider.GetElapsedTime(begin));
                try
                {
                    return (await attempts.SendAsync(callInfo, method, request).ConfigureAwait(false), server);
                }
                catch (RpcException e)
                {
                    callInfo = callInfo with { Elapsed = _options.TimeProvider.GetElapsedTime(begin) };
                    LogBrokerException failure = CallErrors.ToException(e, callInfo);
                    mayBeApplied |= OnFailure(e, failure, rules);
                    round.Add(failure, rules.NeedsController ? AddressOfController(failure) : null);
                }
            }

            // If the last round timed out only because little time was left, report the more informative earlier error instead: a server's
            // response, or that no server was reachable.
            bool wasRoundShort = _options.TimeProvider.GetElapsedTime(roundBegin) < _options.NodeConnectTimeout;
            LogBrokerException why = round.Failure!;
            if (why.Reason == ErrorCode.Timeout && lastError is not null && (lastError is not ServerUnreachableException || wasRoundShort))
            {
                why = lastError;
            }

            if (why is not ServerUnreachableException || lastError is null or ServerUnreachableException)
            {
                lastError = why;
            }

            rules.OnRetry?.Invoke(lastError);
            try
            {
                await WaitOrThrow(why, begin, attempt, round.Tried, attempts.Cancellation).ConfigureAwait(false);
            }
            catch (LogBrokerException e) when (mayBeApplied && rules.IsChange && e is not OutcomeUnknownException)
            {
                throw UnknownOutcome(e);
            }
        }
    }

    /// <summary>Records a server's failure; throws if a retry is not allowed. True if the server may have applied the request.</summary>
    private bool OnFailure(RpcException e, LogBrokerException failure, CallRules rules)
    {
        if (CallErrors.IsTlsFailure(e))
        {
            // A TLS failure concerns one node: the others are still tried once.
            Servers.MarkUnreachable(failure.Endpoint!);
            return false;
        }

        bool isUnreachable = failure is ServerUnreachableException;
        if (isUnreachable)
        {
            Servers.MarkUnreachable(failure.Endpoint!);
        }
        else if (failure.Reason == ErrorCode.Timeout)
        {
            Servers.Suspect(failure.Endpoint!);
        }

        // A timeout without details expired on the client, so the server may have continued.
        bool isLost = isUnreachable ? !CallErrors.WasNeverSent(e) : failure.Reason == ErrorCode.Timeout && e.RpcStatus is null;
        if (isLost && !rules.IsRepeatable)
        {
            throw UnknownOutcome(failure);
        }

        bool mayRetry = isUnreachable
            || (failure.Reason is ErrorCode.Timeout or ErrorCode.OutcomeUnknown ? rules.IsRepeatable : failure.IsRetriable);
        return mayRetry ? isLost || failure is OutcomeUnknownException : throw failure;
    }

    private static OutcomeUnknownException UnknownOutcome(LogBrokerException failure) =>
        new($"the request may or may not have been applied: {failure.Message}", failure)
        {
            Topic = failure.Topic,
            Endpoint = failure.Endpoint,
            Attempts = failure.Attempts,
            Elapsed = failure.Elapsed,
        };

    /// <summary>The controller that an error names, or null. It may be a new node, so it is added to the known servers.</summary>
    private string? AddressOfController(LogBrokerException failure)
    {
        if (!LeaderHint.TryRead(failure, out LeaderHint hint))
        {
            return null;
        }

        if (hint.Address is not null && Servers.AddressOf(hint.NodeId) is null)
        {
            Servers.Learn(hint.NodeId, hint.Address);
        }

        return hint.Address ?? Servers.AddressOf(hint.NodeId);
    }

    private async Task WaitOrThrow(
        LogBrokerException failure, long begin, int attempt, IReadOnlyCollection<string> servers, CancellationToken cancellation)
    {
        TimeSpan limit = failure is ServerUnreachableException
            ? Min(UnreachableLimit(servers), _options.RequestTimeout)
            : _options.RequestTimeout;
        TimeSpan wait = _retry.Wait(attempt, failure.RetryAfter);
        TimeSpan elapsed = _options.TimeProvider.GetElapsedTime(begin);
        if (elapsed + wait >= limit || failure.Reason == ErrorCode.Unauthenticated)
        {
            throw failure is ServerUnreachableException && servers.Count > 1
                ? new ServerUnreachableException($"none of {string.Join(", ", servers)} can be reached; {failure.Message}", failure)
                {
                    Topic = failure.Topic,
                    Endpoint = failure.Endpoint,
                    Attempts = attempt,
                    Elapsed = elapsed,
                }
                : failure;
        }

        LogEvents.CallRetried(_log, attempt, wait.TotalMilliseconds, failure.Message);
        await Task.Delay(wait, _options.TimeProvider, cancellation).ConfigureAwait(false);
    }

    private static TimeSpan Max(TimeSpan a, TimeSpan b) => a > b ? a : b;

    private static TimeSpan Min(TimeSpan a, TimeSpan b) => a < b ? a : b;

    /// <summary>One call's pass over the servers. Each is tried at most once; those in backoff only if no other has responded.</summary>
    private sealed class Round(List<string> servers, string? first)
    {
        private readonly HashSet<string> _tried = new(StringComparer.OrdinalIgnoreCase);
        private string? _next = first;
        private int _index;
        private int _redirects;
        private bool _hasResponse;

        /// <summary>
        /// The most useful failure. A server's error response takes precedence over an unreachable server, and the controller's own error
        /// over another node's NOT_LEADER.
        /// </summary>
        public LogBrokerException? Failure { get; private set; }

        public IReadOnlyCollection<string> Tried => _tried;

        public bool TryNext(KnownServers knownServers, [System.Diagnostics.CodeAnalysis.NotNullWhen(true)] out string? server)
        {
            server = _next;
            _next = null;
            if (server is not null && _tried.Add(server))
            {
                return true;
            }

            while (_index < servers.Count)
            {
                server = servers[_index++];
                if (!(_hasResponse && knownServers.IsInBackoff(server)) && _tried.Add(server))
                {
                    return true;
                }
            }

            return false;
        }

        public void Add(LogBrokerException failure, string? hint)
        {
            _hasResponse |= failure is not ServerUnreachableException;
            if (Failure is null or ServerUnreachableException || (Failure.Reason == ErrorCode.NotLeader && IsControllersError(failure)))
            {
                Failure = failure;
            }

            if (hint is not null && _redirects < RedirectsMax && !_tried.Contains(hint))
            {
                _redirects++;
                _next = hint;
            }
        }

        /// <summary>False for the failures that a node can have without being the controller.</summary>
        private static bool IsControllersError(LogBrokerException failure) =>
            failure.Reason is not (ErrorCode.None or ErrorCode.NotLeader or ErrorCode.Timeout or ErrorCode.ShuttingDown);
    }
}
