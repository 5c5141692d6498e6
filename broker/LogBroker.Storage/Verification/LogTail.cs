using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>Where a log ends, read offline from its last segment, which is self-contained (R9 in docs/internals/replication.md).</summary>
/// <param name="End">The position after the last intact entry.</param>
/// <param name="VoterSets">The voter sets of its last epoch marker, if that has any.</param>
/// <param name="LastTimestampMs">The largest timestamp of the segment's last batch of records, or -1.</param>
public sealed record LogTail(LogPosition End, VoterSets? VoterSets, long LastTimestampMs)
{
    /// <summary>Reads the directory of a partition; changes nothing.</summary>
    public static LogTail Read(IDisk disk, string partition)
    {
        var tail = new LogTail(LogPosition.Zero, null, -1);
        foreach (string segment in SegmentsOf(disk, partition).Reverse().TakeWhile(_ => tail.End == LogPosition.Zero))
        {
            using IDiskFile file = disk.Open(segment, DiskAccess.ReadOnly);
            using var scanner = new BatchScanner(file, 0);
            while (scanner.MoveNext() == ScanStep.Batch)
            {
                RecordBatch batch = scanner.Current;
                tail = batch.IsEpochMarker && EpochMarker.TryRead(batch.Bytes, out EpochMarker marker) == BatchFault.None
                    ? tail with { End = marker.Position, VoterSets = marker.VoterSets }
                    : tail with { End = new LogPosition(batch.LeaderEpoch, batch.NextOffset), LastTimestampMs = batch.MaxTimestampMs };
            }
        }

        return tail;
    }

    /// <summary>The paths of a partition's segment files, in order of offsets.</summary>
    public static IEnumerable<string> SegmentsOf(IDisk disk, string partition) =>
        SegmentName.ListBases(disk, partition).Select(baseOffset => SegmentName.PathOf(partition, baseOffset, SegmentName.Log));
}
