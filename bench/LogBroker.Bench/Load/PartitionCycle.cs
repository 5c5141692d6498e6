namespace LogBroker.Bench.Load;

/// <summary>Cycles through partitions, one batch's worth of bytes each, so that batches fill at any partition count.</summary>
/// <param name="partitions">The partition count.</param>
/// <param name="first">The first partition, which differs between producers.</param>
/// <param name="recordsPerTurn">Records for one partition before the next is taken.</param>
internal struct PartitionCycle(int partitions, int first, int recordsPerTurn)
{
    private readonly int _recordsPerTurn = recordsPerTurn;
    private int _left = recordsPerTurn;

    /// <summary>The partition of the next record.</summary>
    public int Current { get; private set; } = first % partitions;

    /// <summary>Records that fill a batch of this size; at least one. A record costs up to about ten bytes beside its value.</summary>
    public static int RecordsPerBatch(int batchBytes, int valueBytes) => Math.Max(1, (batchBytes - 61) / (valueBytes + 10));

    /// <summary>Counts one sent record.</summary>
    public void Advance()
    {
        if (--_left == 0)
        {
            _left = _recordsPerTurn;
            Current = Current + 1 == partitions ? 0 : Current + 1;
        }
    }
}
