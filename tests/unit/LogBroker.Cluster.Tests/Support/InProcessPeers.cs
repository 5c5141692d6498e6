using System.Buffers;
using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// Connects the brokers of one process by queues. Each node has a thread that delivers its messages in order. Nodes handshake when one
/// starts, probes, or changes its peers. Messages flow between nodes that list each other as peers.
/// </summary>
internal sealed class InProcessPeers
{
    private readonly ConcurrentDictionary<NodeId, Node> _nodes = new();

    public IPeerTransport Of(NodeId node) => new Node(this, node);

    /// <summary>Breaks all links of a node as the end of its process does.</summary>
    public void Gone(NodeId node)
    {
        if (_nodes.TryRemove(node, out Node? gone))
        {
            gone.IsGone = true;
        }

        foreach (Node other in _nodes.Values)
        {
            other.OnGone(node);
        }
    }

    private void MeetAll(Node node)
    {
        foreach (Node other in _nodes.Values.Where(n => n != node && (node.HasPeer(n) || n.HasPeer(node))))
        {
            if (Meet(node, other) && node.HasPeer(other) && other.HasPeer(node))
            {
                other.Receiver!.LinkUp(node.Self!);
                node.Receiver!.LinkUp(other.Self!);
            }
        }
    }

    private static bool Meet(Node dialer, Node dialed)
    {
        string? refusal = dialer.Receiver!.OnHandshake(dialed.Self!, dialed.Receiver!.Handshake);
        return dialed.Receiver.OnHandshake(dialer.Self!, dialer.Receiver.Handshake) is null && refusal is null;
    }

    private sealed class Node(InProcessPeers hub, NodeId id) : IPeerTransport
    {
        private readonly BlockingCollection<Action> _inbox = [];
        private readonly Lock _receiving = new();
        private volatile PeerList _peers = new("", []);

        public NodeId Id => id;

        public PeerIdentity? Self { get; private set; }

        public IPeerReceiver? Receiver { get; private set; }

        public bool IsGone { get; set; }

        public void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver)
        {
            Self = self;
            Receiver = receiver;
            new Thread(Deliver) { IsBackground = true, Name = $"peers of {id}" }.Start();
            hub._nodes[id] = this;
            hub.MeetAll(this);
        }

        public bool HasPeer(Node other) => _peers.Others.Any(n => n.Node == other.Id);

        public void SetPeers(PeerList peers)
        {
            _peers = peers;
            if (Receiver is not null)
            {
                Post(MeetAllIfAlive); // later: the caller may be in a handshake
            }
        }

        public void Probe(string address) => Post(() =>
        {
            if (hub._nodes.Values.FirstOrDefault(n => n._peers.OwnAddress == address) is { } other)
            {
                _ = Meet(this, other);
            }
        });

        public void Joined(ClusterId cluster)
        {
        }

        public void Require(ClusterFeature feature)
        {
        }

        public void Send(NodeId to, PeerMessage message)
        {
            if (message is PartitionMessage { Entries: { } items } partition)
            {
                var bytes = new byte[items.Length];
                items.CopyTo(0, bytes);
                items.Dispose();
                message = partition with { Entries = null, Received = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(bytes)) };
            }

            if (hub._nodes.ContainsKey(id) && hub._nodes.TryGetValue(to, out Node? other) && HasPeer(other) && other.HasPeer(this))
            {
                other.Post(() => other.Receive(this, message));
            }
        }

        public void OnGone(NodeId other)
        {
            lock (_receiving)
            {
                Receiver?.LinkDown(other, isGone: true);
            }
        }

        public long QueuedBytes(NodeId to) => 0;

        public ValueTask DisposeAsync()
        {
            _inbox.CompleteAdding();
            _ = hub._nodes.TryRemove(new KeyValuePair<NodeId, Node>(id, this));
            return ValueTask.CompletedTask;
        }

        private void Post(Action work)
        {
            try
            {
                _inbox.Add(work);
            }
            catch (InvalidOperationException)
            {
                // It has just stopped.
            }
        }

        /// <summary>As on a real link, no message arrives after its end. A late heartbeat would make the sender seem alive.</summary>
        private void Receive(Node sender, PeerMessage message)
        {
            lock (_receiving)
            {
                if (!sender.IsGone)
                {
                    Receiver!.Received(sender.Self!, message);
                }
            }
        }

        private void MeetAllIfAlive()
        {
            if (hub._nodes.GetValueOrDefault(id) == this)
            {
                hub.MeetAll(this);
            }
        }

        private void Deliver()
        {
            foreach (Action work in _inbox.GetConsumingEnumerable())
            {
                work();
            }
        }
    }
}
