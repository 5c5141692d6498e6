using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// A run of aborted transactions, packed into a few bytes each. Memory and the state store have the same bytes. Immutable.
/// <code>
///   u8 version = 1 | i64 offset of the last marker, big-endian | each transaction, as zigzag varints:
///   marker - previous marker | producer id - previous producer id | marker - first offset | marker - last stable offset after it
/// </code>
/// </summary>
internal readonly record struct AbortedBlock(byte[] Bytes)
{
    /// <summary>A lookup unpacks half of a block on average.</summary>
    public const int TransactionsMax = 256;

    public const int FirstEntryAt = 1 + 8;

    private const byte Version = 1;

    public Offset LastMarkerAt => new(BinaryPrimitives.ReadInt64BigEndian(Bytes.AsSpan(1)));

    public static AbortedBlock Pack(ReadOnlySpan<AbortedTransaction> transactions)
    {
        Invariant.Require(transactions.Length is > 0 and <= TransactionsMax);
        Span<byte> bytes = stackalloc byte[FirstEntryAt + (TransactionsMax * 4 * Varint.Int64BytesMax)];
        bytes[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(bytes[1..], transactions[^1].MarkerAt.Value);
        int at = FirstEntryAt;
        AbortedTransaction previous = default;
        foreach (AbortedTransaction transaction in transactions)
        {
            long marker = transaction.MarkerAt.Value;
            at += Varint.Write(bytes[at..], marker - previous.MarkerAt.Value);
            at += Varint.Write(bytes[at..], transaction.Producer.Value - previous.Producer.Value);
            at += Varint.Write(bytes[at..], marker - transaction.First.Value);
            at += Varint.Write(bytes[at..], marker - transaction.StableAfter.Value);
            previous = transaction;
        }

        return new AbortedBlock(bytes[..at].ToArray());
    }

    /// <summary>Unpacks the transaction at a position, and advances it. The first one's predecessor is the default value.</summary>
    public AbortedTransaction Unpack(ref int at, in AbortedTransaction previous)
    {
        long marker = previous.MarkerAt.Value + Read(ref at);
        long producer = previous.Producer.Value + Read(ref at);
        long first = marker - Read(ref at);
        long stableAfter = marker - Read(ref at);
        return new AbortedTransaction(new ProducerId(producer), new Offset(first), new Offset(marker), new Offset(stableAfter));
    }

    private long Read(ref int at)
    {
        Invariant.Require(Varint.TryRead(Bytes, ref at, out long value));
        return value;
    }
}
