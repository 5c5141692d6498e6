using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>A log's stored state when group commits, compactions, deletions and truncations interleave.</summary>
[Guarantee("Only a rule or a command deletes records")]
public sealed class CompactionStateTests
{
    /// <summary>
    /// Regression: a compaction that finished between a group commit and its notification reverted the stored epoch markers. No later
    /// commit stored them again, so the log opened with a wrong epoch table.
    /// </summary>
    [Fact]
    public void A_compaction_between_a_group_commit_and_its_notification_leaves_no_stale_epoch_markers()
    {
        KeyedLog log = Filled();
        log.World.Commit();
        CompactionResult result = Run(log);
        FlushMark? late = null;
        log.Log.FlushListener = new Catch(m => late = m);
        log.World.BeginEpoch(2);
        log.Append(("k1", "of epoch 2"));
        log.World.Flush();
        Assert.True(log.Log.FinishCompaction(result));
        Assert.True(log.Log.CompleteFlush(late!.Value));
        log.Append(("k1", "more of epoch 2"));
        LogEpochs epochs = log.Log.Epochs;
        log.Log.FlushListener = log.World;
        log.World.Flush();
        RecoveryCheckpoint stored = RecoveryCheckpoint.Load(log.World.State, LogWorld.Id)!;
        Assert.Equal((new Epoch(2), new Epoch(2)), (stored.Position.Epoch, stored.Epochs.Last));
        log.Log.Close();
        log.World.Start();
        Assert.Equal(epochs.Markers, log.Log.Epochs.Markers);
    }

    [Fact]
    public void Stored_epoch_markers_that_end_before_their_checkpoint_are_ignored()
    {
        KeyedLog log = Filled();
        LogEpochs first = log.Log.Epochs;
        log.World.BeginEpoch(2);
        log.Append(("k1", "of epoch 2"));
        LogEpochs epochs = log.Log.Epochs;
        log.World.Commit();
        log.Log.Close();
        var batch = new StateBatch();
        StoredEpochs.Put(batch, LogWorld.Id, first);
        log.World.State.Write(batch, sync: true);
        log.World.Start();
        Assert.Null(log.World.Opening.CloseReason);
        Assert.False(log.World.Opening.Report.StateWasLost);
        Assert.Equal(epochs.Markers, log.Log.Epochs.Markers);
    }

    /// <summary>
    /// Regression: the first of several segments to be merged was deleted, so the others stayed unchanged but counted as compacted. The
    /// tombstone after them was removed, and its key reappeared.
    /// </summary>
    [Fact]
    public void A_tombstone_stays_while_the_deleted_value_remains_in_segments_that_were_not_replaced()
    {
        KeyedLog log = TwoSmallSegmentsThenAFullOne();
        CompactionResult result = Run(log);
        Offset second = new(log.Appended.First(r => r is { Key: "deleted" }).Offset);
        log.Log.AdvanceLogStart(second);
        Assert.True(log.Log.FinishCompaction(result));
        Assert.True(log.Log.CleanedUpto <= second, $"cleaned up to {log.Log.CleanedUpto}");
        for (int pass = 0; pass < 3; pass++)
        {
            log.World.NowMs += KeyedLog.DayMs;
            log.Roll($"of pass {pass}");
            log.Compact();
            Assert.False(KeyedLog.Fold(log.ReadAll()).ContainsKey("deleted"), $"pass {pass}");
        }

        log.RequireSameTable();
    }

    /// <summary>
    /// Regression: a follower truncated entries before it was notified that a group commit had stored them as flushed. The next start
    /// treated the truncation as damage and quarantined the partition.
    /// </summary>
    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    public void A_truncation_after_an_unreported_group_commit_lowers_the_checkpoint(LossMode mode)
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(5));
        world.Flush();
        world.Append(TestBatches.Of(3));
        world.Append(TestBatches.Of(3));
        world.Log.FlushListener = new Catch(_ => { });
        world.Flush();
        world.State.Write(new StateBatch(), sync: true);
        Assert.True(world.Log.Truncate(new Epoch(1), new Offset(8)));
        world.Restart(mode);
        Assert.Null(world.Opening.CloseReason);
        Assert.Equal(8, world.Log.Bounds.End.Value);
    }

    [Fact]
    public void Records_appended_after_a_truncation_do_not_count_as_compacted()
    {
        KeyedLog log = Filled();
        CompactionResult result = log.Compact()!;
        Assert.True(log.Log.CleanedUpto.Value > 10);
        log.World.Restart(LossMode.KeepAll); // the high watermark is not known here
        Assert.True(log.Log.Truncate(new Epoch(1), new Offset(10)));
        Assert.True(log.Log.CleanedUpto.Value <= 10, $"cleaned up to {log.Log.CleanedUpto}");
        log.World.Restart(LossMode.LoseUnsynced);
        Assert.True(log.Log.CleanedUpto.Value <= 10, $"cleaned up to {log.Log.CleanedUpto} after a start");
        Assert.True(result.CleanedUpto.Value > 10);
    }

    [Fact]
    public void A_log_that_opens_shorter_than_its_compacted_range_lowers_its_compacted_offset()
    {
        var world = new LogWorld(KeyedLog.Compacted);
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(5));
        world.Commit();
        var batch = new StateBatch();
        RecoveryCheckpoint.StoreCleanedUpto(batch, LogWorld.Id, new Offset(50));
        world.State.Write(batch, sync: true);
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(5, world.Log.CleanedUpto.Value);
        world.Restart(LossMode.LoseUnsynced);
        Assert.Equal(new Offset(5), RecoveryCheckpoint.LoadCleanedUpto(world.State, LogWorld.Id));
    }

    private static CompactionResult Run(KeyedLog log)
    {
        CompactionPlan plan = log.Log.PlanCompaction(log.World.NowMs, KeptBatches.None)!;
        return new LogCleaner(log.World.Env, log.MapBytes).Run(plan, CleanerThrottle.Unbounded)!;
    }

    private static KeyedLog Filled()
    {
        var log = new KeyedLog();
        log.World.BeginEpoch(1);
        for (int i = 0; i < 60; i++)
        {
            log.Append(($"k{i % 3}", $"value {i} {new string('v', 200)}"));
        }

        return log;
    }

    /// <summary>Two segments that fit into one and hold an old value, followed by a full segment that deletes it.</summary>
    private static KeyedLog TwoSmallSegmentsThenAFullOne()
    {
        var log = new KeyedLog(KeyedLog.Compacted with
        {
            SegmentAgeMsMax = 1_000,
            Cleanup = TopicCleanup.CompactAndDelete,
            RetentionMs = -1,
        });
        log.World.BeginEpoch(1);
        log.Append(("first", "1"), ("first", "2"));
        RollByAge(log);
        log.Append(("deleted", "1"));
        RollByAge(log);
        log.Append(("deleted", null));
        log.Roll();
        log.World.Commit();
        Assert.Equal(4, log.Log.SegmentCount);
        return log;
    }

    private static void RollByAge(KeyedLog log)
    {
        int segments = log.Log.SegmentCount;
        log.World.NowMs += 1_001;
        log.World.Commit();
        _ = log.Log.MeasureDirty(log.World.NowMs);
        Assert.Equal(segments + 1, log.Log.SegmentCount);
    }

    private sealed class Catch(Action<FlushMark> take) : IFlushListener
    {
        public void Flushed(PartitionLog log, FlushMark mark) => take(mark);
    }
}
