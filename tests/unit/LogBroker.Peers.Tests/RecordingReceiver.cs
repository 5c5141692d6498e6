using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Peers.Tests;

/// <summary>An event that the transport reported to a receiver.</summary>
internal abstract record PeerEvent;

internal sealed record MessageEvent(PeerIdentity From, PeerMessage Message) : PeerEvent;

internal sealed record LinkUpEvent(PeerIdentity Peer) : PeerEvent;

internal sealed record LinkDownEvent(NodeId Peer, bool IsGone) : PeerEvent;

internal sealed record DrainedEvent(NodeId To) : PeerEvent;

/// <summary>Records the transport's events in order, so that tests can wait for them. Thread-safe.</summary>
internal sealed class RecordingReceiver : IPeerReceiver
{
    private static readonly TimeSpan WaitMax = TimeSpan.FromSeconds(60);

    private readonly Lock _lock = new();
    private readonly List<PeerEvent> _events = [];
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public IReadOnlyList<PeerEvent> All
    {
        get
        {
            lock (_lock)
            {
                return [.. _events];
            }
        }
    }

    public IEnumerable<PeerMessage> Messages => All.OfType<MessageEvent>().Select(t => t.Message);

    /// <summary>Called with each message after it was kept.</summary>
    public Action<PeerIdentity, PeerMessage>? OnMessage { get; set; }

    public HandshakeData Handshake { get; set; } = HandshakeData.Blank;

    /// <summary>Called in each handshake. Returning a reason refuses the peer.</summary>
    public Func<PeerIdentity, HandshakeData, string?>? HandshakeCheck { get; set; }

    public string? OnHandshake(PeerIdentity peer, HandshakeData peerData) => HandshakeCheck?.Invoke(peer, peerData);

    public void Received(PeerIdentity from, PeerMessage message)
    {
        Keep(new MessageEvent(from, message));
        OnMessage?.Invoke(from, message);
    }

    public void LinkUp(PeerIdentity peer) => Keep(new LinkUpEvent(peer));

    public void LinkDown(NodeId peer, bool isGone) => Keep(new LinkDownEvent(peer, isGone));

    public void Drained(NodeId to) => Keep(new DrainedEvent(to));

    /// <summary>Waits for the nth event of a type.</summary>
    public async Task<T> WaitAsync<T>(int count = 1, Func<T, bool>? isIt = null)
        where T : PeerEvent
    {
        using var deadline = new CancellationTokenSource(WaitMax);
        while (true)
        {
            Task changed;
            lock (_lock)
            {
                if (_events.OfType<T>().Where(t => isIt?.Invoke(t) ?? true).Skip(count - 1).FirstOrDefault() is { } found)
                {
                    return found;
                }

                changed = _changed.Task;
            }

            await changed.WaitAsync(deadline.Token);
        }
    }

    private void Keep(PeerEvent peerEvent)
    {
        TaskCompletionSource changed;
        lock (_lock)
        {
            _events.Add(peerEvent);
            changed = _changed;
            _changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        }

        changed.SetResult();
    }
}
