using System.Runtime.CompilerServices;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>One remembered batch of a producer.</summary>
public struct ProducerSlot
{
    internal int BaseSequence;
    public int LastSequence;
    internal Offset BaseOffset;
    internal Offset NextOffset;
    internal Epoch LeaderEpoch;
    internal long AppendTimeMs;
    internal int Bytes;
    internal bool HasCrc;
    internal uint Crc;
}

/// <summary>
/// The last batches of one idempotent producer in one partition: a ring of <see cref="Limits.ProducerWindowBatches"/>, and its place
/// in the table's order of last appends. Owned by its <see cref="ProducerTable"/>.
/// </summary>
public sealed class ProducerState(ProducerId id)
{
    private Ring _slots;

    public ProducerId Id => id;

    /// <summary>The producer's epoch, -1 before its first batch.</summary>
    public short Epoch { get; set; } = -1;

    /// <summary>Remembered batches of <see cref="Epoch"/>.</summary>
    public int Count { get; private set; }

    /// <summary>Monotonic time of the last append, in milliseconds.</summary>
    public long LastAppendMs { get; set; }

    /// <summary>The base offset of the batch that was its newest when a compaction was planned; zero before the first.</summary>
    internal Offset PlannedBatch { get; set; } = Offset.Zero;

    /// <summary>The previous producer in the order of last appends.</summary>
    internal ProducerState? Older { get; set; }

    /// <summary>The next producer in the order of last appends.</summary>
    internal ProducerState? Newer { get; set; }

    /// <summary>The sequence that the next batch must begin with; only with <see cref="Count"/> above 0.</summary>
    internal int ExpectedSequence => (int)((this[Count - 1].LastSequence + 1L) & int.MaxValue);

    /// <summary>
    /// How many sequences before <see cref="ExpectedSequence"/> are known to be written without a gap. A lower bound: a snapshot has only
    /// the remembered batches, and compaction removes older ones from the log.
    /// </summary>
    internal long WrittenSequences { get; private set; }

    /// <summary>Where the next batch goes in the ring.</summary>
    internal int Next { get; private set; }

    /// <summary>A remembered batch, 0 being the oldest.</summary>
    public ref ProducerSlot this[int age] =>
        ref _slots[(Next - Count + age + (2 * Limits.ProducerWindowBatches)) % Limits.ProducerWindowBatches];

    /// <summary>The slot that the next <see cref="Push"/> overwrites.</summary>
    internal ProducerSlot Overwritten => _slots[Next];

    /// <summary>Remembers a batch, forgetting the oldest when the window is full; another epoch forgets all.</summary>
    internal void Push(short epoch, in ProducerSlot slot)
    {
        if (epoch != Epoch)
        {
            Epoch = epoch;
            Count = 0;
        }

        if (Count == 0 || slot.BaseSequence != ExpectedSequence)
        {
            WrittenSequences = 0;
        }

        WrittenSequences += ((slot.LastSequence - slot.BaseSequence) & int.MaxValue) + 1L;
        _slots[Next] = slot;
        Next = (Next + 1) % Limits.ProducerWindowBatches;
        Count = Math.Min(Count + 1, Limits.ProducerWindowBatches);
    }

    /// <summary>Undoes the last <see cref="Push"/>.</summary>
    internal void Restore(short epoch, int next, int count, long writtenSequences, in ProducerSlot overwritten)
    {
        Epoch = epoch;
        Next = next;
        Count = count;
        WrittenSequences = writtenSequences;
        _slots[next] = overwritten;
    }

    [InlineArray(Limits.ProducerWindowBatches)]
    private struct Ring
    {
        private ProducerSlot _first;
    }
}
