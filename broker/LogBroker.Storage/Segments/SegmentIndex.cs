using System.Buffers.Binary;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>
/// Offset and time index of one segment, on disk in Kafka's layout, big-endian and without checksum:
/// <code>
///   %020d.index      int32 last offset of a batch - base offset, int32 byte at which that batch begins
///   %020d.timeindex  int64 largest timestamp so far, int32 last offset of the batch that has it - base offset
/// </code>
/// Sparse: one entry per index.interval.bytes of log. The active segment's index is only in memory; the files are written when it is
/// closed. Never trusted: a file that is missing, too short or out of order is rebuilt from the log, and every lookup verifies the batch
/// that an entry points to. Epoch markers are never indexed.
/// Only the log's writer adds entries and closes the index; lookups may run concurrently on any thread.
/// </summary>
internal sealed class SegmentIndex(string directory, Offset baseOffset, bool keepsEntries = false)
{
    /// <summary>The capacity of a 10 MiB time index, as in Kafka. The segment is rolled before more entries are needed.</summary>
    public const int EntriesMax = 873_813;

    public const int RelativeOffsetMax = int.MaxValue;
    public const int OffsetEntryBytes = 8;
    public const int TimeEntryBytes = 12;

    private IndexEntries? _open = new();
    private WeakReference<IndexEntries>? _closed;
    private IndexEntries? _kept;
    private int _bytesSinceEntry;
    private bool _isDetached;

    public string OffsetPath => SegmentName.PathOf(directory, baseOffset, SegmentName.OffsetIndex);

    public string TimePath => SegmentName.PathOf(directory, baseOffset, SegmentName.TimeIndex);

    /// <summary>Largest timestamp of the segment, -1 without records.</summary>
    public long MaxTimestampMs { get; private set; } = -1;

    /// <summary>The relative last offset of the first batch with <see cref="MaxTimestampMs"/>.</summary>
    public int MaxTimestampRelativeOffset { get; private set; }

    /// <summary>False if every batch of the segment was added since the start, and none is without records. It is not stored.</summary>
    public bool MayHaveEmptyBatches { get; private set; }

    /// <summary>True while entries may be added.</summary>
    public bool IsOpen => _open is not null;

    /// <summary>True when the next entry would not fit; one slot is kept for the entry at closing.</summary>
    public bool IsFull => _open is { } open && Math.Max(open.Offsets.Length, open.Times.Length) >= EntriesMax - 1;

    /// <summary>Adds a batch with records that begins at a byte; the interval decides whether it gets entries.</summary>
    /// <remarks>
    /// A segment is never rolled after an epoch marker, so the batch after one may end beyond <see cref="RelativeOffsetMax"/>. Such a batch
    /// gets no entries, and readers reach it by scanning. If it has the largest timestamp, the closing time entry names that limit.
    /// </remarks>
    public void Add(RecordBatch batch, long position, int intervalBytes)
    {
        MayHaveEmptyBatches |= batch.IsEmpty;
        long last = batch.LastOffset - baseOffset;
        int interval = last < RelativeOffsetMax ? intervalBytes : int.MaxValue;
        Add((int)Math.Min(last, RelativeOffsetMax), (int)position, batch.TotalBytes, batch.MaxTimestampMs, interval);
    }

    /// <summary>Like the other overload, for a batch given by its fields.</summary>
    public void Add(int lastRelativeOffset, int position, int bytes, long maxTimestampMs, int intervalBytes)
    {
        IndexEntries open = _open!;
        if (maxTimestampMs > MaxTimestampMs)
        {
            MaxTimestampMs = maxTimestampMs;
            MaxTimestampRelativeOffset = lastRelativeOffset;
        }

        if (_bytesSinceEntry > intervalBytes)
        {
            open.AddOffset(new OffsetEntry(lastRelativeOffset, position));
            AddTimeEntry(open);
            _bytesSinceEntry = 0;
        }

        _bytesSinceEntry += bytes;
    }

