using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

/// <summary>Admin changes that time out without a response.</summary>
public sealed class UnansweredChangeTests
{
    /// <summary>Regression: creating a topic was reported as failed although the topic was created.</summary>
    [Fact]
    public async Task AChangeWithoutAResponseHasAnUnknownOutcome()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync();
        await using var client = new LogBrokerClient(new LogBrokerClientOptions
        {
            Servers = broker.Address,
            RequestTimeout = TimeSpan.FromMilliseconds(500),
            ConnectTimeout = Clients.ConnectTimeMax,
            NodeConnectTimeout = Clients.ConnectTimeMax,
        });

        // The first calls may time out before the client is connected.
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while (await Record.ExceptionAsync(() => client.Topics.CreateAsync("first"))
            is LogBrokerException { Reason: not ErrorCode.TopicAlreadyExists })
        {
            Assert.False(patience.IsCancellationRequested, "the client did not connect");
        }

        broker.Pause();
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Topics.CreateAsync("t"));
        var request = await Assert.ThrowsAnyAsync<LogBrokerException>(() => client.Topics.CreateAsync("t", validateOnly: true));
        Assert.Equal(ErrorCode.Timeout, request.Reason);
    }
}
