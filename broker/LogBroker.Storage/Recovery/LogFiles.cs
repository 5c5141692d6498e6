using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Reads a log from its files, committed or not. The log may be open, closed or damaged. Changes nothing. Thread-safe.</summary>
public sealed class LogFiles(LogEnvironment env, PartitionId id, string directory)
{
    /// <summary>See <see cref="PartitionLog.CleanedUpto"/>.</summary>
    public Offset CleanedUpto => RecoveryCheckpoint.LoadCleanedUpto(env.State, id);

    /// <summary>
    /// The batches with offsets in a range, each valid until the next. Epoch markers are left out, and so is what follows damage in a file.
    /// </summary>
    /// <exception cref="DiskException">A file could not be read.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> Batches(Offset from, Offset until)
    {
        Offset[] bases = SegmentName.ListBases(env.Disk, directory);
        Offset next = from;
        int first = Math.Max(0, Array.FindLastIndex(bases, baseOffset => baseOffset <= from));
        for (int i = first; i < bases.Length && Offset.Max(next, bases[i]) < until; i++)
        {
            using IDiskFile file = env.Disk.Open(SegmentName.PathOf(directory, bases[i], SegmentName.Log), DiskAccess.ReadOnly);
            using var scanner = new BatchScanner(file, 0);
            while (scanner.MoveNext() == ScanStep.Batch && scanner.Current.BaseOffset < until)
            {
                if (!scanner.Current.IsEpochMarker && scanner.Current.NextOffset > next)
                {
                    next = scanner.Current.NextOffset;
                    yield return scanner.CurrentMemory;
                }
            }
        }
    }
}
