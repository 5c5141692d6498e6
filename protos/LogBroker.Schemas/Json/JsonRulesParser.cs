using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>
/// Builds the rules of a JSON Schema of draft 4 to 2020-12. It works through a queue, because references can chain to any depth.
/// Keywords that no draft defines are annotations.
/// </summary>
/// <param name="deadline">Ends slow matches of patterns.</param>
/// <param name="isForValues">True adds the rules that only <see cref="JsonValidator"/> understands.</param>
internal sealed class JsonRulesParser(Deadline? deadline, bool isForValues = false)
{
    private static readonly (string Keyword, JsonKinds Kinds)[] BoundKeywords =
    [
        ("minimum", JsonKinds.Number), ("maximum", JsonKinds.Number), ("exclusiveMinimum", JsonKinds.Number),
        ("exclusiveMaximum", JsonKinds.Number), ("minLength", JsonKinds.String), ("maxLength", JsonKinds.String),
        ("minItems", JsonKinds.Array), ("maxItems", JsonKinds.Array), ("minProperties", JsonKinds.Object),
        ("maxProperties", JsonKinds.Object),
    ];

    private static readonly string[] Combinators = ["allOf", "anyOf", "oneOf", "$ref", "if", "dependentSchemas"];

    private static readonly string[] ValidationKeywords =
    [
        .. BoundKeywords.Select(bound => bound.Keyword),
        "type", "const", "enum", "multipleOf", "pattern", "uniqueItems", "minContains", "maxContains", "required", "dependentRequired",
    ];

    private readonly Dictionary<(JsonSchemaFile, int), JsonRules> _known = [];
    private readonly Dictionary<(JsonSchemaFile, int), Dictionary<string, JsonElement>> _members = [];
    private readonly Queue<(JsonRules Rules, Place Place)> _pending = [];
    private readonly Dictionary<JsonResource, Dictionary<string, JsonRules>> _dynamicAnchors = [];
    private Dictionary<string, JsonElement> _keys = [];
    private Place _place = null!;

    public static JsonRules Parse(JsonSchemaFile file, Deadline? deadline = null) => new JsonRulesParser(deadline).ParseRoot(file);

    /// <exception cref="SchemaMismatchException">A keyword that only values are checked against is invalid.</exception>
    public static JsonRules ParseForValues(JsonSchemaFile file)
    {
        try
        {
            return new JsonRulesParser(deadline: null, isForValues: true).ParseRoot(file);
        }
        catch (InvalidSchemaException e)
        {
            throw new SchemaMismatchException(e.Message);
        }
    }

    /// <summary>Returns the patterns of values and of property names that a schema uses, each once.</summary>
    public static IEnumerable<JsonPattern> PatternsOf(JsonSchemaFile file)
    {
        var parser = new JsonRulesParser(deadline: null);
        parser.ParseRoot(file);
        return parser._known.Values.SelectMany(rules => rules.Object.Patterns.Select(p => p.Pattern).Append(rules.Pattern))
            .OfType<JsonPattern>().DistinctBy(pattern => pattern.Text);
    }

    private JsonRules ParseRoot(JsonSchemaFile file)
    {
        JsonRules root = RulesOf(file.Root, new Place(file, file.Root, "#"));
        while (_pending.TryDequeue(out (JsonRules Rules, Place Place) next))
        {
            Fill(next.Rules, next.Place);
        }

        return root;
    }

    private InvalidSchemaException Invalid(string keyword, string expected) =>
        new($"{_place.Path}: \"{keyword}\" must be {expected}, but is {MessageText.Of(_keys[keyword])}");

    private JsonRules RulesOf(JsonElement json, Place place)
    {
        if (json.ValueKind is not (JsonValueKind.Object or JsonValueKind.True or JsonValueKind.False))
        {
            throw new InvalidSchemaException($"{place.Path}: a schema must be an object, true or false, but is {MessageText.Of(json)}");
        }

        (JsonSchemaFile, int) key = (place.File, place.File.OffsetOf(json));
        if (!_known.TryGetValue(key, out JsonRules? rules))
        {
            if (_known.Count == SchemaLimits.SubschemasMax)
            {
                throw new InvalidSchemaException(
                    $"the schema and its references exceed the limit of {SchemaLimits.SubschemasMax} subschemas; simplify them");
            }

            _known[key] = rules = new JsonRules(json) { Kinds = json.ValueKind == JsonValueKind.False ? JsonKinds.None : JsonKinds.All };
            if (json.ValueKind == JsonValueKind.Object)
            {
                _pending.Enqueue((rules, place));
            }
        }

        return rules;
    }

