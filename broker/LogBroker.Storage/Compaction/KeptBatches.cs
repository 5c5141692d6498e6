using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The batches that compaction may empty but not merge: the last ones of live producers, so that a replica which copies the log knows what
/// they wrote last. Immutable, thread-safe.
/// </summary>
/// <param name="baseOffsets">Base offsets of the batches.</param>
/// <param name="producers">Producers whose last batch is not certain yet, each with the offset from which all its batches are kept.</param>
public sealed class KeptBatches(IReadOnlySet<Offset> baseOffsets, IReadOnlyDictionary<ProducerId, Offset> producers)
{
    /// <summary>No producers.</summary>
    public static KeptBatches None { get; } = new(new HashSet<Offset>(), new Dictionary<ProducerId, Offset>());

    /// <summary>True when the batch must stay, with or without its records.</summary>
    public bool Keeps(RecordBatch batch)
    {
        bool mayBeLast = producers.TryGetValue(batch.ProducerId, out Offset from) && batch.BaseOffset >= from;
        return batch.ProducerId.IsSome && (mayBeLast || baseOffsets.Contains(batch.BaseOffset));
    }
}
