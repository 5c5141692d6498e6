using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using System.Text.Json;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>A valid schema with its references. Immutable and thread-safe.</summary>
public abstract class ParsedSchema
{
    private protected ParsedSchema(IReadOnlyList<SchemaReference> references) => References = references;

    /// <summary>The language of the schema.</summary>
    public abstract SchemaFormat Type { get; }

    /// <summary>
    /// The text that a registry stores and returns: JSON without spaces, or a <c>.proto</c> file. It parses to an equal schema.
    /// </summary>
    public abstract string Text { get; }

    /// <summary>For Protobuf, the <c>FileDescriptorProto</c> in base64; otherwise the same as <see cref="Text"/>.</summary>
    public virtual string Serialized => Text;

    /// <summary>The schemas that this one refers to directly.</summary>
    public IReadOnlyList<SchemaReference> References { get; }

    /// <summary>Parses a schema. It never reads a file or an address (G11).</summary>
    /// <param name="type">The language.</param>
    /// <param name="text">The schema; for Protobuf, a <c>.proto</c> file or a <c>FileDescriptorProto</c> in base64.</param>
    /// <param name="references">The schemas that it refers to directly.</param>
    /// <exception cref="InvalidSchemaException">The text is not valid, or exceeds a limit.</exception>
    public static ParsedSchema Parse(SchemaFormat type, string text, IReadOnlyList<SchemaReference>? references = null)
    {
        text = text.TrimStart('\ufeff');
        SchemaReference[] direct = [.. references ?? []];
        SchemaBounds.Check(type, text, direct);
        return type switch
        {
            SchemaFormat.Avro => new AvroSchema(text, direct),
            SchemaFormat.Protobuf => new ProtobufSchema(text, direct),
            SchemaFormat.Json => new JsonSchema(text, direct),
            _ => throw new ArgumentOutOfRangeException(nameof(type)),
        };
    }

    /// <summary>Parses a registry's schema.</summary>
    /// <param name="schema">The schema.</param>
    /// <param name="parsedOf">Returns the parsed schema that one of its references names.</param>
    /// <exception cref="InvalidSchemaException">The text is not valid, or exceeds a limit.</exception>
    public static ParsedSchema Parse(SchemaDefinition schema, Func<SubjectReference, ParsedSchema> parsedOf) =>
        Parse(schema.Format, schema.Text, [.. schema.References.Select(r => new SchemaReference(r.Name, parsedOf(r)))]);

    /// <summary>
    /// Returns 64 hex digits that are the same for equal schemas (G7, G8, G10). They cover the type but not the references, which the
    /// caller compares by name, subject and version. Registries store them, so they must never change for a text.
    /// </summary>
    /// <param name="normalize">Also ignores the order of a JSON Schema's keys.</param>
    public string EqualityKey(bool normalize) => Convert.ToHexStringLower(SHA256.HashData([(byte)Type, .. CanonicalForm(normalize)]));

    /// <summary>
    /// Returns 64 hex digits that are also the same for the forms in which libraries and compilers print this schema (G20). They are never
    /// stored, so they may change between releases.
    /// </summary>
    public string LookupKey() => Convert.ToHexStringLower(SHA256.HashData([(byte)Type, .. LookupForm()]));

    /// <summary>
    /// Returns a reason to refuse this schema as a new version, or null (G21). Parsing lets these faults pass, because stored and imported
    /// schemas may have them.
    /// </summary>
    public virtual string? FindFault() => null;

    /// <summary>
    /// Returns the reasons why this schema cannot read what <paramref name="writer"/> wrote; none if it can (G12 to G14).
    /// </summary>
    public IReadOnlyList<string> CheckReads(ParsedSchema writer) => CheckReads(writer, new SchemaRoles("the reader", "the writer"));

    /// <summary>Appends a framed key or value as JSON (G17, G18). It allocates nothing, and appends nothing if it fails.</summary>
    /// <param name="frame">A frame with the id of this schema.</param>
    /// <param name="json">Receives one JSON value in UTF-8, on one line.</param>
    /// <param name="reason">Why the bytes are not a record of this schema.</param>
    public bool TryDecode(in SchemaFrame frame, IBufferWriter<byte> json, [NotNullWhen(false)] out string? reason) =>
        TryDecode(frame, json, out reason, out _);

    /// <summary>The same, and tells whether the JSON leaves out Protobuf fields that the schema does not have.</summary>
    public bool TryDecode(
        in SchemaFrame frame, IBufferWriter<byte> json, [NotNullWhen(false)] out string? reason, out bool hasUnknownFields) =>
        TryDecode(frame.Payload, frame.HeaderIndexes, frame.IsInHeader, json, out reason, out hasUnknownFields);

    /// <summary>Appends a payload as JSON (G17, G18). It allocates nothing, and appends nothing if it fails.</summary>
    /// <param name="payload">The bytes after the id; for Protobuf they begin with the message indexes.</param>
    /// <param name="json">Receives one JSON value in UTF-8, on one line.</param>
    /// <param name="reason">Why the bytes are not a record of this schema.</param>
    public bool TryDecode(ReadOnlySpan<byte> payload, IBufferWriter<byte> json, [NotNullWhen(false)] out string? reason) =>
        TryDecode(payload, [], isInHeader: false, json, out reason, out _);