    private JsonRules Child(JsonElement json, string name) => RulesOf(json, _place with { Path = MessageText.Child(_place.Path, name) });

    private JsonRules? Schema(string keyword) => _keys.TryGetValue(keyword, out JsonElement json) ? Child(json, keyword) : null;

    private JsonElement? Get(string keyword, JsonValueKind kind)
    {
        if (!_keys.TryGetValue(keyword, out JsonElement json))
        {
            return null;
        }

        return json.ValueKind == kind ? json : throw Invalid(keyword, $"a JSON {kind.ToString().ToLowerInvariant()}");
    }

    private double? Number(string keyword) => Get(keyword, JsonValueKind.Number)?.GetDouble();

    private bool Is(string keyword, JsonValueKind kind) => _keys.GetValueOrDefault(keyword).ValueKind == kind;

    private JsonRules[]? Schemas(string keyword) =>
        Get(keyword, JsonValueKind.Array)?.EnumerateArray().Select((json, i) => Child(json, $"{keyword}[{i}]")).ToArray();

    private Dictionary<string, JsonElement> Members(string keyword) =>
        Get(keyword, JsonValueKind.Object) is { } json ? JsonInput.Properties(json) : [];

    private string[] Strings(JsonElement list, string keyword) =>
        list.ValueKind == JsonValueKind.Array && list.EnumerateArray().All(item => item.ValueKind == JsonValueKind.String)
            ? [.. list.EnumerateArray().Select(item => item.GetString()!)]
            : throw Invalid(keyword, "made of names in an array");

    private void Fill(JsonRules rules, Place place)
    {
        _keys = KeywordsOf(rules.Source, place.File);
        _place = JsonInput.TextOf(rules.Source, "$id") is [] or [not '#', ..] ? place with { WithId = rules.Source } : place;
        JsonResource resource = place.File.Resources.Of(rules.Source);
        FillValues(rules);
        rules.AllOf.AddRange(Schemas("allOf") ?? []);
        if (Get("$ref", JsonValueKind.String) is { } reference)
        {
            rules.AllOf.Add(Resolve("$ref", reference.GetString()!, resource).Rules);
        }

        if (Schemas("anyOf") is { } any)
        {
            rules.Choices.Add((any, false));
        }

        if (Schemas("oneOf") is { } one)
        {
            rules.Choices.Add((one, true));
        }

        rules.Not = Schema("not");
        if (Schema("if") is { } condition)
        {
            rules.Condition = (condition, Schema("then") ?? JsonRules.Anything, Schema("else") ?? JsonRules.Anything);
        }

        // Without combinators, "unevaluated" means the same as "additional".
        bool isPlain = !isForValues && !Combinators.Any(_keys.ContainsKey);
        if (_keys.Keys.Any(k => k.EndsWith("roperties", StringComparison.Ordinal) || k.StartsWith("depend", StringComparison.Ordinal)
            || k is "required" or "propertyNames"))
        {
            rules.Object = ObjectRules(isPlain);
        }

        if (_keys.Keys.Any(k => k.EndsWith("tems", StringComparison.Ordinal) || k == "contains"))
        {
            rules.Array = ArrayRules(isPlain);
        }

        rules.Opaque.AddRange(_keys.Keys.Where(k => k is "$dynamicRef" or "$recursiveRef"
            || (k is "unevaluatedProperties" or "unevaluatedItems" && !isPlain && !Is(k, JsonValueKind.True))));
        if (isForValues)
        {
            rules.UnevaluatedProperties = Schema("unevaluatedProperties");
            rules.UnevaluatedItems = Schema("unevaluatedItems");
            FillDynamic(rules, resource);
        }
    }

