using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Creates test clients with short retry backoffs.</summary>
internal static class Clients
{
    public static ProducerOptions SmallBatches { get; } = new() { BatchBytes = 1024 };

    /// <summary>The longest connect timeout, for clients that must reach the first server that they try.</summary>
    public static TimeSpan ConnectTimeMax { get; } = TimeSpan.FromMinutes(1);

    public static LogBrokerClient Of(FakeBroker broker) => Of(broker.Address);

    public static LogBrokerClient Of(string servers) => new(new LogBrokerClientOptions
    {
        Servers = servers,
        RetryBackoff = TimeSpan.FromMilliseconds(2),
        RetryBackoffMax = TimeSpan.FromMilliseconds(50),
    });

    /// <summary>
    /// Creates a client on the test's clock. Connecting still takes real time, and after a connect timeout the client would wait on the
    /// frozen clock, so it gets the longest connect timeout.
    /// </summary>
    public static LogBrokerClient Of(FakeBroker broker, FakeTimeProvider clock) => new(new LogBrokerClientOptions
    {
        Servers = broker.Address,
        TimeProvider = clock,
        ConnectTimeout = ConnectTimeMax,
        NodeConnectTimeout = ConnectTimeMax,
    });

    /// <summary>
    /// Produces one record to connect the client to the leader of "t", so that producers with short timeouts need not connect first.
    /// Returns the record.
    /// </summary>
    public static async Task<string> ConnectAsync(LogBrokerClient client)
    {
        await using Producer producer = client.CreateProducer();
        await producer.ProduceAsync("t", ProducerFaultTests.Record(99_999_999, 0));
        return ProducerFaultTests.Text(99_999_999);
    }
}
