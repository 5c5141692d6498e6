using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The transport of a single-node cluster.</summary>
public sealed class NoPeers : IPeerTransport
{
    public void Start(PeerIdentity self, ClusterId? cluster, IPeerReceiver receiver)
    {
    }

    public void SetPeers(PeerList peers)
    {
    }

    public void Probe(string address)
    {
    }

    public void Joined(ClusterId cluster)
    {
    }

    public void Require(ClusterFeature feature)
    {
    }

    public void Send(NodeId to, PeerMessage message) => (message as PartitionMessage)?.Entries?.Dispose();

    public long QueuedBytes(NodeId to) => 0;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
