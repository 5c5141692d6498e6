namespace LogBroker.Rpc.Tests;

/// <summary>
/// Checks allocation limits. The runtime counts for the whole process, including JIT compilation and other threads, so one attempt below
/// the limit is enough.
/// </summary>
internal static class Allocated
{
    private const int RoundsMax = 20;

    public static async Task AssertUnderAsync(long bytesMax, Func<Task> work)
    {
        var least = long.MaxValue;
        for (var round = 0; round < RoundsMax && least >= bytesMax; round++)
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            await work();
            least = Math.Min(least, GC.GetTotalAllocatedBytes(precise: true) - before);
        }
        Assert.True(least < bytesMax, $"{least} bytes were allocated, in the best of {RoundsMax} rounds");
    }
}
