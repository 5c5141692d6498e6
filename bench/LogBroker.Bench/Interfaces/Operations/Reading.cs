using Confluent.Kafka;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>Reads records without a group. HTTP, the CLI and the console return them as JSON.</summary>
internal sealed class Reading(Node node, Samples samples)
{
    public const string One = "read one";
    public const string Bulk = "read bulk";

    private const string Newest = "read the newest 50";
    private const int PageRecords = 50;

    public IEnumerable<Operation> All() =>
    [
        Single(One, "one", sibling: null),
        Single("read 1 MB", "large", One),
        Whole(Bulk, "orders", Samples.Partitions, samples.Count, sibling: null, samples.TopicsAsync),
        Whole("read one of each of 1,000 partitions", "wide", Samples.Many, Samples.Many, One, samples.WideTopicAsync),
        new Query("read bulk as events", samples.Count)
        {
            Sibling = Bulk,
            Setup = samples.TopicsAsync,

            // An order has one ']', after its tags.
            [Interface.Http] = () => node.Http.CountAsync("topics/orders/events?from=start", (byte)']', enough: samples.Count),
        },
        new Query("read bulk as CSV", samples.Count + 1)
        {
            Sibling = Bulk,
            Setup = samples.TopicsAsync,
            [Interface.Cli] = () => node.Cli.LinesAsync("consume orders -o csv --columns '*'"),
        },
        Page(Newest, "orders", One, samples.TopicsAsync),
        Page("read the newest 50, 1,000 partitions", "wide", Newest, samples.WideTopicAsync),
    ];

    private Query Single(string name, string topic, string? sibling) => new(name, 1)
    {
        Sibling = sibling,
        Setup = samples.TopicsAsync,
        [Interface.Sdk] = () => node.Sdk.ReadAsync(topic, Position.At(0), Position.At(1)).LongCountAsync().AsTask(),
        [Interface.Kafka] = () => node.Kafka.FetchAsync(topic),
        [Interface.Http] = () => node.Http.LinesAsync($"topics/{topic}/records?from=0&limit=1"),
        [Interface.Cli] = () => node.Cli.LinesAsync($"consume {topic} -o jsonl"),
        [Interface.Console] = async () =>
            (await node.Console.GetAsync($"record?topic={topic}&partition=0&offset=0")).TryGetProperty("value", out _) ? 1 : 0,
    };

    private Query Whole(string name, string topic, int partitions, int count, string? sibling, Func<Task> setup) => new(name, count)
    {
        Sibling = sibling,
        Setup = setup,
        [Interface.Sdk] = () => node.ReadAsync(topic),
        [Interface.Kafka] = () => Task.Run(() =>
        {
            using var consumer = node.Kafka.CreateConsumer("unused");
            consumer.Assign(Enumerable.Range(0, partitions).Select(partition => new TopicPartitionOffset(topic, partition, 0)));
            return KafkaCalls.Consume(consumer, count);
        }),
        [Interface.Http] = () => node.Http.LinesAsync($"topics/{topic}/records"),
        [Interface.Cli] = () => node.Cli.LinesAsync($"consume {topic} -o jsonl"),
        [Interface.Console] = () => node.Console.LinesAsync($"export?topic={topic}"),
    };

    private Query Page(string name, string topic, string sibling, Func<Task> setup) => new(name, PageRecords)
    {
        Sibling = sibling,
        Setup = setup,
        [Interface.Sdk] = () =>
            node.Sdk.SearchAsync(topic, new SearchQuery { NewestFirst = true, Limit = PageRecords }).LongCountAsync().AsTask(),
        [Interface.Cli] = () => node.Cli.LinesAsync($"search {topic} --newest -n {PageRecords}"),
        [Interface.Console] = async () =>
            (await node.Console.PostAsync($"page?topic={topic}", new { })).GetProperty("rows").GetArrayLength(),
    };
}
