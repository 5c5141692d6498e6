// Produces to a started broker with the SDK and reads it back, with everything in it that trimming or ahead-of-time compilation could
// break: generated messages, serializers, JSON by source generation, all codecs, streams both ways. `aot-smoke HOST:PORT`; prints one line
// PASS or FAIL and exits 0 or 1. Also the program that the package tests compile against the packed packages.
using System.Text.Json.Serialization;
using LogBroker.Client;

if (args is not [var servers])
{
    Console.Error.WriteLine("usage: aot-smoke HOST:PORT");
    return 2;
}

// Before the first timer starts its thread. In an unoptimised native program the two threads race for the runtime's static constructors,
// and now and then the default comparer of strings stays null.
_ = AppContext.GetData(nameof(Smoke));

try
{
    using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(60));
    await Smoke.RunAsync(servers, deadline.Token);
    Console.WriteLine("PASS aot-smoke: the SDK produced and consumed");
    return 0;
}
catch (Exception e)
{
    Console.WriteLine("FAIL aot-smoke: " + e);
    return 1;
}

internal static partial class Smoke
{
    private const int OrdersMax = 500;

    // What needs more than LogBroker.Client is in Hosted.cs, which the package tests leave out.
    static partial void StartHosted(string servers, CancellationToken cancellationToken, ref Task hosted);

    internal static async Task RunAsync(string servers, CancellationToken cancellationToken)
    {
        await using var client = new LogBrokerClient(servers);
        var topic = "aot-smoke-" + Guid.NewGuid().ToString("N");
        await client.Topics.CreateAsync(topic, spec => spec.Partitions = 3, cancellationToken: cancellationToken);

        var orders = Serde.Json(OrderJson.Default.Order);
        await using (var producer = client.CreateProducer<string, Order?>(
            topic, valueSerializer: orders, options: new ProducerOptions { Compression = Compression.Gzip }))
        {
            for (var i = 0; i < OrdersMax; i++)
            {
                await producer.EnqueueAsync("customer-" + (i % 7), new Order(i, "item " + i), cancellationToken: cancellationToken);
            }

            await producer.FlushAsync(cancellationToken);
            var receipt = await producer.ProduceAsync("last", new Order(OrdersMax, "last"), cancellationToken: cancellationToken);
            Require(receipt.Offset >= 0 && receipt.Durability == Durability.QuorumFsync, $"a receipt of a durable record, not {receipt}");
        }

        (Compression Codec, int? Level)[] others =
            [(Compression.Snappy, null), (Compression.Lz4, 9), (Compression.Zstd, null), (Compression.Zstd, 19)];
        var orderCount = OrdersMax + 1;
        foreach (var (codec, level) in others)
        {
            await using var producer = client.CreateProducer<string, Order?>(
                topic, valueSerializer: orders, options: new ProducerOptions { Compression = codec, CompressionLevel = level });
            await producer.ProduceAsync("last", new Order(orderCount++, new string('x', 5000)), cancellationToken: cancellationToken);
        }

        var perKey = new Dictionary<string, int>();
        var numbers = new HashSet<int>();
        await foreach (var record in client.ReadAsync<string, Order?>(
            topic, Position.Start, Position.End, valueDeserializer: orders, cancellationToken: cancellationToken))
        {
            var number = record.Value!.Number;
            Require(numbers.Add(number), $"order {number} once");
            Require(perKey.GetValueOrDefault(record.Key, -1) < number, $"the orders of {record.Key} in their order");
            perKey[record.Key] = number;
        }

        Require(numbers.Count == orderCount, $"{orderCount} orders, not {numbers.Count}");
        try
        {
            await client.Topics.CreateAsync(topic, cancellationToken: cancellationToken);
            Require(false, "an error for a topic that exists");
        }
        catch (LogBrokerException e)
        {
            Require(e.Message.Contains(topic, StringComparison.Ordinal), "an error that names the topic, not: " + e.Message);
        }

        await client.Topics.DeleteAsync(topic, cancellationToken: cancellationToken);
        var hosted = Task.CompletedTask;
        StartHosted(servers, cancellationToken, ref hosted);
        await hosted;
    }

    private static void Require(bool condition, string expected)
    {
        if (!condition)
        {
            throw new InvalidOperationException("expected " + expected);
        }
    }
}

/// <summary>Something with a shape.</summary>
internal sealed record Order(int Number, string Item);

[JsonSerializable(typeof(Order))]
internal sealed partial class OrderJson : JsonSerializerContext;
