using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

public sealed class OlderBrokerSearchTests
{
    [Fact]
    public async Task A_broker_without_search_is_named_and_not_taken_for_one_without_matches()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("orders", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1, topic: "orders");

        var error = await Assert.ThrowsAsync<LogBrokerException>(() => ReadmeSnippets.SearchAsync(client));
        Assert.Equal(ErrorCode.UnsupportedVersion, error.Reason);
        Assert.Contains($"{broker.Address} is too old", error.Message);
    }
}
