using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Compares the entries of a segment's index files with its batches. The broker rebuilds a missing or bad index, so such a finding is only
/// a note, but it shows that something touched the files. Reads only.
/// </summary>
internal static class IndexCheck
{
    private const int IndexBytesMax = 64 * 1024 * 1024;

    public static void Run(IDisk disk, string partition, Offset baseOffset, SegmentWalk walk)
    {
        CheckOffsets(disk, SegmentName.PathOf(partition, baseOffset, SegmentName.OffsetIndex), baseOffset, walk);
        CheckTimes(disk, SegmentName.PathOf(partition, baseOffset, SegmentName.TimeIndex), baseOffset, walk);
    }

    private static void CheckOffsets(IDisk disk, string path, Offset baseOffset, SegmentWalk walk)
    {
        Dictionary<long, Offset> lastOffsets = walk.Locations.ToDictionary(p => p.Position, p => p.LastOffset);
        byte[] bytes = ReadWhole(disk, path, SegmentIndex.OffsetEntryBytes, walk);
        for (int at = 0; at < bytes.Length; at += SegmentIndex.OffsetEntryBytes)
        {
            Offset offset = baseOffset + BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at));
            int position = BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at + 4));
            if (!lastOffsets.TryGetValue(position, out Offset last) || last != offset)
            {
                Report(walk, path, at, $"entry ({offset}, byte {position}) names no batch");
                return;
            }
        }
    }

    private static void CheckTimes(IDisk disk, string path, Offset baseOffset, SegmentWalk walk)
    {
        Offset limit = baseOffset + SegmentIndex.RelativeOffsetMax;
        HashSet<(Offset, long)> batches = [.. walk.Locations.Select(p => (Offset.Min(p.LastOffset, limit), p.MaxTimestampMs))];
        byte[] bytes = ReadWhole(disk, path, SegmentIndex.TimeEntryBytes, walk);
        for (int at = 0; at < bytes.Length; at += SegmentIndex.TimeEntryBytes)
        {
            long timestampMs = BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(at));
            Offset offset = baseOffset + BinaryPrimitives.ReadInt32BigEndian(bytes.AsSpan(at + 8));
            if (!batches.Contains((offset, timestampMs)))
            {
                Report(walk, path, at, $"entry (timestamp {timestampMs}, offset {offset}) names no batch");
                return;
            }
        }
    }

    private static byte[] ReadWhole(IDisk disk, string path, int entryBytes, SegmentWalk walk)
    {
        if (!disk.FileExists(path))
        {
            return [];
        }

        using IDiskFile file = disk.Open(path, DiskAccess.ReadOnly);
        if (file.Length % entryBytes != 0 || file.Length > IndexBytesMax)
        {
            Report(walk, path, file.Length, $"the length {file.Length} is not that of an index");
            return [];
        }

        var bytes = new byte[file.Length];
        return file.Read(0, bytes) == bytes.Length ? bytes : [];
    }

    private static void Report(SegmentWalk walk, string path, long position, string reason) =>
        walk.Findings.Add(new VerifyFinding(VerifySeverity.Note, path, position, reason + "; the broker rebuilds it"));
}
