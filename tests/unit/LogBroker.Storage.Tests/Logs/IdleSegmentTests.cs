using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// An idle active segment that ends with epoch markers, as it does after every start. Expired and deleted records are still removed, and no
/// marker or position is lost.
/// </summary>
public sealed class IdleSegmentTests
{
    private const long HourMs = 3_600_000;
    private const int Records = 60;
    private const int PageBytes = 4096;

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public void Expired_records_are_removed_although_epoch_markers_follow_them(int markers)
    {
        LogWorld world = Idle(markers);
        LogPosition position = world.Log.Bounds.Appended;
        world.NowMs += HourMs + 1;
        Assert.Equal(1, world.Log.ApplyRetention(world.NowMs));
        Assert.Equal(position.Offset, world.Log.Bounds.LogStart);
        Assert.Equal((1 + markers) * EpochMarker.Bytes, world.Log.SizeBytes);
        CheckIsAt(world, position, markers);
        world.Restart(LossMode.LoseUnsynced);
        CheckIsAt(world, position, markers);
        AssertStillWritable(world, position.Epoch.Value);
        Assert.Equal([Records, Records + 1], world.ReadAll().Select(r => r.Offset));
    }

    [Fact]
    public void Deleting_all_records_frees_the_segment_at_once()
    {
        LogWorld world = Idle(markers: 1);
        world.Log.AdvanceLogStart(world.Log.Bounds.End);
        Assert.Equal(2 * EpochMarker.Bytes, world.Log.SizeBytes);
        Assert.False(world.Log.DeleteSegmentsBeforeLogStart());
    }

    [Fact]
    public void A_slice_keeps_the_segment_until_it_is_released()
    {
        LogWorld world = Idle(markers: 1);
        LogSlice slice = world.Log.Read(Offset.Zero, new Offset(Records), 1_000).Value;
        world.Log.AdvanceLogStart(world.Log.Bounds.End);
        Assert.False(world.Log.DeleteSegmentsBeforeLogStart());
        Assert.Equal(0, LogWorld.Records(slice)[0].Offset);
        slice.Dispose();
        Assert.True(world.Log.DeleteSegmentsBeforeLogStart());
        Assert.Equal(2 * EpochMarker.Bytes, world.Log.SizeBytes);
    }

    [Fact]
    public void An_epoch_marker_that_is_not_durable_yet_is_not_moved()
    {
        LogWorld world = Idle(markers: 1);
        world.BeginEpoch(9);
        world.Log.AdvanceLogStart(world.Log.Bounds.End);
        Assert.Equal(1, world.Log.SegmentCount);
        Assert.True(world.Log.SizeBytes > 1_000);
        world.Flush();
        Assert.True(world.Log.DeleteSegmentsBeforeLogStart());
        Assert.Equal(3 * EpochMarker.Bytes, world.Log.SizeBytes);
    }

    [Fact]
    public void On_a_full_disk_the_segment_stays_until_there_is_free_space()
    {
        LogWorld world = Idle(markers: 1);
        world.NowMs += HourMs + 1;
        world.Disk.TotalBytes = 1;
        Assert.Equal(0, world.Log.ApplyRetention(world.NowMs));
        Assert.Null(world.Failure.Cause);
        Assert.Equal(Records, world.ReadAll().Count);
        world.Disk.TotalBytes = 1L << 40;
        Assert.Equal(1, world.Log.ApplyRetention(world.NowMs));
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void Removing_an_idle_segment_survives_a_crash_at_any_operation(LossMode mode)
    {
        foreach (long ageMs in (long[])[HourMs + 1, 1]) // all has expired; the segment is only old enough to be closed
        {
            LogWorld whole = Idle(markers: 2, cleanup: TopicCleanup.CompactAndDelete);
            long first = whole.Machine.Operations;
            _ = whole.Log.ApplyRetention(whole.NowMs + ageMs);
            long last = whole.Machine.Operations;
            Assert.Equal(ageMs > HourMs ? 1 : 2, whole.Log.SegmentCount);
            for (long at = first + 1; at <= last; at++)
            {
                LogWorld world = Idle(markers: 2, cleanup: TopicCleanup.CompactAndDelete);
                LogPosition position = world.Log.Bounds.Appended;
                world.Machine.CrashAt = at;
                _ = Assert.Throws<SimulatedCrashException>(() => world.Log.ApplyRetention(world.NowMs + ageMs));
                CheckRestart(world, mode, (int)at, position, mayBeEmpty: ageMs > HourMs);
            }
        }
    }

    private static void CheckRestart(LogWorld world, LossMode mode, int at, LogPosition position, bool mayBeEmpty)
    {
        for (int starts = 0; starts < 2; starts++)
        {
            world.Opening.Log?.Dispose();
            world.Machine.Restart(mode, new Random(at));
            List<SegmentReport> reports = [.. LogVerifier.Verify(world.Disk, LogWorld.Directory)];
            Assert.DoesNotContain(reports.SelectMany(r => r.Findings), f => f.Severity == VerifySeverity.Damage);
            world.Start();
            Assert.Null(world.Opening.CloseReason);
            Assert.Null(world.Opening.Report.Truncation);
        }

        CheckIsAt(world, position, markers: 2);
        world.Log.RaiseHighWatermark(position.Offset);
        int left = world.ReadAll().Count;
        Assert.True(left == Records || (mayBeEmpty && left == 0), $"{left} records are left");
        AssertStillWritable(world, position.Epoch.Value);
        world.Restart(LossMode.LoseUnsynced);
        Assert.Null(world.Opening.CloseReason);
        world.Log.RaiseHighWatermark(world.Log.Bounds.End);
        Assert.Equal(left + 2, world.ReadAll().Count);
        Assert.All(LogVerifier.Verify(world.Disk, LogWorld.Directory), r => Assert.Empty(r.Findings));
    }

    private static void CheckIsAt(LogWorld world, LogPosition position, int markers)
    {
        Assert.Equal(position, world.Log.Bounds.Appended);
        Assert.Equal(position, world.Log.Bounds.Durable);
        Assert.Equal(markers, world.Log.Epochs.Markers.Count(r => r.Start == position.Offset && r.Epoch.Value > 1));
    }

    private static void AssertStillWritable(LogWorld world, int epoch)
    {
        world.BeginEpoch(epoch + 1);
        world.Append(TestBatches.Of(2));
        world.Commit();
    }

    /// <summary>The epoch markers after the records cross a page boundary, so a truncation there may be torn.</summary>
    private static LogWorld Idle(int markers, TopicCleanup cleanup = TopicCleanup.Delete)
    {
        var config = new TopicConfig { SegmentBytesMax = 1 << 16, RetentionMs = HourMs, SegmentAgeMsMax = 1, Cleanup = cleanup };
        var world = new LogWorld(config);
        world.BeginEpoch(1);
        for (int i = 0; i < (Records / 5) - 1; i++)
        {
            world.Append(TestBatches.Of(5, 40, fill: i));
        }

        int due = (2 * PageBytes) - EpochMarker.Bytes - 20 - (int)world.Log.SizeBytes;
        world.Append(TestBatches.Of(5, 40 + ((due - TestBatches.Of(5, 40).Length) / 5)));
        world.Commit();
        Assert.InRange(world.Log.SizeBytes, (2 * PageBytes) - (2 * EpochMarker.Bytes), 2 * PageBytes);
        for (int i = 0; i < markers; i++)
        {
            world.BeginEpoch(2 + i);
        }

        world.Commit();
        return world;
    }
}