    /// <summary>The keywords that count in the file's dialect.</summary>
    private Dictionary<string, JsonElement> KeywordsOf(JsonElement schema, JsonSchemaFile file)
    {
        Dictionary<string, JsonElement> all = JsonInput.Properties(schema);
        if (isForValues && file.IgnoresSiblingsOfRef && all.TryGetValue("$ref", out JsonElement reference))
        {
            return new() { ["$ref"] = reference };
        }

        return isForValues && file.LacksValidation ? all.ExceptBy(ValidationKeywords, keyword => keyword.Key).ToDictionary() : all;
    }

    private void FillDynamic(JsonRules rules, JsonResource resource)
    {
        if (resource.DynamicAnchors.Count > 0 && !_dynamicAnchors.ContainsKey(resource))
        {
            _dynamicAnchors[resource] = resource.DynamicAnchors.ToDictionary(a => a.Key, a => Child(a.Value, a.Key));
        }

        rules.DynamicAnchors = _dynamicAnchors.GetValueOrDefault(resource);
        string keyword = _keys.ContainsKey("$recursiveRef") ? "$recursiveRef" : "$dynamicRef";
        if (Get(keyword, JsonValueKind.String)?.GetString() is not { } reference)
        {
            return;
        }

        // Unless its target is a dynamic anchor, it is an ordinary reference.
        (JsonRules target, JsonResource? targetResource) = Resolve(keyword, reference, resource);
        if (reference.Split('#', 2) is [_, var anchor] && targetResource?.DynamicAnchors.ContainsKey(anchor) == true)
        {
            rules.DynamicRef = (anchor, target);
        }
        else
        {
            rules.AllOf.Add(target);
        }
    }

    private void FillValues(JsonRules rules)
    {
        if (_keys.TryGetValue("type", out JsonElement type))
        {
            string[] names = type.ValueKind == JsonValueKind.String ? [type.GetString()!] : Strings(type, "type");
            rules.Kinds = names.Aggregate(JsonKinds.None, (kinds, name) => kinds |
                (name is "null" or "boolean" or "object" or "array" or "string" or "integer" or "number"
                    ? Enum.Parse<JsonKinds>(name, ignoreCase: true)
                    : throw Invalid("type", "null, boolean, object, array, string, integer or number")));
        }

        IEnumerable<JsonElement>? values = _keys.TryGetValue("const", out JsonElement only)
            ? new[] { only }
            : Get("enum", JsonValueKind.Array)?.EnumerateArray();
        rules.Values = values?.DistinctBy(JsonValues.Key).ToDictionary(JsonValues.Key);
        foreach ((string keyword, JsonKinds kinds) in BoundKeywords)
        {
            // In draft 4, exclusiveMinimum and exclusiveMaximum are flags of minimum and maximum.
            bool isExclusive = keyword[0] == 'e';
            if (!(isExclusive && (Is(keyword, JsonValueKind.True) || Is(keyword, JsonValueKind.False))) && Number(keyword) is { } limit)
            {
                isExclusive |= kinds == JsonKinds.Number && Is("exclusiveM" + keyword[1..], JsonValueKind.True);
                rules.Bounds.Add(new JsonBound(keyword, kinds, limit, keyword.Contains("ax", StringComparison.Ordinal), isExclusive));
            }
        }

        double? factor = Number("multipleOf");
        rules.MultipleOf = factor is <= 0 or double.PositiveInfinity ? throw Invalid("multipleOf", "finite and greater than 0") : factor;
        rules.Pattern = Get("pattern", JsonValueKind.String) is { } pattern ? new JsonPattern(pattern.GetString()!, deadline) : null;
    }

