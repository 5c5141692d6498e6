using System.Runtime.InteropServices;
using System.Text.Json;

namespace LogBroker.Schemas;

/// <summary>The JSON of one registered schema, and the places in it and in its references that a <c>$ref</c> can name (G11).</summary>
internal sealed class JsonSchemaFile
{
    /// <summary>The number of ids that a relative address is compared with. An exact address is always found.</summary>
    private const int RelativeIdsMax = 1000;

    private readonly Dictionary<string, JsonElement> _identified = [];
    private readonly (string Name, JsonSchemaFile File)[] _references;

    public JsonSchemaFile(JsonElement root, (string Name, JsonSchemaFile File)[] references)
    {
        Root = root;
        _references = references;
        Dialect = JsonInput.TextOf(root, "$schema") ?? "";
        IgnoresSiblingsOfRef = Dialect.Contains("://json-schema.org/draft-0", StringComparison.Ordinal);
        Resources = new JsonResources(this);
        Collect(root);
        LacksValidation = Array.Find(references, r => r.Name == Dialect).File?.Root is { ValueKind: JsonValueKind.Object } meta
            && meta.TryGetProperty("$vocabulary", out JsonElement vocabularies)
            && !vocabularies.GetRawText().Contains("/vocab/validation", StringComparison.Ordinal);
    }

    public JsonElement Root { get; }

    /// <summary>Its <c>$schema</c>, or "".</summary>
    public string Dialect { get; }

    /// <summary>True if it declares a draft up to 7.</summary>
    public bool IgnoresSiblingsOfRef { get; }

    /// <summary>True if its meta-schema is among its references, and leaves out the vocabulary for validation.</summary>
    public bool LacksValidation { get; }

    public JsonResources Resources { get; }

    /// <summary>Returns the offset of an element in the text, which identifies it.</summary>
    public int OffsetOf(JsonElement element)
    {
        JsonMarshal.GetRawUtf8Value(Root).Overlaps(JsonMarshal.GetRawUtf8Value(element), out int offset);
        return offset;
    }

    /// <summary>
    /// Finds a schema by the name of a reference or by its <c>$id</c>. Failing that, an address matches the end of a longer one.
    /// </summary>
    public (JsonSchemaFile File, JsonElement Root)? FindResource(string address, JsonResource from)
    {
        if (Array.Find(_references, r => r.Name == address).File is { } named)
        {
            return (named, named.Root);
        }

        if (from.Resolve(address) is { } absolute && FindExactly(absolute) is { } exact)
        {
            return (exact.File, exact.Root);
        }

        if (_identified.TryGetValue(address, out JsonElement own))
        {
            return (this, own);
        }

        foreach ((string name, JsonSchemaFile file) in _references)
        {
            if (file._identified.TryGetValue(address, out JsonElement inner))
            {
                return (file, inner);
            }

            if (EndsWithPath(name, address) || EndsWithPath(address, name))
            {
                return (file, file.Root);
            }
        }

        return _identified.Keys.Take(RelativeIdsMax).FirstOrDefault(id => EndsWithPath(id, address)) is { } relative
            ? (this, _identified[relative])
            : null;
    }

    /// <summary>Looks in a resource first, and then in the whole file.</summary>
    public JsonElement? FindAnchor(JsonElement resource, string name) =>
        Resources.Of(resource).Anchors.TryGetValue(name, out JsonElement found) || _identified.TryGetValue("#" + name, out found)
            ? found
            : null;

    private JsonResource? FindExactly(Uri address) => Resources.Find(address) ?? _references
        .Select(r => r.Name == address.AbsoluteUri ? r.File.Resources.Of(r.File.Root) : r.File.Resources.Find(address))
        .FirstOrDefault(found => found is not null);

    private static bool EndsWithPath(string whole, string end)
    {
        ReadOnlySpan<char> tail = end.AsSpan().TrimStart("./");
        return whole.AsSpan().EndsWith(tail) && (whole.Length == tail.Length || whole[^(tail.Length + 1)] == '/');
    }

    private void Collect(JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement item in element.EnumerateArray())
            {
                Collect(item);
            }
        }
        else if (element.ValueKind == JsonValueKind.Object)
        {
            foreach (JsonProperty property in element.EnumerateObject())
            {
                if (property.Value.ValueKind != JsonValueKind.String)
                {
                    Collect(property.Value);
                }
                else if (property.Name is "$id" or "id")
                {
                    _identified.TryAdd(property.Value.GetString()!.TrimEnd('#'), element);
                }
                else if (property.Name is "$anchor" or "$dynamicAnchor")
                {
                    _identified.TryAdd("#" + property.Value.GetString(), element);
                }
            }
        }
    }
}
