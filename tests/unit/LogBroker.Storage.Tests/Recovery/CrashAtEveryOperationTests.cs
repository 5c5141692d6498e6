using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Faults 2, 3 (simulated), 6, 7 and 8.</summary>
[Trait(TestTraits.Category, TestTraits.CrashPoints)]
[Guarantee("Acknowledged means durable")]
public sealed class CrashAtEveryOperationTests
{
    private static readonly Lazy<SimCrashPoints> Points = new(() => PointsOf(hasHoles: true));

    public static MatrixTheoryData<LossMode, bool> LossesAndHoles => new(Enum.GetValues<LossMode>(), [true, false]);

    [Theory]
    [MemberData(nameof(LossesAndHoles))]
    public void Fault2_the_log_recovers_from_a_crash_at_any_operation(LossMode mode, bool hasHoles)
    {
        SimCrashPoints points = PointsOf(hasHoles);
        Assert.InRange(points.Count, 200, 2_000);
        foreach (int at in points.Sample(TestEffort.Stride(4), mode))
        {
            CrashScript script = CrashAt(at, mode, seed: at, hasHoles);
            script.Open();
            script.CheckRestarted($"{mode}, operation {at}");
            if (at % 2 == 0)
            {
                // Records that recovery reports as durable must survive an immediate second crash.
                script.Crash(LossMode.LoseUnsynced, seed: at);
                script.Open();
                script.CheckRestarted($"{mode}, operation {at}, power cut behind the recovery");
            }

            script.Produce(groups: 3);
            script.Crash(LossMode.LoseUnsynced, seed: at);
            script.Open();
            script.CheckRestarted($"{mode}, operation {at}, second crash");
        }
    }

    [Theory]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void Fault2_the_log_recovers_from_a_crash_during_recovery(LossMode mode)
    {
        foreach (int at in Points.Value.Sample(TestEffort.Stride(44), mode))
        {
            for (int inRecovery = 1; ; inRecovery++)
            {
                CrashScript script = CrashAt(at, mode, seed: at);
                script.Machine.CrashAt = script.Machine.Operations + inRecovery;
                try
                {
                    script.Open();
                    break;
                }
                catch (SimulatedCrashException)
                {
                    script.Crash(mode, seed: at + inRecovery);
                    script.Open();
                    script.CheckRestarted($"{mode}, operation {at}, then {inRecovery} of the recovery");
                }
            }
        }
    }

    [Fact]
    public void The_same_crash_gives_the_same_disk()
    {
        CrashScript[] twice = [CrashAt(150, LossMode.Reordered, 7), CrashAt(150, LossMode.Reordered, 7)];
        Assert.Equal(twice[0].Disk.AllFiles, twice[1].Disk.AllFiles);
        foreach (string path in twice[0].Disk.AllFiles)
        {
            Assert.True(twice[0].Disk.ReadAll(path).AsSpan().SequenceEqual(twice[1].Disk.ReadAll(path)), path);
        }
    }

    private static SimCrashPoints PointsOf(bool hasHoles)
    {
        var script = new CrashScript { Disk = { ExtendsFiles = hasHoles } };
        return SimCrashPoints.Of(script.Machine, script.Run);
    }

    private static CrashScript CrashAt(long operation, LossMode mode, int seed, bool hasHoles = true)
    {
        var script = new CrashScript { Disk = { ExtendsFiles = hasHoles } };
        script.Machine.CrashAt = operation;
        Assert.Throws<SimulatedCrashException>(script.Run);
        script.Crash(mode, seed);
        return script;
    }
}
