using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Races, reproduced on one thread by a clock or a disk that calls back in the middle of an operation.</summary>
public sealed class RaceTests
{
    [Fact]
    [Guarantee("Only a rule or a command deletes records")]
    public void The_log_start_may_pass_a_reader_in_the_middle_of_its_read()
    {
        var clock = new CallingClock();
        LogWorld world = Rolled(clock);
        clock.Next = () => world.Log.AdvanceLogStart(new Offset(100));
        BrokerError? error = world.Log.Read(Offset.Zero, new Offset(1_000), 500).Error;
        Assert.Equal(ErrorCode.OffsetOutOfRange, error?.Code);
        Assert.Null(world.Log.CloseReason);
        Assert.Equal(100, world.ReadAll()[0].Offset);
    }

    [Fact]
    public void A_reader_that_sees_new_epoch_markers_with_an_old_segment_retries()
    {
        var clock = new CallingClock();
        LogWorld world = Rolled(clock);
        clock.Next = () =>
        {
            // The advance is stopped after it publishes its epoch markers and before it deletes its first file.
            world.Disk.Fault = (operation, _) => operation == "unlink" ? throw world.Machine.Stopped() : null;
            Assert.Throws<SimulatedCrashException>(() => world.Log.AdvanceLogStart(new Offset(100)));
            world.Disk.Fault = null;
        };
        BrokerError? error = world.Log.Read(Offset.Zero, new Offset(1_000), 500).Error;
        Assert.Equal(ErrorCode.OffsetOutOfRange, error?.Code);
        Assert.Null(world.Log.CloseReason);
    }

    [Fact]
    public void A_slice_that_is_being_filled_is_not_revoked()
    {
        LogWorld world = Rolled(new CallingClock());
        bool swept = false;
        world.Disk.Fault = (operation, path) =>
        {
            if (operation == "pread" && !swept)
            {
                swept = true;
                world.Log.AdvanceLogStart(new Offset(100));
                world.Env.DeletedSegments.Sweep(sliceAgeMsMax: -1_000);
            }

            return null;
        };
        Result<LogSlice> read = world.Log.Read(Offset.Zero, new Offset(1_000), 500);
        Assert.True(swept);
        Assert.Null(world.Log.CloseReason);
        if (read.IsOk)
        {
            Assert.NotEmpty(LogWorld.Records(read.Value));
            read.Value.Dispose();
        }
        else
        {
            Assert.Equal(ErrorCode.OffsetOutOfRange, read.Error.Code);
        }

        world.Env.DeletedSegments.Sweep();
        Assert.Equal(0, world.Env.DeletedSegments.HeldBytes);
    }

