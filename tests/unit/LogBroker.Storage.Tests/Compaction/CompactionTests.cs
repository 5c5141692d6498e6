using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Compaction of one log.</summary>
public sealed class CompactionTests
{
    [Fact]
    [Guarantee("Consumers see committed records in order")]
    public void Superseded_records_are_removed_the_newest_stay_and_no_offset_changes()
    {
        KeyedLog log = Filled(keys: 5, batches: 60);
        long before = log.Log.SizeBytes;
        CompactionResult? result = log.Compact();
        Assert.NotNull(result);
        Assert.True(log.Log.SizeBytes < before / 2, $"{before} bytes became {log.Log.SizeBytes}");
        Assert.Equal(result.RecordsAfter, result.RecordsBefore - (log.Appended.Count - log.Check().Count));
        log.RequireSound();
        log.World.Restart(LossMode.LoseUnsynced);
        log.World.Log.RaiseHighWatermark(log.Log.Bounds.End);
        log.Check();
        log.RequireSound();
        log.Append(("k1", "behind"));
        log.World.Commit();
        Assert.Equal("behind", KeyedLog.Fold(log.Check())["k1"]);
    }

    [Fact]
    public void A_second_compaction_runs_only_with_new_records_and_resumes_where_the_first_ended()
    {
        KeyedLog log = Filled(keys: 5, batches: 60);
        CompactionResult first = log.Compact()!;
        Assert.Equal(first.CleanedUpto, log.Log.CleanedUpto);
        Assert.Null(log.Compact());
        log.World.Restart(LossMode.KeepAll);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        Assert.Equal(first.CleanedUpto, log.Log.CleanedUpto);
        log.Append(("k0", "new"));
        log.Roll();
        Assert.NotNull(log.Compact());
        Assert.Equal("new", KeyedLog.Fold(log.Check())["k0"]);
    }

    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void The_active_segment_and_uncommitted_or_unsynced_records_are_not_compacted()
    {
        KeyedLog log = Filled(keys: 1, batches: 30);
        Assert.Null(log.CompactUnflushed());
        log.World.Flush();
        Assert.Null(log.CompactUnflushed());
        Offset half = new(log.Log.Bounds.End.Value / 2);
        log.Log.RaiseHighWatermark(half);
        CompactionResult result = log.CompactUnflushed()!;
        Assert.True(result.CleanedUpto <= half);
        long[] left = [.. log.Dump().Where(b => !b.Batch.IsEpochMarker && b.Batch.RecordsCount > 0).Select(b => b.Batch.BaseOffset.Value)];
        Assert.Contains(left, o => o >= half.Value - 20);
        Assert.Equal(log.Appended.Count(r => r.Offset >= half.Value), log.Dump()
            .Where(b => b.Batch.BaseOffset >= half).Sum(b => b.Batch.IsEpochMarker ? 0 : b.Batch.RecordsCount));
        Offset tail = new(LogVerifier.Verify(log.World.Disk, LogWorld.Directory).Last().BaseOffset.Value);
        log.Compact();
        Assert.Equal(log.Appended.Count(r => r.Offset >= tail.Value), log.Check().Count(r => r.Offset >= tail.Value));
    }

    [Fact]
    public void Young_segments_wait_for_the_minimum_lag_and_old_ones_are_due_at_the_maximum()
    {
        TopicConfig config = KeyedLog.Compacted with { CompactionLagMsMin = 1_000, CompactionLagMsMax = 60_000, DirtyRatioMin = 1 };
        var log = new KeyedLog(config);
        log.World.BeginEpoch(1);
        Fill(log, keys: 1, batches: 30);
        log.World.Commit();
        Assert.Null(log.Compact());
        Assert.Equal(0, log.Log.MeasureDirty(log.World.NowMs).DirtyBytes);
        log.World.NowMs += 1_001;
        DirtyStats dirt = log.Log.MeasureDirty(log.World.NowMs);
        Assert.True(dirt.DirtyBytes > 0 && dirt.Ratio == 1 && !dirt.IsDue);
        log.World.NowMs += 60_000;
        int segments = log.Log.SegmentCount;
        Assert.True(log.Log.MeasureDirty(log.World.NowMs).IsDue);
        Assert.Equal(segments + 1, log.Log.SegmentCount); // the active segment was rolled for it
        Assert.NotNull(log.Compact());
        Assert.Single(log.Check());
    }

