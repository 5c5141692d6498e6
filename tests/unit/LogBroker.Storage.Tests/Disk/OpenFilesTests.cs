using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// More segments than the limit of open files. Each opened segment used to keep a descriptor and a mapping permanently, and the process
/// ended when they ran out.
/// </summary>
[Guarantee("Overload does not stop a broker")]
public sealed class OpenFilesTests
{
    private const int FilesMax = 2;
    private const int Records = 250;

    [Theory]
    [InlineData(1)]
    [InlineData(700)]
    [InlineData(100_000)]
    public void A_log_of_many_segments_reads_the_same_with_few_open_files(int bytesMax)
    {
        LogWorld all = Filled(openFilesMax: 1_000);
        LogWorld few = Filled(FilesMax);
        Assert.True(few.Log.SegmentCount > FilesMax + 1);
        List<(long Offset, int Epoch, byte[] Value)> expected = all.ReadAll(bytesMax);
        Assert.Equal(Records, expected.Count);
        Assert.Equal(expected, few.ReadAll(bytesMax), new RecordComparer());
        Assert.InRange(few.Disk.OpenFiles, 1, FilesMax);

        // The same holds for recovered segments, which are not verified yet.
        few.Log.Close();
        few.Restart(LossMode.LoseUnsynced);
        Assert.InRange(few.Env.Files.Count, 1, FilesMax);
        few.Log.RaiseHighWatermark(new Offset(Records));
        Assert.Equal(expected, few.ReadAll(bytesMax), new RecordComparer());
        Assert.NotNull(few.Log.FindTimestamp(0, new Offset(Records)).Value);
        Assert.InRange(few.Env.Files.Count, 1, FilesMax);
        Assert.Null(few.Failure.Cause);
    }

    /// <summary>The kernel reports a failed write-back through open descriptors, so the error could be lost after a close.</summary>
    [Fact]
    public void A_file_is_synced_before_it_is_closed_and_a_failed_sync_ends_the_process()
    {
        var world = new LogWorld(openFilesMax: FilesMax);
        using SegmentFile written = world.Env.Files.Open(LogWorld.Directory + "/a", DiskAccess.CreateNew);
        written.Write(0, "abc"u8);
        int syncs = world.Disk.Syncs;
        SegmentFile[] others = [.. "bcd".Select(name => world.Env.Files.Open($"{LogWorld.Directory}/{name}", DiskAccess.CreateNew))];
        Assert.Equal(syncs, world.Disk.Syncs); // unchanged files are closed first
        Assert.True(written.IsOpen);
        Array.ForEach(others, file => file.Write(0, "x"u8));
        Assert.True(world.Disk.Syncs > syncs);
        byte[] read = new byte[3];
        Assert.Equal(3, written.Read(0, read));
        Assert.Equal("abc"u8, read);

        world.Disk.Fault = (operation, path) =>
            operation == "fsync" ? new DiskFailedException(operation, path, 5, "input/output error") : null;
        Assert.ThrowsAny<DiskException>(() => Array.ForEach(others, file => file.Write(0, "y"u8)));
        Assert.NotNull(world.Failure.Cause);
    }

    /// <summary>Otherwise a group commit could acknowledge bytes through the journal while that sync is about to fail.</summary>
    [Fact]
    public void A_new_length_needs_its_own_sync_until_one_has_succeeded()
    {
        var world = new LogWorld(openFilesMax: FilesMax);
        using SegmentFile file = world.Env.Files.Open(LogWorld.Directory + "/a", DiskAccess.CreateNew);
        file.SetLength(10);
        bool neededDuringSync = false;
        world.Disk.Fault = (_, _) =>
        {
            neededDuringSync = file.NeedsOwnSync;
            return null;
        };

        file.SyncData();
        Assert.True(neededDuringSync);
        Assert.False(file.NeedsOwnSync);
    }

    [Fact]
    public void A_slice_survives_retention_compaction_and_truncation_although_no_file_is_kept_open()
    {
        var log = new KeyedLog(openFilesMax: 1);
        log.World.BeginEpoch(1);
        for (int i = 0; i < 60; i++)
        {
            log.Append(($"k{i % 2}", $"value {i}"));
        }

        log.World.Commit();
        using LogSlice compacted = log.Log.Read(Offset.Zero, new Offset(long.MaxValue), 2_000).Value;
        log.Check(); // other files take its place
        Assert.NotNull(log.Compact());
        Offset next = compacted.BaseOffset;
        byte[] bytes = new byte[compacted.Length];
        compacted.CopyTo(0, bytes);
        Assert.Equal(log.Appended.Take((int)compacted.NextOffset.Value), KeyedLog.Records(bytes, ref next));
        log.Check();

        LogWorld world = Filled(openFilesMax: 1);
        using LogSlice deleted = world.Log.Read(Offset.Zero, new Offset(Records), 500).Value;
        Assert.Equal(Records, world.ReadAll().Count);
        world.Log.AdvanceLogStart(new Offset(Records / 2));
        Assert.Equal(0, LogWorld.Records(deleted)[0].Offset);
        Assert.Null(world.Log.CloseReason);
    }

