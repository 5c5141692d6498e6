using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Crashes at every disk operation of a scenario with compactions, merges, tombstone removal, a moving log start and a clean restart. The
/// log must open, keep all durable records, and represent the same table.
/// </summary>
[Trait(TestTraits.Category, TestTraits.CrashPoints)]
[Guarantee("Only a rule or a command deletes records")]
[Guarantee("Acknowledged means durable")]
public sealed class CompactionCrashTests
{
    private static readonly Lazy<SimCrashPoints> Points = new(() =>
    {
        KeyedLog log = New();
        return SimCrashPoints.Of(log.World.Machine, () => Live(log));
    });

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void The_log_recovers_from_a_crash_at_any_operation(LossMode mode)
    {
        Assert.InRange(Points.Value.Count, 200, 3_000);
        foreach (long at in Points.Value.Sample(TestEffort.Stride(4), mode))
        {
            try
            {
                KeyedLog log = CrashAt(at);
                log.Restart(mode, (int)at);
                RequireWhole(log);
                log.World.BeginEpoch(log.Log.Epochs.Last.Value + 1);
                log.Append(("k1", "behind the crash"));
                log.Roll();
                log.Compact();
                RequireWhole(log);
                log.Restart(LossMode.LoseUnsynced, (int)at);
                RequireWhole(log);
            }
            catch (Exception e)
            {
                Assert.Fail($"{mode}, operation {at}: {e}");
            }
        }
    }

    [HeavyTheory]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void The_log_recovers_from_a_crash_during_recovery(LossMode mode)
    {
        foreach (long at in Points.Value.Sample(TestEffort.Stride(20), mode))
        {
            for (int inRecovery = 1; ; inRecovery++)
            {
                KeyedLog log = CrashAt(at);
                Offset durable = log.Log.Bounds.Flushed;
                log.Log.Dispose();
                log.World.Machine.Restart(mode, new Random((int)at));
                log.World.Machine.CrashAt = log.World.Machine.Operations + inRecovery;
                try
                {
                    log.World.Start();
                    break;
                }
                catch (SimulatedCrashException)
                {
                    log.Restart(mode, (int)at + inRecovery);
                    Assert.True(log.Log.Bounds.End >= durable);
                    RequireWhole(log);
                }
            }
        }
    }

    private static KeyedLog New()
    {
        var log = new KeyedLog(KeyedLog.Compacted with
        {
            SegmentBytesMax = 2048,
            IndexIntervalBytes = 128,
            Cleanup = TopicCleanup.CompactAndDelete,
            DeleteRetentionMs = 100,
            RetentionMs = -1,
        });
        log.World.BeginEpoch(1);
        return log;
    }

    private static KeyedLog CrashAt(long operation)
    {
        KeyedLog log = New();
        log.World.Machine.CrashAt = operation;
        Assert.Throws<SimulatedCrashException>(() => Live(log));
        return log;
    }

    private static void Live(KeyedLog log)
    {
        Fill(log, batches: 14);
        log.Compact();
        log.World.BeginEpoch(2);
        Fill(log, batches: 8);
        log.Append(("k2", null), ("k3", "left"));
        Fill(log, batches: 6);
        log.Compact();
        log.World.NowMs += 100;
        Fill(log, batches: 10);
        log.Compact(); // removes the tombstone and merges small segments
        log.World.Commit();
        log.Log.AdvanceLogStart(new Offset(log.Log.Bounds.End.Value / 3));
        Fill(log, batches: 4);
        log.Reopen();
        Fill(log, batches: 9);
        log.Compact();
        Fill(log, batches: 3);
        log.World.Flush();
    }

    private static void Fill(KeyedLog log, int batches)
    {
        for (int i = 0; i < batches; i++)
        {
            log.Append(($"k{i % 4}", $"{log.Appended.Count} {new string('v', 150)}"), ($"k{i % 7}", $"{i} {new string('w', 90)}"));
            if (i % 3 == 0)
            {
                log.World.Flush();
            }
        }
    }

    private static void RequireWhole(KeyedLog log)
    {
        log.RequireSameTable();
        log.RequireNoDamage();
        Assert.Null(TestRepair.Scrub(log.Log)?.Damage);
        Assert.Null(log.World.Failure.Cause);
        Assert.DoesNotContain(log.World.Disk.AllFiles, f => f.EndsWith(".tmp", StringComparison.Ordinal));
    }
}
