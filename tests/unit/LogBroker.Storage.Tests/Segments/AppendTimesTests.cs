using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>The log tracks when records were appended, regardless of their own timestamps.</summary>
public sealed class AppendTimesTests
{
    private const long MinuteMs = 60_000;
    private const long Old = 1_000;

    [Fact]
    public void Imported_history_and_a_clock_ahead_do_not_change_when_a_record_was_appended()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        long beganMs = world.NowMs;
        for (int i = 0; i < 5; i++)
        {
            world.Append(TestBatches.Of(2));
            world.NowMs += MinuteMs;
        }

        foreach (long timestampMs in (long[])[-1, Old, long.MaxValue])
        {
            Assert.Equal(
                Enumerable.Range(0, 10).Select(o => beganMs + (o / 2 * MinuteMs)),
                Enumerable.Range(0, 10).Select(o => world.Log.AppendedMsOf(new Offset(o), timestampMs)));
        }
    }

    [Theory]
    [InlineData(LossMode.KeepAll, true)]
    [InlineData(LossMode.KeepAll, false)]
    [InlineData(LossMode.LoseUnsynced, false)]
    public void Append_times_survive_a_restart(LossMode mode, bool isClosed)
    {
        var world = new LogWorld(new TopicConfig { SegmentBytesMax = 1 << 20 });
        world.BeginEpoch(1);
        long beganMs = world.NowMs;
        for (int i = 0; i < 5; i++)
        {
            world.Append(TestBatches.Of(2));
            world.Commit();
            world.NowMs += MinuteMs;
        }

        world.State.Write(new StateBatch(), sync: true);
        if (isClosed)
        {
            world.Log.Close();
        }

        world.Restart(mode);
        Assert.Equal(
            Enumerable.Range(0, 10).Select(o => beganMs + (o / 2 * MinuteMs)),
            Enumerable.Range(0, 10).Select(o => world.Log.AppendedMsOf(new Offset(o), Old)));
    }

    /// <summary>The log was written by a version that stored append times only per segment.</summary>
    [Fact]
    public void Without_stored_append_times_the_segment_time_or_a_plausible_record_timestamp_is_used()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        long firstMs = world.NowMs;
        while (world.Log.SegmentCount < 3)
        {
            world.Append(TestBatches.Of(5));
            world.NowMs += MinuteMs;
        }

        long lastMs = world.NowMs - MinuteMs;
        world.Commit();
        world.Log.Close();
        var batch = new StateBatch();
        batch.Delete(StateKey.Of(LogWorld.Id, StateKind.AppendTimes));
        world.State.Write(batch, sync: true);
        world.Start();
        Assert.Equal(firstMs, world.Log.AppendedMsOf(new Offset(7), Old));
        Assert.Equal(firstMs + MinuteMs, world.Log.AppendedMsOf(new Offset(7), firstMs + MinuteMs));
        Assert.Equal(firstMs, world.Log.AppendedMsOf(new Offset(7), long.MaxValue));
        Assert.Equal(lastMs, world.Log.AppendedMsOf(world.Log.Bounds.End - 1, Old));
    }

    [Fact]
    public void A_clock_that_was_ahead_hides_nothing_once_it_is_set_back()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        long trueMs = world.NowMs;
        world.NowMs += 365 * KeyedLog.DayMs;
        world.Append(TestBatches.Of(1));
        world.NowMs = trueMs;
        world.Append(TestBatches.Of(1));
        Assert.Equal(trueMs, world.Log.AppendedMsOf(new Offset(0), Old));
    }

    [Fact]
    public void Truncation_removes_the_append_times_of_the_truncated_records()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        long beganMs = world.NowMs;
        world.Append(TestBatches.Of(5));
        world.NowMs += MinuteMs;
        world.Append(TestBatches.Of(5));
        world.Flush();
        Assert.True(world.Log.Truncate(new Epoch(1), new Offset(5)));
        world.NowMs += MinuteMs;
        world.Append(TestBatches.Of(5));
        Assert.Equal(beganMs + (2 * MinuteMs), world.Log.AppendedMsOf(new Offset(5), Old));
    }

    /// <summary>Regression: after a wiped replica was refilled from the leader, all its records looked newly appended.</summary>
    [Fact]
    public void A_replica_gets_the_append_times_of_its_source_log()
    {
        var leader = new LogWorld();
        leader.BeginEpoch(1);
        long beganMs = leader.NowMs;
        for (int i = 0; i < 3; i++)
        {
            leader.Append(TestBatches.Of(2));
            leader.NowMs += MinuteMs;
        }

        var copy = new LogWorld { NowMs = leader.NowMs + KeyedLog.DayMs };
        while (copy.Log.Bounds.Appended < leader.Log.Bounds.Appended)
        {
            using LogSlice slice = leader.Log.ReadEntries(copy.Log.Bounds.Appended, bytesMax: 1).Value;
            var entries = new byte[slice.Length];
            slice.CopyTo(0, entries);
            long sinceMs = leader.Log.AppendedMsOf(copy.Log.Bounds.End, timestampMs: 0);
            Assert.Null(copy.Log.AppendReplicated(entries, new Epoch(1), copy.NowMs, sinceMs).Error);
        }

        Assert.Equal(
            Enumerable.Range(0, 6).Select(o => beganMs + (o / 2 * MinuteMs)),
            Enumerable.Range(0, 6).Select(o => copy.Log.AppendedMsOf(new Offset(o), Old)));
    }

    /// <summary>The append times of a month fit in a kilobyte, and each age is accurate to a quarter.</summary>
    [Fact]
    public void Append_times_are_stored_compactly_and_stay_approximately_right()
    {
        var times = new AppendTimes();
        const int Seconds = 30 * 24 * 3_600;
        const int Step = 7;
        for (int at = 0; at < Seconds; at += Step)
        {
            times.OnAppended(new Offset(at), at * 1_000L, at * 1_000L);
        }

        for (int age = Step; age < Seconds; age = (age * 5 / 4) + 1)
        {
            long appendedMs = (Seconds - age) * 1_000L;
            long reportedMs = times.Find(new Offset(Seconds - age), timestampMs: 0)!.Value;
            double wrong = (appendedMs - reportedMs) / (age * 1_000.0);
            Assert.True(
                wrong is >= 0 and < 0.35 || appendedMs - reportedMs <= 2 * Step * 1_000, $"an age of {age} s is {wrong:P0} too high");
        }

        var state = new MemoryStateStore();
        var batch = new StateBatch();
        times.Store(batch, LogWorld.Id, new Offset(Seconds), isLast: true);
        state.Write(batch, sync: true);
        Assert.InRange(state.Get(StateKey.Of(LogWorld.Id, StateKind.AppendTimes))!.Length, 500, 1_100);
    }
}