    [Fact]
    public void A_group_commit_that_runs_out_of_descriptors_is_retried_and_acknowledges_nothing()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(2));
        world.Disk.Fault = (operation, path) =>
            operation == "fsync" ? new DiskBusyException("open", path, 24, "too many open files") : null;
        world.Flush();
        Assert.Equal((0, 0), (world.FlushesSeen, world.Log.Bounds.Flushed.Value));
        Assert.Null(world.Failure.Cause);
        world.Disk.Fault = null;
        Assert.Equal(1, world.Flushes.RunFlush());
        Assert.Equal((1, 2), (world.FlushesSeen, world.Log.Bounds.Flushed.Value));
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(2, world.Log.Bounds.End.Value);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Index_files_that_cannot_be_opened_stop_neither_flushes_nor_reads(bool isBusy)
    {
        LogWorld world = Rolled(new CallingClock(), committed: false);
        world.Disk.Fault = (operation, path) =>
            operation != "open" || path.EndsWith(".log", StringComparison.Ordinal) ? null
            : isBusy ? new DiskBusyException("open", path, 24, "too many open files")
            : new DiskFailedException("open", path, 2, "no such file");
        world.Commit();
        Assert.Equal(150, world.ReadAll().Count);
        world.Log.Dispose();
        world.Machine.Restart(LossMode.KeepAll, new Random(0));
        world.Start();
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        Assert.Equal(150, world.ReadAll().Count);
        Assert.NotNull(world.Log.FindTimestamp(1_003, new Offset(1_000)).Value);
        Assert.Null(world.Failure.Cause);
        Assert.Null(world.Log.CloseReason);
    }

    [Fact]
    public void Rebuilding_the_index_of_a_concurrently_deleted_segment_leaves_no_files()
    {
        LogWorld world = Rolled(new CallingClock());
        world.Restart(LossMode.KeepAll);
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        world.Disk.CorruptLength(LogWorld.Directory + "/00000000000000000000.index", 3);
        bool gone = false;
        world.Disk.Fault = (operation, path) =>
        {
            if (operation == "pread" && !gone && path.EndsWith("00000.log", StringComparison.Ordinal))
            {
                gone = true;
                world.Log.AdvanceLogStart(new Offset(100));
            }

            return null;
        };
        _ = world.Log.Read(new Offset(20), new Offset(1_000), 500);
        Assert.True(gone);
        const string Gone = LogWorld.Directory + "/00000000000000000000.";
        Assert.DoesNotContain(world.Disk.AllFiles, f => f.StartsWith(Gone, StringComparison.Ordinal));
    }

    /// <summary>Regression: catch-up reads of a deleted partition retried forever, because a closed log has no segment to read.</summary>
    [Fact]
    public async Task A_closed_log_returns_no_entries()
    {
        LogWorld world = Rolled(new CallingClock());
        world.Log.Dispose();
        Result<LogSlice> read = await Task.Run(() => world.Log.ReadEntries(LogPosition.Zero, 500), TestContext.Current.CancellationToken)
            .WaitAsync(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
        Assert.Equal(0, read.Value.Length);
    }

    /// <summary>Regression: a lookup by time treated segments replaced by compaction as deleted, and returned a later offset.</summary>
    [Fact]
    public void A_search_by_time_continues_in_the_segments_that_compaction_swapped_in()
    {
        var log = new KeyedLog();
        log.World.BeginEpoch(1);
        long firstMs = log.FirstTimestampMs;
        log.FirstTimestampMs = firstMs + 1_000_000;
        log.Append(("late", "in front of the log start, so that the first segment is looked at"));
        log.FirstTimestampMs = firstMs;
        log.Roll();
        long targetMs = log.FirstTimestampMs;
        Offset due = log.Append(("kept", "v"));
        log.Roll();
        log.Append(("last", "v"));
        log.World.Commit();
        log.Log.AdvanceLogStart(new Offset(1));
        bool isCompacted = false;
        log.World.Disk.Fault = (operation, path) =>
        {
            if (operation == "pread" && !isCompacted)
            {
                isCompacted = true;
                Assert.NotNull(log.Compact());
            }

            return null;
        };
        TimestampHit? hit = log.Log.FindTimestamp(targetMs, new Offset(long.MaxValue)).Value;
        Assert.True(isCompacted);
        Assert.Equal(due, hit?.Offset);
        log.Log.Dispose();
        Assert.Null(log.Log.FindTimestamp(targetMs, new Offset(long.MaxValue)).Value);
    }

    [Fact]
    public void A_closed_log_counts_as_in_use_until_its_slices_are_released()
    {
        LogWorld world = Rolled(new CallingClock());
        LogSlice slice = world.Log.Read(Offset.Zero, new Offset(1_000), 500).Value;
        world.Log.Dispose();
        Assert.True(world.Env.DeletedSegments.HeldBytes > 0);
        Assert.NotEmpty(LogWorld.Records(slice));
        slice.Dispose();
        world.Env.DeletedSegments.Sweep();
        Assert.Equal(0, world.Env.DeletedSegments.HeldBytes);
    }

    [Fact]
    public void A_checkpoint_below_the_log_start_whose_file_is_gone_is_no_damage()
    {
        LogWorld world = Rolled(new CallingClock());
        LogPosition end = world.Log.Bounds.Appended;
        world.Log.Dispose();
        world.Machine.Restart(LossMode.KeepAll, new Random(0));
        var batch = new StateBatch();
        StoredLogStart.Put(batch, LogWorld.Id, new EpochMarker(end.Epoch, end.Offset));
        world.State.Write(batch, sync: true);
        world.Disk.DeleteFile(world.Disk.AllFiles.Last(f => f.EndsWith(".log", StringComparison.Ordinal)));
        world.Start();
        Assert.Null(world.Opening.CloseReason);
        Assert.Equal(end, world.Log.Bounds.Appended);
        world.BeginEpoch(2);
        world.Append(TestBatches.Of(1));
        world.Commit();
        Assert.Equal([150], world.ReadAll().Select(r => r.Offset));
    }

    private static LogWorld Rolled(CallingClock clock, bool committed = true)
    {
        var world = new LogWorld { Time = clock };
        world.Restart(LossMode.KeepAll);
        world.BeginEpoch(1);
        for (int i = 0; i < 30; i++)
        {
            world.Append(TestBatches.Of(5, 40, fill: i));
        }

        if (committed)
        {
            world.Commit();
        }

        return world;
    }

    /// <summary>Runs an action once, the next time that the clock is read.</summary>
    private sealed class CallingClock : TimeProvider
    {
        public Action? Next { get; set; }

        public override long GetTimestamp()
        {
            Action? next = Next;
            Next = null;
            next?.Invoke();
            return base.GetTimestamp();
        }
    }
}
