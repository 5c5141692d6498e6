using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>A segment on a simulated disk, as it was written and as it is damaged.</summary>
/// <param name="File">Its file.</param>
/// <param name="Base">Its first offset.</param>
/// <param name="End">The first offset of the next segment; <see cref="OffsetRange.NoEnd"/> for the last.</param>
internal sealed record SimSegment(SimFile File, Offset Base, Offset End)
{
    public bool IsDamaged => File.IsUnreadable || File.Flips.Any();

    public static SimSegment[] AllOf(SimNode node, string directory)
    {
        string[] names = [.. node.Disk.PeekNames(directory).Where(name => name.EndsWith(".log", StringComparison.Ordinal))];
        Offset BaseOf(int i) =>
            i < names.Length ? new Offset(long.Parse(names[i].AsSpan(0, 20), CultureInfo.InvariantCulture)) : OffsetRange.NoEnd;
        return [.. names.Select((name, i) => new SimSegment(node.Disk.PeekFile($"{directory}/{name}")!, BaseOf(i), BaseOf(i + 1)))];
    }

    /// <summary>The batches and epoch markers that were written, up to the first that is incomplete.</summary>
    public List<SimSegmentEntry> ReadEntries()
    {
        var bytes = new byte[Math.Min(File.Length, File.Written + (long)Limits.SegmentBytesMin)];
        File.ReadOriginal(0, bytes);
        var entries = new List<SimSegmentEntry>();
        int at = 0;
        while (RecordBatch.TryParse(bytes.AsSpan(at), Limits.BatchBytesMax, out RecordBatch batch) == BatchFault.None
            && batch.Check() == BatchFault.None)
        {
            var offsets = new OffsetRange(batch.BaseOffset, batch.IsEpochMarker ? batch.BaseOffset : batch.NextOffset);
            entries.Add(new SimSegmentEntry(at, batch.TotalBytes, offsets));
            at += batch.TotalBytes;
        }

        return entries;
    }

    /// <summary>
    /// The offsets that this file cannot supply to a repair if a byte is damaged. A damaged header may hide the rest of the segment, and
    /// damage after the checkpoint costs the rest of the log.
    /// </summary>
    public OffsetRange LostWith(SimSegmentEntry entry, int at, SimCheckpoint checkpoint)
    {
        if (!checkpoint.Covers(Base, entry.At))
        {
            return entry.Offsets with { End = OffsetRange.NoEnd };
        }

        bool isInRecords = at - entry.At >= BatchHeader.Bytes && entry.Offsets.End > entry.Offsets.First;
        return isInRecords ? entry.Offsets : entry.Offsets with { End = End };
    }

    /// <summary>The offsets that this file cannot supply to a repair now.</summary>
    public IEnumerable<OffsetRange> Lost(SimCheckpoint checkpoint)
    {
        if (File.IsUnreadable)
        {
            return [new OffsetRange(Base, End)];
        }

        List<SimSegmentEntry> entries = ReadEntries();
        return File.Flips.SelectMany(at => entries.Where(entry => entry.Contains(at)).Select(entry => LostWith(entry, at, checkpoint)));
    }
}

/// <summary>A batch or an epoch marker in a segment's file.</summary>
internal readonly record struct SimSegmentEntry(int At, int Bytes, OffsetRange Offsets)
{
    public bool Contains(int position) => position >= At && position < At + Bytes;
}

/// <summary>The offsets from <paramref name="First"/> up to, and without, <paramref name="End"/>.</summary>
internal readonly record struct OffsetRange(Offset First, Offset End)
{
    /// <summary>The end of a range that includes whatever is appended later.</summary>
    public static readonly Offset NoEnd = new(long.MaxValue);

    public bool Overlaps(OffsetRange other) => First < other.End && other.First < End;
}
