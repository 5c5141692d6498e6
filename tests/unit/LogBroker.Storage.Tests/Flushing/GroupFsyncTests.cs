using LogBroker.TestKit;

namespace LogBroker.Storage.Tests;

/// <summary>Group commits of logs that were closed after they requested a flush.</summary>
public sealed class GroupFsyncTests
{
    /// <summary>Regression: deleting a topic between its append and the group commit stopped the broker.</summary>
    [Fact]
    public void AGroupCommitOfOnlyClosedLogsSyncsNothingAndTheNextOneWorks()
    {
        var world = new LogWorld();
        world.BeginEpoch(1);
        world.Append(TestBatches.Of(1));
        world.Flushes.Request(world.Log);
        world.Log.Dispose();
        Assert.Equal(0, world.Flushes.RunFlush());
        Assert.Null(world.Failure.Cause);

        FlushQueue flushes = world.Flushes;
        LogOpening again = PartitionLog.Open(world.Env, LogWorld.Id, LogWorld.Directory, world.Config, new LogOpenOptions(world.NowMs));
        flushes.Request(again.Log!);
        Assert.Equal(1, flushes.RunFlush());
    }

    [Theory]
    [InlineData(0)]
    [InlineData(3)]
    public void TheFsyncPoolRunsExactlyAsOftenAsRequested(int threads)
    {
        using var pool = new FsyncPool(threads);
        foreach (int count in (int[])[0, 1, 0, 2, 7, 0, 3])
        {
            int ran = 0;
            pool.Run(count, _ => Interlocked.Increment(ref ran));
            Assert.Equal(count, ran);
        }
    }
}
