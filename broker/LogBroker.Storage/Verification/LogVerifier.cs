using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Verifies log files offline and read-only: header and checksum of every batch, dense offsets across files, epoch order, voter sets,
/// the epoch marker that each segment repeats, the batches' leader epochs, and the entries of both indexes. Needs no state store.
/// </summary>
/// <remarks>
/// Failure policy: a file that cannot be read is a finding like any other. Nothing is written. A broker may be running; a batch that is
/// being appended may then show as a torn tail, which is reported as a note, not as damage. Thread-safe: no state.
/// </remarks>
public static class LogVerifier
{
    /// <summary>
    /// The partitions under a path: of a data directory, of one topic's directory, or the path itself when it holds segments.
    /// Empty when there are none.
    /// </summary>
    public static IReadOnlyList<string> PartitionsUnder(IDisk disk, string path)
    {
        if (!disk.DirectoryExists(path))
        {
            return [];
        }

        if (disk.List(path).Any(e => SegmentName.TryParse(e.Name, SegmentName.Log) is not null))
        {
            return [path];
        }

        IReadOnlyList<PartitionDirectory> ofDataDirectory = DataDirectory.ListPartitions(disk, path);
        return ofDataDirectory.Count > 0
            ? [.. ofDataDirectory.Select(p => p.Path)]
            : [.. disk.List(path).Where(e => e.IsDirectory && e.Name.All(char.IsAsciiDigit)).Select(e => path + "/" + e.Name)];
    }

    /// <summary>Checks the segments of one partition, one after the other in order of offsets.</summary>
    /// <param name="disk">Where the files are.</param>
    /// <param name="partition">Directory of the partition.</param>
    public static IEnumerable<SegmentReport> Verify(IDisk disk, string partition)
    {
        List<Offset> bases = [.. disk.List(partition)
            .Select(e => SegmentName.TryParse(e.Name, SegmentName.Log))
            .OfType<Offset>()
            .Order()];
        EpochMarker? previousEnd = null; // the marker that the next file must begin with
        for (int i = 0; i < bases.Count; i++)
        {
            if (previousEnd is { } expected && bases[i] < expected.Start && bases.Contains(expected.Start))
            {
                // This file was merged into the previous one by a compaction that crashed; the next start removes it.
                yield return ReportMergedLeftover(disk, partition, bases[i], expected.Position);
                continue;
            }

            SegmentReport report = VerifySegment(disk, partition, bases[i], previousEnd, i + 1 < bases.Count ? bases[i + 1] : null);
            previousEnd = new EpochMarker(report.LastEpoch, report.NextOffset) { VoterSets = report.LastVoters };
            yield return report;
        }
    }

    /// <summary>Reads the valid batches and epoch markers of one segment file in order, up to the first bad one.</summary>
    public static IEnumerable<DumpedBatch> Dump(IDisk disk, string segmentFile)
    {
        using IDiskFile file = disk.Open(segmentFile, DiskAccess.ReadOnly);
        using var scanner = new BatchScanner(file, 0);
        while (scanner.MoveNext() == ScanStep.Batch)
        {
            yield return new DumpedBatch(scanner.Position, scanner.Current.Bytes.ToArray());
        }
    }

    private static SegmentReport ReportMergedLeftover(IDisk disk, string partition, Offset baseOffset, LogPosition previousEnd)
    {
        string path = SegmentName.PathOf(partition, baseOffset, SegmentName.Log);
        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        var note = new VerifyFinding(
            VerifySeverity.Note, path, 0, "was merged into the previous segment by compaction; the broker removes it");
        return new SegmentReport(
            partition, path, baseOffset, previousEnd.Offset, 0, file.Length, 0, 0, 0, previousEnd.Epoch, -1, [note]);
    }

    private static SegmentReport VerifySegment(IDisk disk, string partition, Offset baseOffset, EpochMarker? previousEnd, Offset? nextBase)
    {
        string path = SegmentName.PathOf(partition, baseOffset, SegmentName.Log);
        var walk = new SegmentWalk(path, baseOffset, previousEnd);
        long fileBytes = 0;
        bool isUnreadable = false;
        try
        {
            using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
            fileBytes = file.Length;
            walk.Run(file, nextBase);
            IndexCheck.Run(disk, partition, baseOffset, walk);
        }
        catch (DiskException e)
        {
            walk.Findings.Add(new VerifyFinding(VerifySeverity.Damage, path, walk.Bytes, "cannot be read: " + e.Message));
            isUnreadable = true;
        }

        return new SegmentReport(
            partition,
            path,
            baseOffset,
            walk.NextOffset,
            walk.Bytes,
            fileBytes,
            walk.Batches,
            walk.Records,
            walk.EpochMarkers,
            walk.LastEpoch,
            walk.MaxTimestampMs,
            walk.Findings)
        {
            LastVoters = walk.LastVoters,
            IsUnreadable = isUnreadable,
        };
    }
}
