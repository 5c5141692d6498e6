using LogBroker.Client;

namespace LogBroker.Features.Tests;

// snippet
public sealed class TakeoverTests
{
    [Fact]
    public async Task Another_consumer_resumes_where_a_crashed_one_stopped()
    {
        await using LogBrokerTestServer broker = await LogBrokerTestServer.StartAsync();
        await using LogBrokerClient client = broker.CreateClient();
        await client.Topics.EnsureAsync("orders", topic => topic.Partitions = 1);
        await using var producer = client.CreateProducer<string, string>("orders");
        await producer.ProduceAsync("customer-7", "two coffees");
        var billing = new ConsumerOptions { GroupId = "billing", Topics = ["orders"], SessionTimeout = TimeSpan.FromSeconds(1) };

        LogBrokerClient doomed = broker.CreateClient();
        var first = doomed.CreateConsumer<string, string>(billing).ConsumeAsync().GetAsyncEnumerator();
        Assert.True(await first.MoveNextAsync());
        await doomed.DisposeAsync();    // as the end of its process: the order is not committed, and the group not left

        await using var second = client.CreateConsumer<string, string>(billing);
        await foreach (var order in second.ConsumeAsync())
        {
            Assert.Equal("two coffees", order.Value);
            break;
        }
    }
}
// end
