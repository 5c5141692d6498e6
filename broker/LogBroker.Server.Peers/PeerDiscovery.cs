using System.Collections.Concurrent;
using System.Security.Authentication;
using LogBroker.Protocol;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Peers;

/// <summary>
/// Runs discovery handshakes, in which a node learns about its cluster from a member without keeping a connection. At most one runs per
/// address. Failure policy: a failure is logged, rate-limited, and the caller retries. Thread-safe.
/// </summary>
internal sealed class PeerDiscovery(PeerDialer dialer, PeerTransportSettings settings, ILogger log)
{
    private readonly ConcurrentDictionary<string, bool> _inProgress = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, LogRateLimiter> _logLimiters = new(StringComparer.Ordinal);

    /// <summary>False while a handshake with the address is running; otherwise <see cref="RunAsync"/> must follow.</summary>
    public bool TryBegin(string address) => _inProgress.TryAdd(address, true);

    public async Task RunAsync(string address, CancellationToken stop)
    {
        string? problem = await DiscoverAsync(address, stop);
        if (problem is not null
            && !stop.IsCancellationRequested
            && _logLimiters.GetOrAdd(address, _ => new LogRateLimiter(settings.LogPeriod, settings.Time)).TryAcquire(out long suppressed))
        {
            PeerLog.DiscoveryFailed(log, address, PeerLog.Sanitize(problem), suppressed);
        }

        _inProgress.TryRemove(address, out _);
    }

    private async Task<string?> DiscoverAsync(string address, CancellationToken stop)
    {
        try
        {
            if (await dialer.RefusalOfAsync(address, stop) is { } refusal)
            {
                return refusal;
            }

            await using var channel = dialer.ChannelTo(NodeId.None, address);
            using var call = dialer.Call(channel, stop);
            await dialer.HandshakeAsync(NodeId.None, call, stop);
            return null;
        }
        catch (Exception e)
        {
            return e switch
            {
                RpcException { StatusCode: StatusCode.Unimplemented } => "this is a port for clients: give the peer port of a member",
                RpcException { StatusCode: StatusCode.FailedPrecondition or StatusCode.PermissionDenied } refused => refused.Status.Detail,
                _ when e.GetBaseException() is AuthenticationException untrusted => untrusted.Message,
                _ => dialer.WhyUnreachable(e),
            };
        }
    }
}
