using LogBroker.Protocol;
using LogBroker.TestKit;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Storage.Tests;

/// <summary>The scheduler has no thread here, so each test sees what its callers free, and what it frees itself.</summary>
public sealed class DeleteSchedulerTests
{
    private const int StepBytes = 4096;
    private const int SegmentBytes = 4 * StepBytes;

    private static readonly DeletionSettings Stepped =
        new() { StepBytes = StepBytes, PageBytes = 4096, Pause = TimeSpan.Zero, HasThread = false };

    private static readonly TopicId Topic = LogWorld.Id.Topic;

    [Fact]
    public void Retention_frees_nothing_and_the_scheduler_shortens_each_segment_in_steps()
    {
        LogWorld world = Filled(segments: 3).World;
        world.ReadAll(); // maps the segments
        List<string> freed = RecordFreed(world);
        world.Log.AdvanceLogStart(world.Log.SegmentStartOf(world.Log.Bounds.End));
        Assert.Single(world.Disk.AllFiles, IsSegment);
        Assert.Empty(freed);

        var steps = new List<long>();
        long freeBytes = FreeBytes(world);
        world.Disk.Fault = (operation, _) =>
        {
            if (operation == "ftruncate")
            {
                steps.Add(FreeBytes(world));
            }

            return null;
        };
        world.Env.Deletions!.RunPending();
        Assert.Equal(2, freed.Count(IsSegment));
        Assert.Equal(2 * 3, steps.Count);
        Assert.InRange(steps[1] - steps[0], 1, StepBytes);
        Assert.InRange(FreeBytes(world) - freeBytes, 2 * SegmentBytes, long.MaxValue);
        Assert.Equal(1, world.Disk.OpenFiles);
    }

    [Fact]
    public void Compaction_frees_nothing_itself()
    {
        KeyedLog log = Filled(segments: 4);
        log.ReadAll();
        List<string> freed = RecordFreed(log.World);
        Assert.NotNull(log.Compact());
        Assert.Empty(freed);

        log.World.Env.Deletions!.RunPending();
        Assert.Equal(3, freed.Count(IsSegment));
        log.RequireSameTable();
    }

    [Fact]
    public void A_segment_stays_whole_under_a_slice_and_its_reader_does_not_free_it()
    {
        LogWorld world = Filled(segments: 2).World;
        LogSlice slice = world.Log.Read(Offset.Zero, new Offset(long.MaxValue), SegmentBytes).Value;
        int records = LogWorld.Records(slice).Count;
        List<string> freed = RecordFreed(world);
        world.Log.AdvanceLogStart(world.Log.SegmentStartOf(world.Log.Bounds.End));
        world.Env.Deletions!.RunPending();
        Assert.Equal(records, LogWorld.Records(slice).Count);

        slice.Dispose();
        Assert.DoesNotContain(freed, IsSegment);
        world.Env.Deletions.RunPending();
        Assert.Single(freed, IsSegment);
    }

    [Fact]
    public void Retention_waits_for_the_scheduler_instead_of_using_up_the_descriptors()
    {
        const int filesMax = 40;
        LogWorld world = Filled(segments: 30, filesMax).World;
        DeleteScheduler deletions = world.Env.Deletions!;
        List<string> freed = RecordFreed(world);
        world.Log.AdvanceLogStart(world.Log.SegmentStartOf(world.Log.Bounds.End));
        Assert.Empty(freed);
        Assert.False(deletions.TakeRetentionRetry());

        while (deletions.RunPending() && deletions.TakeRetentionRetry())
        {
            int count = freed.Count;
            Assert.True(world.Log.HasSegmentsBeforeLogStart);
            Assert.True(world.Log.DeleteSegmentsBeforeLogStart());
            Assert.Equal(count, freed.Count);
            Assert.InRange(world.Disk.OpenFiles, 1, filesMax);
        }

        Assert.Equal(29, freed.Count(IsSegment));
    }

