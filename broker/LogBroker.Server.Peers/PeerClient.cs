using System.Security.Authentication;
using LogBroker.Rpc;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Peers;

/// <summary>
/// Keeps an outbound link (an authenticated stream) to one peer while the peer is a member. After losing the link it redials immediately,
/// then with exponential backoff; an inbound link from the peer ends the wait. Failure policy: only cancellation ends the loop. Shares no
/// state with other threads.
/// </summary>
internal sealed class PeerClient(PeerNode node, PeerConnections connections, PeerDialer dialer, PeerTransportSettings settings, ILogger log)
{
    private TimeSpan _backoff = TimeSpan.Zero;

    /// <summary>The time of the first failed attempt since the last link; null if none has failed.</summary>
    private long? _unreachableAt;

    /// <summary>Dials until the token fires.</summary>
    public async Task RunAsync(CancellationToken stop)
    {
        var inboundLink = node.NextInboundLink;
        while (!stop.IsCancellationRequested)
        {
            try
            {
                await WaitAsync(inboundLink, stop);
                inboundLink = node.NextInboundLink;
                foreach (string address in node.Addresses)
                {
                    if (await ConnectAndRunAsync(address, stop))
                    {
                        break;
                    }
                }
            }
            catch (OperationCanceledException) when (stop.IsCancellationRequested)
            {
                return;
            }
            catch (Exception e)
            {
                PeerLog.DialFailed(log, node.Node.Value, e);
            }
        }
    }

    private async Task WaitAsync(Task inboundLink, CancellationToken stop)
    {
        if (_backoff > TimeSpan.Zero)
        {
            using var delay = CancellationTokenSource.CreateLinkedTokenSource(stop);
            await Task.WhenAny(Task.Delay(_backoff, settings.Time, delay.Token), inboundLink);
            await delay.CancelAsync();
            stop.ThrowIfCancellationRequested();
        }

        var doubled = _backoff * 2;
        var longest = connections.HasDynamicMembership ? settings.BackoffMaxWithAddedNodes : settings.BackoffMax;
        _backoff = doubled < settings.BackoffMin ? settings.BackoffMin : doubled < longest ? doubled : longest;
    }

    /// <summary>Dials once and runs the link until it ends. Returns false if no link was established.</summary>
    private async Task<bool> ConnectAndRunAsync(string address, CancellationToken stop)
    {
        if (address.Length == 0 || !await MayDialAsync(address, stop))
        {
            return false;
        }

        await using var channel = dialer.ChannelTo(node.Node, address);
        using var call = dialer.Call(channel, stop);
        PeerLink link;
        try
        {
            link = connections.Register(node, LinkSide.Dialed, await dialer.HandshakeAsync(node.Node, call, stop));
        }
        catch (Exception e) when (e is RpcException or OperationCanceledException && !stop.IsCancellationRequested)
        {
            node.IsOutdated = e is RpcException refused && refused.Status.Detail == PeerRefusals.Outdated(node.Node).Status.Detail;
            LogFailure(address, e);
            return false;
        }

        node.IsOutdated = false;
        node.OnReachedAt(address);
        LogUp();
        long upAt = settings.Time.GetTimestamp();
        var failure = await link.RunAsync(call.ResponseStream, call.RequestStream);
        if (stop.IsCancellationRequested)
        {
            return true;
        }

        if (settings.Time.GetElapsedTime(upAt) >= settings.StableAfter)
        {
            _backoff = TimeSpan.Zero;
        }

        await connections.OnClosedAsync(node, link, failure);
        return true;
    }

    private async Task<bool> MayDialAsync(string address, CancellationToken stop)
    {
        string? refusal = await dialer.RefusalOfAsync(address, stop);
        if (refusal is not null && node.RefusalLogLimiter.TryAcquire(out long suppressed))
        {
            PeerLog.DialRefused(log, node.Node.Value, address, refusal, suppressed);
        }

        return refusal is null;
    }

    private void LogUp()
    {
        PeerLog.Dialed(log, node.Node.Value, node.Address);
        if (_unreachableAt is { } since)
        {
            PeerLog.Reached(log, node.Node.Value, node.Address, settings.Time.GetElapsedTime(since).TotalSeconds);
            _unreachableAt = null;
        }
    }

    private void LogFailure(string address, Exception e)
    {
        if (PeerViolation.Describe(e) is { } what)
        {
            if (node.ViolationLogLimiter.TryAcquire(out long suppressed))
            {
                PeerLog.Violation(log, node.Node.Value, address, PeerLog.Sanitize(what), suppressed);
            }
        }
        else if (e is RpcException { StatusCode: not (StatusCode.Unavailable or StatusCode.Cancelled) } refused)
        {
            if (node.RefusalLogLimiter.TryAcquire(out long suppressed))
            {
                PeerLog.DialRefused(log, node.Node.Value, address, PeerLog.Sanitize(refused.Message), suppressed);
            }
        }
        else if (e.GetBaseException() is AuthenticationException untrusted)
        {
            if (node.RefusalLogLimiter.TryAcquire(out long suppressed))
            {
                PeerLog.DialRefused(log, node.Node.Value, address, PeerLog.Sanitize(untrusted.Message), suppressed);
            }
        }
        else if (_unreachableAt is null)
        {
            _unreachableAt = settings.Time.GetTimestamp();
            PeerLog.Unreachable(log, node.Node.Value, address, PeerLog.Sanitize(dialer.WhyUnreachable(e)));
        }
        else
        {
            PeerLog.StillUnreachable(log, node.Node.Value, address, PeerLog.Sanitize(dialer.WhyUnreachable(e)));
        }
    }
}
