using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>A file's root, or a schema in it that has an <c>$id</c>. References and anchors are relative to it.</summary>
internal sealed class JsonResource(JsonSchemaFile file, JsonElement root, Uri address)
{
    private const int AddressCharsMax = 2_000;

    public JsonSchemaFile File => file;

    public JsonElement Root => root;

    public Uri Address => address;

    public Dictionary<string, JsonElement> Anchors { get; } = [];

    /// <summary>A <c>$recursiveAnchor</c> has the name "".</summary>
    public Dictionary<string, JsonElement> DynamicAnchors { get; } = [];

    public Uri? Resolve(string reference) =>
        Uri.TryCreate(address, reference, out Uri? resolved) && resolved.AbsoluteUri.Length <= AddressCharsMax ? resolved : null;
}

/// <summary>The schema resources of one file, as section 8.2 of JSON Schema 2020-12 defines them.</summary>
internal sealed class JsonResources
{
    /// <summary>The base of a file without an <c>$id</c>.</summary>
    private static readonly Uri NoAddress = new("schema://unnamed/");

    private readonly JsonSchemaFile _file;
    private readonly JsonResource _root;
    private readonly Dictionary<string, JsonResource> _byAddress = [];

    /// <summary>By its offset, the resource of each schema that does not belong to the root.</summary>
    private readonly Dictionary<int, JsonResource> _enclosing = [];

    public JsonResources(JsonSchemaFile file)
    {
        _file = file;
        _root = ResourceAt(file.Root, new JsonResource(file, file.Root, NoAddress));
        Collect(file.Root, _root);
    }

    public JsonResource Of(JsonElement schema) => _enclosing.GetValueOrDefault(_file.OffsetOf(schema), _root);

    public JsonResource? Find(Uri address) => _byAddress.GetValueOrDefault(address.AbsoluteUri);

    private string? IdOf(JsonElement schema) =>
        _file.IgnoresSiblingsOfRef && JsonInput.TextOf(schema, "$ref") is not null && _file.OffsetOf(schema) > 0
            ? null
            : JsonInput.TextOf(schema, _file.Dialect.Contains("/draft-04/", StringComparison.Ordinal) ? "id" : "$id");

    private JsonResource ResourceAt(JsonElement schema, JsonResource outer)
    {
        if (IdOf(schema)?.Split('#')[0] is not { Length: > 0 } id)
        {
            return outer;
        }

        var resource = new JsonResource(_file, schema, outer.Resolve(id) ?? NoAddress);
        _byAddress.TryAdd(resource.Address.AbsoluteUri, resource);
        return resource;
    }

    private void Collect(JsonElement json, JsonResource resource)
    {
        IEnumerable<JsonElement> children = json.ValueKind == JsonValueKind.Array ? json.EnumerateArray() : [];
        if (json.ValueKind == JsonValueKind.Object)
        {
            Add(json, resource);
            children = json.EnumerateObject().SelectMany(SubschemasOf);
        }

        foreach (JsonElement child in children)
        {
            Collect(child, ResourceAt(child, resource));
        }
    }

    private static IEnumerable<JsonElement> SubschemasOf(JsonProperty keyword) => keyword.Name switch
    {
        "const" or "enum" or "default" or "examples" => [],
        "properties" or "patternProperties" or "$defs" or "definitions" or "dependentSchemas" or "dependencies"
            when keyword.Value.ValueKind == JsonValueKind.Object => keyword.Value.EnumerateObject().Select(member => member.Value),
        _ => [keyword.Value],
    };

    private void Add(JsonElement schema, JsonResource resource)
    {
        if (resource != _root)
        {
            _enclosing[_file.OffsetOf(schema)] = resource;
        }

        if ((JsonInput.TextOf(schema, "$anchor") ?? IdOf(schema)?.Split('#').ElementAtOrDefault(1)) is { } anchor)
        {
            resource.Anchors.TryAdd(anchor, schema);
        }

        bool isRecursive = schema.TryGetProperty("$recursiveAnchor", out JsonElement flag) && flag.ValueKind == JsonValueKind.True;
        if ((isRecursive ? "" : JsonInput.TextOf(schema, "$dynamicAnchor")) is { } dynamicAnchor)
        {
            resource.Anchors.TryAdd(dynamicAnchor, schema);
            resource.DynamicAnchors.TryAdd(dynamicAnchor, schema);
        }
    }
}