    /// <summary>Returns the entries, loading them from the files for a closed segment; null when they must be rebuilt.</summary>
    public IndexEntries? TryEntries(IDisk disk, long segmentBytes)
    {
        if ((Volatile.Read(ref _open) ?? _kept) is { } held)
        {
            return held;
        }

        if (_closed is { } closed && closed.TryGetTarget(out IndexEntries? cached))
        {
            return cached;
        }

        IndexEntries? loaded = Volatile.Read(ref _isDetached) ? null : Load(disk, segmentBytes);
        if (loaded is not null)
        {
            Cache(loaded);
        }

        return loaded;
    }

    /// <summary>The stored offset entries of a segment that is not open, whose length may be wrong. Null if they are unusable.</summary>
    public IndexEntries? TryLoadOffsets(IDisk disk) =>
        ReadFile(disk, OffsetPath) is { } bytes && TryDecodeOffsets(bytes, long.MaxValue) is { } offsets ? new(offsets, []) : null;

    /// <summary>Writes both files and frees the memory. On a full disk it leaves no files; they are rebuilt later.</summary>
    public void Close(IDisk disk)
    {
        IndexEntries open = _open!;
        AddTimeEntry(open);
        Save(disk, open);
        Cache(open);
        Volatile.Write(ref _open, null);
    }

    /// <summary>
    /// Writes both files under temporary names and closes the index. Next, call <see cref="InstallTemporary"/> or
    /// <see cref="DeleteTemporary"/>.
    /// </summary>
    public void SaveTemporary(IDisk disk)
    {
        IndexEntries open = _open!;
        AddTimeEntry(open);
        DeleteTemporary(disk);
        Save(disk, open, SegmentName.Cleaned);
        Cache(open);
        Volatile.Write(ref _open, null);
    }

    /// <summary>Renames the temporary files into place. If one is missing, the old file is deleted, and rebuilt later.</summary>
    public void InstallTemporary(IDisk disk)
    {
        foreach (string path in (ReadOnlySpan<string>)[OffsetPath, TimePath])
        {
            if (disk.FileExists(path + SegmentName.Cleaned))
            {
                disk.Rename(path + SegmentName.Cleaned, path);
            }
            else
            {
                disk.DeleteFile(path);
            }
        }
    }

    public void DeleteTemporary(IDisk disk)
    {
        disk.DeleteFile(OffsetPath + SegmentName.Cleaned);
        disk.DeleteFile(TimePath + SegmentName.Cleaned);
    }

    /// <summary>Writes the entries of the active segment so far, if the disk allows that.</summary>
    public void TrySave(IDisk disk) => TrySave(disk, _open!);

    /// <summary>Stops reading the index files, because another segment takes over their names.</summary>
    public void Detach() => Volatile.Write(ref _isDetached, true);

    /// <summary>
    /// Installs rebuilt entries for a closed segment and optionally saves them. They stay valid if that fails. Any thread.
    /// </summary>
    public IndexEntries Replace(IDisk disk, SegmentIndex rebuilt, bool save)
    {
        IndexEntries entries = rebuilt._open!;
        rebuilt.AddTimeEntry(entries);
        if (save)
        {
            TrySave(disk, entries);
        }

        MaxTimestampMs = rebuilt.MaxTimestampMs;
        MaxTimestampRelativeOffset = rebuilt.MaxTimestampRelativeOffset;
        Cache(entries);
        return entries;
    }

    /// <summary>Makes it the index of a closed segment whose largest timestamp is known.</summary>
    public void MarkClosed(long maxTimestampMs)
    {
        MaxTimestampMs = maxTimestampMs;
        MayHaveEmptyBatches = true;
        Volatile.Write(ref _open, null);
    }

