using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Server.Search;

/// <summary>
/// Decodes the records of one schema. It parses the schema, and so loads LogBroker.Schemas, only for the first record; no caller may
/// inline the code that names that assembly. Thread-safe.
/// </summary>
/// <param name="resolved">The schema.</param>
/// <param name="decoderOf">Finds the decoder of a dependency, so that all schemas that refer to it share its parsed form.</param>
public sealed class SchemaDecoder(ResolvedSchema resolved, Func<StoredSchema, SchemaDecoder> decoderOf)
{
    private readonly Lock _lock = new();
    private ParsedSchema? _parsed;
    private volatile bool _isParsed;

    /// <summary>Identifies the texts of the schema and its references. Its guid does not, because an import can choose any.</summary>
    internal Guid Fingerprint { get; } = HashOf([resolved.Schema, .. resolved.Dependencies.Select(static d => d.Schema)]);

    /// <summary>Appends the JSON of a key or value. Returns null, or why it cannot be decoded.</summary>
    /// <param name="frame">The key or value.</param>
    /// <param name="json">Receives nothing if decoding fails.</param>
    /// <param name="discardedBytes">The JSON that was written before the record turned out to be too large; otherwise 0.</param>
    [MethodImpl(MethodImplOptions.NoInlining)]
    internal string? Decode(in SchemaFrame frame, IBufferWriter<byte> json, out int discardedBytes)
    {
        discardedBytes = 0;
        if (Parse() is not { } schema)
        {
            return "this version cannot parse the schema";
        }

        if (schema.TryDecode(frame, json, out string? reason))
        {
            return null;
        }

        if (reason == SchemaLimits.TooLarge)
        {
            discardedBytes = SchemaLimits.DecodedBytesMaxOf(frame.Payload.Length);
        }

        return reason;
    }

    /// <summary>The parsed schema, or null if this version cannot parse it. A method that calls this loads LogBroker.Schemas.</summary>
    public ParsedSchema? Parse() => _isParsed ? _parsed : ParseAll();

    private static Guid HashOf(StoredSchema[] schemas) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', schemas.Select(static s => s.Definition.Text)))).AsSpan(0, 16));

    /// <summary>Each dependency comes after those that it refers to, so one pass without recursion parses all.</summary>
    private ParsedSchema? ParseAll()
    {
        var known = new Dictionary<SubjectReference, ParsedSchema?>();
        foreach (ReferencedSchema dependency in resolved.Dependencies)
        {
            known[dependency.Reference] = decoderOf(dependency.Schema).ParseOnce(known);
        }

        return ParseOnce(known);
    }

    private ParsedSchema? ParseOnce(Dictionary<SubjectReference, ParsedSchema?> known)
    {
        SchemaDefinition schema = resolved.Schema.Definition;
        lock (_lock)
        {
            try
            {
                if (!_isParsed && schema.References.All(r => known[r] is not null))
                {
                    _parsed = ParsedSchema.Parse(schema, reference => known[reference]!);
                }
            }
            catch (InvalidSchemaException)
            {
                // Its records count as ones that cannot be decoded.
            }

            _isParsed = true;
            return _parsed;
        }
    }
}