    [Fact]
    public void A_start_after_a_crash_leaves_the_scheduler_no_descriptor_to_close()
    {
        LogWorld world = Filled(segments: 1).World;
        world.Restart(LossMode.KeepAll);
        Assert.Equal(1, world.Env.Files.Count);
    }

    [Fact]
    public void A_quarantine_at_the_start_leaves_the_scheduler_no_descriptor_to_close()
    {
        LogWorld world = Filled(segments: 4).World;
        world.Disk.DeleteFile(world.Disk.AllFiles.Where(IsSegment).Order(StringComparer.Ordinal).ElementAt(2));
        world.Restart(LossMode.KeepAll);
        Assert.NotNull(world.Opening.CloseReason);
        Assert.Equal(0, world.Env.Files.Count);
    }

    [Fact]
    public void A_deleted_topic_loses_its_name_at_once_and_its_files_later()
    {
        (LogWorld world, DataDirectory directory) = WithTopic();
        directory.DeleteTopic("t", Topic, world.State, world.Env.Deletions);
        Assert.Empty(directory.ListPartitions());
        Assert.Equal(2, world.Disk.AllFiles.Count(IsSegment));

        Assert.True(world.Env.Deletions!.RunPending());
        Assert.Empty(world.Disk.List(directory.TopicsPath));
        Assert.Equal(0, world.Disk.OpenFiles);
    }

    [Fact]
    public void A_moved_replica_may_return_and_its_topic_may_be_deleted_before_its_old_files_are()
    {
        (LogWorld world, DataDirectory directory) = WithTopic();
        directory.DeletePartition("t", Topic, 0, world.State, world.Env.Deletions);
        directory.DeletePartition("t", Topic, 1, world.State, world.Env.Deletions);
        directory.CreatePartition("t", Topic, 0);
        Assert.True(world.Env.Deletions!.RunPending());
        Assert.Equal(0, Assert.Single(directory.ListPartitions()).Index);

        directory.DeletePartition("t", Topic, 0, world.State, world.Env.Deletions);
        directory.DeleteTopic("t", Topic, world.State, world.Env.Deletions);
        Assert.True(world.Env.Deletions.RunPending());
        Assert.Empty(world.Disk.List(directory.TopicsPath));
        Assert.Null(world.Failure.Cause);
    }

    [Fact]
    public void A_directory_that_a_full_disk_keeps_from_being_deleted_is_tried_again()
    {
        (LogWorld world, DataDirectory directory) = WithTopic();
        directory.DeleteTopic("t", Topic, world.State, world.Env.Deletions);
        world.Disk.Fault = (operation, path) => operation is "rmdir" or "ftruncate" ? new DiskFullException(operation, path, 28) : null;
        Assert.False(world.Env.Deletions!.RunPending());

        world.Disk.Fault = null;
        Assert.True(world.Env.Deletions.RunPending());
        Assert.Empty(world.Disk.List(directory.TopicsPath));
        Assert.Null(world.Failure.Cause);
    }

    [Fact]
    public void A_failed_sync_of_the_directory_ends_the_process_and_shortens_nothing()
    {
        LogWorld world = Filled(segments: 2).World;
        world.Log.AdvanceLogStart(world.Log.SegmentStartOf(world.Log.Bounds.End));
        var operations = new List<string>();
        world.Disk.Fault = (operation, path) =>
        {
            operations.Add(operation);
            return operation == "fsync" ? new DiskFailedException(operation, path, 5, "I/O error") : null;
        };
        world.Env.Deletions!.RunPending();
        Assert.NotNull(world.Failure.Cause);
        Assert.Equal(["fsync"], operations);
    }

