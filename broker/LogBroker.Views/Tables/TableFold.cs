using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Views;

/// <summary>
/// Reduces consecutive slices of a log to the newest record of each key, so that the store looks up and writes each key once, in the order
/// of the keys. It copies what it keeps. Not thread-safe.
/// </summary>
internal sealed class TableFold(PartitionId partition)
{
    /// <summary>A dictionary entry and the headers of two arrays.</summary>
    private const int OverheadBytesPerKey = 100;

    /// <summary>Bounds the time for which a log with few keys holds one of the threads that all tables share.</summary>
    private const long ReadBytesMax = 128 * 1024 * 1024;

    private readonly Dictionary<ReadOnlyMemory<byte>, Newest> _newest = new(KeyBytes.Instance);
    private long _heldBytes;
    private long _readBytes;

    /// <summary>The memory at which a fold is full. Its last slice may pass it.</summary>
    public static long HeldBytesMax { get; } = MemoryBudget.Scale(32 * 1024 * 1024);

    /// <summary>The position after the last slice; null before the first.</summary>
    public LogPosition? End { get; private set; }

    /// <summary>Batches that could not be read; they change nothing.</summary>
    public int Unreadable { get; private set; }

    public bool IsFull => _heldBytes >= HeldBytesMax || _readBytes >= ReadBytesMax;

    /// <summary>Adds the whole batches of the next slice, which ends at <paramref name="next"/>.</summary>
    public void Add(ReadOnlyMemory<byte> batches, Offset next, AbortedTransactions aborted)
    {
        using var memory = new RecordMemory();
        while (!batches.IsEmpty)
        {
            var header = new RecordBatch(batches.Span[..BatchHeader.Bytes]);
            int bytes = header.TotalBytes;
            bool hasRecords = !header.IsControl && !header.IsEmpty && !aborted.Include(header);
            long decompressedBytes = hasRecords ? AddBatch(batches[..bytes], memory) : 0;
            _readBytes += Math.Max(bytes, decompressedBytes);
            End = new LogPosition(header.LeaderEpoch, next);
            batches = batches[bytes..];
        }
    }

    /// <summary>The entries of the store in the order of their keys. A deleted key has no value.</summary>
    public IEnumerable<(byte[] Key, byte[]? Value)> Entries()
    {
        Newest[] all = [.. _newest.Values];
        Array.Sort(all, static (a, b) => a.EntryKey.AsSpan().SequenceCompareTo(b.EntryKey));
        return all.Select(static newest => (newest.EntryKey, newest.EntryValue));
    }

    /// <summary>Returns the size of the batch's keys and values.</summary>
    private long AddBatch(ReadOnlyMemory<byte> batch, RecordMemory memory)
    {
        long bytes = 0;
        BrokerError? error = RecordReader.TryOpen(batch, InflationBounds.BytesMax, memory, out RecordReader reader);
        if (error is null)
        {
            while (reader.MoveNext())
            {
                LogRecord record = reader.Current;
                if (record.Key is { } key)
                {
                    AddRecord(key, record);
                    bytes += key.Length + (record.Value?.Length ?? 0);
                }
            }

            error = reader.Error;
        }

        if (error is not null)
        {
            Unreadable++;
        }

        return bytes;
    }

    private void AddRecord(ReadOnlyMemory<byte> key, in LogRecord record)
    {
        ref Newest newest = ref CollectionsMarshal.GetValueRefOrNullRef(_newest, key);
        if (Unsafe.IsNullRef(ref newest))
        {
            byte[] entryKey = TableKeys.Entry(partition, key.Span);
            newest = ref CollectionsMarshal.GetValueRefOrAddDefault(_newest, TableKeys.RecordKeyOf(entryKey), out _);
            newest = new Newest(entryKey, [], ValueBytes: null);
            _heldBytes += entryKey.Length + OverheadBytesPerKey;
        }

        if (record.Value is not { } value)
        {
            newest.ValueBytes = null;
            return;
        }

        int bytes = TableKeys.EntryValueBytes(value.Length);
        if (bytes > newest.Buffer.Length)
        {
            _heldBytes += bytes - newest.Buffer.Length;
            newest.Buffer = new byte[bytes];
        }

        TableKeys.WriteEntryValue(newest.Buffer, record.Offset.Value, record.TimestampMs, value.Span);
        newest.ValueBytes = bytes;
    }

    /// <summary>The newest record of a key. Later records reuse the buffer if they fit; a tombstone has no length.</summary>
    private record struct Newest(byte[] EntryKey, byte[] Buffer, int? ValueBytes)
    {
        public readonly byte[]? EntryValue => ValueBytes switch
        {
            null => null,
            int bytes when bytes < Buffer.Length => Buffer[..bytes],
            _ => Buffer,
        };
    }
}

/// <summary>Keys are equal when their bytes are.</summary>
internal sealed class KeyBytes : IEqualityComparer<ReadOnlyMemory<byte>>
{
    public static KeyBytes Instance { get; } = new();

    public bool Equals(ReadOnlyMemory<byte> x, ReadOnlyMemory<byte> y) => x.Span.SequenceEqual(y.Span);

    public int GetHashCode(ReadOnlyMemory<byte> obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj.Span);
        return hash.ToHashCode();
    }
}
