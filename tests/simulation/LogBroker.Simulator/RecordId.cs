using System.Buffers.Binary;
using System.Numerics;
using LogBroker.Protocol;

namespace LogBroker.Simulator;

/// <summary>Identifies a record across histories of a log. The clients' values are unique.</summary>
/// <param name="Offset">Its offset.</param>
/// <param name="Key">Its key in hexadecimal, or null.</param>
/// <param name="Value">A hash of its value's first bytes; null for a tombstone.</param>
internal readonly record struct RecordId(Offset Offset, string? Key, ulong? Value)
{
    private const int HashedBytes = 64;

    public static RecordId Of(LogRecord record) => new(
        record.Offset, record.Key is { } key ? Convert.ToHexString(key.Span) : null, record.Value is { } value ? HashOf(value.Span) : null);

    /// <summary>The records of one batch; none for a marker.</summary>
    public static IEnumerable<RecordId> AllOf(ReadOnlyMemory<byte> batch) =>
        new RecordBatch(batch.Span).IsControl ? [] : QueueRecords.Of(batch).Select(Of);

    /// <summary>The records of a batch that a producer built, once it is acknowledged at an offset.</summary>
    public static RecordId[] AllAt(Offset baseOffset, byte[] batch) =>
        [.. AllOf(batch).Select((record, index) => record with { Offset = baseOffset + index })];

    public static IEnumerable<ReadOnlyMemory<byte>> BatchesOf(ReadOnlyMemory<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            int length = new RecordBatch(bytes.Span).TotalBytes;
            yield return bytes[..length];
            bytes = bytes[length..];
        }
    }

    public static ulong HashOf(ReadOnlySpan<byte> value)
    {
        Span<byte> first = stackalloc byte[HashedBytes];
        value[..Math.Min(value.Length, HashedBytes)].CopyTo(first);
        ulong hash = (ulong)value.Length * 0x9E3779B97F4A7C15;
        for (int at = 0; at < HashedBytes; at += sizeof(ulong))
        {
            hash = BitOperations.RotateLeft((hash ^ BinaryPrimitives.ReadUInt64LittleEndian(first[at..])) * 0x9FB21C651E98DF25, 29);
        }

        return hash;
    }
}
