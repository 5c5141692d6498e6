using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// The invariant SnapshotIsReplay: all nodes have the same metadata at an offset, whether they replayed the records or loaded a snapshot.
/// Not thread-safe.
/// </summary>
internal sealed class SimMetadataChecks
{
    private readonly Dictionary<NodeId, Offset> _applied = [];
    private readonly Dictionary<Offset, (NodeId Node, byte[] State)> _states = [];

    /// <summary>The whole snapshots that nodes have applied.</summary>
    public HashSet<SnapshotRange> Snapshots { get; } = [];

    /// <summary>The topics whose deletion a node has applied. Their replicas on other nodes may not know yet.</summary>
    public HashSet<TopicId> DeletedTopics { get; } = [];

    public void Observe(NodeId node, MetadataLog metadata)
    {
        if (_applied.GetValueOrDefault(node) == metadata.Applied)
        {
            return;
        }

        _applied[node] = metadata.Applied;
        DeletedTopics.UnionWith(metadata.State.Deleted.Keys);
        if (metadata.Snapshot is { } snapshot)
        {
            Snapshots.Add(snapshot);
        }

        // Until the first trim every node replays the same records.
        if (Snapshots.Count == 0)
        {
            return;
        }

        byte[] state = metadata.State.WriteSnapshot();
        if (!_states.TryAdd(metadata.Applied, (node, state)) && !_states[metadata.Applied].State.AsSpan().SequenceEqual(state))
        {
            throw new SimViolation(
                "SnapshotIsReplay",
                $"node {node} has other metadata at offset {metadata.Applied} than node {_states[metadata.Applied].Node}");
        }
    }

    /// <summary>False for a replica of the metadata log that was reset, and lacks a part of its snapshot on disk.</summary>
    public bool HasMetadata(SimReplica replica) => replica.LogStart == Offset.Zero
        || Snapshots.Any(snapshot => snapshot.Start >= replica.LogStart && snapshot.End <= replica.DurableEnd);
}
