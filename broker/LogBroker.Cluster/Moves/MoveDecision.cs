namespace LogBroker.Cluster;

/// <summary>What the controller is to commit for one request, all or nothing. Immutable.</summary>
/// <param name="OfNodes">The records that are about nodes.</param>
/// <param name="Wanted">The wishes, each for other nodes than are wanted so far.</param>
internal sealed record MoveDecision(IReadOnlyList<MetadataRecord> OfNodes, IReadOnlyList<WantedNodes> Wanted)
{
    /// <summary>All is as it was asked for.</summary>
    public static MoveDecision Nothing { get; } = new([], []);

    /// <summary>The records. Wishes come last, for they are newer than the change of the nodes that they follow.</summary>
    public IReadOnlyList<MetadataRecord> Records(ClusterMap map) =>
        [.. OfNodes, .. Wanted.Select(w => new MetadataRecord.NodesWanted(map.Find(w.Partition).Value.Id, w.Nodes))];
}
