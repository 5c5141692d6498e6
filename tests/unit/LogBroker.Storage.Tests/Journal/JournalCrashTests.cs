using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>J1 to J5 of docs/internals/storage.md, with a crash at every operation.</summary>
[Trait(TestTraits.Category, TestTraits.CrashPoints)]
[Guarantee("Acknowledged means durable")]
public sealed class JournalCrashTests
{
    public static MatrixTheoryData<string, LossMode> KindsAndLosses => new(
        [JournalScript.Lazy, JournalScript.Eager, JournalScript.Tight, JournalScript.Lanes, JournalScript.Growing],
        Enum.GetValues<LossMode>());

    [Theory]
    [MemberData(nameof(KindsAndLosses))]
    public void The_node_recovers_from_a_crash_at_any_operation(string kind, LossMode mode)
    {
        SimCrashPoints points = JournalScript.CrashPointsOf(kind);
        Assert.InRange(points.Count, 200, 2_000);
        foreach (long at in points.Sample(TestEffort.Stride(4), mode))
        {
            JournalScript.CheckCrashAt(kind, at, mode);
        }
    }

    [HeavyTheory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void The_node_recovers_from_a_crash_during_journal_replay(LossMode mode)
    {
        foreach (long at in JournalScript.CrashPointsOf(JournalScript.Lazy).Sample(TestEffort.Stride(100), mode))
        {
            for (int inStart = 1; ; inStart++)
            {
                JournalNode node = JournalScript.CrashAt(JournalScript.Lazy, at, mode);
                node.Machine.CrashAt = node.Machine.Operations + inStart;
                if (Record.Exception(node.Open) is not { } crash)
                {
                    break;
                }

                Assert.IsType<SimulatedCrashException>(crash);
                node.Crash(mode == LossMode.KeepAll ? LossMode.LoseUnsynced : mode, inStart);
                node.Open();
                node.Check($"{mode}, operation {at}, then {inStart} of the start");
            }
        }
    }
}
