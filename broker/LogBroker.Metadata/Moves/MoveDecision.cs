namespace LogBroker.Metadata;

/// <summary>The changes that the controller commits atomically for one request. Immutable.</summary>
/// <param name="OfNodes">The records that are about nodes.</param>
/// <param name="Wanted">The target assignments; each differs from the partition's previous target.</param>
internal sealed record MoveDecision(IReadOnlyList<MetadataRecord> OfNodes, IReadOnlyList<WantedNodes> Wanted)
{
    /// <summary>The requested state already holds.</summary>
    public static MoveDecision Nothing { get; } = new([], []);

    /// <summary>The records. Target assignments come last, because they must be newer than the membership change they follow.</summary>
    public IReadOnlyList<MetadataRecord> Records(ClusterMap map) =>
        [.. OfNodes, .. Wanted.Select(w => new MetadataRecord.NodesWanted(map.Find(w.Partition).Value.Id, w.Nodes))];
}
