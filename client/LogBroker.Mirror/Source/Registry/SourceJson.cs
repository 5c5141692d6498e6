using System.Text.Json;

namespace LogBroker.Mirror.Source.Registry;

/// <summary>Reads the fields of another registry's JSON. A missing or mistyped field is a <see cref="FormatException"/>.</summary>
internal static class SourceJson
{
    public static JsonElement? Optional(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Object && json.TryGetProperty(name, out JsonElement field) && field.ValueKind != JsonValueKind.Null
            ? field
            : null;

    public static string Text(JsonElement json, string name) => AsText(Optional(json, name) ?? default, $"the field {name}");

    public static int Number(JsonElement json, string name) => AsNumber(Optional(json, name) ?? default, $"the field {name}");

    public static string AsText(JsonElement json, string what) =>
        json.ValueKind == JsonValueKind.String ? json.GetString()! : throw new FormatException($"{what} is not a string");

    public static int AsNumber(JsonElement json, string what) => json.ValueKind == JsonValueKind.Number && json.TryGetInt32(out int number)
        ? number
        : throw new FormatException($"{what} is not a whole number");

    public static JsonElement[] AsList(JsonElement json) =>
        json.ValueKind == JsonValueKind.Array ? [.. json.EnumerateArray()] : throw new FormatException("it is not a list");

    /// <summary>False for null, and for objects and arrays that hold nothing else.</summary>
    public static bool HasContent(JsonElement? json) => json switch
    {
        null or { ValueKind: JsonValueKind.Null } => false,
        { ValueKind: JsonValueKind.Object } some => some.EnumerateObject().Any(field => HasContent(field.Value)),
        { ValueKind: JsonValueKind.Array } some => some.EnumerateArray().Any(item => HasContent(item)),
        _ => true,
    };
}
