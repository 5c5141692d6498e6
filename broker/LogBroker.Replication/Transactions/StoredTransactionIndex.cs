using System.Buffers.Binary;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A <see cref="TransactionIndex"/> in the state store, all numbers big-endian. It only saves reading the log again, so it is not synced.
/// <code>
///   T                      u8 version | i64 offset covered | each open transaction: i64 producer id | i16 epoch | i64 first offset
///   B, i64 last marker     an AbortedBlock
///   A, i64 marker offset   u8 version = 1 | i64 producer id | i64 first offset | i64 last stable offset after the marker
/// </code>
/// Version 1 of T goes with A keys, and version 2, from the first full block on, with B keys. A release that knows no version 2 rebuilds
/// the index from the log and writes version 1, after which the blocks are stale. Not thread-safe.
/// </summary>
public sealed class StoredTransactionIndex(IStateStore state, PartitionId partition)
{
    private const byte Version = 1;
    private const byte BlocksVersion = 2;
    private const int HeadBytes = 1 + 8;
    private const int OpenBytes = 8 + 2 + 8;
    private const int AbortedBytes = 1 + 8 + 8 + 8;

    /// <summary>What the store has: blocks or unpacked transactions. Earlier releases stored any number of those.</summary>
    private AbortedTransactions _stored;

    /// <summary>The same transactions as the index had them, the newest not packed.</summary>
    private AbortedTransactions _source;

    /// <summary>Adds the index of a log that has no transactions before an offset.</summary>
    internal static void PutEmpty(StateBatch batch, PartitionId partition, Offset covered) =>
        PutOpen(batch, partition, Version, covered, []);

    /// <summary>Adds the deletion of all partitions' indexes, which are then rebuilt from the logs.</summary>
    internal static void DeleteAll(IStateStore state, StateBatch batch)
    {
        foreach ((byte[] key, _) in state.Scan(StateKey.OfPartitions()))
        {
            if (StateKey.KindOf(key) is StateKind.OpenTransactions or StateKind.AbortedTransaction or StateKind.AbortedBlock)
            {
                batch.Delete(key);
            }
        }
    }

    /// <summary>The stored index, or null if there is none.</summary>
    public TransactionIndex? Load()
    {
        byte[]? value = state.Get(StateKey.Of(partition, StateKind.OpenTransactions));
        if (value is not { Length: >= HeadBytes } || value[0] is not (Version or BlocksVersion))
        {
            return null;
        }

        var index = new TransactionIndex(OffsetAt(value, 1));
        for (int at = HeadBytes; at + OpenBytes <= value.Length; at += OpenBytes)
        {
            index.Add(new OpenTransaction(
                ProducerAt(value, at), BinaryPrimitives.ReadInt16BigEndian(value.AsSpan(at + 8)), OffsetAt(value, at + 10)));
        }

        bool isPacked = value[0] == BlocksVersion;
        AbortedBlock[] blocks = isPacked ? [.. Scan(StateKind.AbortedBlock).Select(e => new AbortedBlock(e.Value))] : [];
        AbortedTransaction[] unpacked = isPacked ? [] : [.. Scan(StateKind.AbortedTransaction).Select(e => AbortedOf(e.Key, e.Value))];
        _stored = new AbortedTransactions(blocks, unpacked);
        _source = _stored;
        index.Aborted = unpacked.Aggregate(new AbortedTransactions(blocks), static (all, one) => all.Add(one));
        return index;
    }

    /// <summary>Adds to a batch, which the caller must write, the changes of an index that is valid at an offset.</summary>
    internal void Put(StateBatch batch, TransactionIndex index, Offset covered)
    {
        AbortedTransactions aborted = index.Aborted;
        PutOpen(batch, partition, aborted.Blocks.IsEmpty ? Version : BlocksVersion, covered, index.Open);
        if (_stored.Blocks.IsEmpty && !aborted.Blocks.IsEmpty)
        {
            DeleteStale(batch);
        }

        PutChanges(batch, aborted);
    }

