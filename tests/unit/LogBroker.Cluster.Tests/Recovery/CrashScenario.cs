using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// A broker scenario that can crash at any disk operation. It records the acknowledged changes and checks them after recovery.
/// </summary>
internal abstract class CrashScenario
{
    public long Operations => Node.Machine.Operations;

    protected TestBroker Node { get; } = TestBroker.New();

    /// <summary>
    /// Runs the scenario to count its disk operations, then again with a crash at one of them each time. Every run must recover all
    /// acknowledged changes. At effort 2, the four loss modes divide the operations among them.
    /// </summary>
    public static async Task CrashEverywhere(Func<CrashScenario> begin, LossMode mode, long operationsMin, long operationsMax)
    {
        CrashScenario whole = begin();
        var points = new SimCrashPoints();
        whole.Node.Machine.Recorder = points;
        Assert.True(await whole.Run(crashAt: null));
        long operations = whole.Operations;
        Assert.InRange(operations, operationsMin, operationsMax);
        foreach (long at in points.Sample(TestEffort.Stride(4), mode))
        {
            CrashScenario scenario = begin();
            bool ended = await scenario.Run(at);
            Assert.False(ended, $"operation {at} of {operations} was not reached");
            try
            {
                await scenario.RecoverAndCheck(mode, seed: (int)at);
            }
            catch (Exception e)
            {
                Assert.Fail($"{mode}, crash at operation {at} of {operations}: {e}");
            }
        }
    }

    /// <summary>Returns true when the scenario completed, and false when the machine crashed during it.</summary>
    public async Task<bool> Run(long? crashAt)
    {
        Node.Machine.CrashAt = crashAt;
        try
        {
            await Live();
            return true;
        }
        catch (SimulatedCrashException)
        {
            return false;
        }
    }

    public abstract Task RecoverAndCheck(LossMode mode, int seed);

    protected abstract Task Live();
}
