using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A <see cref="TransactionIndex"/> in the state store, all numbers big-endian. It only saves reading the log again, so it is not synced.
/// <code>
///   T                      u8 version = 1 | i64 offset covered | each open transaction: i64 producer id | i16 epoch | i64 first offset
///   A, i64 marker offset   u8 version = 1 | i64 producer id | i64 first offset | i64 last stable offset after the marker
/// </code>
/// </summary>
internal static class StoredTransactionIndex
{
    private const byte Version = 1;
    private const int HeadBytes = 1 + 8;
    private const int OpenBytes = 8 + 2 + 8;
    private const int AbortedBytes = 1 + 8 + 8 + 8;

    /// <summary>The stored index, or null if there is none.</summary>
    public static TransactionIndex? Load(IStateStore state, PartitionId partition)
    {
        if (state.Get(StateKey.Of(partition, StateKind.OpenTransactions)) is not { Length: >= HeadBytes } value || value[0] != Version)
        {
            return null;
        }

        var index = new TransactionIndex(OffsetAt(value, 1));
        for (int at = HeadBytes; at + OpenBytes <= value.Length; at += OpenBytes)
        {
            index.Add(new OpenTransaction(
                ProducerAt(value, at), BinaryPrimitives.ReadInt16BigEndian(value.AsSpan(at + 8)), OffsetAt(value, at + 10)));
        }

        foreach ((byte[] key, byte[] entry) in state.Scan(StateKey.Of(partition, StateKind.AbortedTransaction)))
        {
            index.Aborted = index.Aborted.Add(
                new AbortedTransaction(ProducerAt(entry, 1), OffsetAt(entry, 9), OffsetAt(key, key.Length - 8), OffsetAt(entry, 17)));
        }

        return index;
    }

    public static void PutOpen(StateBatch batch, PartitionId partition, Offset covered, IReadOnlyCollection<OpenTransaction> open)
    {
        var value = new byte[HeadBytes + (open.Count * OpenBytes)];
        value[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(value.AsSpan(1), covered.Value);
        Span<byte> rest = value.AsSpan(HeadBytes);
        foreach (OpenTransaction transaction in open)
        {
            BinaryPrimitives.WriteInt64BigEndian(rest, transaction.Producer.Value);
            BinaryPrimitives.WriteInt16BigEndian(rest[8..], transaction.Epoch);
            BinaryPrimitives.WriteInt64BigEndian(rest[10..], transaction.First.Value);
            rest = rest[OpenBytes..];
        }

        batch.Put(StateKey.Of(partition, StateKind.OpenTransactions), value);
    }

    public static void PutAborted(StateBatch batch, PartitionId partition, ReadOnlySpan<AbortedTransaction> aborted)
    {
        foreach (AbortedTransaction transaction in aborted)
        {
            var entry = new byte[AbortedBytes];
            entry[0] = Version;
            BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(1), transaction.Producer.Value);
            BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(9), transaction.First.Value);
            BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(17), transaction.StableAfter.Value);
            batch.Put(KeyOf(partition, transaction), entry);
        }
    }

    public static void DeleteAborted(StateBatch batch, PartitionId partition, ReadOnlySpan<AbortedTransaction> aborted)
    {
        foreach (AbortedTransaction transaction in aborted)
        {
            batch.Delete(KeyOf(partition, transaction));
        }
    }

    private static byte[] KeyOf(PartitionId partition, AbortedTransaction transaction)
    {
        Span<byte> marker = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(marker, transaction.MarkerAt.Value);
        return StateKey.Of(partition, StateKind.AbortedTransaction, marker);
    }

    private static Offset OffsetAt(byte[] bytes, int at) => new(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(at)));

    private static ProducerId ProducerAt(byte[] bytes, int at) => new(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(at)));
}
