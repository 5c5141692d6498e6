using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>
/// Calls the coordinator of one group or transactional id, and follows it when it moves. Any node can locate it. Thread-safe.
/// </summary>
internal sealed class CoordinatorCalls(
    BrokerCalls calls, string what, Func<CallRules, CancellationToken, Task<(FindCoordinatorResponse Response, string Server)>> find)
    : RedirectedCalls(calls)
{
    /// <summary>The maximum number of offsets to commit or fetch in one request; more are split over several.</summary>
    public const int OffsetsPerRequestMax = 10_000;

    private volatile string? _server;

    /// <summary>Calls the coordinator of a group.</summary>
    public CoordinatorCalls(BrokerCalls calls, string group)
        : this(calls, $"group {ShownValue.Of(group)}", (rules, cancellation) => calls.CallAsync(
            GroupMethods.FindCoordinator, new FindCoordinatorRequest { Group = group }, rules, cancellation))
    {
    }

    protected override TimeSpan? AttemptTimeout => CallRules.WorkTimeout;

    /// <summary>Calls the coordinator of a transactional id.</summary>
    /// <param name="calls">The client's calls.</param>
    /// <param name="id">The transactional id.</param>
    /// <param name="onlyExisting">True for admin calls, whose lookups must not enable transactions in a cluster.</param>
    public static CoordinatorCalls OfTransaction(BrokerCalls calls, string id, bool onlyExisting) =>
        new(calls, $"transactional id {ShownValue.Of(id)}", (rules, cancellation) => calls.CallAsync(
            TransactionMethods.FindCoordinator, new() { TransactionalId = id, OnlyExisting = onlyExisting }, rules, cancellation));

    public override async ValueTask<string> FindAsync(CancellationToken cancellation)
    {
        if (_server is { } known)
        {
            return known;
        }

        // The first lookup in a cluster may create an internal topic, but many clients do that concurrently anyway.
        (FindCoordinatorResponse found, _) = await find(CallRules.SlowQuery(null), cancellation).ConfigureAwait(false);
        if (Calls.Servers.AddressOf(found.NodeId) is null)
        {
            // The advertised address may be unreachable from here. Metadata reveals which node is at the address that we already use.
            await Calls.GetMetadataAsync([], cancellation).ConfigureAwait(false);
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
            Calls.Servers.MarkUnreachable(failed);
        }
        else if (failure.Reason == ErrorCode.Timeout && failed is not null)
        {
            Calls.Servers.Suspect(failed);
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

    /// <summary>True when the same request may succeed shortly, without an operator's intervention.</summary>
    public static bool MayRetry(LogBrokerException failure) =>
        failure.Reason is ErrorCode.NotCoordinator or ErrorCode.CoordinatorLoading or ErrorCode.OutcomeUnknown
        || (failure.IsRetriable && failure.Reason is not (
            ErrorCode.UnknownMember or ErrorCode.FencedMemberEpoch or ErrorCode.GroupNotEmpty or ErrorCode.GroupFull));

    protected override bool IsWorthRetrying(LogBrokerException failure) => MayRetry(failure);

    protected override ValueTask<bool> RedirectAsync(LogBrokerException failure, CancellationToken cancellation) =>
        new(ApplyCoordinatorHint(failure));

    // The timeout has cleared the cached coordinator. On a slow broker, the next call would spend most of its time on finding it again.
    protected override void OnLateResponse(string server) => _server ??= server;

    protected override TimeSpan LimitAfter(LogBrokerException failure, TimeSpan limit)
    {
        if (failure is not ServerUnreachableException)
        {
            return limit;
        }

        TimeSpan unreachableLimit = Calls.UnreachableLimit(failure.Endpoint);
        return unreachableLimit < limit ? unreachableLimit : limit;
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
            Calls.Servers.Learn(node, address);
        }

        return (node > 0 ? Calls.Servers.AddressOf(node) : null) ?? ServerList.TryParseOne(address);
    }
}
