using LogBroker.Protocol;
using LogBroker.Storage;
using RecoveryDecision = LogBroker.Protocol.Peer.V1.RecoveryDecision;
using RecoveryRequest = LogBroker.Protocol.Peer.V1.RecoveryRequest;

namespace LogBroker.Replication;

/// <summary>This node's progress in a recovery from a lost majority, which decides the peers that it may connect to (R49).</summary>
/// <remarks>Rule numbers refer to docs/internals/replication.md.</remarks>
/// <param name="Request">The pending request, or null.</param>
/// <param name="Decision">The last decision that was stored here, or null. It stays, because another survivor may still need it.</param>
public sealed record RecoveryState(RecoveryRequest? Request, RecoveryDecision? Decision)
{
    private const string Command = "`logbroker storage recover`";

    public static RecoveryState None { get; } = new(null, null);

    /// <summary>
    /// Reads the files at startup. With a request, the operator has declared the survivors' data directories current: none counts as
    /// stale, and this one is no longer fenced.
    /// </summary>
    public static Result<RecoveryState> Load(IDisk disk, DataDirectory directory, IStateStore state, ref ClusterMembers members)
    {
        var files = new RecoveryFiles(disk, directory.Path);
        var loaded = new RecoveryState(files.ReadRequest(), files.ReadDecision());
        if (loaded.Request is null && disk.FileExists(files.RequestPath))
        {
            return new BrokerError(ErrorCode.InvalidConfig, $"{files.RequestPath} is damaged: run {Command} again on every survivor");
        }

        if (loaded.Request is null && members.FencedAt != Epoch.None)
        {
            return new BrokerError(ErrorCode.InvalidConfig, $"{directory.Path}: {FencedMessage(directory.Meta.NodeId)}");
        }

        if (members.Recovery == default)
        {
            RecoveryMark stored = RecoveryMark.Load(state, RecoveryMark.NodeKey);
            if (stored != default)
            {
                members = members with { Recovery = stored, Version = 1 };
            }
        }

        if (loaded != None)
        {
            disk.SyncDirectory(directory.Path); // a killed process may have written or deleted a recovery file in the page cache only
        }

        if (loaded.Request is not null)
        {
            StateBatch batch = new StateBatch().Put(DiskGeneration.Key, DiskGeneration.Load(state, out _).ToValue(directory.CreationTime));
            KnownDisks.Forget(state, batch);
            state.Write(batch, sync: true);
        }

        return loaded;
    }

    internal static string FencedMessage(NodeId node) =>
        $"node {node} is fenced: the cluster was recovered without its data directory. Move that directory aside, because it may have "
        + "records that the cluster lost, and start the node with an empty one";

    public static string WaitingMessage(NodeId node) => $"node {node} is recovering from a lost majority and accepts only the survivors";

    /// <summary>True if a peer shows that the cluster was recovered without this node's directory.</summary>
    internal bool IsFencedBy(ClusterMembers own, HandshakeData peer) =>
        Request is null && peer is { RecoveryRequest: null, Members: { } theirs } && theirs.Recovery.Epoch > own.Recovery.Epoch;

    /// <summary>The error and remedy for a rejected peer; null if no recovery separates the two nodes.</summary>
    internal string? RefusalOf(NodeId self, ClusterMembers own, NodeId peer, HandshakeData handshake)
    {
        if (Request is not null)
        {
            if (!Request.Survivors.Contains(peer.Value))
            {
                return WaitingMessage(self);
            }

            bool takesPart = handshake.RecoveryRequest is not null || handshake.Members?.Recovery.Epoch > own.Recovery.Epoch;
            return takesPart ? null : NotRequested(self, peer);
        }

        if (handshake.RecoveryRequest is { } request)
        {
            return Decision?.IsFor(request.ToBytes()) == true ? null : NotRequested(peer, self);
        }

        if (handshake.Members is not { } theirs || theirs.Recovery == own.Recovery)
        {
            return null;
        }

        return theirs.Recovery.Epoch != own.Recovery.Epoch
            ? FencedMessage(theirs.Recovery.Epoch < own.Recovery.Epoch ? peer : self)
            : $"nodes {self} and {peer} were recovered without each other: keep one, and start the other with an empty data directory";
    }

    private static string NotRequested(NodeId recovering, NodeId other) =>
        $"node {recovering} is recovering from a lost majority, and node {other} is not. If node {other} is a survivor, stop it and run "
        + $"{Command} on its data directory too";
}
