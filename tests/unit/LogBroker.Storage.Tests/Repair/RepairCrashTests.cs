using LogBroker.Protocol;
using LogBroker.TestKit;
using static LogBroker.Storage.Tests.TestRepair;

namespace LogBroker.Storage.Tests;

/// <summary>
/// Crashes at every disk operation from the quarantine of a log to its next start. The log must then be repaired, or be repaired by the
/// next attempt, and no record may be lost or changed.
/// </summary>
[Trait(TestTraits.Category, TestTraits.CrashPoints)]
public sealed class RepairCrashTests
{
    private const string Sealed = "two sealed segments";
    private const string Active = "the active segment, with records after the checkpoint";
    private const string Missing = "missing segments";
    private const string LostTail = "a short active segment";
    private const string BeforeStart = "the segment of the log start";
    private const string Compacted = "a source that is compacted less";
    private const string SourceCompacted = "a source that is compacted further";
    private const int InChecksum = 18;

    public static MatrixTheoryData<string, LossMode> KindsAndLosses => new(
        [Sealed, Active, Missing, LostTail, BeforeStart, Compacted, SourceCompacted], Enum.GetValues<LossMode>());

    [Theory]
    [MemberData(nameof(KindsAndLosses))]
    public void The_log_is_repaired_after_a_crash_at_any_operation(string kind, LossMode mode)
    {
        LogWorld source = SourceFor(kind);
        LogWorld world = Damaged(kind).World;
        SimCrashPoints points = SimCrashPoints.Of(world.Machine, () => RepairAll(world, source));
        Assert.InRange(points.Count, 10, 200);
        foreach (long at in points.Sample(stride: 1, mode))
        {
            try
            {
                KeyedLog log = CrashAt(kind, at, source);
                log.World.Restart(mode, (int)at);
                RepairAndCheck(kind, log, source);
            }
            catch (Exception e)
            {
                Assert.Fail($"operation {at}: {e}");
            }
        }
    }

    [HeavyTheory]
    [MemberData(nameof(KindsAndLosses))]
    public void The_log_is_repaired_after_a_second_crash_in_its_recovery_or_in_the_next_attempt(string kind, LossMode mode)
    {
        LogWorld source = SourceFor(kind);
        LogWorld world = Damaged(kind).World;
        foreach (long at in SimCrashPoints.Of(world.Machine, () => RepairAll(world, source)).Sample(TestEffort.Stride(40), mode))
        {
            for (int later = 1; ; later++)
            {
                KeyedLog log = CrashAt(kind, at, source);
                log.World.Machine.Restart(mode, new Random((int)at));
                log.World.Machine.CrashAt = log.World.Machine.Operations + later;
                try
                {
                    log.World.Start();
                    RepairAll(log.World, source);
                    break;
                }
                catch (SimulatedCrashException)
                {
                    log.World.Restart(mode == LossMode.KeepAll ? LossMode.LoseUnsynced : mode, later);
                    RepairAndCheck(kind, log, source);
                }
            }
        }
    }