    /// <summary>Continues the index of a segment that was closed. False when its files cannot be used.</summary>
    public bool TryReopen(IDisk disk, long segmentBytes, long maxTimestampMs)
    {
        MaxTimestampMs = maxTimestampMs;
        MayHaveEmptyBatches = true;
        if (Load(disk, segmentBytes) is not { } entries)
        {
            return false;
        }

        if (!entries.Times.IsEmpty)
        {
            MaxTimestampRelativeOffset = entries.Times[^1].RelativeOffset;
        }

        int lastPosition = entries.Offsets.IsEmpty ? 0 : entries.Offsets[^1].Position;
        _bytesSinceEntry = (int)(segmentBytes - lastPosition);
        _open = entries;
        return true;
    }

    /// <summary>
    /// Makes the files durable, if they exist and can be opened. They may be removed meanwhile, and a file that is missing after a crash is
    /// rebuilt.
    /// </summary>
    public void Sync(IDisk disk)
    {
        foreach (string path in (ReadOnlySpan<string>)[OffsetPath, TimePath])
        {
            using IDiskFile? file = TryOpen(disk, path, DiskAccess.ReadWrite);
            file?.SyncData();
        }
    }

    /// <summary>Writes the files to the disk at the pacer's speed, so that <see cref="Sync"/> finds little to do.</summary>
    public void WriteBack(IDisk disk, DiskPacer pacer)
    {
        foreach (string path in (ReadOnlySpan<string>)[OffsetPath, TimePath])
        {
            using IDiskFile? file = TryOpen(disk, path, DiskAccess.ReadWrite);
            if (file is not null)
            {
                pacer.WriteBack(file, 0, file.Length);
            }
        }
    }

    /// <summary>Removes both files.</summary>
    public void DeleteFiles(IDisk disk)
    {
        disk.DeleteFile(OffsetPath);
        disk.DeleteFile(TimePath);
        _closed = null;
        _kept = null;
    }

    /// <summary>Removes both files, best effort; for files that are no longer read.</summary>
    public void DropFiles(IDisk disk)
    {
        try
        {
            DeleteFiles(disk);
        }
        catch (DiskException)
        {
            // An index without a log is harmless, and is deleted with its directory.
        }
    }

    /// <summary>The garbage collector may free the entries, unless <see cref="LogEnvironment.KeepsCaches"/> is set.</summary>
    private void Cache(IndexEntries entries)
    {
        _closed = new WeakReference<IndexEntries>(entries);
        _kept = keepsEntries ? entries : null;
    }

    private void TrySave(IDisk disk, IndexEntries entries)
    {
        try
        {
            Save(disk, entries);
        }
        catch (DiskException)
        {
            // A partly written file fails validation when it is loaded, and is rebuilt.
        }
    }

    private void AddTimeEntry(IndexEntries entries)
    {
        ReadOnlySpan<TimeEntry> times = entries.Times;
        if (MaxTimestampMs >= 0 && (times.IsEmpty || MaxTimestampMs > times[^1].TimestampMs))
        {
            entries.AddTime(new TimeEntry(MaxTimestampMs, MaxTimestampRelativeOffset));
        }
    }

    private void Save(IDisk disk, IndexEntries entries, string suffix = "")
    {
        var offsets = new byte[entries.Offsets.Length * OffsetEntryBytes];
        for (int i = 0; i < entries.Offsets.Length; i++)
        {
            Span<byte> at = offsets.AsSpan(i * OffsetEntryBytes);
            BinaryPrimitives.WriteInt32BigEndian(at, entries.Offsets[i].RelativeOffset);
            BinaryPrimitives.WriteInt32BigEndian(at[4..], entries.Offsets[i].Position);
        }

        var times = new byte[entries.Times.Length * TimeEntryBytes];
        for (int i = 0; i < entries.Times.Length; i++)
        {
            Span<byte> at = times.AsSpan(i * TimeEntryBytes);
            BinaryPrimitives.WriteInt64BigEndian(at, entries.Times[i].TimestampMs);
            BinaryPrimitives.WriteInt32BigEndian(at[8..], entries.Times[i].RelativeOffset);
        }

        try
        {
            WriteFile(disk, OffsetPath + suffix, offsets);
            WriteFile(disk, TimePath + suffix, times);
        }
        catch (Exception e) when (e is DiskFullException or DiskBusyException)
        {
            disk.DeleteFile(OffsetPath + suffix);
            disk.DeleteFile(TimePath + suffix);
        }
    }

