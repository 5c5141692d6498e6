using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>What heartbeats say of disks: of this node's and of the others'. Thread-safe.</summary>
internal sealed record NodeDisks(OwnDisk Own, KnownDisks Others)
{
    /// <summary>At the start of a process, before anybody hears of it.</summary>
    public static NodeDisks Begin(
        IStateStore state, HardStateQueue store, BootId boot, PeerList peers, DataDirectory directory, bool isNew) => new(
            new OwnDisk(state, store, boot, hasPeers: peers.Others.Count > 0, directory, isNew), new KnownDisks(state, store));

    /// <summary>A heartbeat came.</summary>
    public void Heard(PeerIdentity from, Heartbeat heartbeat)
    {
        Others.Heard(from, heartbeat.Disk);
        Own.Heard(from.Node, heartbeat);
    }

    /// <summary>A heartbeat to a peer, with what there is to say.</summary>
    public Heartbeat Complete(NodeId to, Heartbeat heartbeat) =>
        heartbeat with { Disk = Own.Age, Noted = Others.NoteFor(to, heartbeat.EchoBoot) };
}
