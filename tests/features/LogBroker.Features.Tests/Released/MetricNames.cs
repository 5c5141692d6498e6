using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using System.Text.RegularExpressions;
using LogBroker.Client;
using LogBroker.Server.Metrics;

namespace LogBroker.Features.Tests.Released;

/// <summary>
/// Instruments of the broker and the SDK, and metrics with their types and labels, as a scrape of three nodes shows them after each kind of
/// work was done once.
/// </summary>
internal static partial class MetricNames
{
    /// <summary>These metrics appear last, a second after a group gets its partitions, possibly in the middle of a scrape.</summary>
    private static readonly string[] GroupSeries =
    [
        "logbroker_consumer_group_members{", "logbroker_consumer_group_rebalances_total{",
        "logbroker_consumer_group_lag{", "logbroker_consumer_group_lag_max{", "logbroker_consumer_group_lag_seconds{",
        "logbroker_consumer_group_held_back{",
    ];

    public static async Task<IReadOnlyList<string>> AfterWorkAsync(CancellationToken cancellation)
    {
        using var collector = new MetricsCollector();
        using var instruments = new MeterListener();
        var names = new ConcurrentBag<string>();
        instruments.InstrumentPublished = (i, _) => names.Add($"instrument {i.Name}: {KindOf(i)} {i.Unit}".TrimEnd());
        instruments.Start();
        var oneCoordinator = new Dictionary<string, string> { ["Groups:OffsetsPartitions"] = "1" };
        await using LogBrokerTestServer broker = await ServerTests.StartAsync(
            new LogBrokerTestServerOptions { Nodes = 3, Configuration = oneCoordinator });
        await using LogBrokerClient client = broker.CreateClient();
        await ServerTests.CreateAsync(client, "t", ("cleanup.policy", "compact"));
        await using Table<string, string> table = client.OpenTable<string, string>("t");
        await table.PutAsync("key", "value", cancellation);
        Assert.Equal("value", (await table.GetAsync("key", cancellationToken: cancellation)).Value);
        await foreach (TableEntry<string, string> entry in table.ScanAsync(cancellationToken: cancellation))
        {
            Assert.Equal("key", entry.Key);
        }

        await foreach (ConsumedRecord record in client.ReadAsync("t", Position.Start, Position.End, cancellationToken: cancellation))
        {
            Assert.Equal(0, record.Offset);
        }

        await RefuseAsync(client, cancellation);
        await using Consumer consumer = client.CreateConsumer("g", "t");
        await using IAsyncEnumerator<ConsumedRecord> records = consumer.ConsumeAsync(cancellation).GetAsyncEnumerator(cancellation);
        Assert.True(await records.MoveNextAsync());
        var text = new StringBuilder();
        while (!GroupSeries.All(series => text.ToString().Contains(series, StringComparison.Ordinal)))
        {
            await Task.Delay(20, cancellation); // because the figures of groups are those of a second ago
            text.Clear();
            collector.WriteTo(text, withPartitions: true);
        }

        return [.. names.Where(n => OwnName().IsMatch(n)), .. Of(text.ToString())];
    }

    private static string KindOf(Instrument instrument) => instrument.GetType().Name.Split('`')[0];

    private static async Task RefuseAsync(LogBrokerClient client, CancellationToken cancellation)
    {
        await using Producer producer = client.CreateProducer();
        var record = new ProducerRecord("key"u8.ToArray(), "value"u8.ToArray()) { ExpectedOffset = 1_000 };
        await Assert.ThrowsAsync<LogBrokerException>(() => producer.ProduceAsync("t", record, cancellation).AsTask());
    }

    private static List<string> Of(string page)
    {
        var entries = new List<string>();
        string metric = "";
        foreach (string line in page.Split('\n'))
        {
            if (line.StartsWith("# TYPE ", StringComparison.Ordinal))
            {
                metric = line["# TYPE ".Length..];
                entries.Add(metric);
            }
            else if (!line.StartsWith('#'))
            {
                entries.AddRange(Label().Matches(line).Select(l => $"{metric}: label {l.Groups[1].Value}"));
            }
        }

        return entries;
    }

    [GeneratedRegex("^instrument (logbroker|messaging)")]
    private static partial Regex OwnName();

    [GeneratedRegex(@"[{,]([a-z_]+)=""")]
    private static partial Regex Label();
}
