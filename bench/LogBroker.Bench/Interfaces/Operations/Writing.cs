using System.Text;
using Confluent.Kafka;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>Writes records, and waits until they are durable.</summary>
internal sealed class Writing(Node node, Samples samples)
{
    public const string One = "write one";
    public const string Bulk = "write bulk";

    public IEnumerable<Operation> All() =>
    [
        Single(One, "written", samples.One, "one.json", sibling: null, samples.InputAsync),
        Single("write 1 MB", "written", samples.Large, "large.txt", One, samples.InputAsync),
        Single("write one, 1,000 partitions", "wide-written", samples.One, "one.json", One, async () =>
        {
            await samples.InputAsync();
            await node.CreateTopicAsync("wide-written", Samples.Many);
        }),
        new Change(Bulk, samples.Count, Written)
        {
            Setup = samples.InputAsync,
            [Interface.Sdk] = () => node.WriteAsync("written", samples.Records),
            [Interface.Kafka] = () => Task.Run(() => node.Kafka.Write("written", samples.Values)),
            [Interface.Http] = () => node.Http.PostAllAsync("topics/written/records", samples.RecordBodies),
            [Interface.Cli] = () => node.Cli.RunAsync("produce written orders.json"),
        },
        FromFile("write bulk from JSON lines", "orders.jsonl -i jsonl", () => samples.WriteFile("orders.jsonl", samples.RecordBodies)),
        FromFile("write bulk from CSV", "orders.csv -i csv", () => samples.WriteFile("orders.csv", CsvLines())),
        FromFile("write bulk, key from a field", "orders.json --key-field customer", () => { }),
    ];

    private Task<long> Written() => node.EndOfAsync("written");

    private IEnumerable<byte[]> CsvLines() =>
        samples.Orders.Select(order => order.ToCsv()).Prepend(Order.CsvHeader).Select(line => Encoding.UTF8.GetBytes(line + "\n"));

    private Change Single(string name, string topic, byte[] value, string file, string? sibling, Func<Task> setup) =>
        new(name, 1, () => node.EndOfAsync(topic))
        {
            Sibling = sibling,
            Setup = setup,
            [Interface.Sdk] = () => node.Producer.ProduceAsync(topic, new ProducerRecord(value)).AsTask(),
            [Interface.Kafka] = () => node.Kafka.Producer.ProduceAsync(topic, new Message<Null, byte[]> { Value = value }),
            [Interface.Http] = () => node.Http.PostAsync($"topics/{topic}/records/raw", value),
            [Interface.Cli] = () => node.Cli.RunAsync($"produce {topic} {file}"),
            [Interface.Console] = () => node.Console.PostAsync(
                $"record?topic={topic}", new { key = (string?)null, value, partition = (int?)null, headers = Array.Empty<object>() }),
        };

    private Change FromFile(string name, string arguments, Action writeFile) => new(name, samples.Count, Written)
    {
        Sibling = Bulk,
        Setup = () =>
        {
            writeFile();
            return samples.InputAsync();
        },
        [Interface.Cli] = () => node.Cli.RunAsync($"produce written {arguments}"),
    };
}
