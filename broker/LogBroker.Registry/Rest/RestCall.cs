using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Http;

namespace LogBroker.Registry;

/// <summary>One authenticated request of the REST API.</summary>
/// <param name="Http">The request and its response.</param>
/// <param name="Values">The decoded path segments that the route leaves open.</param>
/// <param name="Reader">Reads for the caller.</param>
/// <param name="Writer">Makes changes for the caller.</param>
/// <param name="Parser">The node's parser.</param>
internal sealed record RestCall(HttpContext Http, string[] Values, RegistryReader Reader, RegistryWriter Writer, SchemaParser Parser)
{
    public static JsonSerializerOptions Json { get; } = new(JsonSerializerDefaults.Web)
    {
        DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping, // responses are never HTML
    };

    /// <summary>The subject of a route; null for one that names none.</summary>
    public string? Scope => Values.FirstOrDefault();

    public string Subject => Values[0];

    /// <summary>The version that follows the subject in the path.</summary>
    public int Version
    {
        get
        {
            if (Values[1].Equals("latest", StringComparison.OrdinalIgnoreCase))
            {
                return SchemaVersion.Latest;
            }

            return int.TryParse(Values[1], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
                ? number
                : throw new RegistryException(SchemaErrors.InvalidVersion(Values[1]));
        }
    }

    /// <summary>The id in the path.</summary>
    public int Id => int.TryParse(Values[0], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int id)
        ? id
        : throw new RegistryException(SchemaErrors.UnknownSchema(ShownValue.Of(Values[0])));

    public bool IncludesDeleted => Flag("deleted");

    /// <summary>The parameter <c>subjectPrefix</c>, without the mark for all contexts or the default one: there is no other.</summary>
    public string SubjectPrefix => Text("subjectPrefix") switch
    {
        [':', '*' or '.', ':', .. var rest] => rest,
        var prefix => prefix,
    };

    public string Text(string parameter) => Http.Request.Query[parameter].FirstOrDefault() ?? "";

    public bool Flag(string parameter) => Text(parameter).Equals("true", StringComparison.OrdinalIgnoreCase);

    /// <summary>Applies the parameters <c>offset</c> and <c>limit</c>; a negative limit is none.</summary>
    public IEnumerable<T> Page<T>(IEnumerable<T> items)
    {
        IEnumerable<T> rest = items.Skip(Number("offset") ?? 0);
        int limit = Number("limit") ?? -1;
        return limit >= 0 ? rest.Take(limit) : rest;
    }

    /// <summary>Returns a schema's text in the form that the parameter <c>format</c> requests.</summary>
    public async Task<string> TextOf(SchemaCatalog catalog, SchemaEntry schema) =>
        Text("format") == "serialized" ? await Parser.Serialize(catalog, schema, Http.RequestAborted) : schema.Schema.Definition.Text;

    public async Task<T> ReadBody<T>()
    {
        if (Http.Request.ContentType is { } type && !Http.Request.HasJsonContentType() && type != "application/octet-stream")
        {
            throw RegistryException.Invalid(415, $"Content-Type {ShownValue.Of(type)} is not supported; send {RestErrors.MediaType}");
        }

        try
        {
            return await JsonSerializer.DeserializeAsync<T>(Http.Request.Body, Json, Http.RequestAborted)
                ?? throw RegistryException.Invalid(422, "the body is null; send a JSON object");
        }
        catch (JsonException e)
        {
            throw RegistryException.Invalid(
                400,
                $"the body is not the expected JSON object, at {ShownValue.Of(e.Path ?? "$")} in line {e.LineNumber + 1}; "
                    + "a schema must be sent as a string, with its quotes escaped");
        }
    }

    private int? Number(string parameter)
    {
        if (Text(parameter) is not { Length: > 0 } text)
        {
            return null;
        }

        return int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out int number)
            ? number
            : throw RegistryException.Invalid(400, $"{parameter} {ShownValue.Of(text)} is not a whole number");
    }
}
