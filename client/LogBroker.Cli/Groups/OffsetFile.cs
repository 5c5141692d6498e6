using System.Globalization;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>Parses the output of <c>group export</c>: tab-separated lines, JSON lines, or one JSON document of offsets.</summary>
internal static class OffsetFile
{
    /// <summary>Reads a file; <c>-</c> is stdin.</summary>
    /// <exception cref="CliException">It cannot be read, or a line is malformed.</exception>
    public static async Task<Dictionary<TopicPartition, long>> ReadAsync(CommandContext context, string path, CancellationToken ct)
    {
        string text;
        try
        {
            using var content = new MemoryStream();
            await using (Stream input = path == "-" ? context.Host.Stdin : File.OpenRead(path))
            {
                await input.CopyToAsync(content, ct);
            }

            text = SavedText.Decode(content.ToArray());
        }
        catch (FormatException e)
        {
            throw Malformed($"{path} {e.Message}");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new CliException(ExitCode.NotFound, $"--to-file: {e.Message}");
        }

        return Parse(text);
    }

    /// <summary>Reads the text of a file.</summary>
    /// <exception cref="CliException">A line is malformed, or a partition is repeated.</exception>
    public static Dictionary<TopicPartition, long> Parse(string text)
    {
        var offsets = new Dictionary<TopicPartition, long>();
        if (IsDocument(text))
        {
            AddDocument(offsets, text);
            return RequireNonEmpty(offsets);
        }

        int number = 0;
        foreach (string line in text.Split('\n').Select(l => l.TrimEnd('\r')))
        {
            number++;
            if (string.IsNullOrWhiteSpace(line))
            {
                continue;
            }

            if (line.TrimStart()[0] == '{')
            {
                AddJson(offsets, line, number);
                continue;
            }

            string[] parts = line.Split('\t', StringSplitOptions.TrimEntries);
            if (parts.Length < 3
                || !int.TryParse(parts[1], NumberStyles.None, CultureInfo.InvariantCulture, out int partition)
                || !long.TryParse(parts[2], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out long offset))
            {
                throw Malformed($"line {number} is not TOPIC, PARTITION and OFFSET separated by tabs");
            }

            Add(offsets, new TopicPartition(parts[0], partition), offset);
        }

        return RequireNonEmpty(offsets);
    }

    private static Dictionary<TopicPartition, long> RequireNonEmpty(Dictionary<TopicPartition, long> offsets) =>
        offsets.Count > 0 ? offsets : throw Malformed("there are no offsets in it");

    private static bool IsDocument(string text)
    {
        try
        {
            using JsonDocument document = JsonDocument.Parse(text);
            return document.RootElement.ValueKind == JsonValueKind.Object && document.RootElement.TryGetProperty("offsets", out _);
        }
        catch (JsonException)
        {
            return false;
        }
    }

    private static void AddDocument(Dictionary<TopicPartition, long> offsets, string text)
    {
        using JsonDocument document = JsonDocument.Parse(text);
        JsonElement list = document.RootElement.GetProperty("offsets");
        if (list.ValueKind != JsonValueKind.Array)
        {
            throw Malformed($"\"offsets\" is {Kind(list)}, not a list");
        }

        int number = 0;
        foreach (JsonElement entry in list.EnumerateArray())
        {
            Add(offsets, entry, $"entry {++number} of \"offsets\"");
        }
    }

    private static void AddJson(Dictionary<TopicPartition, long> offsets, string line, int number)
    {
        try
        {
            using JsonDocument entry = JsonDocument.Parse(line);
            Add(offsets, entry.RootElement, $"line {number}");
        }
        catch (JsonException)
        {
            throw Malformed($"line {number} is not JSON");
        }
    }

    private static void Add(Dictionary<TopicPartition, long> offsets, JsonElement entry, string where)
    {
        if (entry.ValueKind != JsonValueKind.Object)
        {
            throw Malformed($"{where} is {Kind(entry)}, not an object with topic, partition and offset");
        }

        JsonElement topic = Field(entry, "topic", where);
        if (topic.ValueKind != JsonValueKind.String)
        {
            throw Malformed($"{where}: \"topic\" is {Kind(topic)}, not a string");
        }

        long partition = Number(entry, "partition", where);
        if (partition is < 0 or > int.MaxValue)
        {
            throw Malformed($"{where}: \"partition\" is {partition}, not a number from 0 to {int.MaxValue}");
        }

        Add(offsets, new TopicPartition(topic.GetString()!, (int)partition), Number(entry, "offset", where));
    }

    private static JsonElement Field(JsonElement entry, string name, string where) =>
        entry.TryGetProperty(name, out JsonElement field) ? field : throw Malformed($"{where} has no \"{name}\"");

    private static long Number(JsonElement entry, string name, string where)
    {
        JsonElement field = Field(entry, name, where);
        return field.ValueKind == JsonValueKind.Number && field.TryGetInt64(out long value)
            ? value
            : throw Malformed($"{where}: \"{name}\" is {Kind(field)}, not a whole number");
    }

    private static string Kind(JsonElement element) => element.ValueKind switch
    {
        JsonValueKind.Object => "an object",
        JsonValueKind.Array => "a list",
        JsonValueKind.String => "a string",
        JsonValueKind.Number => element.GetRawText(),
        JsonValueKind.Null => "null",
        _ => "a boolean",
    };

    private static void Add(Dictionary<TopicPartition, long> offsets, TopicPartition partition, long offset)
    {
        if (!offsets.TryAdd(partition, offset))
        {
            throw Malformed($"{partition} appears twice");
        }
    }

    private static CliException Malformed(string why) => CliException.Usage("--to-file: " + why, "expected the output of group export");
}
