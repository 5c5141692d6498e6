using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>J1 to J5 of docs/internals/storage.md, with a crash at every operation.</summary>
public sealed class JournalCrashTests
{
    public static MatrixTheoryData<string, LossMode> KindsAndLosses =>
        new([JournalScript.Lazy, JournalScript.Eager, JournalScript.Tight], Enum.GetValues<LossMode>());

    [Theory]
    [MemberData(nameof(KindsAndLosses))]
    public void Every_operation_may_be_the_last(string kind, LossMode mode)
    {
        long operations = JournalScript.CountOperations(kind);
        Assert.InRange(operations, 200, 2_000);
        int stride = TestEffort.Stride(8);
        for (long at = 1 + ((int)mode % stride); at <= operations; at += stride)
        {
            JournalScript.CheckCrashAt(kind, at, mode);
        }
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.LoseUnsynced)]
    [InlineData(LossMode.Torn)]
    [InlineData(LossMode.Reordered)]
    public void The_replay_may_crash_at_every_operation_too(LossMode mode)
    {
        long operations = JournalScript.CountOperations(JournalScript.Lazy);
        for (long at = 70; at <= operations; at += TestEffort.Stride(100))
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
