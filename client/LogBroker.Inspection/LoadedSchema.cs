using System.Buffers;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Inspection;

/// <summary>A schema of the registry, parsed with its references. Its first use loads the assembly of the parsers. Thread-safe.</summary>
internal sealed class LoadedSchema
{
    /// <exception cref="FormatException">This version cannot parse the schema.</exception>
    public LoadedSchema(ResolvedSchema resolved)
    {
        Dictionary<SubjectReference, ParsedSchema> known = [];
        ParsedSchema Parse(SchemaDefinition schema) => Enum.IsDefined(schema.Format)
            ? ParsedSchema.Parse(schema, reference => known[reference])
            : throw new FormatException($"its format {schema.Format} is unknown; upgrade this program");
        try
        {
            foreach (ReferencedSchema dependency in resolved.Dependencies)
            {
                known[dependency.Reference] = Parse(dependency.Schema.Definition);
            }

            Parsed = Parse(resolved.Schema.Definition);
        }
        catch (InvalidSchemaException e)
        {
            throw new FormatException(e.Message, e);
        }

        Id = new SchemaId(resolved.Schema.Id);
        TextChars = resolved.Schema.Definition.Text.Length + resolved.Dependencies.Sum(d => (long)d.Schema.Definition.Text.Length);
    }

    public SchemaId Id { get; }

    public ParsedSchema Parsed { get; }

    /// <summary>The size of its text and that of its references, as a measure of its memory.</summary>
    public long TextChars { get; }

    /// <summary>Fetches the schema that a record names.</summary>
    /// <exception cref="LogBrokerException">It does not exist, or the client may not read it, or the broker cannot say.</exception>
    public static Task<ResolvedSchema> FetchAsync(LogBrokerClient client, SchemaId id, CancellationToken ct) =>
        id.Guid is { } guid ? client.Schemas.GetByGuidAsync(guid, ct) : client.Schemas.GetAsync(id.Number, ct);

    /// <summary>Appends the JSON and returns null, or returns the reason for a failure.</summary>
    public string? Decode(in SchemaFrame frame, IBufferWriter<byte> json) =>
        Parsed.TryDecode(frame, json, out string? reason) ? null : reason;

    /// <summary>Returns what the JSON of a decoded frame does not say; null if that takes too many steps.</summary>
    public TypeNames? TypesOf(in SchemaFrame frame, ReadOnlySpan<byte> json)
    {
        try
        {
            return new TypeNames(Parsed.MessageOf(frame), Parsed.BranchesOf(frame, json));
        }
        catch (SchemaMismatchException)
        {
            return null;
        }
    }

    /// <summary>Returns null if records can be written as this Protobuf message, or else the reason.</summary>
    public string? CheckMessageName(string? messageName)
    {
        try
        {
            Parsed.CheckMessageName(messageName);
            return null;
        }
        catch (SchemaMismatchException e)
        {
            return e.Message;
        }
    }

    /// <summary>
    /// Replaces the content of <paramref name="framed"/> with the id and the payload. Returns null, or why it does not fit.
    /// </summary>
    public string? Encode(ReadOnlyMemory<byte> json, TypeNames types, ArrayBufferWriter<byte> framed)
    {
        try
        {
            framed.ResetWrittenCount();
            SchemaFrame.WriteId(Id, framed);
            Parsed.Encode(json.Span, types.Message, framed, types.Branches);
            return null;
        }
        catch (SchemaMismatchException e)
        {
            return e.Message;
        }
    }
}
