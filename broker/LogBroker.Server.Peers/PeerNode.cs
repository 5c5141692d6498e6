using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Rpc.Server;

namespace LogBroker.Server.Peers;

/// <summary>
/// One peer and its two links: the stream that this node dialed, and the one that it accepted. Notifies the receiver of link changes in
/// order. Thread-safe: links change under one lock, which is held during the notification; senders only read the fields.
/// </summary>
internal sealed class PeerNode(ClusterNode node, PeerTransportSettings settings)
{
    /// <summary>The dialed link carries the heartbeats, so only this many bytes of log entries may wait for it.</summary>
    private const int DialedEntryBytesMax = 256 * 1024;

    private readonly Lock _lock = new();
    private PeerLink? _dialed;
    private PeerLink? _accepted;
    private readonly CancellationTokenSource _stopped = new();
    private volatile string[] _addresses = [node.PeerAddress];
    private volatile string? _reachedAt;
    private RpcException? _stopReason;
    private TaskCompletionSource _nextAccepted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public NodeId Node => node.Node;

    /// <summary>The HOST:PORT to dial; "" while unknown. Existing links survive a change.</summary>
    public string Address => Addresses[0];

    /// <summary>The addresses to dial, in order: first the one that worked last, if it is still among them.</summary>
    public string[] Addresses => _addresses is [var first, var second] && second == _reachedAt ? [second, first] : _addresses;

    /// <summary>Sets the addresses to dial: the configured one, then any that the peer announced after it moved.</summary>
    public void SetAddresses(string[] addresses) => _addresses = addresses;

    /// <summary>Records that the node has proven its identity at an address.</summary>
    public void OnReachedAt(string address) => _reachedAt = address;

    /// <summary>True if the last attempt to dial ended with <see cref="PeerRefusals.Outdated"/>.</summary>
    public bool IsOutdated { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Fires when the node is no longer a peer, or the transport stops.</summary>
    public CancellationToken Stopped => _stopped.Token;

    /// <summary>Rate-limits log lines about attempts that either side rejected.</summary>
    public LogRateLimiter RefusalLogLimiter { get; } = new(settings.LogPeriod, settings.Time);

    /// <summary>Rate-limits log lines about protocol violations.</summary>
    public LogRateLimiter ViolationLogLimiter { get; } = new(settings.LogPeriod, settings.Time);

    /// <summary>Completes when the peer dials this node. That proves it is up, so the dial backoff can end.</summary>
    public Task NextInboundLink => Volatile.Read(ref _nextAccepted).Task;

    public IEnumerable<PeerLink> Links
    {
        get
        {
            if (LinkOf(LinkSide.Dialed) is { } dialed)
            {
                yield return dialed;
            }

            if (LinkOf(LinkSide.Accepted) is { } accepted)
            {
                yield return accepted;
            }
        }
    }

    /// <summary>The link of a direction, or null.</summary>
    public PeerLink? LinkOf(LinkSide side) => side is LinkSide.Dialed ? Volatile.Read(ref _dialed) : Volatile.Read(ref _accepted);

    /// <summary>
    /// Sends a fetch, a small fetch response or a vote on the accepted link, where a frame needs the fewest thread hops. While large frames
    /// fill that link, it takes the dialed one, so that it does not wait behind them.
    /// </summary>
    /// <returns>False if the frame must take its usual link.</returns>
    public bool TryPostOnFasterLink(PeerFrame frame)
    {
        if (!PeerLink.AllowsBothDirections(frame) || LinkOf(LinkSide.Accepted) is not { } accepted)
        {
            return false;
        }

        if (!accepted.CarriesLargeFrames)
        {
            accepted.Post(frame);
            return true;
        }

        if (LinkOf(LinkSide.Dialed) is not { EntryBytes: < DialedEntryBytesMax } dialed || frame.TryLoad() is not { } loaded)
        {
            return false;
        }

        dialed.Post(loaded);
        return true;
    }

    /// <summary>Returns the id of another data directory that is connected under this node id, or null.</summary>
    public DirectoryId? FindConflictingDirectory(DirectoryId directory) =>
        Links.FirstOrDefault(live => live.IsOpen && live.Peer.Directory != directory)?.Peer.Directory;

    /// <summary>Installs a new link, replacing any older one in its direction. Fails if a live link has another data directory.</summary>
    /// <returns>Null, or the other directory.</returns>
    public DirectoryId? TryAddLink(PeerLink link, IPeerReceiver receiver)
    {
        lock (_lock)
        {
            if (FindConflictingDirectory(link.Peer.Directory) is { } other)
            {
                return other;
            }

            if (_stopReason is not null)
            {
                link.Close(_stopReason);
                return null;
            }

            var older = Set(link.Side, link);
            if (older is not null)
            {
                receiver.LinkDown(Node, isGone: false);
                older.Close(PeerRefusals.Replaced());
            }

            receiver.LinkUp(link.Peer);
        }

        if (link.Side is LinkSide.Accepted)
        {
            Interlocked.Exchange(ref _nextAccepted, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously))
                .SetResult();
        }

        return null;
    }

    /// <summary>Removes a lost link, unless a newer one has replaced it.</summary>
    public void RemoveLink(PeerLink link, bool isGone, IPeerReceiver receiver)
    {
        lock (_lock)
        {
            if (LinkOf(link.Side) != link)
            {
                return;
            }

            Set(link.Side, null);
            receiver.LinkDown(Node, isGone);
        }
    }

    /// <summary>Closes the current links and rejects new ones.</summary>
    public void Stop(RpcException reason)
    {
        PeerLink[] links;
        lock (_lock)
        {
            _stopReason ??= reason;
            links = [.. Links];
        }

        foreach (var link in links)
        {
            link.Close(reason);
        }

        _ = _stopped.CancelAsync(); // not on this thread, which may be the broker's
    }

    private PeerLink? Set(LinkSide side, PeerLink? link) =>
        side is LinkSide.Dialed ? Interlocked.Exchange(ref _dialed, link) : Interlocked.Exchange(ref _accepted, link);
}
