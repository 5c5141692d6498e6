using System.Text.Json;
using LogBroker.Protocol;
using static LogBroker.Cli.OffsetFile;

namespace LogBroker.Cli;

/// <summary>Reads the offsets of <c>group export</c>, or the new ones of <c>group reset</c>, as a JSON document or JSON lines.</summary>
internal static class OffsetJson
{
    private static readonly string[] ListNames = ["offsets", "changes"];

    /// <exception cref="CliException">An entry is malformed.</exception>
    public static List<OffsetEntry> Parse(string text) => ParseDocument(text) ??
    [
        .. Lines(text).Where(line => !string.IsNullOrWhiteSpace(line.Text)).Select(line => ParseLine(line.Text, line.Where)),
    ];

    /// <summary>Returns null if the text is not one object with a list.</summary>
    private static List<OffsetEntry>? ParseDocument(string text)
    {
        JsonElement root;
        try
        {
            root = JsonElement.Parse(text);
        }
        catch (JsonException)
        {
            return null;
        }

        if (Array.Find(ListNames, candidate => root.TryGetProperty(candidate, out _)) is not { } name)
        {
            return null;
        }

        JsonElement list = root.GetProperty(name);
        return list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray().Select((entry, i) => EntryOf(entry, $"entry {i + 1} of \"{name}\""))]
            : throw Malformed($"\"{name}\" is {Kind(list)}, not a list");
    }

    private static OffsetEntry ParseLine(string line, string where)
    {
        try
        {
            return EntryOf(JsonElement.Parse(line), where);
        }
        catch (JsonException)
        {
            throw Malformed($"{where} is not JSON");
        }
    }

    private static OffsetEntry EntryOf(JsonElement entry, string where)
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

        bool isPlan = entry.TryGetProperty("after", out _);
        if (isPlan && entry.TryGetProperty("offset", out _))
        {
            throw Malformed($"{where} has both \"offset\" and \"after\"; keep one");
        }

        long offset = Number(entry, isPlan ? "after" : "offset", where);
        return new OffsetEntry(where, new TopicPartition(topic.GetString()!, (int)partition), offset);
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
}
