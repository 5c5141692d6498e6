using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>An offset in a file, and the line or entry that has it.</summary>
internal readonly record struct OffsetEntry(string Where, TopicPartition Partition, long Offset);

/// <summary>Reads the file of <c>group reset --to-file</c>, which is JSON (<see cref="OffsetJson"/>) or a table.</summary>
internal static class OffsetFile
{
    /// <summary>Reads a file; <c>-</c> is stdin.</summary>
    /// <exception cref="CliException">It cannot be read, or a line is malformed.</exception>
    public static async Task<Dictionary<TopicPartition, long>> ReadAsync(
        CommandContext context, string path, string group, CancellationToken ct) =>
        Parse(await SavedFile.ReadAsync(context, path, "--to-file: ", ct), group);

    /// <summary>Reads the text of a file. Of a file with several groups, it takes the rows of <paramref name="group"/>.</summary>
    /// <exception cref="CliException">A line is malformed, or a partition is repeated.</exception>
    public static Dictionary<TopicPartition, long> Parse(string text, string group)
    {
        var offsets = new Dictionary<TopicPartition, long>();
        foreach (OffsetEntry entry in text.AsSpan().TrimStart() is ['{', ..] ? OffsetJson.Parse(text) : OffsetTable.Parse(text, group))
        {
            if (TopicName.Check(entry.Partition.Topic) is { } error)
            {
                throw Malformed($"{entry.Where}: {error.Message}");
            }

            if (!offsets.TryAdd(entry.Partition, entry.Offset))
            {
                throw Malformed($"{entry.Where}: {entry.Partition} appears twice");
            }
        }

        return offsets.Count > 0 ? offsets : throw Malformed("there are no offsets in it");
    }

    /// <summary>Splits a text into lines, each with its name for messages.</summary>
    public static IEnumerable<(string Where, string Text)> Lines(string text) =>
        text.Split(["\r\n", "\n", "\r"], StringSplitOptions.None).Select((line, i) => ($"line {i + 1}", line));

    public static CliException Malformed(string why) => CliException.Usage(
        "--to-file: " + why,
        "expected TOPIC, PARTITION and OFFSET, as group export and Kafka's --export write them, or a plan of group reset");
}