    private JsonObjectRules ObjectRules(bool isPlain)
    {
        Dictionary<string, string[]> required =
            Members("dependentRequired").ToDictionary(d => d.Key, d => Strings(d.Value, "dependentRequired"));
        Dictionary<string, JsonRules> schemas = Members("dependentSchemas").ToDictionary(d => d.Key, d => Child(d.Value, d.Key));
        foreach ((string name, JsonElement dependency) in Members("dependencies"))
        {
            if (dependency.ValueKind == JsonValueKind.Array)
            {
                required[name] = Strings(dependency, "dependencies");
            }
            else
            {
                schemas[name] = Child(dependency, name);
            }
        }

        // Generators still write draft 3's "required": true, which later drafts ignore.
        bool isFlag = Is("required", JsonValueKind.True) || Is("required", JsonValueKind.False);
        return new JsonObjectRules(
            Members("properties").ToDictionary(p => p.Key, p => Child(p.Value, p.Key)),
            [.. Members("patternProperties").Select(p => (new JsonPattern(p.Key, deadline), Child(p.Value, p.Key)))],
            Schema("additionalProperties") ?? (isPlain ? Schema("unevaluatedProperties") : null),
            !isFlag && _keys.TryGetValue("required", out JsonElement names) ? [.. Strings(names, "required")] : [],
            Schema("propertyNames"),
            required,
            schemas);
    }

    private JsonArrayRules ArrayRules(bool isPlain)
    {
        bool isOldTuple = Is("items", JsonValueKind.Array);
        return new JsonArrayRules(
            Schemas(isOldTuple ? "items" : "prefixItems") ?? [],
            Schema(isOldTuple ? "additionalItems" : "items") ?? (isPlain ? Schema("unevaluatedItems") : null),
            Is("uniqueItems", JsonValueKind.True),
            Schema("contains"),
            Number("minContains") ?? 1,
            Number("maxContains") ?? double.PositiveInfinity);
    }

    private (JsonRules Rules, JsonResource? Resource) Resolve(string keyword, string reference, JsonResource from)
    {
        string[] parts = reference.Split('#', 2);
        string fragment = parts.Length == 2 ? Uri.UnescapeDataString(parts[1]) : "";
        (JsonSchemaFile File, JsonElement Root)? resource = parts[0].Length == 0
            ? (_place.File, from.Root)
            : _place.File.FindResource(parts[0], from);
        if (resource is var (file, root)
            && (Follow(file, root, fragment) ?? (parts[0].Length == 0 ? Follow(file, _place.WithId, fragment) : null)
                ?? Follow(file, file.Root, fragment)) is { } target)
        {
            var place = new Place(file, parts[0].Length == 0 ? _place.WithId : root, MessageText.Short(reference));
            return (RulesOf(target, place), file.Resources.Of(target));
        }

        bool isWholeMetaSchema = reference.TrimEnd('#').EndsWith("/schema", StringComparison.Ordinal);
        return resource is null && parts[0].Contains("://json-schema.org/", StringComparison.Ordinal)
            ? (isForValues && isWholeMetaSchema ? JsonMetaSchema.Rules : JsonRules.Anything, null)
            : throw new InvalidSchemaException($"{_place.Path}: \"{keyword}\": \"{MessageText.Short(reference)}\" " + (resource is null
                ? "is not among the references, and addresses are never fetched; register that schema, and add a reference with this name"
                : "names a place that does not exist"));
    }

    private JsonElement? Follow(JsonSchemaFile file, JsonElement at, string fragment)
    {
        if (fragment is [not '/', ..])
        {
            return file.FindAnchor(at, fragment);
        }

        foreach (string step in fragment.Split('/').Skip(1))
        {
            (JsonSchemaFile, int) key = (file, file.OffsetOf(at));
            if (!_members.TryGetValue(key, out Dictionary<string, JsonElement>? members))
            {
                members = at.ValueKind switch
                {
                    JsonValueKind.Object => JsonInput.Properties(at),
                    JsonValueKind.Array => at.EnumerateArray().Index().ToDictionary(i => $"{i.Index}", i => i.Item),
                    _ => [],
                };
                _members[key] = members;
            }

            if (!members.TryGetValue(step.Replace("~1", "/").Replace("~0", "~"), out at))
            {
                return null;
            }
        }

        return at;
    }

    /// <summary>Where a schema stands. Bundles rely on the nearest <c>$id</c> even where their draft ignores it.</summary>
    private sealed record Place(JsonSchemaFile File, JsonElement WithId, string Path);
}
