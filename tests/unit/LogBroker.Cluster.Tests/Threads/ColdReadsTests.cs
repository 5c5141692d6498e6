namespace LogBroker.Cluster.Tests;

public sealed class ColdReadsTests
{
    [Fact]
    public async Task A_cold_read_runs_on_a_dedicated_thread_and_its_failure_reaches_the_caller()
    {
        using var reads = new ColdReads();
        string? name = await reads.Run(() => Thread.CurrentThread.Name);
        Assert.StartsWith("cold-reads-", name, StringComparison.Ordinal);
        await Assert.ThrowsAsync<InvalidOperationException>(() => reads.Run<int>(() => throw new InvalidOperationException("read")));
    }

    [Fact]
    public async Task Queued_reads_finish_before_the_threads_stop_and_later_reads_run_on_the_calling_thread()
    {
        var reads = new ColdReads();
        using var gate = new ManualResetEventSlim();
        Task<int> waiting = reads.Run(() =>
        {
            gate.Wait(TestContext.Current.CancellationToken);
            return 7;
        });
        gate.Set();
        reads.Dispose();
        Assert.Equal(7, await waiting);
        int caller = Environment.CurrentManagedThreadId;
        Assert.Equal(caller, await reads.Run(() => Environment.CurrentManagedThreadId));
    }
}
