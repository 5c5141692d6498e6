using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Truncations that copy the kept part of a segment to a new file, beside crashes and a full disk.</summary>
public sealed class ReplacedFileTests
{
    private const string FirstLog = LogWorld.Directory + "/00000000000000000000.log";

    private static readonly int BatchBytes = TestBatches.Of(1, valueBytes: 10_000).Length;

    [Theory]
    [InlineData(TopicDurability.Memory, true, true)]
    [InlineData(TopicDurability.Memory, false, false)]
    [InlineData(TopicDurability.Fsync, true, false)]
    public void A_truncation_replaces_the_file_only_if_it_may_cut_served_records(TopicDurability durability, bool isReopened, bool replaces)
    {
        LogWorld world = Filled(durability);
        if (isReopened)
        {
            world.Restart(LossMode.KeepAll);
        }

        bool hasRenamed = false;
        world.Disk.Fault = (operation, _) =>
        {
            hasRenamed |= operation == "rename";
            return null;
        };
        Assert.True(world.Log.Truncate(new Epoch(1), new Offset(5)));
        Assert.Equal(replaces, hasRenamed);
    }

    /// <summary>Waiting for the space would block the partition's loop, and with it other partitions.</summary>
    [Fact]
    public void A_truncation_without_space_for_its_copy_changes_nothing_and_works_after_the_log_is_reopened()
    {
        LogWorld world = Filled(TopicDurability.Memory);
        world.Restart(LossMode.KeepAll);
        long totalBytes = LeaveFree(world, 2 * BatchBytes);
        Assert.False(world.Log.Truncate(new Epoch(1), new Offset(5)));
        Assert.IsType<ResourceShortage>(world.Log.CloseReason);

        world.Disk.TotalBytes = totalBytes;
        world.Restart(LossMode.KeepAll);
        Assert.Equal(new Offset(10), world.Log.Bounds.End);
        Assert.True(world.Log.Truncate(new Epoch(1), new Offset(5)));
    }

    [Fact]
    public void A_cut_at_damage_without_space_for_its_copy_leaves_no_file_behind()
    {
        LogWorld world = Damaged();
        long totalBytes = LeaveFree(world, 4 * BatchBytes);
        IReadOnlyList<string> files = world.Disk.AllFiles;
        world.Start();
        Assert.IsType<ResourceShortage>(world.Opening.CloseReason);
        Assert.Equal(files, world.Disk.AllFiles);

        world.Disk.TotalBytes = totalBytes;
        world.Start();
        Assert.Equal(new Offset(8), world.Log.Bounds.End);
    }

    [Theory]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.KeepAll)]
    public void A_crash_at_any_step_of_a_cut_at_damage_keeps_the_records_before_it(LossMode mode)
    {
        bool hasCrashed = true;
        for (int step = 1; hasCrashed; step++)
        {
            LogWorld world = Damaged();
            world.Machine.CrashAt = world.Machine.Operations + step;
            hasCrashed = Record.Exception(world.Start) is SimulatedCrashException;
            world.Machine.Restart(mode, new Random(step));
            world.Start();
            world.Log.RaiseHighWatermark(world.Log.Bounds.End);
            Assert.Equal(8, world.ReadAll().Count);
            Assert.DoesNotContain(world.Disk.AllFiles, file => file.EndsWith(".tmp", StringComparison.Ordinal));
            Assert.Contains(world.Disk.AllFiles, file => file.EndsWith(".cut", StringComparison.Ordinal));
        }
    }

    private static LogWorld Filled(TopicDurability durability)
    {
        var world = new LogWorld(new TopicConfig { SegmentBytesMax = 1 << 18, Durability = durability });
        world.BeginEpoch(1);
        world.Flush();
        world.Append([.. Enumerable.Range(0, 10).Select(_ => TestBatches.Of(1, valueBytes: 10_000))]);
        return world;
    }

    /// <summary>A closed log whose ninth batch of ten is damaged, after the checkpoint.</summary>
    private static LogWorld Damaged()
    {
        LogWorld world = Filled(TopicDurability.Fsync);
        world.Log.Dispose();
        world.Disk.Corrupt(FirstLog, bytes => bytes[(8 * BatchBytes) + 1_000] ^= 1);
        return world;
    }

    /// <summary>Shrinks the disk, and returns its former size.</summary>
    private static long LeaveFree(LogWorld world, long bytes)
    {
        DiskSpace space = world.Disk.Space(LogWorld.Directory);
        world.Disk.TotalBytes = space.TotalBytes - space.FreeBytes + bytes;
        return space.TotalBytes;
    }
}
