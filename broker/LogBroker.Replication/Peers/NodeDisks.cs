using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>The ids and generations of all data directories, which heartbeats exchange to detect outdated copies. Thread-safe.</summary>
public sealed record NodeDisks(OwnDisk Own, KnownDisks Others)
{
    /// <summary>Call at startup, before contacting any peer.</summary>
    public static NodeDisks Begin(
        IStateStore state, HardStateQueue store, BootId boot, PeerList peers, DataDirectory directory, bool isNew) => new(
            new OwnDisk(state, store, boot, hasPeers: peers.Others.Count > 0, directory, isNew), new KnownDisks(state, store));

    internal void OnHeartbeat(PeerIdentity from, Heartbeat heartbeat)
    {
        Others.OnHeartbeat(from, heartbeat.Disk);
        Own.OnHeartbeat(from.Node, heartbeat.EchoBoot, heartbeat.EchoDisk);
    }

    /// <summary>Adds the data directory fields to an outgoing heartbeat.</summary>
    internal Heartbeat AddDiskFields(NodeId to, Heartbeat heartbeat) =>
        heartbeat with { Disk = Own.Generation, EchoDisk = Others.GenerationFor(to, heartbeat.EchoBoot) };
}
