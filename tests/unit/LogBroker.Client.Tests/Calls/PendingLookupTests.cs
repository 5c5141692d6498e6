using LogBroker.Inspection;

namespace LogBroker.Client.Tests;

/// <summary>
/// Regression: the command line gave up on a server after two seconds, although the look-up of its name would have succeeded after five.
/// Here a stopped broker stands for a name that is not resolved yet.
/// </summary>
public sealed class PendingLookupTests
{
    [Fact]
    public async Task TheConnectTimeoutEndsACallOnlyWhenNoLookupIsPending()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        await broker.KillAsync();
        int rounds = 0;
        await using LogBrokerClient client = ClientOf(broker, _ => ++rounds < 3 ? Task.CompletedTask : null);

        var failure = await Assert.ThrowsAsync<ServerUnreachableException>(() => client.Topics.GetAsync("t"));
        Assert.Equal(3, failure.Attempts);
    }

    [Fact]
    public async Task ASurveyQueriesANodeAgainAfterItsLookup()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        await using FakeBroker absent = await FakeBroker.StartAsync();
        await broker.KillAsync();
        await absent.KillAsync();
        await using LogBrokerClient quick = ClientOf(broker, _ => broker.StartAsync());
        await using LogBrokerClient retrying = ClientOf(absent, _ => null);

        // The survey would fail if it fell back on the second client.
        await NodeSurvey.RunAsync(quick, retrying, topic: null, CancellationToken.None);
    }

    private static LogBrokerClient ClientOf(FakeBroker broker, Func<string, Task?> pendingLookup) => new(new LogBrokerClientOptions
    {
        Servers = broker.Address,
        ConnectTimeout = TimeSpan.Zero,
        PendingLookup = pendingLookup,
    });
}