    private static void WriteFile(IDisk disk, string path, byte[] bytes)
    {
        bool exists = disk.FileExists(path);
        using IDiskFile file = disk.Open(path, exists ? DiskAccess.ReadWrite : DiskAccess.CreateNew);
        if (exists)
        {
            file.SetLength(0);
        }

        file.Write(0, bytes);
    }

    private IndexEntries? Load(IDisk disk, long segmentBytes)
    {
        byte[]? offsetBytes = ReadFile(disk, OffsetPath);
        byte[]? timeBytes = ReadFile(disk, TimePath);
        return offsetBytes is null || timeBytes is null
            ? null
            : TryDecode(offsetBytes, timeBytes, segmentBytes, MaxTimestampMs);
    }

    /// <summary>The entries, or null when they are invalid for such a segment.</summary>
    internal static IndexEntries? TryDecode(
        ReadOnlySpan<byte> offsetBytes, ReadOnlySpan<byte> timeBytes, long segmentBytes, long maxTimestampMs)
    {
        if (timeBytes.Length % TimeEntryBytes != 0 || TryDecodeOffsets(offsetBytes, segmentBytes) is not { } offsets)
        {
            return null;
        }

        var times = new TimeEntry[timeBytes.Length / TimeEntryBytes];
        TimeEntry earlier = new(-1, -1);
        for (int i = 0; i < times.Length; i++)
        {
            ReadOnlySpan<byte> at = timeBytes[(i * TimeEntryBytes)..];
            TimeEntry entry = new(BinaryPrimitives.ReadInt64BigEndian(at), BinaryPrimitives.ReadInt32BigEndian(at[8..]));
            if (entry.TimestampMs <= earlier.TimestampMs || entry.RelativeOffset <= earlier.RelativeOffset)
            {
                return null;
            }

            times[i] = earlier = entry;
        }

        return earlier.TimestampMs == maxTimestampMs ? new IndexEntries(offsets, times) : null;
    }

    private static OffsetEntry[]? TryDecodeOffsets(ReadOnlySpan<byte> bytes, long segmentBytes)
    {
        if (bytes.Length % OffsetEntryBytes != 0)
        {
            return null;
        }

        var offsets = new OffsetEntry[bytes.Length / OffsetEntryBytes];
        OffsetEntry before = new(-1, -1);
        for (int i = 0; i < offsets.Length; i++)
        {
            ReadOnlySpan<byte> at = bytes[(i * OffsetEntryBytes)..];
            OffsetEntry entry = new(BinaryPrimitives.ReadInt32BigEndian(at), BinaryPrimitives.ReadInt32BigEndian(at[4..]));
            if (entry.RelativeOffset <= before.RelativeOffset || entry.Position <= before.Position || entry.Position >= segmentBytes)
            {
                return null;
            }

            offsets[i] = before = entry;
        }

        return offsets;
    }

    private static IDiskFile? TryOpen(IDisk disk, string path, DiskAccess access)
    {
        try
        {
            return disk.FileExists(path) ? disk.Open(path, access) : null;
        }
        catch (DiskException e) when (e.Operation == "open")
        {
            return null;
        }
    }

    private static byte[]? ReadFile(IDisk disk, string path)
    {
        try
        {
            using IDiskFile? file = TryOpen(disk, path, DiskAccess.ReadOnly);
            if (file is null)
            {
                return null;
            }

            long length = file.Length;
            if (length > EntriesMax * (long)TimeEntryBytes)
            {
                return null;
            }

            var bytes = new byte[length];
            return file.Read(0, bytes) == bytes.Length ? bytes : null;
        }
        catch (DiskReadException)
        {
            return null;
        }
    }
}
