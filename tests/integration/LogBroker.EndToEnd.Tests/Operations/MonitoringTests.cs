using System.Security.Cryptography;
using LogBroker.Client;
using LogBroker.Kafka;
using LogBroker.KafkaWire;

namespace LogBroker.EndToEnd.Tests;

/// <summary>
/// The dashboard and the alerts use only metrics that brokers serve. tests/integration/monitoring/run.sh has Prometheus' own checks.
/// </summary>
[Collection(SecuredDefinition.Name)]
public sealed class MonitoringTests(SecuredServer secured)
{
    [HeavyFact]
    public async Task Every_metric_and_label_of_the_dashboard_and_the_alerts_is_served()
    {
        await using var cluster = new LocalCluster();
        await cluster.UpAsync(nodes: 3);
        await cluster.RunAsync("topic", "create", "orders", "-p", "1");
        await cluster.RunAsync("produce", "orders");
        await cluster.RunAsync("limit", "set", "orders", "bytes=1GiB");
        await cluster.RunAsync("produce", "orders", "--atomic", "-k", "key", "--tombstone");
        await cluster.RunAsync("consume", "orders", "-g", "billing", "-n", "1");
        await using (var client = new LogBrokerClient(cluster.State.Servers))
        {
            await client.Queues.CreateAsync("shipping", ["orders"]);
            await using Producer producer = client.CreateProducer();
            await producer.ProduceAsync("orders", new ProducerRecord(RandomNumberGenerator.GetBytes(200_000))); // for the bulk lane
            var refused = new ProducerRecord("x"u8.ToArray()) { ExpectedOffset = 99 };
            await Assert.ThrowsAnyAsync<LogBrokerException>(async () => await producer.ProduceAsync("orders", refused));
        }

        await using (KafkaConnection kafka = await KafkaConnection.OpenAsync(cluster.State.KafkaServers.Split(',')[0]))
        {
            await kafka.RequestAsync<MetadataResponse>(new MetadataRequest { Topics = [new() { Name = "no such name" }] }, 1);
        }

        await secured.UserAsync("monitored");
        await secured.Admin.Topics.EnsureAsync("monitored-archive", topic => topic.Config[ArchiveAdmin.EnableKey] = "true");
        using HttpClient http = secured.Http(secured.Authority.Issue("admin"));
        string[] pages = ["/metrics", .. cluster.State.Nodes.Select(node => $"http://127.0.0.1:{node.HttpPort}/metrics")];
        MonitoringQuery[] queries = [.. MonitoringQuery.OfAlerts(), .. MonitoringQuery.OfDashboard()];
        Assert.InRange(queries.Length, 60, int.MaxValue);

        // The lag of a partition that another node leads comes with a later scrape.
        string[] faults = [];
        await Wait.UntilAsync(
            async () =>
            {
                ILookup<string, string> served = LabelsOf(string.Concat(await Task.WhenAll(pages.Select(http.GetStringAsync))));
                faults = [.. queries.SelectMany(query => query.Faults(served))];
                return faults.Length == 0;
            },
            what: () => "all served:\n" + string.Join('\n', faults));
    }

    [Theory]
    [InlineData("logbroker_flush_small_wait_seconds")]
    [InlineData("logbroker_flush_bulk_wait_seconds")]
    public void The_dashboard_shows_the_wait_of_each_lane(string metric) =>
        Assert.Contains(MonitoringQuery.OfDashboard(), query => query.Expression.Contains(metric, StringComparison.Ordinal));

    [Theory]
    [InlineData("sum by (topic) (rate(a_total{job=\"$job\", topic=~\"x\"}[5m])) > 0 and on (job) up", "{{topic}}", "")]
    [InlineData("rate(b_total[5m])", "", "b_total is not served")]
    [InlineData("a_total{group=\"x\"}", "", "a_total has no label group")]
    [InlineData("sum by (job, peer) (a_total)", "", "no metric has the label peer")]
    [InlineData("a_total", "{{ $value }} at {{ $labels.node }}", "no metric has the label node")]
    public void A_query_for_a_name_that_is_not_served_is_detected(string expression, string texts, string fault)
    {
        IEnumerable<string> faults = new MonitoringQuery(expression, texts).Faults(LabelsOf("a_total{topic=\"t\"} 1\n"));

        Assert.Equal(fault, string.Concat(faults.Select(found => found.Split(':')[0])));
    }

    private static ILookup<string, string> LabelsOf(string page) => MetricsPage.Parse(page).Samples
        .SelectMany(sample => MonitoringQuery.LabelsOf(sample.Labels).Append("job").Select(label => (sample.Name, Label: label)))
        .ToLookup(pair => pair.Name, pair => pair.Label);
}
