using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Faults 9, 10 and 11: failed syncs and writes, and a full disk.</summary>
public sealed class DiskFailureTests
{
    [Theory]
    [InlineData(5)]
    [InlineData(28)]
    [InlineData(30)]
    [InlineData(22)]
    public void Fault9_a_failed_fsync_ends_the_process_and_nothing_is_acknowledged_after_it(int errno)
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1));
        world.Commit();
        world.Append(TestBatches.Of(1));
        int syncs = 0;
        world.Disk.Fault = (operation, path) => operation == "fdatasync" && ++syncs == 1
            ? new DiskFailedException(operation, path, errno, "test")
            : null;
        Assert.Throws<DiskFailedException>(world.Flush);
        Assert.NotNull(world.Failure.Cause);
        Assert.Equal(1, world.FlushesSeen);
        world.Flushes.Request(world.Log);
        Assert.Equal(0, world.Flushes.RunFlush());
        Assert.Equal(1, syncs);
        Assert.Equal((1, 1), (world.FlushesSeen, world.Log.Bounds.Flushed.Value));
    }

    [Fact]
    [Guarantee("Acknowledged means durable")]
    public void Fault9_after_a_failed_fsync_the_next_start_rewrites_the_unsynced_bytes()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1));
        world.Commit();
        world.Append(TestBatches.Of(2));
        world.Disk.Fault = (operation, path) => operation == "fdatasync" ? new DiskFailedException(operation, path, 5, "test") : null;
        Assert.Throws<DiskFailedException>(world.Flush);
        world.Disk.Fault = null;

        // The page cache holds the batch but marks it as clean, so a plain sync would not write it.
        world.Restart(LossMode.KeepAll);
        Assert.True(world.Opening.Report.RewrittenBytes > 0);
        Assert.Equal(3, world.Log.Bounds.Flushed.Value);
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(3, world.Log.Bounds.End.Value);
    }

    [Fact]
    public void A_failed_write_ends_the_process_and_nothing_is_accepted_after_it()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Disk.Fault = (operation, path) => operation == "pwrite" ? new DiskFailedException(operation, path, 5, "test") : null;
        Assert.Throws<DiskFailedException>(() => world.TryAppend(TestBatches.Of(1)));
        Assert.NotNull(world.Failure.Cause);
        world.Disk.Fault = null;
        Assert.Throws<InvariantViolationException>(() => world.TryAppend(TestBatches.Of(1)));
    }

    [Fact]
    public void A_failed_state_write_ends_the_process_before_the_group_commit_is_acknowledged()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1));
        world.State.Fault = () => new DiskFailedException("write", "state", 5, "test");
        Assert.Throws<DiskFailedException>(world.Flush);
        Assert.NotNull(world.Failure.Cause);
        Assert.Equal(0, world.FlushesSeen);
    }

    [Fact]
    public void Fault11_a_full_disk_refuses_writes_keeps_reads_and_resumes_by_itself()
    {
        var world = new LogWorld(new TopicConfig { SegmentBytesMax = 16 * 1024, RetentionBytes = 20_000 });
        world.Disk.TotalBytes = 80 * 1024;
        world.BeginEpoch(1);
        AppendOutcome outcome;
        long accepted = 0;
        while ((outcome = world.TryAppend(TestBatches.Of(10, 90, fill: (int)accepted), TestBatches.Of(3, 90))).Error is null)
        {
            accepted += 13;
        }

        accepted += outcome.Count == 1 ? 10 : 0;
        Assert.Equal(ErrorCode.DiskFull, outcome.Error.Code);
        world.Commit();
        Assert.Equal(accepted, world.Log.Bounds.End.Value);
        Assert.Equal(accepted, world.ReadAll().Count);
        Assert.Null(world.Failure.Cause);

        // The refused batch is also absent after a crash.
        world.Restart(LossMode.KeepAll);
        Assert.Equal(accepted, world.Log.Bounds.End.Value);
        Assert.Null(world.Opening.Report.Truncation);
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        Assert.True(world.Log.ApplyRetention(world.NowMs) > 0);
        Assert.Null(world.TryAppend(TestBatches.Of(10, 90)).Error);
    }

    [Fact]
    public void Fault11_refused_batches_never_reappear()
    {
        for (int extraPages = 0; extraPages < 9; extraPages++)
        {
            var world = new LogWorld(new TopicConfig { SegmentBytesMax = 1024 * 1024 });
            world.BeginEpoch(1);
            world.Append(TestBatches.Of(1, 10));
            world.Commit();
            world.Disk.TotalBytes = 4096 * (1 + extraPages);

            // Only some batches of the second group fit on the disk, so all of them are refused.
            byte[][] group = [.. Enumerable.Range(0, 20).Select(i => TestBatches.Of(1, 2_000, fill: i))];
            AppendOutcome outcome = world.TryAppend(group);
            Assert.Equal((0, ErrorCode.DiskFull), (outcome.Count, outcome.Error!.Code));
            foreach (LossMode mode in Enum.GetValues<LossMode>())
            {
                world.Restart(mode, extraPages);
                Assert.Equal(1, world.Log.Bounds.End.Value);
                Assert.Null(world.Opening.CloseReason);
            }
        }
    }

    [Fact]
    public void Headroom_is_reserved_for_epoch_markers_and_internal_partitions()
    {
        var machine = new SimMachine();
        var disk = new SimDisk(machine) { TotalBytes = 1024 * 1024 };
        var guard = new DiskSpaceGuard(disk, "/", headroomBytes: 512 * 1024);
        Assert.True(guard.TryReserve(100 * 1024));
        Assert.False(guard.TryReserve(600 * 1024));
        Assert.True(guard.IsFull);
        Assert.True(guard.TryReserve(100 * 1024));
        Assert.False(guard.IsFull);
        Assert.Equal(2L << 20, new DiskSpaceGuard(disk, "/").HeadroomBytes(8L << 20));
        Assert.Equal(1L << 30, new DiskSpaceGuard(disk, "/").HeadroomBytes(1L << 40));
    }

    [Fact]
    public void Running_out_of_file_descriptors_is_a_busy_error_and_not_fatal()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(10, 300));
        world.Disk.Fault = (operation, path) => operation == "open" ? new DiskBusyException("open", path, 24, "too many open files") : null;
        AppendOutcome outcome = world.TryAppend(TestBatches.Of(10, 300));
        Assert.Equal(ErrorCode.Busy, outcome.Error!.Code);
        world.Disk.Fault = null;
        Assert.Null(world.TryAppend(TestBatches.Of(10, 300)).Error);
        Assert.Null(world.Failure.Cause);
    }
}
