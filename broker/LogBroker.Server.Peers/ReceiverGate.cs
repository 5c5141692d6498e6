using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Peers;

/// <summary>Forwards to the receiver until the transport stops; later messages are released. Thread-safe.</summary>
internal sealed class ReceiverGate(IPeerReceiver receiver, CancellationToken stop) : IPeerReceiver
{
    public HandshakeData Handshake => receiver.Handshake;

    public string? OnHandshake(PeerIdentity peer, HandshakeData data) =>
        stop.IsCancellationRequested ? null : receiver.OnHandshake(peer, data);

    public void Received(PeerIdentity from, PeerMessage message)
    {
        if (stop.IsCancellationRequested)
        {
            (message as PartitionMessage)?.Received?.Return();
        }
        else
        {
            receiver.Received(from, message);
        }
    }

    public void LinkUp(PeerIdentity peer)
    {
        if (!stop.IsCancellationRequested)
        {
            receiver.LinkUp(peer);
        }
    }

    public void LinkDown(NodeId peer, bool isGone)
    {
        if (!stop.IsCancellationRequested)
        {
            receiver.LinkDown(peer, isGone);
        }
    }

    public void Drained(NodeId to)
    {
        if (!stop.IsCancellationRequested)
        {
            receiver.Drained(to);
        }
    }
}
