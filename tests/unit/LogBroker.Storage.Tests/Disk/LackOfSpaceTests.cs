using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Fault 11 on copy-on-write file systems: btrfs also returns "no space left" when a file is truncated, renamed or overwritten. That used
/// to end the process.
/// </summary>
public sealed class LackOfSpaceTests
{
    [Fact]
    public void Fault11_a_write_that_cannot_be_rolled_back_has_an_unknown_outcome_and_is_removed_before_the_next_write()
    {
        LogWorld world = WithOneRecord(out byte[][] group);
        bool mayTruncate = false;
        world.Disk.Fault = (operation, path) =>
            operation == "ftruncate" && !mayTruncate ? new DiskFullException(operation, path, 28) : null;

        Assert.Equal(ErrorCode.OutcomeUnknown, world.TryAppend(group).Error!.Code);
        Assert.Equal(ErrorCode.DiskFull, world.TryAppend(TestBatches.Of(1, 10)).Error!.Code);
        Assert.Single(world.ReadAll());
        Assert.True(world.Env.Space.IsFull);

        mayTruncate = true;
        world.Disk.TotalBytes = 1 << 30;
        Assert.False(world.Env.Space.IsFull);
        Assert.Null(world.TryAppend(TestBatches.Of(1, 10, fill: 7)).Error);
        world.Commit();
        world.Restart(LossMode.KeepAll);
        Assert.Equal(2, world.Log.Bounds.End.Value);
        Assert.Null(world.Opening.Report.Truncation);
        Assert.Null(world.Failure.Cause);
    }

    [Fact]
    public void Fault11_a_file_that_cannot_be_extended_again_grows_as_it_is_written()
    {
        LogWorld world = WithOneRecord(out byte[][] group);
        int truncations = 0;
        world.Disk.Fault = (operation, path) =>
            operation == "ftruncate" && ++truncations == 2 ? new DiskFullException(operation, path, 28) : null;
        Assert.Equal(ErrorCode.DiskFull, world.TryAppend(group).Error!.Code);
        Assert.Equal(2, truncations);
        world.Disk.TotalBytes = 1 << 30;
        Assert.Null(world.TryAppend(group).Error);
        world.Commit();
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(1 + group.Length, world.Log.Bounds.End.Value);
        Assert.Null(world.Failure.Cause);
    }

    [Fact]
    public void Fault11_segments_are_rolled_and_closed_on_a_disk_that_cannot_truncate_them()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        long before = world.Disk.AllFiles.Count;
        world.Disk.Fault = (operation, path) =>
            operation == "ftruncate" && world.Disk.AllFiles.Count > before ? new DiskFullException(operation, path, 28) : null;
        int taken = 0;
        for (int i = 0; i < 30; i++)
        {
            taken += world.TryAppend(TestBatches.Of(5, 40, fill: i)).Error is null ? 5 : 0;
        }

        world.Disk.Fault = null;
        world.Commit();
        world.Restart(LossMode.KeepAll);
        Assert.Equal(taken, world.Log.Bounds.End.Value);
        Assert.Null(world.Failure.Cause);
    }

    [Fact]
    public void Fault11_a_truncation_required_by_the_leader_waits_for_free_space()
    {
        LogWorld world = WithOneRecord(out _);
        world.Append(TestBatches.Of(3, 10));
        world.Flush();
        int refused = 0;
        world.Disk.Fault = (operation, path) =>
            operation == "ftruncate" && refused++ < 2 ? new DiskFullException(operation, path, 28) : null;
        Assert.True(world.Log.Truncate(new Epoch(1), new Offset(1)));
        Assert.True(refused > 2);
        Assert.Equal(1, world.Log.Bounds.End.Value);
        Assert.Null(world.Failure.Cause);
    }

    [Fact]
    [Guarantee("Overload does not stop a broker")]
    public void Fault11_a_full_disk_and_new_free_space_are_detected_without_a_write()
    {
        var disk = new SimDisk(new SimMachine()) { TotalBytes = 1 << 20 };
        var guard = new DiskSpaceGuard(disk, "/", headroomBytes: 512 * 1024);
        Assert.False(guard.TryReserve(600 * 1024));
        Assert.True(guard.IsFull);
        disk.TotalBytes = 2 << 20;
        Assert.False(guard.IsFull);
        guard.OnFull(); // refused despite free space, as with a quota
        Assert.True(guard.IsFull);
        disk.TotalBytes = 4 << 20;
        Assert.False(guard.IsFull);
    }

    /// <summary>A log with one committed record, and a group of batches of which only some fit on the disk.</summary>
    private static LogWorld WithOneRecord(out byte[][] group)
    {
        var world = new LogWorld(new TopicConfig { SegmentBytesMax = 1024 * 1024 });
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1, 10));
        world.Commit();
        world.Disk.TotalBytes = 4096 * 5;
        group = [.. Enumerable.Range(0, 20).Select(i => TestBatches.Of(1, 2_000, fill: i))];
        return world;
    }
}
