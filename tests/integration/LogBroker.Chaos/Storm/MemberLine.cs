using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace LogBroker.Chaos;

/// <summary>The format in which a member reports events to its parent process: one per line, with space-separated fields.</summary>
internal static class MemberLine
{
    private const int FieldsCount = 6;

    public static string Of(GroupEvent e) =>
        string.Create(CultureInfo.InvariantCulture, $"{e.Kind} {e.Ns} {e.Partition} {e.Offset} {e.Value} {e.InvokedNs}");

    /// <summary>Returns false if the line is not an event or was truncated by the member's exit.</summary>
    public static bool TryParse(string line, int member, [NotNullWhen(true)] out GroupEvent? read)
    {
        read = null;
        string[] fields = line.Split(' ');
        if (fields.Length != FieldsCount || !Enum.TryParse(fields[0], out GroupEventKind kind)
            || !TryNumber(fields[1], out long ns) || !TryNumber(fields[2], out long partition) || !TryNumber(fields[3], out long offset)
            || !RecordValue.TryParse(fields[4], out var value) || !TryNumber(fields[5], out long invokedNs))
        {
            return false;
        }

        read = new GroupEvent(ns, member, kind, (int)partition, offset) { Value = value, InvokedNs = invokedNs };
        return true;
    }

    private static bool TryNumber(string field, out long number) =>
        long.TryParse(field, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out number);
}