    [Fact]
    public void The_dirty_ratio_counts_closed_segments_and_is_zero_after_a_compaction()
    {
        KeyedLog log = Filled(keys: 200, batches: 100, with: KeyedLog.Compacted with { DirtyRatioMin = 0.5 });
        log.World.Commit();
        DirtyStats dirt = log.Log.MeasureDirty(log.World.NowMs);
        Assert.True(dirt.IsDue && dirt.CleanBytes == 0);
        log.Compact();
        dirt = log.Log.MeasureDirty(log.World.NowMs);
        Assert.True(dirt.DirtyBytes == 0 && dirt.CleanBytes > 0 && !dirt.IsDue);
        log.Roll();
        log.World.Commit();
        dirt = log.Log.MeasureDirty(log.World.NowMs);
        Assert.InRange(dirt.Ratio, 0.001, 0.5);
        Assert.False(dirt.IsDue);
    }

    [Fact]
    public void A_tombstone_gets_its_delete_horizon_at_the_first_compaction_and_is_removed_after_it_expires()
    {
        var log = new KeyedLog();
        log.World.BeginEpoch(1);
        log.Append(("a", "1"), ("b", "1"));
        log.Append(("a", null));
        log.Roll();
        log.Compact();
        List<KeyedRecord> found = log.Check();
        Assert.Contains(found, r => r is { Key: "a", Value: null });
        Assert.DoesNotContain(found, r => r is { Key: "a", Value: "1" });
        RecordBatch marked = log.Dump().Select(d => d).First(d => d.Batch.DeleteHorizonMs is not null).Batch;
        Assert.Equal(log.World.NowMs + KeyedLog.DayMs, marked.DeleteHorizonMs);

        log.World.NowMs += KeyedLog.DayMs - 1;
        log.Roll();
        Assert.NotNull(log.Compact());
        Assert.Contains(log.Check(), r => r is { Key: "a", Value: null });

        log.World.NowMs += 1;
        log.Roll();
        Assert.NotNull(log.Compact());
        Assert.DoesNotContain(log.Check(mayLoseTombstones: true), r => r.Key == "a");
        Assert.Contains(log.Check(mayLoseTombstones: true), r => r.Key == "b");
        log.World.Restart(LossMode.LoseUnsynced);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        Assert.DoesNotContain(log.Check(mayLoseTombstones: true), r => r.Key == "a");
    }

    [Fact]
    public void Adjacent_empty_batches_merge_into_one_per_epoch_and_every_epoch_marker_stays()
    {
        var log = new KeyedLog();
        for (int epoch = 1; epoch <= 4; epoch++)
        {
            log.World.BeginEpoch(epoch);
            Fill(log, keys: 1, batches: 25);
        }

        log.World.BeginEpoch(9);
        log.World.BeginEpoch(10);
        log.Append(("k0", "last"));
        log.Roll();
        LogEpochs epochs = log.Log.Epochs;
        log.Compact();
        log.Roll();
        log.Compact(); // small segments are merged now, and so are empty batches of two of them
        List<DumpedBatch> dump = log.Dump();
        Assert.InRange(dump.Count(d => d.Batch.IsEmpty), 1, 8);
        Assert.Equal(epochs.Markers, log.Log.Epochs.Markers);
        log.World.Restart(LossMode.LoseUnsynced);
        Assert.Equal(epochs.Markers, log.Log.Epochs.Markers);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        log.Check();
    }

    /// <summary>A read that does not verify could skip from the first batch to the last index entry.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_read_without_verification_finds_a_run_of_empty_batches(bool restarts)
    {
        var log = new KeyedLog(KeyedLog.Compacted with { SegmentBytesMax = 1 << 16 });
        log.World.BeginEpoch(1);
        log.Append(("first", "1"));
        log.AppendOf(producer: 7, sequence: 0, ("a", "1"));
        log.AppendOf(producer: 7, sequence: 1, ("a", "2"));
        log.Append(("a", new string('x', 20_000)));
        log.Append(("b", new string('x', 20_000)));
        log.Roll();
        log.Compact(new KeptBatches(new HashSet<Offset>(), new Dictionary<ProducerId, Offset> { [new(7)] = Offset.Zero }));
        if (restarts)
        {
            log.Reopen();
        }

        var options = new LogReadOptions(Verification.None) { FindsEmptyRuns = true };
        using LogSlice whole = log.Log.Read(Offset.Zero, log.Log.Bounds.HighWatermark, 1 << 20, options).Value;
        using LogSlice later = log.Log.Read(new Offset(2), log.Log.Bounds.HighWatermark, 1 << 20, options).Value;
        Assert.Equal((true, false), (whole.HasEmptyRun, later.HasEmptyRun));
    }