    [Theory]
    [InlineData(0, 1000, 40)]
    [InlineData(45, 1000, 10)]
    [InlineData(61, 1000, 0)]
    [InlineData(0, 15, 0)]
    public void The_pause_after_each_step_shrinks_as_a_deletion_waits_and_ends_on_a_nearly_full_disk(
        int waitedSeconds, int freePages, int pausedMs)
    {
        var time = new FakeTimeProvider();
        var disk = new SimDisk(new SimMachine()) { TotalBytes = freePages * 4096 };
        TimeSpan paused = TimeSpan.Zero;
        var pace = new DeletionPace(
            Stepped with { Pause = TimeSpan.FromMilliseconds(20) },
            new DiskSpaceGuard(disk, "/", headroomBytes: 8 * 4096),
            time,
            pause => paused += pause);
        long requestedAt = time.GetTimestamp();
        time.Advance(TimeSpan.FromSeconds(waitedSeconds));
        for (int i = 0; i < 4; i++)
        {
            pace.OnFreed(StepBytes / 2, requestedAt);
        }

        Assert.Equal(pausedMs, paused.TotalMilliseconds);
    }

    /// <summary>The scheduler runs right after each unlink and rename, before the caller can sync the directory.</summary>
    [Theory]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void A_crash_at_any_operation_brings_back_no_deleted_record_and_no_shortened_segment(LossMode mode)
    {
        KeyedLog whole = Filled(segments: 5);
        SimCrashPoints points = SimCrashPoints.Of(whole.World.Machine, () => TrimAndCompact(whole));
        foreach (long at in points.Sample(TestEffort.Stride(2), mode))
        {
            KeyedLog log = Filled(segments: 5);
            log.World.Machine.CrashAt = at;
            Exception? stopped = Record.Exception(() => TrimAndCompact(log));
            Assert.True(log.World.Machine.IsDown, stopped?.ToString());
            Offset start = log.Log.Bounds.LogStart;

            log.World.Disk.Fault = null;
            log.Restart(mode, (int)at);
            Assert.True(log.Log.Bounds.LogStart >= start);
            log.RequireNoDamage();
            log.RequireSameTable();
            Assert.Equal(log.Log.SegmentCount, log.World.Disk.AllFiles.Count(IsSegment));
        }
    }

    private static void TrimAndCompact(KeyedLog log)
    {
        DeleteScheduler deletions = log.World.Env.Deletions!;
        log.Log.AdvanceLogStart(log.Log.SegmentStartOf(new Offset(log.Log.Bounds.End.Value / 3)));
        deletions.RunPending();
        log.World.Disk.Fault = (operation, _) =>
        {
            if (operation is "rename" or "unlink")
            {
                deletions.RunPending();
            }

            return null;
        };
        log.Compact();
        log.World.Disk.Fault = null;
        deletions.RunPending();
    }

    private static KeyedLog Filled(int segments, int openFilesMax = LogEnvironment.OpenFilesMaxDefault)
    {
        var log = new KeyedLog(KeyedLog.Compacted with { SegmentBytesMax = SegmentBytes }, openFilesMax);
        log.World.Deletions = Stepped;
        log.World.Restart(LossMode.KeepAll);
        log.World.BeginEpoch(1);
        for (int i = 0; log.Log.SegmentCount < segments; i++)
        {
            log.Append(($"k{i % 7}", new string('v', 900)));
        }

        log.World.Commit();
        log.World.Env.Deletions!.RunPending();
        return log;
    }

    private static (LogWorld World, DataDirectory Directory) WithTopic()
    {
        var world = new LogWorld { Deletions = Stepped };
        world.Restart(LossMode.KeepAll);
        DataDirectory directory = DataDirectory.Open(world.Disk, "/node", new DataDirectoryOptions(new NodeId(1))).Value;
        directory.Attach(world.State);
        for (int index = 0; index < 2; index++)
        {
            string path = SegmentName.PathOf(directory.CreatePartition("t", Topic, index), Offset.Zero, SegmentName.Log);
            using IDiskFile file = world.Disk.Open(path, DiskAccess.CreateNew);
            file.Write(0, new byte[SegmentBytes]);
        }

        return (world, directory);
    }

    private static List<string> RecordFreed(LogWorld world)
    {
        var freed = new List<string>();
        world.Disk.WhileFreeing = freed.Add;
        return freed;
    }

    private static long FreeBytes(LogWorld world) => world.Disk.Space("/").FreeBytes;

    private static bool IsSegment(string path) => path.EndsWith(SegmentName.Log, StringComparison.Ordinal);
}
