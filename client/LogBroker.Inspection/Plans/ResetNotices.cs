using LogBroker.Client;

namespace LogBroker.Inspection;

/// <summary>Explains where a reset does not use its position as given, for the command line and the console.</summary>
internal static class ResetNotices
{
    private const int NamedMax = 5;

    /// <summary>The way out for a time that was typed as a plain number.</summary>
    public static string TimeHint(Position to) => $"for a Unix time, write @{to.Value}; to skip all records, write end";

    /// <summary>Returns the reason to refuse an offset that is beyond the end of every partition; else null.</summary>
    public static string? Refusal(Position to, int partitions, IEnumerable<OffsetClamp> clamps)
    {
        OffsetClamp[] beyond = [.. clamps.Where(clamp => clamp.Kind == OffsetClampKind.End)];
        if (to.Kind != PositionKind.Offset || beyond.Length == 0 || beyond.Length < partitions)
        {
            return null;
        }

        OffsetClamp longest = beyond.MaxBy(clamp => clamp.Limit)!;
        return $"offset {to.Value} is beyond the end of every partition; "
            + $"the highest end is {longest.Limit}, in {longest.Topic}/{longest.Partition}";
    }

    /// <summary>Returns a sentence for each kind of clamp.</summary>
    public static IEnumerable<string> Of(IEnumerable<OffsetClamp> clamps) =>
        clamps.GroupBy(clamp => clamp.Kind).Select(same => Sentence(same.Key, [.. same]));

    /// <summary>Finds the clamps of a queue's reset, which the broker resolves. Leaves out partitions that are unavailable now.</summary>
    public static async Task<OffsetClamp[]> OfQueueAsync(
        LogBrokerClient client, Position to, IReadOnlyList<QueueStartOffset> starts, CancellationToken cancellation)
    {
        if (to.Kind == PositionKind.Offset || to == Position.Start || to == Position.End)
        {
            return []; // the broker refuses an offset that is out of range
        }

        var clamps = new List<OffsetClamp>();
        foreach (IGrouping<string, QueueStartOffset> topic in starts.GroupBy(start => start.Topic))
        {
            int[] partitions = [.. topic.Select(start => start.Partition)];
            try
            {
                IReadOnlyList<ListedOffset> first = await client.ListOffsetsAsync(topic.Key, Position.Start, partitions, cancellation);
                IReadOnlyList<ListedOffset> ends = await client.ListOffsetsAsync(topic.Key, Position.End, partitions, cancellation);
                IReadOnlyList<ListedOffset> found = await client.ListOffsetsAsync(topic.Key, to, partitions, cancellation);
                foreach ((int i, QueueStartOffset start) in topic.Index())
                {
                    if (OffsetClamp.Of(to, found[i], first[i].Offset, ends[i].Offset) is { } clamp)
                    {
                        clamps.Add(clamp with { Limit = start.Offset });
                    }
                }
            }
            catch (LogBrokerException)
            {
                // The reset may have been applied already, so its result is shown without this topic's notices.
            }
        }

        return [.. clamps];
    }

    private static string Sentence(OffsetClampKind kind, OffsetClamp[] clamps)
    {
        string named = string.Join(", ", clamps.Take(NamedMax).Select(clamp => $"{clamp.Topic}/{clamp.Partition} at {clamp.Limit}"));
        if (clamps.Length > NamedMax)
        {
            named += $" and {clamps.Length - NamedMax} more";
        }

        string offsets = HumanSize.Counted(clamps.Length, "offset");
        return kind switch
        {
            OffsetClampKind.LogStart => $"{offsets} had fallen below the log start offset, which is used instead: {named}",
            OffsetClampKind.End => $"the position is after the last record, so the end is used for {offsets}: {named}",
            _ => $"an open transaction holds back the end of {HumanSize.Counted(clamps.Length, "partition")}, "
                + $"so the records after it are not skipped: {named}",
        };
    }
}
