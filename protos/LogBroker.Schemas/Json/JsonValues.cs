using System.Text;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Compares and measures JSON values as JSON Schema defines it.</summary>
internal static class JsonValues
{
    /// <summary>
    /// Returns a text that is the same for equal values, whatever the order of their keys and the notation of their numbers.
    /// </summary>
    public static string Key(JsonElement value) => value.ValueKind == JsonValueKind.String
        ? "\"" + value.GetString()
        : Encoding.UTF8.GetString(JsonInput.Write(writer => JsonInput.WriteSorted(value, writer)));

    public static bool AreEqual(JsonElement left, JsonElement right) => left.ValueKind == right.ValueKind && Key(left) == Key(right);

    public static JsonKinds KindOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonKinds.Object,
        JsonValueKind.Array => JsonKinds.Array,
        JsonValueKind.String => JsonKinds.String,
        JsonValueKind.Number => double.IsInteger(value.GetDouble()) ? JsonKinds.Integer : JsonKinds.Fraction,
        JsonValueKind.Null => JsonKinds.Null,
        _ => JsonKinds.Boolean,
    };

    /// <summary>Returns what a <see cref="JsonBound"/> limits.</summary>
    public static double Measure(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.GetPropertyCount(),
        JsonValueKind.Array => value.GetArrayLength(),
        JsonValueKind.String => value.GetString()!.EnumerateRunes().Count(),
        _ => value.GetDouble(),
    };

    /// <summary>Allows for rounding, because 0.07 is not a multiple of 0.01 in binary.</summary>
    public static bool IsMultiple(double value, double factor) =>
        Math.Abs((value / factor) - Math.Round(value / factor)) <= Math.Abs(value / factor) * 1e-15;
}
