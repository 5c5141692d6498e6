using System.Buffers;
using System.Buffers.Binary;

namespace LogBroker.Protocol;

/// <summary>
/// A key or value as Confluent's serializers write it: byte 0 and the schema's id in four bytes, or byte 1 and its guid in sixteen,
/// either before the payload or in a header. Recognizing it allocates nothing, and proves little: a small binary number also begins
/// with byte 0.
/// </summary>
public readonly ref struct SchemaFrame
{
    /// <summary>The length of byte 0 and the id.</summary>
    public const int PrefixBytes = 1 + sizeof(int);

    /// <summary>The header that identifies the schema of the key.</summary>
    public const string KeyHeader = "__key_schema_id";

    /// <summary>The header that identifies the schema of the value.</summary>
    public const string ValueHeader = "__value_schema_id";

    private const int GuidPrefixBytes = 1 + 16;

    private SchemaFrame(SchemaId id, ReadOnlySpan<byte> payload, ReadOnlySpan<byte> headerIndexes, bool isInHeader)
    {
        Id = id;
        Payload = payload;
        HeaderIndexes = headerIndexes;
        IsInHeader = isInHeader;
    }

    /// <summary>The schema that wrote the payload.</summary>
    public SchemaId Id { get; }

    /// <summary>The bytes after the id. In Protobuf they begin with the message indexes, unless the id is in a header.</summary>
    public ReadOnlySpan<byte> Payload { get; }

    /// <summary>The bytes after the id in the header: Protobuf's message indexes.</summary>
    public ReadOnlySpan<byte> HeaderIndexes { get; }

    /// <summary>True if a header holds the id, so that the whole key or value is payload.</summary>
    public bool IsInHeader { get; }

    /// <summary>Recognizes the key of a record. A header takes precedence over a prefix, as in Confluent's deserializers.</summary>
    public static bool TryReadKey(in LogRecord record, out SchemaFrame frame) =>
        TryRead(record, record.KeyBytes, "__key_schema_id"u8, out frame);

    /// <summary>Recognizes the value of a record. A header takes precedence over a prefix, as in Confluent's deserializers.</summary>
    public static bool TryReadValue(in LogRecord record, out SchemaFrame frame) =>
        TryRead(record, record.ValueBytes, "__value_schema_id"u8, out frame);

    /// <summary>Recognizes a key or value, given the value of its schema header, which is empty if the record has none.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> header, out SchemaFrame frame)
    {
        if (TryReadId(header, out SchemaId id, out int length))
        {
            frame = new SchemaFrame(id, bytes, header[length..], isInHeader: true);
            return true;
        }

        return TryRead(bytes, out frame);
    }

    /// <summary>Recognizes a key or value that begins with the id of its schema.</summary>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out SchemaFrame frame)
    {
        bool isFramed = TryReadId(bytes, out SchemaId id, out int length);
        frame = isFramed ? new SchemaFrame(id, bytes[length..], [], isInHeader: false) : default;
        return isFramed;
    }

    /// <summary>Writes the id: before a payload, or as the start of a header's value.</summary>
    public static void WriteId(SchemaId id, IBufferWriter<byte> output)
    {
        Span<byte> prefix = output.GetSpan(GuidPrefixBytes);
        if (id.Guid is { } guid)
        {
            prefix[0] = 1;
            guid.TryWriteBytes(prefix[1..], bigEndian: true, out _);
            output.Advance(GuidPrefixBytes);
            return;
        }

        prefix[0] = 0;
        BinaryPrimitives.WriteInt32BigEndian(prefix[1..], id.Number);
        output.Advance(PrefixBytes);
    }

    private static bool TryRead(scoped in LogRecord record, OptionalBytes bytes, ReadOnlySpan<byte> name, out SchemaFrame frame)
    {
        if (bytes.IsNull)
        {
            frame = default;
            return false;
        }

        return record.HasHeaders && record.Headers.TryGet(name, out ReadOnlyMemory<byte>? header)
            ? TryRead(bytes.Span, header.GetValueOrDefault().Span, out frame)
            : TryRead(bytes.Span, out frame);
    }

    private static bool TryReadId(ReadOnlySpan<byte> bytes, out SchemaId id, out int length)
    {
        if (bytes.Length >= PrefixBytes && bytes[0] == 0)
        {
            id = new SchemaId(BinaryPrimitives.ReadInt32BigEndian(bytes[1..]));
            length = PrefixBytes;
            return id.Number > 0;
        }

        if (bytes.Length >= GuidPrefixBytes && bytes[0] == 1)
        {
            id = new SchemaId(new Guid(bytes[1..GuidPrefixBytes], bigEndian: true));
            length = GuidPrefixBytes;
            return true;
        }

        id = default;
        length = 0;
        return false;
    }
}