    [Fact]
    public void Small_segments_are_merged_and_the_log_opens_without_a_scan()
    {
        KeyedLog log = Filled(keys: 3, batches: 120);
        int before = log.Log.SegmentCount;
        log.Compact();
        log.Roll();
        log.Compact();
        Assert.True(log.Log.SegmentCount < before / 2, $"{before} segments became {log.Log.SegmentCount}");
        log.Log.Close();
        log.World.Restart(LossMode.LoseUnsynced);
        Assert.Equal(0, log.World.Opening.Report.ScannedBytes);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        log.Check();
    }

    [Fact]
    public void A_small_offset_map_compacts_a_prefix_and_the_next_compaction_continues_after_it()
    {
        KeyedLog log = Filled(keys: 100, batches: 120);
        log.MapBytes = 40 * 24;
        var ends = new List<long>();
        while (log.Compact() is { } result)
        {
            ends.Add(result.CleanedUpto.Value);
            log.Check();
        }

        Assert.True(ends.Count > 2);
        Assert.Equal(ends.Distinct().Order(), ends);
        Assert.InRange(log.Check().Count(r => r.Offset < ends[^1]), 1, 100 + 1);
    }

    [Fact]
    public void Compressed_batches_are_compacted_too_and_stay_compressed()
    {
        KeyedLog log = Filled(keys: 4, batches: 60, codec: CompressionCodec.Gzip);
        log.Compact();
        Assert.InRange(log.Check().Count, 4, log.Appended.Count - 30);
        Assert.Contains(log.Dump(), d => d.Batch is { Codec: CompressionCodec.Gzip, IsCompacted: true, IsEmpty: false });
        log.RequireSound();
    }

    [Fact]
    public void A_producers_last_batch_is_kept_without_its_records_until_the_producer_expires()
    {
        var log = new KeyedLog();
        log.World.BeginEpoch(1);
        Offset first = log.AppendOf(7, 0, ("a", "1"), ("b", "1"));
        Offset last = log.AppendOf(7, 2, ("a", "2"), ("b", "2"));
        log.Append(("a", "3"), ("b", "3"));
        log.Roll();
        log.Compact(new KeptBatches(new HashSet<Offset> { last }, new Dictionary<ProducerId, Offset>()));
        DumpedBatch kept = Assert.Single(log.Dump(), d => !d.Batch.IsEpochMarker && d.Batch.ProducerId.IsSome);
        Assert.Equal((last, 2, 3, true), (kept.Batch.BaseOffset, kept.Batch.BaseSequence, kept.Batch.LastSequence, kept.Batch.IsEmpty));
        Assert.Contains(log.Dump(), d => d.Batch.IsEmpty && d.Batch.BaseOffset == first);
        log.Check();
        log.Roll();
        log.Compact(new KeptBatches(new HashSet<Offset>(), new Dictionary<ProducerId, Offset> { [new(7)] = Offset.Zero }));
        Assert.Single(log.Dump(), d => !d.Batch.IsEpochMarker && d.Batch.ProducerId.IsSome);
        log.Roll();
        log.Compact();
        Assert.DoesNotContain(log.Dump(), d => !d.Batch.IsEpochMarker && d.Batch.ProducerId.IsSome);
        log.Check();
    }

    [Fact]
    public void A_slice_of_a_replaced_segment_stays_readable()
    {
        KeyedLog log = Filled(keys: 2, batches: 60);
        log.World.Commit();
        using LogSlice slice = log.Log.Read(Offset.Zero, new Offset(long.MaxValue), 2_000).Value;
        Assert.NotNull(log.Compact());
        var bytes = new byte[slice.Length];
        slice.CopyTo(0, bytes);
        Offset next = slice.BaseOffset;
        Assert.Equal(log.Appended.Take((int)slice.NextOffset.Value), KeyedLog.Records(bytes, ref next));
        log.Check();
    }

