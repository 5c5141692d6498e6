using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Tombstones in an idle log. They used to stay forever: in the active segment, in a range too small to compact, or in the compacted range,
/// which no new record made dirty.
/// </summary>
public sealed class QuietLogTests
{
    private const long RetentionMs = 60_000;

    private static readonly TopicConfig Config = KeyedLog.Compacted with
    {
        SegmentBytesMax = 1 << 16,
        DirtyRatioMin = 0.99,
        DeleteRetentionMs = RetentionMs,
    };

    [Theory]
    [InlineData(null)]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    public void Tombstones_are_removed_when_they_expire_despite_restarts(LossMode? restart)
    {
        KeyedLog log = Written();
        Assert.False(CheckAndFlush(log).IsDue);
        log.World.NowMs += RetentionMs;
        Assert.True(CheckAndFlush(log).IsDue);
        Assert.NotNull(log.Compact());
        Assert.Equal(["a=", "b=1"], Left(log)); // readers have delete.retention.ms to see it
        log.World.NowMs += RetentionMs - 1;
        if (restart is { } mode)
        {
            log.World.State.Write(new StateBatch(), sync: true); // as others do all the time; else it would be compacted once more
            log.Restart(mode);
        }

        Assert.False(CheckAndFlush(log).IsDue);
        Assert.Null(log.Compact());
        log.World.NowMs += 1;
        Assert.True(CheckAndFlush(log).IsDue);
        Assert.NotNull(log.Compact());
        Assert.Equal(["b=1"], Left(log));
        log.World.NowMs += 10 * KeyedLog.DayMs;
        Assert.False(CheckAndFlush(log).IsDue);
        Assert.Null(log.Compact());
        log.RequireSound();
    }

    /// <summary>The log was compacted by a version that did not store when its tombstones expire.</summary>
    [Fact]
    public void An_older_log_without_a_stored_tombstone_expiry_is_compacted_once_to_find_it()
    {
        KeyedLog log = Written();
        log.World.NowMs += RetentionMs;
        _ = CheckAndFlush(log);
        Assert.NotNull(log.Compact());
        log.Reopen();
        var batch = new StateBatch();
        batch.Delete(StateKey.Of(LogWorld.Id, StateKind.TombstonesExpiry));
        log.World.State.Write(batch, sync: true);
        log.Restart(LossMode.KeepAll);
        Assert.True(CheckAndFlush(log).IsDue);
        Assert.NotNull(log.Compact());
        Assert.Equal(["a=", "b=1"], Left(log));
        Assert.False(CheckAndFlush(log).IsDue);
        log.World.NowMs += RetentionMs;
        Assert.NotNull(log.Compact());
        Assert.Equal(["b=1"], Left(log));
    }

    /// <summary>A materialized table that has not read the tombstone yet would keep its key forever.</summary>
    [Fact]
    public void A_tombstone_that_is_still_needed_is_checked_again_a_minute_later()
    {
        KeyedLog log = Written();
        log.World.NowMs += RetentionMs;
        _ = CheckAndFlush(log);
        Assert.NotNull(log.Compact());
        log.World.NowMs += RetentionMs;
        Assert.NotNull(log.Compact(tombstonesStayFrom: Offset.Zero));
        Assert.Equal(["a=", "b=1"], Left(log));
        Assert.False(CheckAndFlush(log).IsDue);
        log.World.NowMs += 60_000;
        Assert.True(CheckAndFlush(log).IsDue);
        Assert.NotNull(log.Compact());
        Assert.Equal(["b=1"], Left(log));
    }

    /// <summary>Otherwise a Kafka fetch would invent a control record, which kafka-go and kafka-python pass to the application.</summary>
    [Fact]
    public void The_last_tombstone_stays_without_further_compactions_until_a_record_follows()
    {
        KeyedLog log = Written();
        log.Append(("c", null), ("b", null));
        log.World.Commit();
        for (int i = 0; i < 2; i++)
        {
            log.World.NowMs += RetentionMs;
            Assert.True(CheckAndFlush(log).IsDue);
            Assert.NotNull(log.Compact());
        }

        Assert.Equal(["b="], Left(log));
        log.World.NowMs += 10 * KeyedLog.DayMs;
        Assert.False(CheckAndFlush(log).IsDue);

        log.Append(("d", "1"));
        log.World.Commit();
        log.World.NowMs += RetentionMs;
        Assert.True(CheckAndFlush(log).IsDue);
        Assert.NotNull(log.Compact());
        Assert.Equal(["d=1"], Left(log));
    }

    [Fact]
    public void A_log_with_occasional_writes_is_not_rolled_or_compacted_as_idle()
    {
        KeyedLog log = Written();
        for (int i = 0; i < 10; i++)
        {
            log.World.NowMs += RetentionMs - 1;
            Assert.False(CheckAndFlush(log).IsDue);
            Assert.Equal(1, log.Log.SegmentCount);
            log.Append(("c", $"{i}"));
        }
    }

    private static KeyedLog Written()
    {
        var log = new KeyedLog(Config);
        log.World.BeginEpoch(1);
        log.Append(("a", "1"));
        log.Append(("a", null), ("b", "1"));
        log.World.Commit();
        return log;
    }

    /// <summary>As in the broker, a rolled segment is flushed before it counts for compaction.</summary>
    private static DirtyStats CheckAndFlush(KeyedLog log)
    {
        _ = log.Log.MeasureDirty(log.World.NowMs);
        log.World.Commit();
        return log.Log.MeasureDirty(log.World.NowMs);
    }

    private static string[] Left(KeyedLog log) => [.. log.ReadAll().Select(r => $"{r.Key}={r.Value}")];
}
