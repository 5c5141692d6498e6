using LogBroker.TestKit;

namespace LogBroker.Cluster.Tests;

/// <summary>
/// One life of a broker that can be ended at any of its disk operations, with notes of what was answered, against which is held what a
/// crash left.
/// </summary>
internal abstract class CrashableLife
{
    public long Operations => Node.Machine.Operations;

    protected TestBroker Node { get; } = TestBroker.New();

    /// <summary>
    /// Runs a life to count its operations, then others with a crash at one of them; every one must recover to what it was promised. At
    /// effort 2, each of the four modes takes the operations that the others leave out.
    /// </summary>
    public static async Task CrashEverywhere(Func<CrashableLife> begin, LossMode mode, long operationsMin, long operationsMax)
    {
        CrashableLife whole = begin();
        var points = new SimCrashPoints();
        whole.Node.Machine.Recorder = points;
        Assert.True(await whole.Run(crashAt: null));
        long operations = whole.Operations;
        Assert.InRange(operations, operationsMin, operationsMax);
        foreach (long at in points.Sample(TestEffort.Stride(4), mode))
        {
            CrashableLife life = begin();
            bool ended = await life.Run(at);
            Assert.False(ended, $"operation {at} of {operations} was not reached");
            try
            {
                await life.RecoverAndCheck(mode, seed: (int)at);
            }
            catch (Exception e)
            {
                Assert.Fail($"{mode}, crash at operation {at} of {operations}: {e}");
            }
        }
    }

    /// <summary>True when the life came to its end, false when the machine stopped in it.</summary>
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
