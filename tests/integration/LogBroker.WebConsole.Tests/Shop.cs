using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.WebConsole.Tests;

/// <summary>One broker with the topics of a small shop, started by the first test that needs it.</summary>
public sealed class Shop : IAsyncDisposable
{
    public const int Orders = 240;

    private static readonly DateTimeOffset Opening = DateTimeOffset.UtcNow.AddHours(-2);

    private ServerProcess? _server;

    public LogBrokerClient Client { get; private set; } = null!;

    public static DateTimeOffset TimeOf(int order) => Opening.AddMilliseconds(order * 17_341);

    public static ProducerRecord Record(string? key, string? value) =>
        new(key is null ? null : Encoding.UTF8.GetBytes(key), value is null ? null : Encoding.UTF8.GetBytes(value));

    public static ProducerRecord Order(int number)
    {
        string status = number % 40 == 7 ? "refunded" : ((string[])["paid", "shipped", "placed"])[number % 3];
        string items = $$"""[{"sku":"MUG-{{100 + (number * 7 % 60)}}","quantity":{{1 + (number % 4)}}}]""";
        string value = $$"""{"id":"A-{{4700 + number}}","status":"{{status}}","total":{{12 + (number * 37 % 190)}}.5,"items":{{items}}}""";
        return Record($"customer-{number * 7 % 31}", value) with
        {
            Timestamp = TimeOf(number),
            Headers = [new RecordHeader("source", Encoding.UTF8.GetBytes(number % 5 == 0 ? "app" : "web"))],
        };
    }

    /// <summary>Makes a topic if it is missing, and writes records to it.</summary>
    public static async Task WriteAsync(LogBrokerClient client, string topic, int partitions, IEnumerable<ProducerRecord> records)
    {
        await client.Topics.EnsureAsync(topic, spec => spec.Partitions = partitions);
        await using Producer producer = client.CreateProducer();
        foreach (ProducerRecord record in records)
        {
            await producer.EnqueueAsync(topic, record);
        }

        await producer.FlushAsync();
    }

    /// <summary>The address of its console.</summary>
    public async Task<string> SiteAsync()
    {
        if (_server is null)
        {
            _server = await ServerProcess.StartAsync(arguments:
            [
                "--groups:offsetspartitions", "1", "--groups:initialrebalancedelay", "0", "--storage:cleanerinterval", "50ms",
                "--queues:partitions", "1", "--console:sampleinterval", "1s", "--storage:retentioncheckinterval", "200ms",
            ]);
            Client = new LogBrokerClient(_server.GrpcAddress);
            await WriteAsync(Client, "orders", 4, Enumerable.Range(0, Orders).Select(Order));
        }

        return "http://" + _server.HttpAddress;
    }

    public async ValueTask DisposeAsync()
    {
        if (_server is not null)
        {
            await Client.DisposeAsync();
            await _server.DisposeAsync();
        }
    }
}
