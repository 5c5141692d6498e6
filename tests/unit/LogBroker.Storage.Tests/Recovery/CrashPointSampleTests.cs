using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>A fixed step through the operations once left half of the journal's out of every test run.</summary>
public sealed class CrashPointSampleTests
{
    [Fact]
    public void The_four_loss_modes_together_crash_at_every_operation_of_the_journal()
    {
        SimCrashPoints points = JournalScript.CrashPointsOf(JournalScript.Lazy);
        IEnumerable<long> sampled = Enum.GetValues<LossMode>().SelectMany(mode => points.Sample(stride: 4, mode));
        Assert.Equal(Enumerable.Range(1, points.Count).Select(operation => (long)operation), sampled.Distinct().Order());
    }

    [Theory]
    [InlineData(LossMode.KeepAll)]
    [InlineData(LossMode.Reordered)]
    public void A_wide_stride_still_reaches_each_call_on_each_type_of_file(LossMode mode)
    {
        var machine = new SimMachine();
        SimCrashPoints points = SimCrashPoints.Of(machine, () =>
        {
            machine.StopsAtNext("rename", "/data/meta.json");
            machine.StopsAtNext("pwrite", "/data/0.index");
            for (int segment = 0; segment < 50; segment++)
            {
                machine.StopsAtNext("pwrite", $"/data/{segment}.log");
            }
        });

        Assert.Equal([1, 2, 3 + (int)mode], points.Sample(stride: 100, mode));
        Assert.Equal(52, points.Sample(stride: 1, mode).Count());
    }
}
