using LogBroker.Client.Tests;

[assembly: AssemblyFixture(typeof(WarmClient))]

namespace LogBroker.Client.Tests;

/// <summary>Sends one record before all tests, so that JIT compilation does not count against any test's deadline.</summary>
public sealed class WarmClient : IAsyncLifetime
{
    public async ValueTask InitializeAsync()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(0, 0));
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
