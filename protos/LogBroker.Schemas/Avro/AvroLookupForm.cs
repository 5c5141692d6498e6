using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Writes what Avro's Java library keeps of a schema (G20): the root, then each named type that it leads to. So it makes no difference
/// whether a type is defined in the schema or in a reference. It uses a queue, because named types can chain to any depth.
/// </summary>
internal sealed class AvroLookupForm(Utf8JsonWriter json)
{
    /// <summary>Java's library drops these keys from a type that has no use for them.</summary>
    private static readonly string[] Reserved = ["aliases", "doc", "fields", "items", "name", "namespace", "size", "symbols", "values"];

    private readonly HashSet<string> _seen = [];
    private readonly Queue<AvroType> _pending = [];

    public void Write(AvroType root)
    {
        json.WriteStartArray();
        WriteUse(root);
        while (_pending.TryDequeue(out AvroType? named))
        {
            WriteDefinition(named);
        }

        json.WriteEndArray();
    }

    private void WriteUse(AvroType type)
    {
        if (!type.IsNamed)
        {
            WriteDefinition(type);
            return;
        }

        json.WriteStringValue(type.FullName);
        if (_seen.Add(type.FullName))
        {
            _pending.Enqueue(type);
        }
    }

    private void WriteDefinition(AvroType type)
    {
        json.WriteStartArray();
        json.WriteNumberValue((int)type.Kind);
        json.WriteNumberValue(type.Size);
        WriteStrings(type.Symbols);
        WriteStrings(type.Aliases.Distinct().Order(StringComparer.Ordinal));
        WriteProperties(type.Properties.Where(property => property.Key switch
        {
            "doc" => type.IsNamed && property.Value.ValueKind == JsonValueKind.String,
            "default" when type.Kind == AvroKind.Enum => type.HasDefaultSymbol,
            _ => !Reserved.Contains(property.Key),
        }));
        foreach (AvroType inner in type.Kind is AvroKind.Array or AvroKind.Map ? [type.Element] : type.Branches)
        {
            WriteUse(inner);
        }

        foreach (AvroField field in type.Fields)
        {
            WriteField(field);
        }

        json.WriteEndArray();
    }

    private void WriteField(AvroField field)
    {
        json.WriteStartArray();
        json.WriteStringValue(field.Name);
        WriteUse(field.Type);
        WriteStrings(field.Aliases.Distinct().Order(StringComparer.Ordinal));
        WriteProperties(field.Properties.Where(p => p.Key == "doc" ? p.Value.ValueKind == JsonValueKind.String : p.Key != "default"));
        if (field.Default is { } value)
        {
            WriteDefault(field.Type, value);
        }

        json.WriteEndArray();
    }

    private void WriteDefault(AvroType type, JsonElement value)
    {
        if (type.Kind is AvroKind.Float or AvroKind.Double && AvroDefaults.TryGetFloat(value, out double number) && double.IsFinite(number))
        {
            json.WriteNumberValue(number);
        }
        else
        {
            JsonInput.WriteSorted(value, json);
        }
    }

    private void WriteStrings(IEnumerable<string> strings)
    {
        json.WriteStartArray();
        foreach (string text in strings)
        {
            json.WriteStringValue(text);
        }

        json.WriteEndArray();
    }

    private void WriteProperties(IEnumerable<KeyValuePair<string, JsonElement>> properties)
    {
        json.WriteStartObject();
        JsonInput.WriteSorted(properties, json);
        json.WriteEndObject();
    }
}
