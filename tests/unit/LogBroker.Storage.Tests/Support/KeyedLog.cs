using System.Text;
using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>A record that was appended or read back.</summary>
internal sealed record KeyedRecord(long Offset, int Epoch, string Key, string? Value, long TimestampMs);

/// <summary>A compacted log that remembers every appended record, to check what compaction removes.</summary>
internal sealed class KeyedLog
{
    public const long DayMs = 24L * 3600 * 1000;

    public static readonly TopicConfig Compacted = new()
    {
        SegmentBytesMax = 4096,
        IndexIntervalBytes = 256,
        Cleanup = TopicCleanup.Compact,
        DirtyRatioMin = 0,
    };

    public KeyedLog(TopicConfig? config = null, int openFilesMax = LogEnvironment.OpenFilesMaxDefault) =>
        World = new LogWorld(config ?? Compacted, openFilesMax);

    public LogWorld World { get; }

    public PartitionLog Log => World.Log;

    /// <summary>All that was appended, by offset.</summary>
    public List<KeyedRecord> Appended { get; init; } = [];

    public int MapBytes { get; set; } = 1 << 16;

    public long FirstTimestampMs { get; set; } = 5_000;

    public CompressionCodec Codec { get; set; }

    public Offset Append(params (string Key, string? Value)[] records) => AppendOf(-1, -1, records);

    public Offset AppendOf(long producer, int sequence, params (string Key, string? Value)[] records)
    {
        long timestampMs = FirstTimestampMs;
        FirstTimestampMs += records.Length;
        byte[] batch = TestBatches.Keyed(records, timestampMs, Codec, producer, sequence);
        Offset at = Log.Bounds.End;
        for (int i = 0; i < records.Length; i++)
        {
            // Recorded before the write, because a crash during the write may leave the batch on disk.
            Appended.Add(new KeyedRecord(at.Value + i, Log.Epochs.Last.Value, records[i].Key, records[i].Value, timestampMs + i));
        }

        Assert.Equal(at, World.Append(batch));
        return at;
    }

    /// <summary>Appends records with a separate key until the log rolls.</summary>
    public void Roll(string key = "filler")
    {
        for (int segments = Log.SegmentCount; Log.SegmentCount == segments;)
        {
            Append((key, new string('f', 300)));
        }
    }

    public CompactionResult? Compact(KeptBatches? kept = null, Offset? tombstonesStayFrom = null)
    {
        World.Commit();
        return CompactUnflushed(kept, tombstonesStayFrom);
    }

    public CompactionResult? CompactUnflushed(KeptBatches? kept = null, Offset? tombstonesStayFrom = null)
    {
        if (Log.PlanCompaction(World.NowMs, kept ?? KeptBatches.None, tombstonesStayFrom) is not { } plan)
        {
            return null;
        }

        CompactionResult? result = new LogCleaner(World.Env, MapBytes).Run(plan, CleanerThrottle.Unbounded);
        return result is not null && Log.FinishCompaction(result) ? result : null;
    }

    /// <summary>Restarts, with or without a crash. Forgets lost records, and marks the remaining ones as committed.</summary>
    public void Restart(LossMode mode, int seed = 0)
    {
        Offset durable = Log.Bounds.Flushed;
        World.Restart(mode, seed);
        Assert.True(World.Opening.CloseReason is null, World.Opening.CloseReason?.ToString());
        Assert.True(Log.Bounds.End >= durable, $"{durable} was durable, {Log.Bounds.End} is there");
        Appended.RemoveAll(r => r.Offset >= Log.Bounds.End.Value);
        Log.RaiseHighWatermark(Log.Bounds.End);
    }

    /// <summary>Closes cleanly and reopens.</summary>
    public void Reopen()
    {
        World.Commit();
        Log.Close();
        World.Start();
        Log.RaiseHighWatermark(Log.Bounds.End);
    }

    /// <summary>Asserts that compaction has not changed the table, and has removed only records that it may remove.</summary>
    public void RequireSameTable()
    {
        Dictionary<string, string> due = Fold(Appended.Where(r =>
            r.Offset >= Log.Bounds.LogStart.Value && r.Offset < Log.Bounds.HighWatermark.Value));
        Dictionary<string, string> found = Fold(Check(mayLoseTombstones: true));
        Assert.Equal(due.OrderBy(e => e.Key, StringComparer.Ordinal), found.OrderBy(e => e.Key, StringComparer.Ordinal));
    }