    [Fact]
    public void Deletion_and_compaction_work_together_and_a_log_start_may_lie_in_an_empty_batch()
    {
        KeyedLog log = Filled(keys: 2, batches: 80, with: KeyedLog.Compacted with { Cleanup = TopicCleanup.CompactAndDelete });
        log.Compact();
        DumpedBatch empty = log.Dump().First(d => d.Batch.IsEmpty && d.Batch.LastOffsetDelta > 2);
        Offset inside = empty.Batch.BaseOffset + 2;
        Assert.Equal((Offset.Zero, Offset.Zero), log.Log.BoundariesAround(Offset.Zero));
        log.Log.AdvanceLogStart(inside);
        Assert.Equal((empty.Batch.BaseOffset, empty.Batch.NextOffset), log.Log.BoundariesAround(inside));
        log.Check();
        log.World.Restart(LossMode.LoseUnsynced);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        Assert.Equal(inside, log.Log.Bounds.LogStart);
        log.Check();
        log.World.NowMs += (8 * KeyedLog.DayMs) + 1;
        Assert.True(log.Log.ApplyRetention(log.World.NowMs) > 0);
        Assert.Empty(log.Check());
    }

    [Fact]
    public void An_idle_log_that_ends_with_an_epoch_marker_is_compacted_in_time()
    {
        var log = new KeyedLog(KeyedLog.Compacted with { SegmentBytesMax = 1 << 20, CompactionLagMsMax = KeyedLog.DayMs });
        log.World.BeginEpoch(1);
        for (int i = 0; i < 20; i++)
        {
            log.Append(("key", "value " + i));
        }

        log.World.BeginEpoch(2);
        log.World.Commit();
        log.World.NowMs += KeyedLog.DayMs + 1;
        Assert.True(log.Log.MeasureDirty(log.World.NowMs).IsDue);
        Assert.Equal(1, log.Compact()!.RecordsAfter);
        Assert.Equal(2, log.Log.Epochs.Last.Value);
        log.Check();
        log.World.Restart(LossMode.LoseUnsynced);
        Assert.Equal(2, log.Log.Epochs.Last.Value);
    }

    [Fact]
    public void A_log_that_is_only_compacted_is_not_deleted_by_age()
    {
        KeyedLog log = Filled(keys: 2, batches: 80);
        log.World.Commit();
        Assert.Equal(Offset.Zero, log.Log.RetentionStart(log.World.NowMs + (30 * KeyedLog.DayMs)));
    }

    [Fact]
    public void A_compaction_whose_segments_were_deleted_meanwhile_changes_nothing_there()
    {
        KeyedLog log = Filled(keys: 2, batches: 80);
        log.World.Commit();
        CompactionPlan plan = log.Log.PlanCompaction(log.World.NowMs, KeptBatches.None)!;
        CompactionResult result = new LogCleaner(log.World.Env, 1 << 16).Run(plan, CleanerThrottle.Unbounded)!;
        log.Log.AdvanceLogStart(new Offset(log.Log.Bounds.End.Value - 5));
        Assert.True(log.Log.FinishCompaction(result));
        log.Check();
        log.RequireSound();
        Assert.DoesNotContain(log.World.Disk.AllFiles, f => f.EndsWith(".tmp", StringComparison.Ordinal));
    }

    [Fact]
    public void A_compaction_without_free_space_is_aborted_and_the_log_keeps_working()
    {
        KeyedLog log = Filled(keys: 200, batches: 80);
        log.World.Commit();
        long total = log.World.Disk.TotalBytes;
        CompactionPlan plan = log.Log.PlanCompaction(log.World.NowMs, KeptBatches.None)!;
        log.World.Disk.TotalBytes -= log.World.Disk.Space("/data").FreeBytes;
        Assert.Null(new LogCleaner(log.World.Env, 1 << 16).Run(plan, CleanerThrottle.Unbounded));
        log.World.Disk.TotalBytes = total;
        Assert.Null(log.World.Failure.Cause);
        Assert.DoesNotContain(log.World.Disk.AllFiles, f => f.EndsWith(".tmp", StringComparison.Ordinal));
        Assert.NotNull(log.Compact());
        log.Check();
    }

