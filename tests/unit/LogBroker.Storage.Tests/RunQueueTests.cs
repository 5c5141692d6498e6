namespace LogBroker.Storage.Tests;

public sealed class RunQueueTests : IDisposable
{
    private readonly string _proc = Directory.CreateTempSubdirectory("logbroker-proc-").FullName;

    public void Dispose() => Directory.Delete(_proc, recursive: true);

    [Theory]
    [InlineData("9.20 9.18 9.12 3/80 11206\n", false)]
    [InlineData("0.20 0.18 0.12 4/80 11206\n", true)]
    [InlineData("0.20 0.18 0.12 120/800 11206\n", true)]
    [InlineData("0.00 0.00 0.00 0/0 0\n", false)]
    [InlineData("", false)]
    public void Two_cores_are_busy_with_three_threads_beside_the_caller(string loadAverage, bool expected)
    {
        File.WriteAllText(Path.Combine(_proc, "stat"), "cpu  2 0 2\ncpu0 1 0 1\ncpu1 1 0 1\nctxt 7\n");
        File.WriteAllText(Path.Combine(_proc, "loadavg"), loadAverage);
        using RunQueue queue = RunQueue.TryOpen(_proc)!;
        Assert.Equal(expected, queue.AreCoresBusy());
    }

    [Fact]
    public void A_system_that_lists_no_cores_is_never_busy()
    {
        File.WriteAllText(Path.Combine(_proc, "stat"), "cpu  2 0 2\n");
        File.WriteAllText(Path.Combine(_proc, "loadavg"), "0.20 0.18 0.12 4/80 11206\n");
        using RunQueue queue = RunQueue.TryOpen(_proc)!;
        Assert.False(queue.AreCoresBusy());
    }

    [Fact]
    public void A_system_may_hide_the_count() => Assert.Null(RunQueue.TryOpen(_proc));
}
