namespace LogBroker.Mirror.Groups;

/// <summary>Names the group whose offsets hold a queue's progress in a standby. It is never copied as a group.</summary>
internal static class ProgressGroup
{
    private const string Suffix = ":queue-progress";

    public static string Of(string queue) => queue + Suffix;

    /// <summary>Returns null for any other group.</summary>
    public static string? QueueOf(string group) => group.EndsWith(Suffix, StringComparison.Ordinal) ? group[..^Suffix.Length] : null;
}
