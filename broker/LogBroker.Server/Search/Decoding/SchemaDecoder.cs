using System.Buffers;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Text;
using LogBroker.Protocol;
using LogBroker.Schemas;

namespace LogBroker.Server;

/// <summary>
/// Decodes the records of one schema. It parses the schema, and so loads LogBroker.Schemas, only for the first record; no caller may
/// inline the code that names that assembly. Thread-safe.
/// </summary>
internal sealed class SchemaDecoder(ResolvedSchema resolved)
{
    private readonly Lock _lock = new();
    private ParsedSchema? _parsed;
    private volatile bool _isParsed;

    /// <summary>Identifies the texts of the schema and its references. Its guid does not, because an import can choose any.</summary>
    public Guid Fingerprint { get; } = HashOf([resolved.Schema, .. resolved.Dependencies.Select(static d => d.Schema)]);

    /// <summary>Appends the JSON of a key or value. False if the bytes do not fit the schema, or this version cannot parse it.</summary>
    [MethodImpl(MethodImplOptions.NoInlining)]
    public bool TryDecode(in SchemaFrame frame, IBufferWriter<byte> json)
    {
        if (!_isParsed)
        {
            lock (_lock)
            {
                _parsed = _isParsed ? _parsed : Parse();
                _isParsed = true;
            }
        }

        return _parsed is not null && _parsed.TryDecode(frame, json, out _);
    }

    private static Guid HashOf(StoredSchema[] schemas) =>
        new(SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', schemas.Select(static s => s.Definition.Text)))).AsSpan(0, 16));

    private ParsedSchema? Parse()
    {
        var known = new Dictionary<SubjectReference, ParsedSchema>();
        ParsedSchema ParseOne(SchemaDefinition schema) => ParsedSchema.Parse(
            Enum.Parse<SchemaType>(schema.Format.ToString()),
            schema.Text,
            [.. schema.References.Select(r => new SchemaReference(r.Name, known[r]))]);
        try
        {
            foreach (ReferencedSchema dependency in resolved.Dependencies)
            {
                known[dependency.Reference] = ParseOne(dependency.Schema.Definition);
            }

            return ParseOne(resolved.Schema.Definition);
        }
        catch (InvalidSchemaException)
        {
            return null;
        }
    }
}
