using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>R17 and R26 at the log level: which entries a truncation keeps, with the regression scripts that concern files.</summary>
public sealed class TruncationTests
{
    [Fact]
    public void S9_epoch_markers_at_the_truncation_offset_stay_unless_their_epoch_is_higher()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1));
        world.Flush();
        world.Log.Truncate(new Epoch(1), Offset.Zero);
        Assert.Equal(new LogPosition(new Epoch(1), Offset.Zero), world.Log.Bounds.Appended);
        Assert.True(world.Log.Epochs.Has(new Epoch(1)));
    }

    [Fact]
    public void S10_a_marker_of_a_higher_epoch_is_removed_even_at_the_truncation_offset()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Flush();
        world.Log.Truncate(Epoch.None, Offset.Zero);
        Assert.Equal(LogPosition.Zero, world.Log.Bounds.Appended);
        Assert.True(world.Log.Epochs.Markers.IsEmpty);
        world.Restart(LossMode.KeepAll);
        Assert.Equal(LogPosition.Zero, world.Log.Bounds.Appended);
    }

    /// <summary>
    /// Regression: a flipped bit before the truncation offset ended the process (found by the simulator, compaction seed 1106).
    /// </summary>
    [Fact]
    public void Damage_before_the_truncation_offset_quarantines_the_partition_and_nothing_is_truncated()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(3));
        world.Append(TestBatches.Of(3));
        world.Flush();
        string file = world.Disk.AllFiles.Single(f => f.EndsWith(".log", StringComparison.Ordinal));
        world.Disk.Corrupt(file, b => b[EpochMarker.Bytes + 70] ^= 1);
        byte[] before = world.Disk.ReadAll(file);
        Assert.False(world.Log.Truncate(new Epoch(1), new Offset(3)));
        Assert.Equal(EpochMarker.Bytes, (world.Log.CloseReason as LogDamage)?.Position);
        Assert.Equal(before, world.Disk.ReadAll(file));
    }

    /// <summary>Regression: a flipped bit in a header truncated earlier records (found by the simulator, damage seed 195).</summary>
    [Fact]
    public void No_flipped_bit_in_a_header_moves_a_truncation()
    {
        int batchBytes = TestBatches.Of(3).Length;
        int[] headers = [0, EpochMarker.Bytes, EpochMarker.Bytes + batchBytes, (2 * EpochMarker.Bytes) + batchBytes];
        foreach (int at in headers.SelectMany(header => Enumerable.Range(header, BatchHeader.Bytes)))
        {
            var world = new LogWorld();
            world.BeginEpoch(1);
            world.Append(TestBatches.Of(3));
            world.BeginEpoch(2);
            world.Append(TestBatches.Of(3), TestBatches.Of(3));
            world.Flush();
            world.Disk.Corrupt(world.Disk.AllFiles.Single(f => f.EndsWith(".log", StringComparison.Ordinal)), bytes => bytes[at] ^= 4);
            bool isTruncated = world.Log.Truncate(new Epoch(2), new Offset(6));
            Assert.Equal(new LogPosition(new Epoch(2), new Offset(isTruncated ? 6 : 9)), world.Log.Bounds.Appended);
            Assert.Equal(isTruncated, world.Log.CloseReason is null);
        }
    }

    /// <summary>Regression: a follower could not read the segment that it had to truncate, and the error ended its process.</summary>
    [Fact]
    public void A_read_error_before_a_truncation_quarantines_the_partition_and_changes_nothing()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(3));
        world.Append(TestBatches.Of(3));
        world.Flush();
        world.Disk.Fault = (call, path) => call == "pread" ? new DiskReadException(call, path, 5, "input/output error") : null;
        Assert.False(world.Log.Truncate(new Epoch(1), new Offset(3)));
        Assert.IsType<UnreadableFile>(world.Log.CloseReason);
        Assert.Equal(new Offset(6), world.Log.Bounds.End);
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void S11_truncated_entries_do_not_reappear_after_new_ones(LossMode mode)
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var world = new LogWorld();
            world.BeginEpoch(1);
            world.Append(TestBatches.Of(1));
            world.Flush();
            world.Log.Truncate(Epoch.None, Offset.Zero);
            world.BeginEpoch(2);
            world.Restart(mode, seed);
            Assert.Null(world.Opening.CloseReason);
            Assert.Equal(0, world.Log.Bounds.End.Value);
            Assert.False(world.Log.Epochs.Has(new Epoch(1)));
        }
    }

    [Fact]
    public void A_truncation_below_the_checkpoint_lowers_it_first_so_that_recovery_finds_no_damage()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        for (int i = 0; i < 40; i++)
        {
            world.Append(TestBatches.Of(5, 40, fill: i));
        }

        world.BeginEpoch(2);
        world.Append(TestBatches.Of(2));
        world.Flush();
        int segments = world.Log.SegmentCount;
        world.Log.Truncate(new Epoch(1), new Offset(45));
        Assert.Equal(new LogPosition(new Epoch(1), new Offset(45)), world.Log.Bounds.Appended);
        Assert.Equal(world.Log.Bounds.Appended, world.Log.Bounds.Durable);
        Assert.True(world.Log.SegmentCount < segments);
        world.Restart(LossMode.LoseUnsynced);
        Assert.Null(world.Opening.CloseReason);
        Assert.Equal(45, world.Log.Bounds.End.Value);
        world.BeginEpoch(3);
        world.Append(TestBatches.Of(3, 40, fill: 77));
        world.Commit();
        Assert.Equal(48, world.ReadAll().Count);
    }

    [Fact]
    public void A_flush_that_began_before_a_truncation_marks_nothing_durable_after_it()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(5));
        FlushMark? late = null;
        world.Log.FlushListener = new Catch(m => late = m);
        world.Flushes.Request(world.Log);
        world.Flushes.RunFlush();
        world.Log.Truncate(new Epoch(1), Offset.Zero);
        world.BeginEpoch(2);
        Assert.False(world.Log.CompleteFlush(late!.Value));
        Assert.Equal(new LogPosition(Epoch.None, Offset.Zero), world.Log.Bounds.Durable);
    }

    [Fact]
    public void A_truncation_below_the_high_watermark_is_an_invariant_violation()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(5));
        world.Commit();
        Assert.Throws<InvariantViolationException>(() => world.Log.Truncate(Epoch.None, Offset.Zero));
    }

    [Fact]
    public void A_slice_of_truncated_bytes_stays_readable()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(4, 30), TestBatches.Of(4, 30));
        world.Commit();
        using LogSlice slice = world.Log.Read(Offset.Zero, new Offset(100), 10_000).Value;
        world.Append(TestBatches.Of(9, 30));
        world.Log.Truncate(new Epoch(1), new Offset(8));
        world.Append(TestBatches.Of(1, 7));
        Assert.Equal(8, LogWorld.Records(slice).Count);
        world.Commit();
        Assert.Equal(9, world.ReadAll().Count);
        Assert.True(world.Env.DeletedSegments.HeldBytes > 0);
        slice.Dispose();
        world.Env.DeletedSegments.Sweep();
        Assert.Equal(0, world.Env.DeletedSegments.HeldBytes);
    }

    [Fact]
    public void S17_S18_a_reset_begins_at_the_leaders_log_start_with_a_restated_epoch_marker()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(3));
        world.Flush();
        var start = new LogPosition(new Epoch(4), new Offset(100));
        world.Log.Reset(start);
        Assert.Equal((start, start), (world.Log.Bounds.Appended, world.Log.Bounds.Durable));
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(start, world.Log.Bounds.Appended);
        Assert.Equal(100, world.Log.Bounds.LogStart.Value);
        world.BeginEpoch(5);
        world.Append(TestBatches.Of(2));
        world.Commit();
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(new LogPosition(new Epoch(5), new Offset(102)), world.Log.Bounds.Appended);
        Assert.Equal(new EpochMarker(new Epoch(4), new Offset(100)), world.Log.Epochs.Markers[0]);
    }

    [Fact]
    public void A_reset_survives_a_crash_at_any_operation()
    {
        for (int at = 1; at < 30; at++)
        {
            var world = new LogWorld();
            world.BeginEpoch(1);
            world.Append(TestBatches.Of(3));
            world.Flush();
            var start = new LogPosition(new Epoch(4), new Offset(100));
            world.Machine.CrashAt = world.Machine.Operations + at;
            try
            {
                world.Log.Reset(start);
                Assert.True(at > 4);
                return;
            }
            catch (SimulatedCrashException)
            {
                world.Restart(LossMode.Reordered, at);
                Assert.Null(world.Opening.CloseReason);
                LogPosition found = world.Log.Bounds.Appended;
                Assert.True(found == start || found <= new LogPosition(new Epoch(1), new Offset(3)), found.ToString());
            }
        }
    }

    private sealed class Catch(Action<FlushMark> take) : IFlushListener
    {
        public void Flushed(PartitionLog log, FlushMark mark) => take(mark);
    }
}
