using System.Text;
using System.Text.Json;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Bench.Interfaces;

/// <summary>The records, files and topics that several features use. Each is made once, when the first operation needs it.</summary>
internal sealed class Samples(Node node, int count)
{
    /// <summary>The large number of partitions, topics, groups and the like.</summary>
    public const int Many = 1_000;

    /// <summary>The partitions of a topic for records in bulk.</summary>
    public const int Partitions = 4;

    /// <summary>The most records that a request to the HTTP route <c>records</c> may have.</summary>
    private const int BodyRecords = 10_000;

    private readonly Dictionary<string, Task> _made = [];

    /// <summary>The number of records in bulk.</summary>
    public int Count => count;

    public byte[] One { get; } = new Order(0).ToJson();

    public byte[] Large { get; } = Encoding.UTF8.GetBytes(new string('x', 1_000_000));

    public byte[][] Values => field ??= [.. Orders.Select(order => order.ToJson())];

    /// <summary>The values as lines, in bodies for HTTP.</summary>
    public byte[][] LineBodies => field ??= BodiesOf(Values);

    /// <summary>The same in the form of <c>produce -i jsonl</c>.</summary>
    public byte[][] RecordBodies => field ??= BodiesOf(Values.Select(AsRecord));

    public IEnumerable<Order> Orders => Enumerable.Range(0, count).Select(number => new Order(number));

    public IEnumerable<ProducerRecord> Records => Values.Select(value => new ProducerRecord(value));

    public static byte[] AsRecord(byte[] value) => [.. "{\"value\":"u8, .. value, .. "}"u8];

    /// <summary>True for the names of the many topics, groups and the like, which begin with "many-".</summary>
    public static bool IsOfMany(string? name) => name?.StartsWith("many-", StringComparison.Ordinal) == true;

    public static long CountOfMany(JsonElement list, string nameField) =>
        list.EnumerateArray().Count(item => IsOfMany(item.GetProperty(nameField).GetString()));

    public static Task ForManyAsync(Func<int, Task> make) =>
        Parallel.ForAsync(0, Many, new ParallelOptions { MaxDegreeOfParallelism = 50 }, async (number, _) => await make(number));

    public Task OnceAsync(string name, Func<Task> make)
    {
        if (!_made.TryGetValue(name, out Task? made))
        {
            made = make();
            _made[name] = made;
        }

        return made;
    }

    /// <summary>Writes the CLI's input files, and creates the topic "written" for operations that only write.</summary>
    public Task InputAsync() => OnceAsync("input", async () =>
    {
        WriteFile("one.json", [One]);
        WriteFile("large.txt", [Large]);
        WriteFile("orders.json", LineBodies);
        await node.CreateTopicAsync("written", Partitions);
    });

    /// <summary>Creates the topics "one", "large" and "orders", with <see cref="One"/>, <see cref="Large"/> and all values.</summary>
    public Task TopicsAsync() => OnceAsync("topics", async () =>
    {
        await node.CreateTopicAsync("one");
        await node.WriteAsync("one", [new ProducerRecord(One)]);
        await node.CreateTopicAsync("large");
        await node.WriteAsync("large", [new ProducerRecord(Large)]);
        await node.CreateTopicAsync("orders", Partitions);
        await node.WriteAsync("orders", Records);
    });

    /// <summary>Creates the topic "avro" with all values in Avro, "one-avro" with one, and their subjects.</summary>
    public Task AvroAsync() => OnceAsync("avro", async () =>
    {
        await InputAsync();
        await RegisterAsync("one-avro-value");
        await RegisterAsync("avro-value");
        await node.CreateTopicAsync("one-avro");
        await node.Http.PostAsync("topics/one-avro/records/lines?schema=avro-value", One);
        await node.CreateTopicAsync("avro", Partitions);
        await node.Http.PostAllAsync("topics/avro/records/lines?schema=avro-value", LineBodies);
    });

    /// <summary>Creates the topic "wide", with one record in each of many partitions.</summary>
    public Task WideTopicAsync() => OnceAsync("wide", async () =>
    {
        await node.CreateTopicAsync("wide", Many);
        await node.WriteAsync("wide", Enumerable.Range(0, Many).Select(partition => new ProducerRecord(One) { Partition = partition }));
    });

    /// <summary>Creates many topics of one partition, whose names begin with "many-".</summary>
    public Task ManyTopicsAsync() => OnceAsync("many", () => ForManyAsync(number => node.CreateTopicAsync($"many-{number}")));

    public Task RegisterAsync(string subject) =>
        node.Sdk.Schemas.RegisterAsync(subject, new SchemaDefinition(SchemaFormat.Avro, Order.AvroSchema));

    public void WriteFile(string name, IEnumerable<byte[]> parts)
    {
        using FileStream file = File.Create(Path.Combine(node.Directory, name));
        foreach (byte[] part in parts)
        {
            file.Write(part);
        }
    }

    private static byte[][] BodiesOf(IEnumerable<byte[]> lines) => [.. lines.Chunk(BodyRecords).Select(Join)];

    private static byte[] Join(byte[][] lines)
    {
        using var body = new MemoryStream();
        foreach (byte[] line in lines)
        {
            body.Write(line);
            body.Write("\n"u8);
        }

        return body.ToArray();
    }
}
