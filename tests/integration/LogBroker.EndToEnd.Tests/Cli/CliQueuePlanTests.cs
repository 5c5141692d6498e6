namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary>The warnings of <c>queue alter</c>, which the console shows too.</summary>
public sealed class CliQueuePlanTests(CliBroker broker) : IClassFixture<CliBroker>
{
    [Theory]
    [InlineData("--attempts 2", "a job is dead-lettered after 2 failed attempts")]
    [InlineData("--ttl 1h --dead-letter-topic ", "after it was due is dropped")]
    [InlineData("--dead-letter-topic elsewhere", "no longer lists or redrives them")]
    [InlineData("--set errors.deadletterqueue.copy.record.enable=false", "has no copy of its record")]
    [InlineData("--set share.isolation.level=read_uncommitted", "aborted transactions")]
    [InlineData("--filter key=a", "finished without a delivery")]
    [InlineData("--remove-topic TOPIC", "loses 2 unfinished jobs")]
    [InlineData("--attempts -1 --lock 1m", null)]
    public async Task A_change_warns_only_if_it_can_lose_jobs(string options, string? warning)
    {
        CliQueue queue = await CliQueue.With(broker, "a\nb\n");
        await queue.Until("ready", 2);
        CliRun run = (await queue.Run("alter", [.. options.Replace("TOPIC", queue.Name).Split(' '), "--dry-run"])).MustSucceed();
        Assert.Equal(warning is not null, run.Error.Contains("warning: ", StringComparison.Ordinal));
        Assert.Contains(warning ?? "dry run", run.Error);
    }
}
