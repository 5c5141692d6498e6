using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>What the controller knows of a node beyond the metadata, for new partitions (R27 in docs/internals/replication.md).</summary>
/// <param name="IsAvailable">True if the node can serve a new replica now.</param>
/// <param name="Directory">The node's data directory, which may be newer than the registered one; null if the node is silent.</param>
/// <param name="IsStale">True if that directory is a stale copy. The node has yet to choose the id that it will vote with.</param>
internal readonly record struct NodePresence(bool IsAvailable, DirectoryId? Directory = null, bool IsStale = false)
{
    /// <summary>True if the node sends no heartbeats, so it may have another data directory than the registered one.</summary>
    public bool IsSilent { get; init; }

    /// <summary>True if a new process of the node has connected, and has not reported its data directory yet.</summary>
    public bool IsStarting { get; init; }

    /// <summary>The data directory in the node's last heartbeat, even if it has been silent since.</summary>
    public DirectoryId? LastDirectory { get; init; }

    public static NodePresence Of(NodeId node, LocalNode self, PeerRouter peers)
    {
        NodeLiveness liveness = peers.Liveness!;
        bool isSelf = node == self.Id;
        DirectoryId? directory = isSelf ? self.ReplicaDirectory : liveness.DirectoryOf(node);
        bool isStale = directory is not null && peers.Disks!.Others.IsReportedStale(node, directory.Value);
        NodeCondition condition = isSelf ? liveness.Condition : liveness.ConditionOf(node);
        bool isAvailable = liveness.IsReachable(node) && !liveness.IsLeaving(node) && condition != NodeCondition.Unhealthy && !isStale;
        bool isStarting = liveness.AwaitsFirstHeartbeat(node);
        return new NodePresence(isAvailable && !isStarting, directory, isStale)
        {
            IsSilent = directory is null && !liveness.IsReachable(node),
            IsStarting = isStarting,
            LastDirectory = liveness.LastDirectoryOf(node),
        };
    }

    /// <summary>True if there is a sign that <see cref="AsVoter"/> may name a directory that the node will not vote with.</summary>
    public bool MayHaveOtherDirectory(NodeRecord registered) =>
        IsStale || IsStarting || (Directory is null && LastDirectory is { } last && last != registered.Directory);

    /// <summary>The node as a voter of a new partition.</summary>
    public BootstrapVoter AsVoter(NodeRecord registered) => new(registered.Node, Directory ?? registered.Directory);
}
