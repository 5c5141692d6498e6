using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>Records that are encoded, decoded or validated by a schema, and the registry. HTTP includes the registry's REST API.</summary>
internal sealed class Schemas(Node node, Samples samples)
{
    private const string Get = "get a schema";

    private ProducerRecord[] _encoded = [];
    private int _registered;

    public IEnumerable<Operation> All() =>
    [
        new Change("write one as Avro", 1, () => node.EndOfAsync("one-avro"))
        {
            Sibling = Writing.One,
            Setup = samples.AvroAsync,
            [Interface.Http] = () => node.Http.PostAsync("topics/one-avro/records/raw?schema=avro-value", samples.One),
            [Interface.Cli] = () => node.Cli.RunAsync("produce one-avro one.json --schema avro-value"),
            [Interface.Console] = () => node.Console.PostAsync("record?topic=one-avro", new
            {
                key = (string?)null,
                value = samples.One,
                partition = (int?)null,
                headers = Array.Empty<object>(),
                valueVersion = 1,
            }),
        },
        new Change("write bulk as Avro", samples.Count, () => node.EndOfAsync("written"))
        {
            Sibling = Writing.Bulk,
            Setup = samples.AvroAsync,
            [Interface.Http] = () => node.Http.PostAllAsync("topics/written/records?schema=avro-value", samples.RecordBodies),
            [Interface.Cli] = () => node.Cli.RunAsync("produce written orders.json --schema avro-value"),
        },
        new Change("write bulk to a topic that validates Avro", samples.Count, () => node.EndOfAsync("validated"))
        {
            Sibling = Writing.Bulk,
            Setup = CreateValidatingTopicAsync,
            [Interface.Sdk] = () => node.WriteAsync("validated", _encoded),
        },
        new Query("read one from Avro", 1)
        {
            Sibling = Reading.One,
            Setup = samples.AvroAsync,
            [Interface.Http] = () => node.Http.CountAsync("topics/one-avro/records?from=0&limit=1&decode", (byte)'Z', long.MaxValue),
            [Interface.Cli] = () => node.Cli.LinesAsync("consume one-avro -n 1 --decode -o jsonl | grep customer"),
            [Interface.Console] = async () =>
            {
                JsonElement record = await node.Console.GetAsync("record?topic=one-avro&partition=0&offset=0");
                return record.GetProperty("decodedValue").GetProperty("json").GetBytesFromBase64().Count((byte)'Z');
            },
        },
        new Query("read bulk from Avro", samples.Count)
        {
            Sibling = Reading.Bulk,
            Setup = samples.AvroAsync,

            // A decoded record has one 'Z', in its time.
            [Interface.Http] = () => node.Http.CountAsync("topics/avro/records?decode", (byte)'Z', long.MaxValue),
            [Interface.Cli] = () => node.Cli.LinesAsync("consume avro --decode -o jsonl | grep customer"),
        },
        new Query(Get, 1)
        {
            Setup = samples.AvroAsync,
            [Interface.Sdk] = async () => (await node.Sdk.Schemas.GetVersionAsync("avro-value")).Version.Version,
            [Interface.Http] = async () =>
                (await node.Registry.GetAsync("subjects/avro-value/versions/latest")).GetProperty("version").GetInt32(),
            [Interface.Cli] = () => node.Cli.LinesAsync("schema show avro-value -o jsonl"),
            [Interface.Console] = async () =>
                (await node.Console.GetAsync("subject?subject=avro-value")).GetProperty("versions").GetArrayLength(),
        },
        new Change("register a schema", 1, async () => (await node.Sdk.Schemas.ListSubjectsAsync("new-")).Count)
        {
            Sibling = Get,
            Setup = () => File.WriteAllTextAsync(Path.Combine(node.Directory, "order.avsc"), Order.AvroSchema),
            [Interface.Sdk] = () => samples.RegisterAsync(NewSubject()),
            [Interface.Http] = () => node.Registry.PostAsync($"subjects/{NewSubject()}/versions", new { schema = Order.AvroSchema }),
            [Interface.Cli] = () => node.Cli.RunAsync($"schema register {NewSubject()} order.avsc"),
            [Interface.Console] = () => node.Console.PostAsync(
                $"schema?subject={NewSubject()}", new { type = "AVRO", text = Order.AvroSchema, references = Array.Empty<object>() }),
        },
        new Query("list 1,000 subjects", Samples.Many)
        {
            Sibling = Get,
            Setup = () => Samples.ForManyAsync(number => samples.RegisterAsync($"many-{number}")),
            [Interface.Sdk] = async () => (await node.Sdk.Schemas.ListSubjectsAsync()).Count(subject => Samples.IsOfMany(subject.Name)),
            [Interface.Http] = async () =>
                (await node.Registry.GetAsync("subjects")).EnumerateArray().Count(name => Samples.IsOfMany(name.GetString())),
            [Interface.Cli] = () => node.Cli.LinesAsync("schema list | grep ^many-"),
            [Interface.Console] = async () => Samples.CountOfMany(await node.Console.GetAsync("subjects"), "name"),
        },
    ];

    private string NewSubject() => $"new-{++_registered}";

    private async Task CreateValidatingTopicAsync()
    {
        await samples.AvroAsync();
        await samples.RegisterAsync("validated-value");
        await node.CreateTopicAsync("validated", Samples.Partitions, ("schema.content.validation", "true"));
        _encoded = await node.Sdk.ReadAsync("avro", Position.Start, Position.End)
            .Select(record => new ProducerRecord(record.Value)).ToArrayAsync();
    }
}
