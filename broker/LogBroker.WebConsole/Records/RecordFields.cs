using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole;

/// <summary>The JSON fields and headers of one decoded record. Numbers keep the digits that they were written with.</summary>
internal sealed class RecordFields(ShownRecord record) : IDisposable
{
    private const int CellCharsMax = 200;
    private const int CellValuesMax = 20;
    private const int NameCharsMax = 200;
    private const int LeavesMax = 10_000;

    private static readonly JsonDocumentOptions Options = new() { MaxDepth = 256 };

    private readonly JsonDocument? _key = Parse(record.Key);
    private readonly JsonDocument? _value = Parse(record.Value);

    /// <summary>The names of the fields that hold plain values, and of the headers that are not a dead letter's.</summary>
    public IEnumerable<string> Names => Leaves().Select(leaf => leaf.Name)
        .Concat(DeadLetter.OriginalHeaders([.. record.Headers]).Select(header => "header" + RecordColumn.Step(header.Key)))
        .Where(name => name.Length <= NameCharsMax);

    /// <summary>The text of a field, with commas between several values; null if the record lacks it.</summary>
    public string? CellOf(SearchCondition field)
    {
        IEnumerable<string> texts = field.Part == SearchPart.Header
            ? record.Headers.Where(header => header.Key == field.HeaderName)
                .Select(header => header.Value is { } bytes ? Preview.Of(bytes.Span).Text : "null")
            : (field.Part == SearchPart.Key ? _key : _value) is { } json ? Select(json.RootElement, field.Path, 0).Select(TextOf)
            : [];
        string[] found = [.. texts.Take(CellValuesMax + 1).Select((text, i) => i == CellValuesMax ? "…" : Excerpt(text, 0))];
        return found.Length == 0 ? null : Excerpt(string.Join(", ", found), 0);
    }

    /// <summary>The first field that contains a text, or null.</summary>
    public FoundField? Find(string term) => (
        from leaf in Leaves()
        let text = TextOf(leaf.Value)
        let at = text.IndexOf(term, StringComparison.OrdinalIgnoreCase)
        where at >= 0
        select new FoundField(Excerpt(leaf.Name, 0), Excerpt(text, Math.Max(0, at - 20)))).FirstOrDefault();

    public void Dispose()
    {
        _key?.Dispose();
        _value?.Dispose();
    }

    private static string Excerpt(string text, int start) =>
        (start > 0 ? "…" : "") + (text.Length - start > CellCharsMax ? text[start..(start + CellCharsMax)] + "…" : text[start..]);

    private static JsonDocument? Parse(ReadOnlyMemory<byte>? content)
    {
        ReadOnlyMemory<byte> bytes = content.GetValueOrDefault();
        if (bytes.Span.StartsWith(Encoding.UTF8.Preamble))
        {
            bytes = bytes[Encoding.UTF8.Preamble.Length..];
        }

        try
        {
            return bytes.Span.TrimStart(" \t\r\n"u8) is [(byte)'{' or (byte)'[', ..] ? JsonDocument.Parse(bytes, Options) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Follows a path as a query does: a name applies to each element of an array, unless it is an index.</summary>
    private static IEnumerable<JsonElement> Select(JsonElement json, IReadOnlyList<SearchStep> path, int depth)
    {
        if (depth == path.Count)
        {
            return [json];
        }

        (string? name, int? index) = path[depth];
        if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out int number))
        {
            index = number;
        }

        return json.ValueKind switch
        {
            JsonValueKind.Object => json.EnumerateObject().Where(p => NameOf(p) == name).SelectMany(p => Select(p.Value, path, depth + 1)),
            JsonValueKind.Array when index is { } i => i < json.GetArrayLength() ? Select(json[i], path, depth + 1) : [],
            JsonValueKind.Array => json.EnumerateArray().SelectMany(element => Select(element, path, name is null ? depth + 1 : depth)),
            _ => [],
        };
    }

    private static IEnumerable<(string Name, JsonElement Value)> LeavesOf(JsonElement json, string name) => json.ValueKind switch
    {
        _ when name.Length > NameCharsMax => [],
        JsonValueKind.Object => json.EnumerateObject().SelectMany(p => LeavesOf(p.Value, name + RecordColumn.Step(NameOf(p)))),
        JsonValueKind.Array => json.EnumerateArray().SelectMany(element => LeavesOf(element, name)),
        _ => name.Contains('.') ? [(name, json)] : [],
    };

    private static string TextOf(JsonElement json)
    {
        try
        {
            return json.ValueKind == JsonValueKind.String ? json.GetString()! : json.GetRawText();
        }
        catch (InvalidOperationException)
        {
            // It is not UTF-8, or has half a surrogate pair.
            return Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8Value(json));
        }
    }

    private static string NameOf(JsonProperty property)
    {
        try
        {
            return property.Name;
        }
        catch (InvalidOperationException)
        {
            return Encoding.UTF8.GetString(JsonMarshal.GetRawUtf8PropertyName(property));
        }
    }

    private IEnumerable<(string Name, JsonElement Value)> Leaves() =>
        (_value is null ? [] : LeavesOf(_value.RootElement, "value")).Concat(_key is null ? [] : LeavesOf(_key.RootElement, "key"))
            .Take(LeavesMax);
}