    /// <summary>Adds the deletion of the index to a batch, which the caller must write.</summary>
    public void Delete(StateBatch batch)
    {
        batch.Delete(StateKey.Of(partition, StateKind.OpenTransactions));
        PutChanges(batch, default);
    }

    /// <summary>True if the store has just these aborted transactions.</summary>
    internal bool Has(AbortedTransactions aborted) =>
        _source.Blocks.SequenceEqual(aborted.Blocks) && _source.Unpacked.SequenceEqual(aborted.Unpacked);

    private static void PutOpen(
        StateBatch batch, PartitionId partition, byte version, Offset covered, IReadOnlyCollection<OpenTransaction> open)
    {
        var value = new byte[HeadBytes + (open.Count * OpenBytes)];
        value[0] = version;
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

    private static void Compare<T>(ReadOnlySpan<T> before, ReadOnlySpan<T> after, Action<T> removed, Action<T> added)
    {
        HashSet<T> missing = [.. after];
        foreach (T item in before)
        {
            if (!missing.Remove(item))
            {
                removed(item);
            }
        }

        foreach (T item in missing)
        {
            added(item);
        }
    }

    private static byte[] ValueOf(AbortedTransaction transaction)
    {
        var entry = new byte[AbortedBytes];
        entry[0] = Version;
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(1), transaction.Producer.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(9), transaction.First.Value);
        BinaryPrimitives.WriteInt64BigEndian(entry.AsSpan(17), transaction.StableAfter.Value);
        return entry;
    }

    private static AbortedTransaction AbortedOf(byte[] key, byte[] entry) =>
        new(ProducerAt(entry, 1), OffsetAt(entry, 9), OffsetAt(key, key.Length - 8), OffsetAt(entry, 17));

    private static Offset OffsetAt(byte[] bytes, int at) => new(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(at)));

    private static ProducerId ProducerAt(byte[] bytes, int at) => new(BinaryPrimitives.ReadInt64BigEndian(bytes.AsSpan(at)));

    private void PutChanges(StateBatch batch, AbortedTransactions aborted)
    {
        if (Has(aborted))
        {
            return;
        }

        AbortedTransactions next = aborted;
        if (!aborted.Blocks.IsEmpty && !aborted.Unpacked.IsEmpty)
        {
            AbortedBlock[] blocks = [.. aborted.Blocks, AbortedBlock.Pack(aborted.Unpacked)];
            next = new AbortedTransactions(blocks);
        }

        Compare(_stored.Blocks, next.Blocks, gone => batch.Delete(KeyOf(gone)), added => batch.Put(KeyOf(added), added.Bytes));
        Compare(_stored.Unpacked, next.Unpacked, gone => batch.Delete(KeyOf(gone)), added => batch.Put(KeyOf(added), ValueOf(added)));
        _stored = next;
        _source = aborted;
    }

    /// <summary>Deletes the blocks from before a downgrade, which would count again beside the first new one.</summary>
    private void DeleteStale(StateBatch batch)
    {
        foreach ((byte[] key, _) in Scan(StateKind.AbortedBlock))
        {
            batch.Delete(key);
        }
    }

    private IReadOnlyList<KeyValuePair<byte[], byte[]>> Scan(StateKind kind) => state.Scan(StateKey.Of(partition, kind));

    private byte[] KeyOf(AbortedBlock block) => KeyOf(StateKind.AbortedBlock, block.LastMarkerAt);

    private byte[] KeyOf(AbortedTransaction transaction) => KeyOf(StateKind.AbortedTransaction, transaction.MarkerAt);

    private byte[] KeyOf(StateKind kind, Offset markerAt)
    {
        Span<byte> marker = stackalloc byte[8];
        BinaryPrimitives.WriteInt64BigEndian(marker, markerAt.Value);
        return StateKey.Of(partition, kind, marker);
    }
}
