namespace LogBroker.Metadata;

/// <summary>The changes that the controller commits atomically for one request. Immutable.</summary>
/// <param name="NodeRecords">The records that are about nodes.</param>
/// <param name="Targets">The target assignments; each differs from the partition's previous target.</param>
internal sealed record MoveDecision(IReadOnlyList<MetadataRecord> NodeRecords, IReadOnlyList<WantedNodes> Targets)
{
    /// <summary>The requested state already holds.</summary>
    public static MoveDecision Nothing { get; } = new([], []);

    /// <summary>The records. Target assignments come last, because they must be newer than the membership change they follow.</summary>
    public IReadOnlyList<MetadataRecord> Records(ClusterMap map) =>
        [.. NodeRecords, .. Targets.Select(w => new MetadataRecord.TargetAssigned(map.Find(w.Partition).Value.Id, w.Nodes))];
}