    /// <summary>
    /// Regression: all output was written before any segment was replaced, so a table larger than half the disk was never compacted.
    /// </summary>
    [Fact]
    public void A_partial_compaction_on_a_full_disk_frees_space_for_the_rest()
    {
        KeyedLog log = Filled(keys: 200, batches: 400);
        log.World.Commit();
        log.World.Disk.TotalBytes -= log.World.Disk.Space("/data").FreeBytes - (3 * KeyedLog.Compacted.SegmentBytesMax);
        var ends = new List<Offset>();
        while (log.CompactUnflushed() is { } result)
        {
            // A reader that has passed only the first end offset still lacks the newer records that superseded the removed ones.
            Assert.True(ends.Count > 0 || log.Log.SupersededUpto > result.CleanedUpto);
            ends.Add(result.CleanedUpto);
            log.Check();
        }

        Assert.True(ends.Count > 1, "it fitted at once");
        Assert.Equal(LogVerifier.Verify(log.World.Disk, LogWorld.Directory).Last().BaseOffset, ends[^1]);
        string[] keys = [.. log.Check().Where(r => r.Offset < ends[^1].Value).Select(r => r.Key)];
        Assert.Equal(keys.Distinct().Order(), keys.Order());
        log.RequireSound();
    }

    /// <summary>Regression: a compaction that was due when a reset emptied its log ended the process.</summary>
    [Fact]
    public void A_log_that_was_emptied_has_nothing_to_compact()
    {
        KeyedLog log = Filled(keys: 5, batches: 60);
        log.World.Commit();
        Assert.True(log.Log.MeasureDirty(log.World.NowMs).IsDue);
        log.Log.Reset(new LogPosition(new Epoch(2), log.Log.Bounds.End));
        Assert.Null(log.CompactUnflushed());
        Assert.Null(log.World.Failure.Cause);
    }

    /// <summary>Regression: a compaction filled the disk completely, and the next flush of the state store stopped the node.</summary>
    [Fact]
    public void A_compaction_leaves_half_of_the_headroom_free()
    {
        KeyedLog log = Filled(keys: 200, batches: 80);
        log.World.HeadroomBytes = 64 * 1024;
        log.Reopen();
        log.World.Disk.TotalBytes -= log.World.Disk.Space("/data").FreeBytes - (log.World.HeadroomBytes / 2) - 1_000;
        Assert.Null(log.Compact());
        Assert.Null(log.World.Failure.Cause);
        Assert.DoesNotContain(log.World.Disk.AllFiles, f => f.EndsWith(".tmp", StringComparison.Ordinal));
        log.Log.MayUseHeadroom = true; // an internal partition
        Assert.NotNull(log.Compact());
        log.Check();
    }

    [Fact]
    public void A_compaction_frees_a_disk_that_is_full_for_producers()
    {
        KeyedLog log = Filled(keys: 200, batches: 80);
        log.World.HeadroomBytes = 1 << 20;
        log.Reopen();
        log.World.Disk.TotalBytes -= log.World.Disk.Space("/data").FreeBytes - log.World.HeadroomBytes;
        Assert.NotNull(log.Compact());
        log.Check();
    }

    [Fact]
    public void A_needed_tombstone_stays_and_the_log_stores_how_far_tombstones_were_removed()
    {
        var log = new KeyedLog();
        log.World.BeginEpoch(1);
        log.Append(("a", "1"), ("b", "1"));
        log.Append(("a", null));
        log.Append(("b", null));
        log.Roll();
        log.Compact();
        log.World.NowMs += KeyedLog.DayMs;
        log.Roll();
        log.Compact(tombstonesStayFrom: new Offset(3));
        Assert.Equal([3], log.ReadAll().Where(r => r.Value is null).Select(r => r.Offset));
        Assert.Equal(new Offset(3), log.Log.TombstonesDroppedUpTo);
        log.World.Restart(LossMode.LoseUnsynced);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        Assert.Equal(new Offset(3), log.Log.TombstonesDroppedUpTo);
        log.Roll();
        log.Compact();
        Assert.DoesNotContain(log.ReadAll(), r => r.Value is null);
        Assert.Equal(new Offset(4), log.Log.TombstonesDroppedUpTo);
    }

