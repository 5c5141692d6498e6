using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Passes each node-level peer message to the feature that registered its type, and the others to the membership, until the broker stops.
/// Features register before the broker starts. Handlers run on transport threads, and must not block.
/// </summary>
internal sealed class NodeMessages(ChangeLock changes, Membership membership) : INodeMessages
{
    private readonly Dictionary<Type, Action<NodeId, PeerMessage>> _handlers = [];

    /// <summary>Registers the handler of a message type and of its subtypes. It gets the sender and the message.</summary>
    public void On<T>(Action<NodeId, T> handle)
        where T : PeerMessage => _handlers.Add(typeof(T), (from, message) => handle(from, (T)message));

    public void LinkUp(PeerIdentity peer)
    {
        if (!changes.IsStopping)
        {
            membership.LinkUp(peer);
        }
    }

    public void Received(PeerIdentity from, PeerMessage message)
    {
        if (changes.IsStopping)
        {
            return;
        }

        for (Type? type = message.GetType(); type is not null; type = type.BaseType)
        {
            if (_handlers.TryGetValue(type, out Action<NodeId, PeerMessage>? handle))
            {
                handle(from.Node, message);
                return;
            }
        }

        membership.Received(from, message);
    }
}
