using System.Globalization;
using System.Text;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// The file <c>cut.signal</c> of a partition: an operator lets a single node cut the log at its first damage (R71 in
/// docs/internals/replication.md). It has <c>END</c> or <c>END NEXT</c> in decimal. Throws the disk's failures.
/// </summary>
/// <param name="End">The records before this offset must stay.</param>
/// <param name="Next">The offset of the next record, once the node has begun the cut.</param>
public sealed record CutRequest(Offset End, Offset? Next = null)
{
    /// <summary>The offsets that a cut skips, so that a reader's stored offset never names a new record.</summary>
    public const long SkippedOffsets = 1_000_000_000;

    private const string Name = "cut.signal";

    /// <summary>The offset after the intact prefix of a log's segments, and the damage that ends it; null if there is none.</summary>
    public static (Offset End, VerifyFinding? Damage) FindEnd(IEnumerable<SegmentReport> segments)
    {
        Offset? end = null;
        foreach (SegmentReport segment in segments)
        {
            if (segment.Findings.FirstOrDefault(each => each.Severity == VerifySeverity.Damage && each.File == segment.File) is { } damage)
            {
                bool isUsable = !segment.IsUnreadable && segment.BaseOffset == (end ?? segment.BaseOffset);
                return (isUsable ? segment.NextOffset : end ?? Offset.Zero, damage);
            }

            end = segment.NextOffset;
        }

        return (end ?? Offset.Zero, null);
    }

    /// <summary>Null without a valid file.</summary>
    public static CutRequest? Load(IDisk disk, string partition)
    {
        if (!disk.FileExists(partition + "/" + Name))
        {
            return null;
        }

        using IDiskFile file = disk.Open(partition + "/" + Name, DiskAccess.ReadOnly);
        var bytes = new byte[64];
        return Array.ConvertAll(Encoding.ASCII.GetString(bytes, 0, file.Read(0, bytes)).TrimEnd().Split(' '), OffsetOf) switch
        {
            [{ } end] => new CutRequest(end),
            [{ } end, { } next] => new CutRequest(end, next),
            _ => null,
        };
    }

    public static void Delete(IDisk disk, string partition)
    {
        disk.DeleteFile(partition + "/" + Name);
        disk.SyncDirectory(partition);
    }

    /// <summary>Durable when it returns.</summary>
    public void Store(IDisk disk, string partition) => SmallFile.Replace(
        disk, partition, Name, Encoding.ASCII.GetBytes(FormattableString.Invariant($"{End.Value} {Next?.Value}").TrimEnd() + "\n"));

    private static Offset? OffsetOf(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long value) ? new Offset(value) : null;
}
