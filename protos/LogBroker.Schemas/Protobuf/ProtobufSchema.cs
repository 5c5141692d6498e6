using System.Buffers;
using System.Collections.Concurrent;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using LogBroker.Protocol;

namespace LogBroker.Schemas;

/// <summary>A <c>.proto</c> file. A descriptor is printed and parsed again, so both forms of a schema take the same path (G8).</summary>
internal sealed class ProtobufSchema : ParsedSchema
{
    private readonly ProtoTypes _types;
    private readonly byte[] _canonical;
    private ConcurrentDictionary<ProtoMessage, PayloadType>? _payloadTypes;

    public ProtobufSchema(string text, SchemaReference[] references)
        : base(references)
    {
        Text = ProtoParser.FromBase64(text) is { } descriptor
            ? new ProtoPrinter(Link(descriptor), ProtoStyle.Text).Print()
            : text.Replace("\r\n", "\n", StringComparison.Ordinal);
        SchemaBounds.Check(SchemaFormat.Protobuf, Text, []);
        _types = Link(ProtoParser.FromText(Text));
        _canonical = SHA256.HashData(Encoding.UTF8.GetBytes(new ProtoPrinter(_types, ProtoStyle.Equality).Print()));
        // Clients name the file themselves; this is the name that Confluent's registry returns.
        _types.File.Name = "default";
    }

    public override SchemaFormat Type => SchemaFormat.Protobuf;

    public override string Text { get; }

    public override string Serialized => Convert.ToBase64String(_types.File.ToByteArray());

    public override void CheckMessageName(string? messageName) => Find(messageName);

    public override string? MessageOf(in SchemaFrame frame)
    {
        ProtoMessage? message = ReadIndexes(frame.Payload, frame.HeaderIndexes, frame.IsInHeader, out _);
        return _types.Messages is [var only] && message == only ? null : message?.FullName;
    }

    public override string? RecordNameOf(in SchemaFrame frame) =>
        ReadIndexes(frame.Payload, frame.HeaderIndexes, frame.IsInHeader, out _)?.FullName;

    public override PayloadType? TypeOf(in SchemaFrame frame) =>
        ReadIndexes(frame.Payload, frame.HeaderIndexes, frame.IsInHeader, out _) is { } message
            ? LazyInitializer.EnsureInitialized(ref _payloadTypes)
                .GetOrAdd(message, static m => new PayloadType(m.FullName, new ProtoDecodedTypes().Describe(m)))
            : null;

    private protected override byte[] CanonicalForm(bool normalize) => _canonical;

    private protected override byte[] LookupForm() => Encoding.UTF8.GetBytes(new ProtoPrinter(_types, ProtoStyle.Lookup).Print());

    private protected override void FindConflicts(ParsedSchema writer, Conflicts conflicts) =>
        new ProtoCompatibility(conflicts).Check(_types, ((ProtobufSchema)writer)._types);

    private protected override string? Decode(ReadOnlySpan<byte> payload, ReadOnlySpan<byte> indexes, bool isInHeader, ref JsonOutput json)
    {
        return ReadIndexes(payload, indexes, isInHeader, out int at) is { } message
            ? ProtoDecoder.Decode(message, isInHeader ? payload : payload[at..], ref json)
            : "the message indexes name no message of the schema";
    }

    private protected override void Encode(
        JsonElement value, string? messageName, IReadOnlyDictionary<string, string>? branches, ArrayBufferWriter<byte> payload)
    {
        ProtoMessage message = Find(messageName);
        int[] indexes = message.Indexes is [0] ? [] : message.Indexes;
        payload.WriteZigZag(indexes.Length);
        foreach (int index in indexes)
        {
            payload.WriteZigZag(index);
        }

        if (ProtoEncoder.Message(message, value, payload, 1) is { } mismatch)
        {
            throw mismatch.ToException();
        }
    }

    private ProtoMessage? ReadIndexes(ReadOnlySpan<byte> payload, ReadOnlySpan<byte> headerIndexes, bool isInHeader, out int at)
    {
        ReadOnlySpan<byte> bytes = isInHeader ? (headerIndexes.IsEmpty ? [0] : headerIndexes) : payload;
        at = 0;
        if (!WireBytes.TryReadZigZag(bytes, ref at, out long count) || count < 0 || _types.Messages.Length == 0)
        {
            return null;
        }

        ProtoMessage message = _types.Messages[0];
        for (ProtoMessage[] level = _types.Messages; count > 0; count--, level = message.Nested)
        {
            if (!WireBytes.TryReadZigZag(bytes, ref at, out long index) || (ulong)index >= (ulong)level.Length)
            {
                return null;
            }

            message = level[index];
        }

        return message;
    }

    private ProtoMessage Find(string? name)
    {
        IEnumerable<ProtoMessage> messages = _types.AllMessages.Where(m => !m.IsMapEntry);
        return messages.FirstOrDefault(m => name is null ? m.Indexes is [0] : m.FullName == name.TrimStart('.'))
            ?? messages.FirstOrDefault(m => m.LocalName == name)
            ?? throw new SchemaMismatchException(
                $"the schema has no message {MessageText.Short(name ?? "at all")}; "
                + $"it has {MessageText.List(messages.Select(m => m.FullName))}");
    }

    private ProtoTypes Link(FileDescriptorProto file) => new(file, file.Dependency.Distinct().Select(path =>
        ((ProtobufSchema?)References.FirstOrDefault(r => r.Name == path).Schema)?._types
        ?? BuiltInProtos.Find(path)
        ?? throw new InvalidSchemaException(
            $"the import \"{MessageText.Short(path)}\" is not built in; register that file, and add a reference with this name")));
}