    [Fact]
    public void A_compaction_that_is_stopped_or_whose_log_is_closed_leaves_no_temporary_files()
    {
        KeyedLog log = Filled(keys: 2, batches: 80);
        log.World.Commit();
        using var stop = new CancellationTokenSource();
        stop.Cancel();
        var pace = new CleanerThrottle(TimeProvider.System, bytesPerSecond: 1, stop.Token);
        Assert.Null(new LogCleaner(log.World.Env, 1 << 16).Run(log.Log.PlanCompaction(log.World.NowMs, KeptBatches.None)!, pace));
        CompactionPlan plan = log.Log.PlanCompaction(log.World.NowMs, KeptBatches.None)!;
        log.Log.Close();
        Assert.Null(new LogCleaner(log.World.Env, 1 << 16).Run(plan, CleanerThrottle.Unbounded));
        Assert.DoesNotContain(log.World.Disk.AllFiles, f => f.EndsWith(".tmp", StringComparison.Ordinal));
        log.World.Restart(LossMode.KeepAll);
        log.Log.RaiseHighWatermark(log.Log.Bounds.End);
        log.Check();
    }

    [Fact]
    public void Records_without_a_key_from_before_compaction_was_enabled_are_kept()
    {
        var log = new KeyedLog();
        log.World.BeginEpoch(1);
        log.World.Append(TestBatches.Of(3));
        log.World.Append(TestBatches.Keyed([("a", "1"), ("a", "2")]));
        for (int segments = log.Log.SegmentCount; log.Log.SegmentCount == segments;)
        {
            log.World.Append(TestBatches.Of(1, 300));
        }

        Assert.NotNull(log.Compact());
        Assert.Equal([0, 1, 2, 4], log.World.ReadAll().Select(r => r.Offset).Take(4));
    }

    [Fact]
    public void Damage_found_by_a_compaction_quarantines_the_partition_and_replaces_nothing()
    {
        KeyedLog log = Filled(keys: 2, batches: 80);
        log.World.Commit();
        string file = LogVerifier.Verify(log.World.Disk, LogWorld.Directory).ElementAt(1).File;
        byte[] before = log.World.Disk.ReadAll(file);
        log.World.Disk.Corrupt(file, b => b[500] ^= 1);
        Assert.Null(log.CompactUnflushed());
        Assert.Equal(file, log.Log.CloseReason?.File);
        log.World.Disk.Corrupt(file, b => b[500] ^= 1);
        Assert.Equal(before, log.World.Disk.ReadAll(file));
    }

    /// <summary>
    /// Regression: a flipped bit in a base offset, which no checksum covers, made the compaction end the process. It could also have
    /// mistaken a newer record for an older one (found by the simulator, compaction seed 100).
    /// </summary>
    [Fact]
    public void A_compaction_detects_a_corrupt_base_offset_that_no_checksum_covers()
    {
        KeyedLog log = Filled(keys: 2, batches: 80);
        log.World.Commit();
        string file = LogVerifier.Verify(log.World.Disk, LogWorld.Directory).ElementAt(1).File;
        long position = LogVerifier.Dump(log.World.Disk, file).ElementAt(2).Position;
        log.World.Disk.Corrupt(file, b => b[position + 5] ^= 1);
        Assert.Null(log.CompactUnflushed());
        Assert.Equal((file, position), (log.Log.CloseReason?.File, (log.Log.CloseReason as LogDamage)?.Position ?? -1));
        Assert.DoesNotContain(log.World.Disk.AllFiles, f => f.EndsWith(".tmp", StringComparison.Ordinal));
    }

    private static KeyedLog Filled(int keys, int batches, TopicConfig? with = null, CompressionCodec codec = CompressionCodec.None)
    {
        var log = new KeyedLog(with) { Codec = codec };
        log.World.BeginEpoch(1);
        Fill(log, keys, batches);
        return log;
    }

    private static void Fill(KeyedLog log, int keys, int batches)
    {
        var random = new Random(batches);
        for (int i = 0; i < batches; i++)
        {
            var records = new (string, string?)[1 + (i % 4)];
            for (int j = 0; j < records.Length; j++)
            {
                records[j] = ($"k{random.Next(keys)}", $"value {i}.{j} {new string('v', 60)}");
            }

            log.Append(records);
        }
    }
}
