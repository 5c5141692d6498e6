using System.Globalization;
using System.Text.RegularExpressions;

namespace LogBroker.Export.Files;

/// <summary>The name of a file: its partition, and the offset at which the partition's previous file ends.</summary>
internal readonly partial record struct FileName(int Partition, long Start)
{
    /// <summary>Returns null for any other name.</summary>
    public static FileName? Parse(string name) => Pattern().Match(name) is { Success: true } match
        && long.TryParse(match.Groups[2].ValueSpan, CultureInfo.InvariantCulture, out long start)
            ? new FileName(int.Parse(match.Groups[1].ValueSpan, CultureInfo.InvariantCulture), start)
            : null;

    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Partition:D5}-{Start:D20}.parquet");

    [GeneratedRegex(@"^([0-9]{5,9})-([0-9]{20})\.parquet\z")]
    private static partial Regex Pattern();
}
