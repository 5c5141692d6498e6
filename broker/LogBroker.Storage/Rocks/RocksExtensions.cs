using RocksDbSharp;

namespace LogBroker.Storage;

/// <summary>Adds the operations that RocksDbSharp's managed API lacks, through its <see cref="Native"/> class.</summary>
internal static unsafe class RocksExtensions
{
    private static ReadOnlySpan<byte> OneByte => [0];

    /// <summary>Writes the write-ahead log to disk and syncs it.</summary>
    public static void SyncWal(this RocksDb database) => Native.Instance.rocksdb_flush_wal(database.Handle, sync: 1);

    /// <summary>Starts a new memtable and write-ahead log. The old memtable is written to a table file in the background.</summary>
    public static void StartFlush(this RocksDb database)
    {
        nint options = Native.Instance.rocksdb_flushoptions_create();
        try
        {
            Native.Instance.rocksdb_flushoptions_set_wait(options, 0);
            Native.Instance.rocksdb_flush(database.Handle, options);
        }
        finally
        {
            Native.Instance.rocksdb_flushoptions_destroy(options);
        }
    }

    /// <summary>Throws if the iterator became invalid because of an error, and not at the end of the keys.</summary>
    public static void ThrowIfFailed(this Iterator iterator) => Native.Instance.rocksdb_iter_get_error(iterator.Handle);

    /// <summary>Copies a key's value into a buffer if it fits, in one native call. Returns its length, or -1 for a missing key.</summary>
    public static int GetInto(this RocksDb database, ReadOptions options, ReadOnlySpan<byte> key, Span<byte> buffer)
    {
        fixed (byte* start = Pinnable(key), into = Pinnable(buffer))
        {
            Native.Instance.rocksdb_get_into_buffer(
                database.Handle, options.Handle, start, (nuint)key.Length, (nint)into, (nuint)buffer.Length,
                out nuint length, out byte found);
            return found == 0 ? -1 : (int)length;
        }
    }

    /// <summary>Returns a key's value or null, without the extra native copy that <c>RocksDb.Get</c> makes.</summary>
    public static byte[]? GetPinned(this RocksDb database, ReadOptions options, ReadOnlySpan<byte> key)
    {
        nint slice;
        fixed (byte* start = Pinnable(key))
        {
            slice = Native.Instance.rocksdb_get_pinned(database.Handle, options.Handle, start, (nuint)key.Length);
        }

        if (slice == 0)
        {
            return null;
        }

        nint bytes = Native.Instance.rocksdb_pinnableslice_value(slice, out nuint length);
        byte[] value = new ReadOnlySpan<byte>((void*)bytes, (int)length).ToArray();
        Native.Instance.rocksdb_pinnableslice_destroy(slice);
        return value;
    }

    /// <summary>An empty span pins as null, which RocksDB does not expect.</summary>
    private static ReadOnlySpan<byte> Pinnable(ReadOnlySpan<byte> bytes) => bytes.IsEmpty ? OneByte : bytes;
}