    /// <summary>The next start renamed the file before that write was durable, and the copies then counted as compacted.</summary>
    [Fact]
    public void A_power_cut_after_a_kill_in_the_write_that_decides_a_repair_does_not_undo_that_write()
    {
        LogWorld source = SourceFor(Compacted);
        KeyedLog KilledAt(long operation)
        {
            KeyedLog killed = CrashAt(Compacted, operation, source);
            killed.World.Machine.Restart(LossMode.KeepAll, new Random(0));
            return killed;
        }

        long deciding = Damaged(Compacted).World.Machine.Operations + 1;
        while (KilledAt(deciding).World.State.Get(StateKey.Of(LogWorld.Id, StateKind.RepairedSegment)) is null)
        {
            deciding++;
        }

        for (int inStart = 1; ; inStart++)
        {
            KeyedLog log = KilledAt(deciding);
            LogWorld world = log.World;
            world.Machine.CrashAt = world.Machine.Operations + inStart;
            if (Record.Exception(world.Start) is not { } crash)
            {
                break;
            }

            Assert.IsType<SimulatedCrashException>(crash);
            world.Restart(LossMode.LoseUnsynced);
            RepairAndCheck(Compacted, log, source);
        }
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void A_truncation_at_damage_happens_whole_or_not_at_all(LossMode mode)
    {
        static void Truncate(LogWorld world)
        {
            SegmentRepair repair = Begin(world, truncateAt: new Offset(30));
            repair.Install(new StateBatch(), Rewrite(repair)!.Value);
            world.Start();
        }

        LogWorld source = SourceFor(Sealed);
        LogWorld whole = Damaged(Sealed).World;
        foreach (long at in SimCrashPoints.Of(whole.Machine, () => Truncate(whole)).Sample(stride: 1, mode))
        {
            KeyedLog log = Damaged(Sealed);
            log.World.Machine.CrashAt = at;
            Assert.Throws<SimulatedCrashException>(() => Truncate(log.World));
            log.World.Restart(mode, (int)at);
            int kept = RepairAll(log.World, source) == 0 ? 30 : 80;
            Assert.Equal(log.Appended.Take(kept), log.ReadAll());
        }
    }

    private static LogWorld SourceFor(string kind)
    {
        KeyedLog source = Replica(segmentBytes: 3_000, TopicCleanup.Compact);
        Assert.True(kind != SourceCompacted || source.Compact() is not null);
        return source.World;
    }

    private static KeyedLog Damaged(string kind)
    {
        KeyedLog log = Replica(cleanup: kind is Compacted or SourceCompacted ? TopicCleanup.Compact : TopicCleanup.Delete);
        LogWorld world = log.World;
        world.State.Write(new StateBatch().Put(StateKey.OfNode("test"u8), [1]), sync: true); // the checkpoint is durable
        string[] segments = SegmentsOf(world);
        switch (kind)
        {
            case Active:
                log.Append(("k", "after the checkpoint"));
                Flip(world, InChecksum, 76);
                world.Restart(LossMode.KeepAll);
                break;
            case Missing:
                world.Disk.DeleteFile(segments[0]);
                world.Disk.DeleteFile(segments[2]);
                world.Disk.SyncDirectory(LogWorld.Directory);
                world.Restart(LossMode.KeepAll);
                break;
            case LostTail:
                world.Disk.CorruptLength(segments[^1], 300);
                world.Restart(LossMode.KeepAll);
                break;
            case BeforeStart:
                log.Log.AdvanceLogStart(new Offset(29));
                Flip(world, InChecksum, 24, 30);
                break;
            case Compacted:
                Assert.NotNull(log.Compact());
                Flip(world, InChecksum, 0);
                break;
            default:
                Flip(world, InChecksum, 30, 60);
                break;
        }

        return log;
    }

    private static KeyedLog CrashAt(string kind, long operation, LogWorld source)
    {
        KeyedLog log = Damaged(kind);
        log.World.Machine.CrashAt = operation;
        Assert.Throws<SimulatedCrashException>(() => RepairAll(log.World, source));
        return log;
    }

    private static void RepairAndCheck(string kind, KeyedLog log, LogWorld source)
    {
        RepairAll(log.World, source);
        RequireWhole(kind, log, source);
        log.World.BeginEpoch(6);
        log.Append(("k1", "after the repair"));
        log.World.Commit();
        log.Restart(LossMode.LoseUnsynced);
        Assert.Null(Scrub(log.Log));
        RequireWhole(kind, log, source);
    }

    private static void RequireWhole(string kind, KeyedLog log, LogWorld source)
    {
        if (kind == Active && log.Log.Bounds.End.Value == 80)
        {
            log.Appended.RemoveAt(80); // it was never flushed
        }

        Assert.Equal(log.Appended.Count, log.Log.Bounds.End.Value);
        log.RequireSameTable();
        switch (kind)
        {
            case Compacted:
                Assert.Equal(Offset.Zero, log.Log.CleanedUpto);
                break;
            case SourceCompacted:
                Assert.Equal(source.Log.SupersededUpto, log.Log.SupersededUpto);
                break;
            default:
                Assert.Equal(log.Appended.Skip(kind == BeforeStart ? 29 : 0), log.ReadAll());
                break;
        }

        Assert.Equal(kind == LostTail, StoredTailLoss.Load(log.World.State, LogWorld.Id) == TailLoss.Damaged);
        log.RequireNoDamage();
        Assert.Null(log.World.Failure.Cause);
        Assert.DoesNotContain(log.World.Disk.AllFiles, file => file.EndsWith(".tmp", StringComparison.Ordinal));
    }
}
