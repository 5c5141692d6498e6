using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Storage.Tests.TestRepair;

namespace LogBroker.Storage.Tests;

/// <summary>R64 and R66 of docs/internals/replication.md: a damaged segment is written again from its own batches and copies.</summary>
public sealed class SegmentRepairTests
{
    private const int InBody = 100;
    private const int InLength = 10;

    private readonly KeyedLog _log = Replica();
    private readonly KeyedLog _source = Replica(segmentBytes: 3_000);

    private LogWorld World => _log.World;

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(-1, false)]
    [InlineData(-1, true)]
    public void A_bit_flipped_at_any_byte_of_a_segment_is_repaired_with_at_most_one_copied_batch(int segment, bool restarts)
    {
        string file = segment < 0 ? SegmentsOf(World)[^1] : SegmentsOf(World)[segment];
        byte[] intact = EntriesOf(file);
        for (int at = 0; at < intact.Length; at++)
        {
            World.Disk.Corrupt(file, bytes => bytes[at] ^= (byte)(1 << (at % 8)));
            if (restarts)
            {
                World.Restart(LossMode.LoseUnsynced);
            }

            Assert.InRange(RepairAll(World, _source.World), 0, 1);
            Assert.True(intact.SequenceEqual(EntriesOf(file)), $"a flip at byte {at} was not repaired");
        }

        RequireWhole();
    }

    [Theory]
    [InlineData(InBody)]
    [InlineData(InLength)]
    public void Two_replicas_that_are_damaged_in_different_batches_repair_each_other(int at)
    {
        Flip(World, at, 22, 30, 60, 78);
        Flip(_source.World, at, 2, 26, 34, 70);
        Assert.NotNull(Quarantine(_source.World));

        Assert.Equal(4, RepairAll(World, _source.World));
        Assert.Equal(4, RepairAll(_source.World, World));
        RequireWhole();
        Assert.Equal(_source.Appended, _source.ReadAll());
    }

    [Fact]
    public void Each_batch_comes_from_the_source_that_has_it_intact()
    {
        KeyedLog third = Replica(segmentBytes: 1 << 16);
        Flip(World, InBody, 4, 6, 8);
        Flip(_source.World, InBody, 4, 8);
        Flip(third.World, InBody, 6);
        Assert.Equal(3, RepairAll(World, _source.World, third.World));
        RequireWhole();
    }

    [Theory]
    [InlineData("short", 0)]
    [InlineData("short", 2)]
    [InlineData("empty", 2)]
    [InlineData("blank", 2)]
    [InlineData("missing", 0)]
    [InlineData("missing", 2)]
    [InlineData("missing", 0, 1)]
    [InlineData("missing", 1, 2)]
    public void A_segment_that_has_lost_its_bytes_is_copied_and_keeps_its_append_times(string damage, params int[] segments)
    {
        long?[] times = AppendTimes();
        string[] files = SegmentsOf(World);
        _log.Log.Close();
        foreach (string file in segments.Select(segment => files[segment]))
        {
            Lose(file, damage);
        }

        World.NowMs += KeyedLog.DayMs;
        World.Start();
        RepairAll(World, _source.World);
        RequireWhole();
        Assert.Equal(files, SegmentsOf(World));
        Assert.Equal(times, AppendTimes());
    }

    [Theory]
    [InlineData("short")]
    [InlineData("blank")]
    [InlineData("missing")]
    public void A_lost_active_segment_is_copied_up_to_the_checkpoint_and_counts_as_a_lost_tail(string damage)
    {
        _log.Log.Dispose();
        Lose(SegmentsOf(World)[^1], damage);
        World.Start();
        RepairAll(World, _source.World);
        RequireWhole(TailLoss.Damaged);
    }

    [Theory]
    [InlineData("short")]
    [InlineData("missing")]
    public void A_first_segment_that_is_lost_while_the_log_is_open_is_copied_from_the_log_start(string damage)
    {
        _log.Log.AdvanceLogStart(new Offset(29));
        _source.Log.AdvanceLogStart(new Offset(29));
        Lose(SegmentsOf(World)[0], damage);
        RepairAll(World, _source.World);
        Assert.Equal(_log.Appended.Skip(29), _log.ReadAll());

        Lose(SegmentsOf(World)[0], damage);
        World.Restart(LossMode.KeepAll);
        RepairAll(World, _source.World);
        Assert.Equal(_log.Appended.Skip(29), _log.ReadAll());
    }

    [Fact]
    public void An_unreadable_segment_is_copied_without_a_failed_read_for_each_batch()
    {
        string file = SegmentsOf(World)[1];
        int failedReads = 0;
        World.Disk.Fault = (call, path) =>
        {
            if (call == "rename")
            {
                World.Disk.Fault = null;
            }

            failedReads += call == "pread" && path == file ? 1 : 0;
            return call == "pread" && path == file ? new DiskReadException(call, path, 5, "input/output error") : null;
        };
        int copied = RepairAll(World, _source.World);
        Assert.InRange(failedReads, 1, copied - 1);
        RequireWhole();
    }

    [Fact]
    public void The_repair_of_the_active_segment_keeps_its_append_times_and_the_records_that_were_not_flushed()
    {
        _log.Append(("k", "not flushed"));
        long?[] times = AppendTimes();
        Flip(World, InBody, 78);
        World.NowMs += KeyedLog.DayMs;
        Assert.Equal(1, RepairAll(World, _source.World));
        Assert.Equal(times, AppendTimes());

        _log.Restart(LossMode.LoseUnsynced);
        Assert.Equal(81, _log.ReadAll().Count);
    }

    [Fact]
    public void Records_after_the_checkpoint_survive_a_repair_before_it()
    {
        _log.Append(("k", "after the checkpoint"));
        Flip(World, InBody, 78);
        World.Restart(LossMode.KeepAll);
        Assert.Equal(1, RepairAll(World, _source.World));
        Assert.Equal(_log.Appended, _log.ReadAll());
        Assert.Equal(TailLoss.None, StoredTailLoss.Load(World.State, LogWorld.Id));
    }

    [Theory]
    [InlineData(false, TailLoss.None)]
    [InlineData(true, TailLoss.Damaged)]
    public void Markers_that_a_roll_moved_after_the_checkpoint_are_no_lost_tail_while_their_file_exists(bool losesFile, TailLoss loss)
    {
        foreach (int epoch in (int[])[6, 7])
        {
            World.BeginEpoch(epoch);
            _source.World.BeginEpoch(epoch);
        }

        World.Commit();
        string rolled = SegmentsOf(World)[^1];
        _ = _log.Log.RetentionStart(World.NowMs + KeyedLog.DayMs, retentionMs: 1, retentionBytes: -1, limit: Offset.Zero);
        Assert.Equal(rolled, SegmentsOf(World)[^2]);

        // The power cut keeps the shorter file, and loses the checkpoint that the roll wrote.
        using (IDiskFile file = World.Disk.Open(rolled, DiskAccess.ReadWrite))
        {
            file.Sync();
        }

        _log.Restart(LossMode.LoseUnsynced);
        _log.Log.Dispose();
        Flip(World, InBody, 78);
        if (losesFile)
        {
            Lose(SegmentsOf(World)[^1], "missing");
        }

        World.Start();
        Assert.Equal(1, RepairAll(World, _source.World));
        RequireWhole(loss);
    }

    [Fact]
    public void Damaged_epoch_markers_need_no_source_and_keep_their_voter_sets()
    {
        World.BeginEpoch(6, TestVoterSets.Of(6));
        _log.Roll();
        World.BeginEpoch(7, TestVoterSets.Of(7));
        World.Commit();
        EpochMarker[] markers = [.. _log.Log.Epochs.Markers];
        Dictionary<string, byte[]> intact = SegmentsOf(World).ToDictionary(file => file, EntriesOf);
        foreach (string file in intact.Keys)
        {
            long[] positions = [.. LogVerifier.Dump(World.Disk, file).Where(d => d.Batch.IsEpochMarker).Select(d => d.Position)];
            World.Disk.Corrupt(file, bytes => Array.ForEach(positions, at => bytes.AsSpan((int)at, EpochMarker.Bytes).Fill(0xEE)));
        }

        World.Restart(LossMode.LoseUnsynced);
        Assert.Equal(0, RepairAll(World));
        Assert.Equal(markers, _log.Log.Epochs.Markers);
        Assert.All(intact, file => Assert.Equal(file.Value, EntriesOf(file.Key)));
    }

    [Theory]
    [InlineData(28)]
    [InlineData(29)] // inside a batch
    public void Offsets_before_the_log_start_need_no_copy(long start)
    {
        _log.Log.AdvanceLogStart(new Offset(start));
        _source.Log.AdvanceLogStart(new Offset(start));
        Flip(World, InBody, 24, 28);
        Assert.Equal(1, RepairAll(World, _source.World));
        Assert.Equal(_log.Appended.Skip((int)start), _log.ReadAll());
        _log.RequireNoDamage();

        _log.Log.Dispose();
        World.State.Wipe();
        World.Start();
        Assert.Equal(0, RepairAll(World));
        Assert.Equal(_log.Appended.Skip((int)start), _log.ReadAll());
    }

    [Fact]
    public void A_source_serves_only_the_wanted_epoch_and_lacks_only_what_it_never_had()
    {
        _source.Log.AdvanceLogStart(new Offset(4));
        Flip(_source.World, InBody, 30);
        (bool HasBatches, bool Lacks) Request(int epoch, long offset)
        {
            BatchCopies copies = CopiesOf(_source.World, new LogPosition(new Epoch(epoch), new Offset(offset)));
            return (!copies.Batches.IsEmpty, copies.LacksBatch);
        }

        foreach (bool isOpen in (bool[])[true, false])
        {
            Assert.Equal((true, false), Request(1, 24));
            Assert.Equal((false, true), Request(1, 26));
            Assert.Equal((false, true), Request(3, 50));
            Assert.Equal((false, false), Request(1, 2)); // deleted
            Assert.Equal((false, false), Request(2, 30)); // damaged
            Assert.Equal((true, false), Request(2, 32));
            Assert.Equal((false, isOpen), Request(5, 80)); // a closed log may have it after its checkpoint
            Assert.NotNull(Quarantine(_source.World));
        }
    }

    [Fact]
    public void A_copy_that_is_damaged_or_of_another_epoch_or_offset_is_refused()
    {
        Flip(World, InBody, 30);
        SegmentRepair repair = Begin(World);
        Assert.Null(Rewrite(repair));
        byte[] copy = CopiesOf(_source.World, repair.Wanted!.Value).Batches.ToArray();
        for (int at = 0; at < new RecordBatch(copy).TotalBytes; at++)
        {
            byte[] changed = copy[..new RecordBatch(copy).TotalBytes];
            changed[at] ^= 1;
            Assert.False(repair.TryTakeCopies(changed), $"a copy with a flip at byte {at} was taken");
        }

        Assert.True(repair.TryTakeCopies(copy));
    }

    [Theory]
    [InlineData("no copy")]
    [InlineData("no space at the start")]
    [InlineData("no space later")]
    public void A_repair_that_cannot_be_completed_changes_nothing_and_works_later(string obstacle)
    {
        Flip(World, InBody, 30);
        Assert.NotNull(Quarantine(World));
        Dictionary<string, byte[]> files = World.Disk.AllFiles.ToDictionary(file => file, World.Disk.ReadAll);
        long totalBytes = World.Disk.TotalBytes;
        long usedBytes = totalBytes - World.Disk.Space("/").FreeBytes;
        if (obstacle == "no space at the start")
        {
            World.Disk.TotalBytes = usedBytes;
            Assert.Throws<DiskFullException>(() => Begin(World));
        }
        else
        {
            SegmentRepair repair = Begin(World);
            if (obstacle == "no copy")
            {
                Assert.Null(Rewrite(repair));
            }
            else
            {
                World.Disk.TotalBytes = usedBytes;
                Assert.Throws<DiskFullException>(() => Rewrite(repair, _source.World));
            }

            repair.Discard();
        }

        Assert.Equal(files, World.Disk.AllFiles.ToDictionary(file => file, World.Disk.ReadAll));
        World.Disk.TotalBytes = totalBytes;
        Assert.Equal(1, RepairAll(World, _source.World));
        RequireWhole();
    }

    [Fact]
    public void A_reader_of_the_old_file_keeps_its_bytes()
    {
        Flip(World, InBody, 30);
        string file = Find(World, 28).File;
        byte[] damaged = World.Disk.ReadAll(file);
        using LogSlice slice = _log.Log.Read(new Offset(28), new Offset(30), 1).Value;
        using IDiskFile old = World.Disk.Open(file, DiskAccess.ReadOnly);
        using IDiskMapping mapping = old.Map(damaged.Length);
        RepairAll(World, _source.World);

        Assert.True(mapping.TryPopulate(0, damaged.Length));
        Assert.Equal(damaged, mapping.Slice(0, damaged.Length).ToArray());
        Assert.Equal([28, 29], LogWorld.Records(slice).Select(record => record.Offset));
    }

    [Fact]
    public void No_repair_begins_without_the_state_store_or_with_a_stored_epoch_before_the_log()
    {
        Flip(World, InBody, 30);
        LogDamage damage = Quarantine(World)!;
        Assert.Null(Closed(World).BeginRepair(damage, new Epoch(4)));
        Assert.Null(Closed(World).BeginRepair(damage, epochMax: null));
        World.State.Wipe();
        Assert.Null(Closed(World).BeginRepair(damage, EpochMax));
    }

    [Theory]
    [InlineData(30, 2)]
    [InlineData(50, 4)]
    [InlineData(78, 5)]
    public void A_truncation_at_a_damaged_batch_keeps_everything_before_it(long offset, int epoch)
    {
        Flip(World, InBody, offset);
        SegmentRepair repair = Begin(World, truncateAt: new Offset(offset));
        repair.Install(new StateBatch(), Rewrite(repair)!.Value);
        World.Start();
        Assert.Equal(0, RepairAll(World));
        Assert.Equal(new LogPosition(new Epoch(epoch), new Offset(offset)), _log.Log.Bounds.Appended);
        Assert.Equal(_log.Appended.Take((int)offset), _log.ReadAll());
    }

    [Theory]
    [InlineData(2, 40, 0, 40)]
    [InlineData(2, 60, 0, 50)] // this log's epoch 2 ends at 50
    [InlineData(9, 70, 36, 36)] // only the high watermark shows what is committed
    [InlineData(9, 70, 30, null)]
    [InlineData(2, 30, 80, null)]
    public void A_later_log_start_is_adopted_as_far_as_the_records_are_known_to_be_the_same(int epoch, int start, int committed, int? due)
    {
        Flip(World, InBody, 30);
        Assert.NotNull(Quarantine(World));
        var theirs = new LogPosition(new Epoch(epoch), new Offset(start));
        Offset adoptable = Closed(World).AdoptableStart(theirs, new Offset(committed));
        Assert.Equal(due is not null, adoptable.Value > 30);
        if (due is not null)
        {
            Closed(World).AdoptStart(adoptable, new StateBatch());
        }

        World.Restart(LossMode.LoseUnsynced);
        Assert.Equal(due is null ? 1 : 0, RepairAll(World, _source.World));
        Assert.Equal(_log.Appended.Skip(due ?? 0), _log.ReadAll());
    }

    [Fact]
    public void An_adopted_log_start_survives_a_lost_state_store_once_a_repair_has_emptied_the_records_before_it()
    {
        Flip(World, InBody, 30);
        Assert.NotNull(Quarantine(World));
        Closed(World).AdoptStart(new Offset(36), new StateBatch());
        World.Restart(LossMode.LoseUnsynced);
        Assert.Equal(0, RepairAll(World, _source.World));

        World.Machine.Restart(LossMode.LoseUnsynced, new Random(0));
        World.State.Wipe();
        World.Start();
        Assert.Null(World.Opening.CloseReason);
        Assert.Equal(new Offset(36), World.Log.Bounds.LogStart);
    }

    private void Lose(string file, string damage)
    {
        switch (damage)
        {
            case "missing":
                World.Disk.DeleteFile(file);
                break;
            case "blank":
                World.Disk.Corrupt(file, bytes => bytes.AsSpan().Clear());
                break;
            default:
                World.Disk.CorruptLength(file, damage == "short" ? 300 : 0);
                break;
        }
    }

    private byte[] EntriesOf(string file) => World.Disk.ReadAll(file).AsSpan().TrimEnd((byte)0).ToArray();

    private long?[] AppendTimes() => [.. _log.Appended.Select(record => _log.Log.AppendedByMs(new Offset(record.Offset)))];

    private void RequireWhole(TailLoss loss = TailLoss.None)
    {
        Assert.Equal(_log.Appended, _log.ReadAll());
        Assert.Equal(_source.Log.Epochs.Markers, _log.Log.Epochs.Markers);
        Assert.All(_log.Appended, r => Assert.Equal(r.Offset, _log.Log.FindTimestamp(r.TimestampMs, new Offset(80)).Value?.Offset.Value));
        Assert.Equal(loss, StoredTailLoss.Load(World.State, LogWorld.Id));
        Assert.Null(World.Failure.Cause);
        _log.RequireNoDamage();
    }
}
