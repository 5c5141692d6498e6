using LogBroker.Protocol;

namespace LogBroker.Client.Tests;

public sealed class OlderBrokerFilterTests
{
    [Fact]
    public async Task A_broker_without_filters_causes_an_error_and_no_unfiltered_record_is_delivered()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await ConsumerRun.ProduceAsync(client, 0, 1);
        await using Consumer consumer = client.CreateConsumer(ConsumerRun.Options() with { Filter = "refund" });

        IAsyncEnumerable<ConsumedRecord>[] reads =
            [client.ReadAsync("t", Position.Start, Position.End, null, new() { Filter = "refund" }), consumer.ConsumeAsync()];
        foreach (IAsyncEnumerable<ConsumedRecord> read in reads)
        {
            var error = await Assert.ThrowsAsync<LogBrokerException>(() => read.FirstAsync().AsTask());
            Assert.Equal(ErrorCode.UnsupportedVersion, error.Reason);
            Assert.Contains($"{broker.Address} is too old for filters", error.Message);
        }
    }
}
