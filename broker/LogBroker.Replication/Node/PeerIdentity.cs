using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>The identity of a peer, authenticated when the connection was established.</summary>
/// <param name="Node">The node.</param>
/// <param name="Directory">Its data directory.</param>
/// <param name="Boot">Identifies the current run of its process.</param>
public sealed record PeerIdentity(NodeId Node, DirectoryId Directory, BootId Boot);

/// <summary>Identifies one run of a process: new at each start, so that a restart is noticed however fast it was (R28).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
public readonly record struct BootId(Guid Value)
{
    public override string ToString() => Value.ToString("N");
}
