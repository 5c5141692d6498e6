using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Client.Tests;

/// <summary>Clients for tests: quick to retry.</summary>
internal static class Clients
{
    public static ProducerOptions SmallBatches { get; } = new() { BatchBytes = 1024 };

    /// <summary>For clients that must get through to the first server they try: the most that they take.</summary>
    public static TimeSpan ConnectTimeMax { get; } = TimeSpan.FromMinutes(1);

    public static LogBrokerClient Of(FakeBroker broker) => Of(broker.Address);

    public static LogBrokerClient Of(string servers) => new(new LogBrokerClientOptions
    {
        Servers = servers,
        RetryBackoff = TimeSpan.FromMilliseconds(2),
        RetryBackoffMax = TimeSpan.FromMilliseconds(50),
    });

    /// <summary>
    /// One whose time passes only when the test says so. That of a connection passes all the same: after one that took too long the client
    /// would wait for a clock that stands, so it has all the time there is.
    /// </summary>
    public static LogBrokerClient Of(FakeBroker broker, FakeTimeProvider clock) => new(new LogBrokerClientOptions
    {
        Servers = broker.Address,
        TimeProvider = clock,
        ConnectTimeout = ConnectTimeMax,
        NodeConnectTimeout = ConnectTimeMax,
    });

    /// <summary>
    /// Connects a client to the leader of "t", by a record: producers with little time then need none of it for that. Returns the record.
    /// </summary>
    public static async Task<string> ConnectAsync(LogBrokerClient client)
    {
        await using Producer patient = client.CreateProducer();
        await patient.ProduceAsync("t", ProducerFaultTests.Record(99_999_999, 0));
        return ProducerFaultTests.Text(99_999_999);
    }
}
