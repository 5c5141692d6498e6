using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>Describes plans and moves in a sentence. Pure.</summary>
internal static class MoveText
{
    /// <summary>The hint for watching moves in progress.</summary>
    public const string WatchHint = "see: logbroker cluster moves --watch";

    /// <summary>Formats a rate like <c>12 MiB/s</c>.</summary>
    public static string Rate(long bytesPerSecond) => HumanSize.Bytes(bytesPerSecond) + "/s";

    /// <summary>Parses a throttle like <c>50MiB/s</c>; 0 for <c>off</c>, and null if it is invalid.</summary>
    public static long? ParseRate(string text)
    {
        if (text == "off")
        {
            return 0;
        }

        return HumanUnits.TryParseBytes(text.EndsWith("/s", StringComparison.Ordinal) ? text[..^2] : text, out long bytes) && bytes > 0
            ? bytes
            : null;
    }

    /// <summary>Formats a plan's size like <c>3 partitions, 1.2 GiB to copy</c>.</summary>
    public static string Size(MovePlan plan) =>
        $"{HumanSize.Counted(plan.Moves.Count, "partition")}, {HumanSize.Bytes(plan.BytesToCopy)} to copy";

    /// <summary>Summarizes the moves in progress, the nodes being removed, and the throttle.</summary>
    public static string Summary(MovesReport report) => string.Join("; ", new[]
    {
        Progress([.. report.Moves.Where(move => !move.HasEnded)]),
        report.RemovingNodeIds.Count == 0 ? "" : $"to be removed: node {string.Join(" and ", report.RemovingNodeIds)}",
        report.ThrottleBytesPerSecond == 0 ? "" : $"throttle {Rate(report.ThrottleBytesPerSecond)} per node",
        report.IsFromController ? "" : "the controller did not respond, so the newest change may be missing",
    }.Where(part => part.Length > 0));

    /// <summary>Describes the progress of unfinished moves. If none progresses, shows what the oldest one is waiting for.</summary>
    public static string Progress(IReadOnlyList<PartitionMove> open)
    {
        if (open.Count == 0)
        {
            return "nothing is moving";
        }

        string count = $"{HumanSize.Counted(open.Count, "partition")} moving";
        long rate = open.Sum(move => move.BytesPerSecond);
        if (rate == 0 || open.All(move => move.TimeLeft is null))
        {
            PartitionMove oldest = open.OrderBy(move => move.State != MoveState.Copying).ThenByDescending(move => move.TimeInState).First();
            return $"{count}; {oldest.Topic}/{oldest.Partition} for {HumanSize.Duration(oldest.TimeInState)}: "
                + ControlChars.Escape(oldest.Reason);
        }

        long left = open.Sum(move => move.BytesLeft);
        double seconds = Math.Max((double)left / rate, open.Max(move => move.TimeLeft?.TotalSeconds ?? 0));
        TimeSpan time = TimeSpan.FromSeconds(Math.Min(seconds, int.MaxValue));
        return $"{count}, {HumanSize.Bytes(left)} left at {Rate(rate)}, about {HumanSize.Duration(time)}";
    }
}
