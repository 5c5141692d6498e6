using System.Globalization;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Tells whether a field's default is a value of the field's type. A union's may be of any branch, as since Avro 1.12. Defaults can refer
/// to each other without an end, so past a limit of steps or depth they do not fit (G16).
/// </summary>
internal sealed class AvroDefaults
{
    private const int DepthMax = 2 * SchemaLimits.NestingMax;

    private long _stepsLeft = 10_000_000;

    /// <summary>Reads the default of a float or a double. Java's library also takes a number in quotes, such as "NaN".</summary>
    public static bool TryGetFloat(JsonElement value, out double number)
    {
        number = 0;
        return value.ValueKind is JsonValueKind.Number or JsonValueKind.String
            && double.TryParse(value.ToString(), NumberStyles.Float, CultureInfo.InvariantCulture, out number);
    }

    /// <summary>Says what is wrong with a default that does not fit, and what to write in its place.</summary>
    public static string Describe(AvroField field)
    {
        string advice = field.Default!.Value.ValueKind == JsonValueKind.Null ? ", or make the type a union with \"null\"" : "";
        return $"the default {MessageText.Of(field.Default.Value)} is not of type {field.Type}; give a value of that type{advice}";
    }

    public bool HasDefault(AvroField field) => HasDefault(field, depth: 0);

    private bool HasDefault(AvroField field, int depth) => field.Default is { } value && Fits(field.Type, value, depth);

    private bool Fits(AvroType type, JsonElement value, int depth)
    {
        _stepsLeft -= 1 + (type.Symbols.Length / 8);
        if (_stepsLeft < 0 || depth > DepthMax)
        {
            return false;
        }

        JsonValueKind kind = value.ValueKind;
        return type.Kind switch
        {
            AvroKind.Null => kind == JsonValueKind.Null,
            AvroKind.Boolean => kind is JsonValueKind.True or JsonValueKind.False,
            AvroKind.Int => JsonScalars.TryGetInteger(value, int.MinValue, int.MaxValue, allowsString: false, out _),
            AvroKind.Long => JsonScalars.TryGetInteger(value, long.MinValue, long.MaxValue, allowsString: false, out _),
            AvroKind.Float or AvroKind.Double => TryGetFloat(value, out _),
            AvroKind.Bytes or AvroKind.String or AvroKind.Fixed => kind == JsonValueKind.String,
            AvroKind.Enum => kind == JsonValueKind.String && type.Symbols.Contains(value.GetString()),
            AvroKind.Array => kind == JsonValueKind.Array && value.EnumerateArray().All(item => Fits(type.Element, item, depth + 1)),
            AvroKind.Map => kind == JsonValueKind.Object && value.EnumerateObject().All(p => Fits(type.Element, p.Value, depth + 1)),
            AvroKind.Union => type.Branches.Any(branch => Fits(branch, value, depth + 1)),
            _ => kind == JsonValueKind.Object && FitsRecord(type, value, depth + 1),
        };
    }

    private bool FitsRecord(AvroType record, JsonElement value, int depth)
    {
        _stepsLeft -= value.GetPropertyCount();
        Dictionary<string, JsonElement> given = JsonInput.Properties(value);
        return record.Fields.All(
            field => given.TryGetValue(field.Name, out JsonElement member) ? Fits(field.Type, member, depth) : HasDefault(field, depth));
    }
}