    [Fact]
    public void Without_descriptors_reads_and_appends_are_refused_and_no_damage_is_reported()
    {
        LogWorld world = Filled(FilesMax);
        world.Disk.Fault = (operation, path) =>
            operation == "open" ? new DiskBusyException(operation, path, 24, "too many open files") : null;
        BrokerError? refused = null;
        for (long at = 0; at < Records && refused is null; at += 5)
        {
            Result<LogSlice> read = world.Log.Read(new Offset(at), new Offset(Records), 1);
            refused = read.Error;
            if (read.IsOk)
            {
                read.Value.Dispose();
            }
        }

        Assert.Equal(ErrorCode.Busy, refused?.Code);
        Assert.Contains("too many open files", refused?.Message, StringComparison.Ordinal);
        AppendOutcome outcome = default;
        for (int i = 0; i < 100 && outcome.Error is null; i++)
        {
            outcome = world.TryAppend(TestBatches.Of(1, 100));
        }

        Assert.Equal(ErrorCode.Busy, outcome.Error?.Code);
        Assert.Null(world.Log.CloseReason);
        Assert.Null(world.Failure.Cause);
        world.Disk.Fault = null;
        world.Append(TestBatches.Of(1, 100));
        world.Commit();
        Assert.Equal(world.Log.Bounds.End.Value, world.ReadAll().Count);
    }

    /// <summary>Existing data must not prevent a restart, whatever the limit is.</summary>
    [Theory]
    [InlineData("open")]
    [InlineData("readdir")]
    public void A_start_without_descriptors_defers_opening_the_partition(string failedCall)
    {
        LogWorld world = Filled(FilesMax);
        DiskException failure = failedCall == "open"
            ? new DiskBusyException(failedCall, LogWorld.Directory, 24, "too many open files")
            : new DiskReadException(failedCall, LogWorld.Directory, 24, "too many open files");
        world.Disk.Fault = (operation, path) => operation == "open" && path.EndsWith(".log", StringComparison.Ordinal) ? failure : null;
        world.Restart(LossMode.KeepAll);
        Assert.True(world.Opening.CloseReason is ResourceShortage, world.Opening.CloseReason?.ToString());
        Assert.Contains("too many open files", world.Opening.CloseReason?.Reason, StringComparison.Ordinal);
        world.Disk.Fault = null;
        world.Start();
        Assert.Equal(Records, world.Log.Bounds.End.Value);
    }

    [Fact]
    public void An_externally_deleted_segment_quarantines_its_partition_and_is_not_fatal()
    {
        LogWorld world = Filled(FilesMax);
        world.ReadAll();
        world.Disk.DeleteFile(LogWorld.Directory + "/00000000000000000000.log");
        Assert.Equal(ErrorCode.PartitionQuarantined, world.Log.Read(Offset.Zero, new Offset(Records), 1).Error?.Code);
        Assert.Null(world.Failure.Cause);
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Reordered)]
    [Trait(TestTraits.Category, TestTraits.CrashPoints)]
    public void Fault2_a_log_with_one_open_file_recovers_from_a_crash_at_any_operation(LossMode mode)
    {
        var whole = new CrashScript(openFilesMax: 1);
        foreach (int at in SimCrashPoints.Of(whole.Machine, whole.Run).Sample(TestEffort.Stride(7), mode))
        {
            var script = new CrashScript(openFilesMax: 1);
            script.Machine.CrashAt = at;
            Assert.Throws<SimulatedCrashException>(script.Run);
            script.Crash(mode, seed: at);
            script.Open();
            script.CheckRestarted($"{mode}, operation {at}");
        }
    }

    private static LogWorld Filled(int openFilesMax)
    {
        var world = new LogWorld(openFilesMax: openFilesMax);
        world.BeginEpoch(1);
        for (int i = 0; i < Records / 5; i++)
        {
            world.Append(TestBatches.Of(5, 40, fill: i));
        }

        world.Commit();
        return world;
    }
}
