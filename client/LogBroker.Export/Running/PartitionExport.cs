using LogBroker.Export.Rows;

namespace LogBroker.Export.Running;

/// <summary>The state of one partition in a run. It belongs to the run's loop, but for <see cref="StoredEnd"/>.</summary>
internal sealed class PartitionExport(RecordBuffer open)
{
    private long _storedEnd = open.Start;

    public int Partition { get; } = open.Partition;

    /// <summary>The records that were read, and are in no file yet.</summary>
    public RecordBuffer Open { get; set; } = open;

    /// <summary>The timestamp at which <see cref="Open"/> first held an offset.</summary>
    public long OpenSince { get; set; }

    /// <summary>Where its files end, as far as the run knows. Its writes set this, one after the other.</summary>
    public long StoredEnd
    {
        get => Volatile.Read(ref _storedEnd);
        set => Volatile.Write(ref _storedEnd, value);
    }

    /// <summary>Ends after all writes of the partition, and never fails.</summary>
    public Task LastWrite { get; set; } = Task.CompletedTask;
}
