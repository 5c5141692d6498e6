namespace LogBroker.Simulator.Tests;

/// <summary>The order of results, and failures, when seeds run on several threads.</summary>
public sealed class ParallelSeedsTests
{
    [Fact]
    public void ASlowSeedHoldsUpNoOtherAndKeepsItsPlace()
    {
        using var othersEnded = new CountdownEvent(9);
        ulong Run(ulong seed)
        {
            if (seed == 5)
            {
                Assert.True(othersEnded.Wait(TimeSpan.FromMinutes(1)));
            }
            else
            {
                othersEnded.Signal();
            }

            return seed;
        }

        Assert.Equal([5, 6, 7, 8, 9, 10, 11, 12, 13, 14], ParallelSeeds.Run(first: 5, count: 10, threads: 2, Run));
    }

    [Fact]
    public void AnExceptionIsThrownInPlaceOfItsSeedAndEndsTheRun()
    {
        static ulong Run(ulong seed) => seed == 3 ? throw new InvalidOperationException() : seed;

        using IEnumerator<ulong> results = ParallelSeeds.Run(first: 1, count: ulong.MaxValue, threads: 2, Run).GetEnumerator();
        Assert.True(results.MoveNext());
        Assert.True(results.MoveNext());
        Assert.Throws<InvalidOperationException>(() => results.MoveNext());
    }
}