    /// <summary>
    /// Returns the path to the first value that does not fit this schema, with the reason, on one line; null if all fit (G24). Avro and
    /// Protobuf allocate nothing for a record that fits.
    /// </summary>
    /// <param name="frame">A frame with the id of this schema.</param>
    public string? Check(in SchemaFrame frame) => FindMismatch(frame.Payload, frame.HeaderIndexes, frame.IsInHeader)?.ToLine();

    /// <inheritdoc cref="Check(in SchemaFrame)"/>
    /// <param name="payload">The bytes after the id; for Protobuf they begin with the message indexes.</param>
    public string? Check(ReadOnlySpan<byte> payload) => FindMismatch(payload, [], isInHeader: false)?.ToLine();

    /// <summary>
    /// Checks a value without an id (G24). Returns null if it fits this schema, or an earlier JSON Schema that this one can read; otherwise
    /// why it does not fit this one. All schemas share the limits of one check.
    /// </summary>
    /// <param name="payload">The whole value.</param>
    /// <param name="earlier">The earlier versions. They are enumerated only until one accepts the value.</param>
    public virtual string? CheckWithoutId(ReadOnlySpan<byte> payload, IEnumerable<ParsedSchema> earlier) => Check(payload);

    /// <summary>
    /// The name from which Confluent's subject name strategies make a subject: the full name of the Avro type or of the record's Protobuf
    /// message, or the JSON Schema's title. Null if there is none. It allocates nothing.
    /// </summary>
    public abstract string? RecordNameOf(in SchemaFrame frame);

    /// <summary>
    /// The type of a frame's JSON: that of its Protobuf message, or of its branch if an Avro schema is a union. Null if the frame names
    /// none, and so cannot be decoded. Each type is one object, which only the first call allocates.
    /// </summary>
    public abstract PayloadType? TypeOf(in SchemaFrame frame);

    /// <summary>
    /// Appends the payload for a JSON value in the form that decoding writes. <see cref="SchemaFrame.WriteId"/> writes what comes before.
    /// </summary>
    /// <param name="json">One JSON value in UTF-8.</param>
    /// <param name="messageName">The Protobuf message; null for the first one, and for the other languages.</param>
    /// <param name="payload">Receives the bytes after the id, including Protobuf's message indexes; nothing if the value is
    /// refused.</param>
    /// <param name="branches">What <see cref="BranchesOf"/> returned for the value.</param>
    /// <exception cref="SchemaMismatchException">The text is not JSON, or does not fit the schema.</exception>
    public void Encode(
        ReadOnlySpan<byte> json, string? messageName, IBufferWriter<byte> payload, IReadOnlyDictionary<string, string>? branches = null)
    {
        CheckMessageName(messageName);
        using JsonDocument document = JsonInput.Parse(json);
        var bytes = new ArrayBufferWriter<byte>(Math.Max(json.Length / 2, 16));
        Encode(document.RootElement, messageName, branches, bytes);
        payload.Write(bytes.WrittenSpan);
    }

    /// <summary>The Protobuf message of a record; null if the schema has only one, and for the other languages.</summary>
    public virtual string? MessageOf(in SchemaFrame frame) => null;

    /// <summary>The branches of Avro's unions that a record's JSON would not choose, by JSON Pointer; null if there is none.</summary>
    /// <param name="frame">A frame that was decoded.</param>
    /// <param name="json">What it was decoded to.</param>
    /// <exception cref="SchemaMismatchException">It takes too many steps (G18).</exception>
    public virtual IReadOnlyDictionary<string, string>? BranchesOf(in SchemaFrame frame, ReadOnlySpan<byte> json) => null;

    /// <summary>Checks the message name that will be passed to <c>Encode</c>.</summary>
    /// <exception cref="SchemaMismatchException">The schema has no such message.</exception>
    public virtual void CheckMessageName(string? messageName)
    {
        if (messageName is not null)
        {
            throw new SchemaMismatchException($"only Protobuf schemas have messages, but this one is {Type}; leave out the message name");
        }
    }

    internal IReadOnlyList<string> CheckReads(ParsedSchema writer, SchemaRoles roles)
    {
        var conflicts = new Conflicts(roles);
        if (writer.Type != Type)
        {
            conflicts.Add("the schema", $"{roles.Reader} is {Type}, but {roles.Writer} is {writer.Type}; use another subject");
        }
        else
        {
            FindConflicts(writer, conflicts);
        }

        return conflicts.Messages;
    }

    private protected abstract byte[] CanonicalForm(bool normalize);

    private protected virtual byte[] LookupForm() => CanonicalForm(normalize: false);

    private protected abstract void FindConflicts(ParsedSchema writer, Conflicts conflicts);

    /// <summary>Returns null, or the reason for the failure.</summary>
    private protected abstract string? Decode(ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader, ref JsonOutput json);

    private protected abstract void Encode(
        JsonElement value, string? messageName, IReadOnlyDictionary<string, string>? branches, ArrayBufferWriter<byte> payload);

    private protected virtual Mismatch? FindMismatch(ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader)
    {
        var output = new JsonOutput(payload.Length);
        string? reason = Decode(payload, indexes, isInHeader, ref output);
        reason = output.Finish(reason);
        return reason is null ? null : new Mismatch(reason, output.FaultPath ?? "");
    }

    private bool TryDecode(
        ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader, IBufferWriter<byte> json,
        [NotNullWhen(false)] out string? reason, out bool hasUnknownFields)
    {
        var output = new JsonOutput(json, payload.Length);
        reason = Decode(payload, indexes, isInHeader, ref output);
        reason = output.Finish(reason);
        hasUnknownFields = output.HasUnknownFields;
        return reason is null;
    }
}