    /// <summary>Reads all records in order. Batches must be contiguous.</summary>
    public List<KeyedRecord> ReadAll(int bytesMax = 900)
    {
        var found = new List<KeyedRecord>();
        for (Offset at = Log.Bounds.LogStart; at < Log.Bounds.HighWatermark;)
        {
            Result<LogSlice> read = Log.Read(at, new Offset(long.MaxValue), bytesMax);
            Assert.True(read.IsOk, read.Error?.Message);
            using LogSlice slice = read.Value;
            var bytes = new byte[slice.Length];
            slice.CopyTo(0, bytes);
            Assert.NotEmpty(bytes);
            Assert.True(slice.BaseOffset <= at);
            Offset next = slice.BaseOffset;
            foreach (KeyedRecord record in Records(bytes, ref next))
            {
                if (record.Offset >= at.Value)
                {
                    found.Add(record);
                }
            }

            Assert.Equal(slice.NextOffset, next);
            Assert.True(next > at);
            at = next;
        }

        return found;
    }

    /// <summary>The records of contiguous batches that begin at an offset.</summary>
    public static List<KeyedRecord> Records(ReadOnlyMemory<byte> bytes, ref Offset next)
    {
        var found = new List<KeyedRecord>();
        while (!bytes.IsEmpty)
        {
            Assert.Null(RecordReader.TryOpen(bytes, InflationBounds.BytesMax, out RecordReader reader));
            if (TransactionMarker.Is(new RecordBatch(bytes.Span)))
            {
                Assert.Equal(next, reader.BaseOffset);
                next = reader.NextOffset;
            }
            else if (!reader.IsControl)
            {
                Assert.Equal(next, reader.BaseOffset);
                next = reader.NextOffset;
                while (reader.MoveNext())
                {
                    LogRecord record = reader.Current;
                    found.Add(new KeyedRecord(
                        record.Offset.Value, reader.LeaderEpoch.Value, Text(record.Key)!, Text(record.Value), record.TimestampMs));
                }

                Assert.Null(reader.Error);
            }

            bytes = bytes[reader.TotalBytes..];
        }

        return found;
    }

    /// <summary>
    /// Asserts that each readable record was appended at its offset, and that each missing record was superseded or, if allowed, was a
    /// tombstone.
    /// </summary>
    public List<KeyedRecord> Check(bool mayLoseTombstones = false)
    {
        List<KeyedRecord> found = ReadAll();
        long start = Log.Bounds.LogStart.Value;
        long end = Log.Bounds.HighWatermark.Value;
        Dictionary<long, KeyedRecord> appended = Appended.ToDictionary(r => r.Offset);
        Dictionary<string, KeyedRecord> newest = [];
        foreach (KeyedRecord record in Appended.Where(r => r.Offset < end))
        {
            newest[record.Key] = record;
        }

        foreach (KeyedRecord record in found)
        {
            Assert.Equal(appended[record.Offset], record);
        }

        HashSet<long> left = [.. found.Select(r => r.Offset)];
        foreach (KeyedRecord record in Appended.Where(r => r.Offset >= start && r.Offset < end && !left.Contains(r.Offset)))
        {
            bool isSuperseded = newest[record.Key].Offset > record.Offset;
            Assert.True(isSuperseded || (mayLoseTombstones && record.Value is null), $"{record} is gone");
        }

        return found;
    }

    /// <summary>The newest value of each key that has one.</summary>
    public static Dictionary<string, string> Fold(IEnumerable<KeyedRecord> records)
    {
        var fold = new Dictionary<string, string>();
        foreach (KeyedRecord record in records)
        {
            if (record.Value is { } value)
            {
                fold[record.Key] = value;
            }
            else
            {
                fold.Remove(record.Key);
            }
        }

        return fold;
    }

    /// <summary>Every batch and epoch marker in the files, in order.</summary>
    public List<DumpedBatch> Dump() => [.. LogVerifier.Verify(World.Disk, LogWorld.Directory)
        .SelectMany(r => LogVerifier.Dump(World.Disk, r.File))];

    public void RequireSound() =>
        Assert.Empty(LogVerifier.Verify(World.Disk, LogWorld.Directory).SelectMany(r => r.Findings));

    /// <summary>As <see cref="RequireSound"/>, but a crash may have left indexes that will be rebuilt.</summary>
    public void RequireNoDamage() => Assert.DoesNotContain(
        LogVerifier.Verify(World.Disk, LogWorld.Directory).SelectMany(r => r.Findings), f => f.Severity == VerifySeverity.Damage);

    private static string? Text(ReadOnlyMemory<byte>? bytes) => bytes is { } some ? Encoding.UTF8.GetString(some.Span) : null;
}
