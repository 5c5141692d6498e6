using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>Builds the types of an Avro schema, and writes the form in which equal schemas have equal bytes (G7).</summary>
internal sealed class AvroParser(Func<string, AvroType?> findReferenced, Utf8JsonWriter canonical)
{
    private const int NameCharsMax = 512;

    private static readonly string[] Primitives = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];

    private int _aliases;

    /// <summary>The named types that the schema defines, by full name.</summary>
    public Dictionary<string, AvroType> Defined { get; } = [];

    public AvroType Parse(JsonElement json, string space, string path)
    {
        if (json.ValueKind == JsonValueKind.String)
        {
            return ParseName(json.GetString()!, space, path);
        }

        if (json.ValueKind == JsonValueKind.Array)
        {
            return ParseUnion(json, space, path);
        }

        if (json.ValueKind != JsonValueKind.Object)
        {
            throw Invalid(path, $"{MessageText.Of(json)} is not a type; write a name in quotes, an object, or an array for a union");
        }

        Dictionary<string, JsonElement> keys = JsonInput.Properties(json);
        JsonElement inner = Take(keys, "type", path);
        string? kind = inner.ValueKind == JsonValueKind.String ? inner.GetString() : null;
        bool isComplex = kind is "record" or "error" or "enum" or "fixed" or "array" or "map";
        if (!isComplex && keys.Count == 0)
        {
            return Parse(inner, space, path);
        }

        canonical.WriteStartObject();
        canonical.WritePropertyName("type");
        int definedBefore = Defined.Count;
        AvroType type = isComplex ? ParseComplex(kind!, keys, space, path) : Parse(inner, space, path);
        // Apache's .NET library prints the logical type of a fixed in an object around it.
        if (isComplex || !type.IsNamed || Defined.Count > definedBefore)
        {
            AvroLogicalTypes.Apply(type, keys);
            type.Properties = [.. type.Properties, .. keys];
        }

        WriteRest(keys);
        return type;
    }

    private static InvalidSchemaException Invalid(string path, string problem) => new(path.Length == 0 ? problem : $"{path}: {problem}");

    private static JsonElement Take(Dictionary<string, JsonElement> keys, string key, string path, JsonValueKind? kind = null)
    {
        if (!keys.Remove(key, out JsonElement value))
        {
            throw Invalid(path, $"\"{key}\" is missing");
        }

        return kind is null || value.ValueKind == kind
            ? value
            : throw Invalid(path, $"\"{key}\" must be a JSON {kind.ToString()!.ToLowerInvariant()}, but is {MessageText.Of(value)}");
    }

    private static string[] TakeStrings(Dictionary<string, JsonElement> keys, string key, string path) =>
    [
        .. Take(keys, key, path, JsonValueKind.Array).EnumerateArray().Select(item => item.ValueKind == JsonValueKind.String
            ? item.GetString()!
            : throw Invalid(path, $"\"{key}\" must hold strings, but holds {MessageText.Of(item)}")),
    ];

    private static void CheckName(string name, string path)
    {
        if (name.Length == 0 || char.IsDigit(name[0]) || !name.All(c => char.IsLetterOrDigit(c) || c == '_'))
        {
            throw Invalid(path, $"\"{MessageText.Short(name)}\" is not a valid name; use letters, digits and _, and no digit first");
        }
    }

    private static string Qualify(string name, string space) =>
        name.Contains('.') ? name.TrimStart('.') : space.Length == 0 ? name : $"{space}.{name}";

    private static string SpaceOf(AvroType type) => type.FullName[..Math.Max(type.FullName.LastIndexOf('.'), 0)];

    private AvroType ParseName(string name, string space, string path)
    {
        int primitive = Array.IndexOf(Primitives, name);
        AvroType type = primitive >= 0 ? new AvroType((AvroKind)primitive) : Find(Qualify(name, space)) ?? Find(name) ?? throw Invalid(
            path,
            $"the type \"{MessageText.Short(name)}\" is not defined; use one of {MessageText.List(Primitives)}, "
            + "define it before this use, or add a reference to its schema");
        canonical.WriteStringValue(type.FullName);
        return type;
    }

    private AvroType? Find(string fullName) => Defined.GetValueOrDefault(fullName) ?? findReferenced(fullName);

    private AvroType ParseUnion(JsonElement json, string space, string path)
    {
        canonical.WriteStartArray();
        AvroType[] branches = [.. json.EnumerateArray().Select(branch => Parse(branch, space, path))];
        canonical.WriteEndArray();
        Dictionary<(bool, string), AvroType> byName = [];
        foreach (AvroType branch in branches)
        {
            if (branch.Kind == AvroKind.Union)
            {
                throw Invalid(path, "a union holds another union; list all branches in one array");
            }

            if (!byName.TryAdd((branch.IsNamed, branch.FullName), branch))
            {
                throw Invalid(path, $"a union holds {branch} twice; remove one");
            }
        }

        return new AvroType(AvroKind.Union) { Branches = branches, BranchesByName = byName };
    }

    private AvroType ParseComplex(string kind, Dictionary<string, JsonElement> keys, string space, string path)
    {
        canonical.WriteStringValue(kind);
        if (kind is "array" or "map")
        {
            string key = kind == "array" ? "items" : "values";
            canonical.WritePropertyName(key);
            return new AvroType(kind == "array" ? AvroKind.Array : AvroKind.Map) { Element = Parse(Take(keys, key, path), space, path) };
        }

        AvroType type = Define(kind == "enum" ? AvroKind.Enum : kind == "fixed" ? AvroKind.Fixed : AvroKind.Record, keys, space, path);
        if (path.Length == 0)
        {
            path = MessageText.Short(type.Name);
        }

        if (type.Kind == AvroKind.Record)
        {
            ParseFields(type, Take(keys, "fields", path, JsonValueKind.Array), path);
        }
        else if (type.Kind == AvroKind.Enum)
        {
            ParseSymbols(type, keys, path);
        }
        else
        {
            JsonElement size = Take(keys, "size", path);
            type.Size = JsonScalars.TryGetInteger(size, 0, int.MaxValue, allowsString: true, out Int128 bytes)
                ? (int)bytes
                : throw Invalid(path, $"\"size\" must be a number from 0 to {int.MaxValue}, but is {MessageText.Of(size)}");
            canonical.WriteNumber("size", type.Size);
        }

        return type;
    }

    private AvroType Define(AvroKind kind, Dictionary<string, JsonElement> keys, string space, string path)
    {
        string name = Take(keys, "name", path, JsonValueKind.String).GetString()!;
        if (keys.Remove("namespace", out JsonElement own) && own.ValueKind != JsonValueKind.Null)
        {
            space = own.ValueKind == JsonValueKind.String ? own.GetString()! : throw Invalid(path, "\"namespace\" must be a JSON string");
        }

        var type = new AvroType(kind) { FullName = Qualify(name, space) };
        if (type.FullName.Length > NameCharsMax)
        {
            throw Invalid(path, $"the name of {type} has {type.FullName.Length} characters, but the limit is {NameCharsMax}");
        }

        CheckName(type.Name, path);
        if (Primitives.Contains(type.FullName))
        {
            throw Invalid(path, $"\"{name}\" is a primitive type; choose another name");
        }

        if (!Defined.TryAdd(type.FullName, type))
        {
            throw Invalid(path, $"{type} is defined twice; write only its name the second time");
        }

        canonical.WriteString("name", type.FullName);
        type.Aliases = TakeAliases(keys, SpaceOf(type), path);
        return type;
    }

    private string[] TakeAliases(Dictionary<string, JsonElement> keys, string space, string path)
    {
        string[] names = keys.ContainsKey("aliases") ? [.. TakeStrings(keys, "aliases", path)] : [];
        if ((_aliases += names.Length) > SchemaLimits.AliasesMax)
        {
            throw Invalid(path, $"the schema exceeds the limit of {SchemaLimits.AliasesMax} aliases; remove those that no writer uses");
        }

        string[] aliases = [.. names.Select(name => Qualify(name, space))];
        WriteStrings("aliases", aliases.Order(StringComparer.Ordinal));
        return aliases;
    }

    private void ParseFields(AvroType record, JsonElement list, string path)
    {
        Dictionary<string, AvroField> fields = [];
        canonical.WriteStartArray("fields");
        foreach (JsonElement json in list.EnumerateArray())
        {
            Dictionary<string, JsonElement> keys = json.ValueKind == JsonValueKind.Object
                ? JsonInput.Properties(json)
                : throw Invalid(path, $"a field must be an object with \"name\" and \"type\", but is {MessageText.Of(json)}");
            string name = Take(keys, "name", path, JsonValueKind.String).GetString()!;
            CheckName(name, path);
            string fieldPath = MessageText.Child(path, name);
            canonical.WriteStartObject();
            canonical.WriteString("name", name);
            canonical.WritePropertyName("type");
            AvroType type = Parse(Take(keys, "type", fieldPath), SpaceOf(record), fieldPath);
            JsonElement? fallback = keys.TryGetValue("default", out JsonElement value) ? value : null;
            string[] aliases = TakeAliases(keys, "", fieldPath);
            // The order says only how records sort, and some libraries drop it when they print a schema.
            keys.Remove("order");
            var field = new AvroField(name, type, fallback, aliases, [.. JsonOutput.Quote(name), (byte)':']) { Properties = [.. keys] };
            if (!fields.TryAdd(name, field))
            {
                throw Invalid(fieldPath, "two fields have this name; rename one");
            }

            WriteRest(keys);
        }

        canonical.WriteEndArray();
        record.Fields = [.. fields.Values];
    }

    private void ParseSymbols(AvroType type, Dictionary<string, JsonElement> keys, string path)
    {
        type.Symbols = TakeStrings(keys, "symbols", path);
        HashSet<string> seen = [];
        foreach (string symbol in type.Symbols)
        {
            CheckName(symbol, path);
            if (!seen.Add(symbol))
            {
                throw Invalid(path, $"{type} has the symbol {MessageText.Short(symbol)} twice; remove one");
            }
        }

        type.JsonSymbols = [.. type.Symbols.Select(JsonOutput.Quote)];
        type.HasDefaultSymbol = keys.TryGetValue("default", out JsonElement fallback) && fallback.ValueKind != JsonValueKind.Null;
        if (type.HasDefaultSymbol && !(fallback.ValueKind == JsonValueKind.String && seen.Contains(fallback.GetString()!)))
        {
            throw Invalid(path, $"the default {MessageText.Of(fallback)} is not among the symbols {MessageText.List(type.Symbols)}");
        }

        WriteStrings("symbols", type.Symbols);
    }

    private void WriteStrings(string key, IEnumerable<string> strings)
    {
        canonical.WriteStartArray(key);
        foreach (string text in strings)
        {
            canonical.WriteStringValue(text);
        }

        canonical.WriteEndArray();
    }

    /// <summary>Writes defaults, documentation and other properties, and closes the object.</summary>
    private void WriteRest(Dictionary<string, JsonElement> keys)
    {
        JsonInput.WriteSorted(keys, canonical);
        canonical.WriteEndObject();
    }
}
