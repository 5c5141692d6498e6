using LogBroker.Rpc;

namespace LogBroker.Client.Tests;

/// <summary>Readers of a broker that has no fetch streams, or behind a mesh that allows only the methods that it knows.</summary>
public sealed class LongPollTests
{
    [Theory]
    [InlineData(StatusCode.Unimplemented)]
    [InlineData(StatusCode.PermissionDenied)]
    public async Task A_reader_falls_back_to_long_polls_and_continues_through_an_upgrade(StatusCode refusal)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        broker.StreamRefusal = refusal;
        await using LogBrokerClient client = Clients.Of(broker);
        await using IAsyncEnumerator<ConsumedRecord> records = client.ReadAsync("t", Position.Start).GetAsyncEnumerator();
        for (int i = 0; i < 6; i++)
        {
            if (i == 3)
            {
                await broker.KillAsync();
                broker.StreamRefusal = null;
                await broker.StartAsync();
            }

            await ConsumerRun.ProduceAsync(client, i, 1);
            Assert.True(await records.MoveNextAsync());
            Assert.Equal(i, records.Current.Offset);
        }
    }
}
