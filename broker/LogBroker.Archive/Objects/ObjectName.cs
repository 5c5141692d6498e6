using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Archive;

/// <summary>The name of an object with records. The names alone tell what the archive has, so no manifest is needed.</summary>
/// <param name="First">The base offset of its first batch.</param>
/// <param name="Next">The offset after its last batch.</param>
/// <param name="LastEpoch">The leader epoch of its last batch.</param>
/// <param name="LastCrc">The checksum of its last batch; 0 if compaction has changed that.</param>
/// <param name="TimestampMsMax">The largest timestamp of its records, at least 0.</param>
/// <param name="AppendedMs">A time by which all its records had been appended.</param>
/// <param name="TrailerCrc">The checksum of its trailer, which has those of its blocks: one name has one content (A4).</param>
public readonly record struct ObjectName(
    Offset First, Offset Next, Epoch LastEpoch, uint LastCrc, long TimestampMsMax, long AppendedMs, uint TrailerCrc)
{
    private const string Whole = ".log";
    private const string Part = ".part";
    private const int Fields = 7;

    /// <summary>True for an object at which a backup must not end (A18).</summary>
    public bool IsPart { get; init; }

    /// <summary>Returns null for a name that no release writes.</summary>
    internal static ObjectName? Parse(ReadOnlySpan<char> text)
    {
        bool isPart = text.EndsWith(Part);
        Span<Range> fields = stackalloc Range[Fields + 1];
        if (!(isPart || text.EndsWith(Whole)) || text[..text.LastIndexOf('.')].Split(fields, '-') != Fields)
        {
            return null;
        }

        return ArchiveKeys.NumberOf(text[fields[0]]) is { } first && ArchiveKeys.NumberOf(text[fields[1]]) is { } next && first < next
            && ArchiveKeys.NumberOf(text[fields[2]]) is <= int.MaxValue and long epoch && CrcOf(text[fields[3]]) is { } lastCrc
            && ArchiveKeys.NumberOf(text[fields[4]]) is { } timestampMs && ArchiveKeys.NumberOf(text[fields[5]]) is { } appendedMs
            && CrcOf(text[fields[6]]) is { } crc
                ? new ObjectName(new(first), new(next), new((int)epoch), lastCrc, timestampMs, appendedMs, crc) { IsPart = isPart }
                : null;
    }

    /// <summary>The value of <see cref="LastCrc"/> for a batch; it is the same on all replicas, or 0.</summary>
    internal static uint CrcOf(RecordBatch batch) => batch.IsCompacted ? 0 : batch.Crc;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"{First.Value:D20}-{Next.Value:D20}-{LastEpoch.Value:D10}-{LastCrc:x8}-{TimestampMsMax:D13}-{AppendedMs:D13}-{TrailerCrc:x8}")
        + (IsPart ? Part : Whole);

    private static uint? CrcOf(ReadOnlySpan<char> text) =>
        uint.TryParse(text, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out uint crc) ? crc : null;
}
