using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Archive;

/// <summary>
/// Tracks what a partition has not uploaded yet, and uploads it, one object at a time. Used by the steps of one <see cref="RepeatedWork"/>;
/// the properties may be read on any thread. Rules: docs/internals/archive.md.
/// </summary>
/// <param name="node">The node.</param>
/// <param name="replica">The leader.</param>
/// <param name="wake">Runs those steps, when memory for an object has become free.</param>
internal sealed class Uploader(ArchiveNode node, PartitionReplica replica, Action wake)
{
    /// <summary>Uploads that the node has in flight, however small they are.</summary>
    private const int ParallelUploadsMax = 32;
    private const int ReadBytesMax = 1024 * 1024;

    private Backlog _backlog = new(Offset.Zero, 0, replica.Context.AppendedBytes, SinceMs: null);
    private volatile Lease? _lease;

    /// <summary>The first offset that is not uploaded.</summary>
    public Offset From => Volatile.Read(ref _backlog).From;

    /// <summary>The end of what can never change (A2).</summary>
    public Offset Limit => Offset.Min(replica.Context.LastStableOffset, replica.Log.Bounds.Flushed);

    public long Bytes
    {
        get
        {
            Backlog backlog = Volatile.Read(ref _backlog);
            return backlog.Bytes + replica.Context.AppendedBytes - backlog.Appended;
        }
    }

    /// <summary>The age of the oldest committed record that is not uploaded, to within a tick; 0 if there is none.</summary>
    public long AgeMs
    {
        get
        {
            Backlog backlog = Volatile.Read(ref _backlog);
            if (backlog.SinceMs is null && replica.Log.Bounds.HighWatermark > backlog.From)
            {
                Interlocked.CompareExchange(ref _backlog, backlog with { SinceMs = node.NowMs }, backlog);
            }

            return node.NowMs - (backlog.SinceMs ?? node.NowMs);
        }
    }

    /// <summary>True while it is in line for memory.</summary>
    public bool IsWaiting => _lease is { Granted.IsCompleted: false };

    /// <summary>Reads committed batches from the local log, or throws.</summary>
    public static LogSlice Read(PartitionReplica replica, Offset from, Offset limit, int bytesMax)
    {
        Result<LogSlice> read = replica.Log.Read(from, limit, bytesMax);
        return read.IsOk && read.Value.Length > 0
            ? read.Value
            : throw new ArchiveException($"offset {from} cannot be read from the local log: {read.Error?.Message ?? "it is closed"}");
    }

    /// <summary>Sets the first offset that is not uploaded.</summary>
    public async Task ContinueAt(Offset from)
    {
        long appended = replica.Context.AppendedBytes;
        bool hasRecords = replica.Log.Bounds.HighWatermark > from;
        long ageMs = Math.Max(0, node.Self.WallClockMs - replica.Log.AppendedMsOf(from, timestampMs: 0));
        long bytes = replica.Log.Bounds.End > from ? await node.Work(() => Math.Max(0, replica.Log.BytesFrom(from))) : 0;
        Volatile.Write(ref _backlog, new Backlog(from, bytes, appended, hasRecords ? node.NowMs - Math.Min(ageMs, int.MaxValue) : null));
    }

    /// <summary>The part of <see cref="Bytes"/> before <see cref="Limit"/>, which the next upload can take.</summary>
    public async Task<long> MeasureStableBytes()
    {
        long bytes = Bytes;
        Offset limit = Limit;
        return replica.Log.Bounds.End > limit ? bytes - await node.Work(() => replica.Log.BytesFrom(limit)) : bytes;
    }

    /// <summary>Uploads one object. Returns null if it must wait for memory first; it then wakes the work.</summary>
    /// <param name="prefix">The prefix of its key.</param>
    /// <param name="from">Its first offset: <see cref="From"/>, or that of a small object which it replaces.</param>
    /// <param name="replacedBytes">The size of that object.</param>
    /// <param name="isPart">Decides, after the batches were read, whether a backup must not end at this offset. May throw.</param>
    public async Task<ArchiveObject?> TryUpload(string prefix, Offset from, long replacedBytes, Func<Offset, bool>? isPart = null)
    {
        ArchiveSettings settings = node.Settings;
        long wanted = Math.Max(Bytes + replacedBytes + settings.BlockBytes, settings.UploadBytesMax / ParallelUploadsMax);
        Lease lease = _lease ??= Take(Math.Min(wanted, settings.ObjectBytesMax));
        if (!lease.Granted.IsCompleted)
        {
            return null;
        }

        _lease = null;
        try
        {
            int bytesMax = (int)Math.Min(lease.Bytes, Bytes + replacedBytes + settings.BlockBytes);
            int indexBytes = replica.Topic.Config.HasSearchIndex ? settings.ObjectBytesMax / 4 : 0;
            bytesMax = Math.Min(bytesMax, settings.ObjectBytesMax - indexBytes);
            using var builder = new ObjectBuilder(replica.Id, bytesMax, settings.BlockBytes);
            ObjectName name = await node.Work(() => Build(builder, from));
            name = name with { IsPart = isPart?.Invoke(name.Next) ?? false };
            var stored = new ArchiveObject(replica.Id, prefix + name, name, builder.Bytes.Length);
            await node.Store.Put(stored.Key, builder.Bytes);
            return stored;
        }
        finally
        {
            node.Uploads.Return(lease.Bytes);
        }
    }

    /// <summary>Gives back memory that was granted, and that no step has used.</summary>
    public void ReturnUnused()
    {
        if (_lease is { IsAnnounced: true } lease)
        {
            _lease = null;
            node.Uploads.Return(lease.Bytes);
        }
    }

    private Lease Take(long bytes)
    {
        var lease = new Lease(bytes, node.Uploads.Take(bytes));
        if (!lease.Granted.IsCompleted)
        {
            _ = Announce(lease);
        }

        return lease;
    }

    private async Task Announce(Lease lease)
    {
        await lease.Granted;
        lease.IsAnnounced = true;
        wake();
    }

    private ObjectName Build(ObjectBuilder builder, Offset from)
    {
        // The limit first: every transaction before it is decided, and an abort is dropped only after its records (A12).
        Offset limit = Limit;
        AbortedTransactions aborted = replica.Context.Stable.Aborted;
        for (Offset at = from; at == from || (at < limit && builder.BytesLeft > 0); at = builder.Next)
        {
            using LogSlice slice = Read(replica, at, limit, Math.Clamp(builder.BytesLeft, 1, ReadBytesMax));
            if (!builder.TryAdd(slice))
            {
                break;
            }
        }

        long appendedMs = replica.Log.AppendedByMs(builder.Next - 1) ?? node.Self.WallClockMs;
        return builder.Finish(aborted, replica.Topic.Config.IsArchived ? node.Index(replica, builder.Bytes) : [], appendedMs);
    }

    /// <param name="From">The first offset that is not uploaded.</param>
    /// <param name="Bytes">The bytes from there on, when they were measured.</param>
    /// <param name="Appended">The replica's count of appended bytes at that moment.</param>
    /// <param name="SinceMs">When the record at that offset arrived, in monotonic time; null while there is none.</param>
    private sealed record Backlog(Offset From, long Bytes, long Appended, long? SinceMs);

    private sealed record Lease(long Bytes, Task Granted)
    {
        public bool IsAnnounced { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }
    }
}
