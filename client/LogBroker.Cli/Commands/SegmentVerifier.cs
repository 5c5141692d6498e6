using LogBroker.Storage;

namespace LogBroker.Cli;

/// <summary>Checks the segments of partitions one after the other, with a progress line. Not thread-safe.</summary>
internal sealed class SegmentVerifier(CommandContext context, IDisk disk)
{
    private long _bytesDone;

    /// <summary>Segments so far.</summary>
    public int Segments { get; private set; }

    /// <summary>Records so far.</summary>
    public long Records { get; private set; }

    /// <summary>Bytes of batches so far.</summary>
    public long Bytes { get; private set; }

    /// <summary>Yields each segment after it has been checked.</summary>
    public IEnumerable<(StoredPartition Place, SegmentReport Segment)> Verify(StoredPartition[] partitions, CancellationToken ct)
    {
        long totalBytes = partitions.Sum(p => new DirectoryInfo(p.Directory).EnumerateFiles("*.log").Sum(f => f.Length));
        using ProgressLine? progress = ProgressLine.Start(
            context,
            () => (totalBytes == 0 ? null : (double)_bytesDone / totalBytes, $"{HumanSize.Counted(Records, "record")} checked"));
        foreach (StoredPartition partition in partitions)
        {
            foreach (SegmentReport segment in LogVerifier.Verify(disk, partition.Directory))
            {
                ct.ThrowIfCancellationRequested();
                _bytesDone += segment.FileBytes;
                Segments++;
                Records += segment.Records;
                Bytes += segment.Bytes;
                yield return (partition, segment);
            }
        }
    }
}
