using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Regression: a power cut kept the second segment's file but lost the first. Recovery used the second as the log start, the leader adopted
/// it, and all replicas deleted the earlier records.
/// </summary>
public sealed class FirstSegmentTests
{
    private const int Seeds = 12;

    [Fact]
    public void A_log_that_rolls_before_its_first_flush_still_starts_at_0()
    {
        for (int seed = 0; seed < Seeds; seed++)
        {
            LogWorld world = Rolled();
            world.Restart(LossMode.Reordered, seed);
            Assert.Null(world.Opening.CloseReason);
            Assert.Equal(Offset.Zero, world.Log.Bounds.LogStart);
        }
    }

    [Fact]
    public void A_log_that_rolls_between_the_deletion_of_all_records_and_its_next_flush_misses_no_segment()
    {
        for (int seed = 0; seed < 8 * Seeds; seed++)
        {
            LogWorld world = Rolled();
            world.Flush();
            Offset start = world.Log.Bounds.End;
            world.Log.RaiseHighWatermark(start);
            world.Log.AdvanceLogStart(start);
            world.Append(TestBatches.Of(5, 100), TestBatches.Of(5, 100));
            Assert.Equal(2, world.Log.SegmentCount);
            world.Restart(LossMode.Reordered, seed);
            Assert.Null(world.Opening.CloseReason);
            Assert.Equal(start, world.Log.Bounds.LogStart);
        }
    }

    [Fact]
    public void A_crash_during_a_reset_leaves_no_false_log_start()
    {
        var start = new LogPosition(new Epoch(4), new Offset(1_000));
        CrashEverywhere(world => world.Log.Reset(start), start.Offset);
    }

    [Fact]
    public void A_crash_while_a_log_is_deleted_leaves_no_false_log_start() => CrashEverywhere(
        world =>
        {
            world.Log.Dispose();
            new ClosedLog(world.Env, LogWorld.Id, LogWorld.Directory, world.Config, world.NowMs).Delete();
        },
        Offset.Zero);

    private static void CrashEverywhere(Action<LogWorld> empty, Offset newStart)
    {
        bool isDone = false;
        for (int at = 1; !isDone; at++)
        {
            for (int seed = 0; seed < Seeds / 3; seed++)
            {
                LogWorld world = Rolled();
                world.Flush();
                world.Machine.CrashAt = world.Machine.Operations + at;
                Exception? thrown = Record.Exception(() => empty(world));
                Assert.True(thrown is null or SimulatedCrashException, thrown?.ToString());
                isDone = thrown is null;
                world.Restart(LossMode.Reordered, (at * Seeds) + seed);
                Assert.Null(world.Opening.CloseReason);
                Assert.Contains(world.Log.Bounds.LogStart, (Offset[])[Offset.Zero, newStart]);
            }
        }
    }

    /// <summary>Two segments, and no flush yet.</summary>
    private static LogWorld Rolled()
    {
        var world = new LogWorld(new TopicConfig { SegmentBytesMax = 1024 });
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(5, 100), TestBatches.Of(5, 100));
        Assert.Equal(2, world.Log.SegmentCount);
        return world;
    }
}
