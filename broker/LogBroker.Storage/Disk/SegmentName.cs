using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The file names of a partition: the base offset in twenty digits, and an extension.</summary>
internal static class SegmentName
{
    public const string Log = ".log";
    public const string OffsetIndex = ".index";
    public const string TimeIndex = ".timeindex";

    /// <summary>Bytes truncated from a damaged log, kept for inspection.</summary>
    public const string Cut = ".cut";

    /// <summary>The output of a compaction, before it is renamed to the first segment it replaces; removed at startup.</summary>
    public const string Cleaned = ".cleaned" + Temporary;

    /// <summary>The output of a repair, before it is renamed. It is removed at startup.</summary>
    public const string Repaired = Log + Cleaned;

    /// <summary>A file that is still being written; removed at start.</summary>
    public const string Temporary = ".tmp";

    private const int Digits = 20;

    public static string Of(Offset baseOffset, string suffix) =>
        baseOffset.Value.ToString("D20", CultureInfo.InvariantCulture) + suffix;

    public static string PathOf(string directory, Offset baseOffset, string suffix) => directory + "/" + Of(baseOffset, suffix);

    /// <summary>The base offsets of the segments in a directory, in ascending order.</summary>
    public static Offset[] ListBases(IDisk disk, string directory) =>
        [.. disk.List(directory).Select(entry => TryParse(entry.Name, Log)).OfType<Offset>().Order()];

    /// <summary>The base offset in a name that has this suffix, or null.</summary>
    public static Offset? TryParse(string name, string suffix) =>
        name.Length == Digits + suffix.Length
        && name.EndsWith(suffix, StringComparison.Ordinal)
        && long.TryParse(name.AsSpan(0, Digits), NumberStyles.None, CultureInfo.InvariantCulture, out long value)
            ? new Offset(value)
            : null;
}
