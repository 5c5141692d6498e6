using System.Buffers;
using Avro;
using Avro.Generic;
using Confluent.SchemaRegistry;
using Confluent.SchemaRegistry.Serdes;
using LogBroker.Client;
using LogBroker.Client.ConfluentSerdes;
using LogBroker.Protocol;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace LogBroker.Features.Tests;

/// <summary>Confluent's Avro serializer, unchanged, with the SDK, the broker's registry and the command line.</summary>
public sealed class ConfluentSerdeTests(DecodingBroker broker) : IClassFixture<DecodingBroker>
{
    private static readonly RecordSchema OrderSchema =
        (RecordSchema)Avro.Schema.Parse("""{"type":"record","name":"Order","fields":[{"name":"city","type":"string"}]}""");

    [Fact]
    public async Task The_example_of_the_readme_shares_a_topic_with_the_command_line()
    {
        (LogBrokerClient client, string registryUrl, GenericRecord order) = (broker.Client, broker.Server.RegistryUrls, Order("Berlin"));
        await client.Topics.CreateAsync("orders", t => t.Partitions = 1);
        await client.Schemas.RegisterAsync("orders-value", new SchemaDefinition(SchemaFormat.Avro, OrderSchema.ToString()));
        await broker.RunAsync("produce orders --schema orders-value", """{"city":"Köln"}""");
        List<object> cities = [];

        // snippet
        using var registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = registryUrl });
        var avro = ConfluentSerde.Create(new AvroSerializer<GenericRecord>(registry), new AvroDeserializer<GenericRecord>(registry));

        await using var producer = client.CreateProducer("orders", Serde.String, avro);
        await producer.ProduceAsync("A-1", order);

        await foreach (var record in client.ReadAsync("orders", Position.Start, Position.End, Serde.String, avro))
        {
            cities.Add(record.Value["city"]);
        }
        // end

        Assert.Equal(["Köln", "Berlin"], cities);
        Assert.Equal("{\"city\":\"Köln\"}\n{\"city\":\"Berlin\"}\n", (await broker.RunAsync("consume orders --decode")).Output);
        string readme = File.ReadAllText(Path.Combine(RepositoryRoot.Path, "client/LogBroker.Client.ConfluentSerdes/README.md"));
        string own = File.ReadAllText(
            Path.Combine(RepositoryRoot.Path, "tests/features/LogBroker.Features.Tests/Decoding/ConfluentSerdeTests.cs"));
        Assert.Contains(readme.Split("```csharp\n")[1].Split("```")[0], own.Replace("\n        ", "\n"));
    }

    [Fact]
    public async Task Keys_use_their_own_subject_and_null_stays_a_tombstone()
    {
        await broker.Client.Topics.CreateAsync("keyed", t => t.Partitions = 1);
        using var registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = broker.Server.RegistryUrls });
        await using Producer<long, string> producer = broker.Client.CreateProducer(
            "keyed", new AvroSerializer<long>(registry).ForKeys("keyed"), Confluent.Kafka.Serializers.Utf8.ForValues("keyed"));
        await producer.ProduceAsync(7, "seven");
        await producer.ProduceAsync(8, null!);

        Assert.Equal("keyed-key", Assert.Single(await broker.Client.Schemas.ListSubjectsAsync("keyed")).Latest.Subject);
        IAsyncEnumerable<Record<long, string>> read = broker.Client.ReadAsync(
            "keyed",
            Position.Start,
            Position.End,
            new AvroDeserializer<long>(registry).ForKeys("keyed"),
            Confluent.Kafka.Deserializers.Utf8.ForValues("keyed"));
        Assert.Equal([(7, "seven"), (8, null)], await read.Select(r => (r.Key, (string?)r.Value)).ToArrayAsync());
    }

    [Fact]
    public async Task An_id_in_a_header_is_read_from_the_whole_record_and_is_never_dropped()
    {
        await broker.Client.Topics.CreateAsync("headed", t => t.Partitions = 1);
        using var registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = broker.Server.RegistryUrls });
        var serializer =
            new AvroSerializer<GenericRecord>(registry, new AvroSerializerConfig { SchemaIdStrategy = SchemaIdSerializerStrategy.Header });
        Assert.Throws<NotSupportedException>(() => serializer.ForValues("headed").Serialize(Order("Bonn"), new ArrayBufferWriter<byte>()));

        var headers = new Confluent.Kafka.Headers();
        byte[] value = await serializer.SerializeAsync(Order("Bonn"), new(Confluent.Kafka.MessageComponentType.Value, "headed", headers));
        await using Producer producer = broker.Client.CreateProducer();
        await producer.ProduceAsync(
            "headed", new ProducerRecord(null, value) { Headers = [.. headers.Select(h => new RecordHeader(h.Key, h.GetValueBytes()))] });

        ConsumedRecord record = await broker.Client.ReadAsync("headed", Position.Start, Position.End).Select(r => r.Copy()).SingleAsync();
        Assert.Equal("Bonn", (await new AvroDeserializer<GenericRecord>(registry).ReadValueAsync(record))["city"]);
        CliRun export = await broker.RunAsync("consume headed --decode -o jsonl");
        Assert.Contains("\"value\":{\"city\":\"Bonn\"}", export.Output);

        // Written again with a prefix, the record must lose the header, which readers would prefer.
        await broker.RunAsync("produce headed -i jsonl --schema headed-value", export.Output);
        Assert.Equal("{\"city\":\"Bonn\"} []\n", (await broker.RunAsync("consume headed --from 1 --decode -f %v\\x20%h{json}")).Output);
    }

    [Fact]
    public async Task A_registry_that_is_down_is_retried_and_an_id_may_be_in_a_header()
    {
        await using var server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { ServesRegistry = true });
        await broker.Client.Topics.CreateAsync("outage", t => t.Partitions = 1);
        var config = new SchemaRegistryConfig { Url = server.RegistryUrls, MaxRetries = 1 };
        using var writing = new CachedSchemaRegistryClient(config);
        using var reading = new CachedSchemaRegistryClient(config);
        var serde = (IRecordSerde<GenericRecord>)ConfluentSerde.Create(
            new AvroSerializer<GenericRecord>(writing, new AvroSerializerConfig { SchemaIdStrategy = SchemaIdSerializerStrategy.Header }),
            new AvroDeserializer<GenericRecord>(reading));
        await using var producer = broker.Client.CreateProducer("outage", Serde.String, serde);

        await server.Nodes[0].KillAsync();
        await Assert.ThrowsAsync<SerializerUnavailableException>(
            async () => await serde.SerializeAsync(Order("Ulm"), new ArrayBufferWriter<byte>(), new("outage", false, []), default));
        Task written = producer.ProduceAsync("a", Order("Ulm")).AsTask();
        await server.Nodes[0].StartAsync();
        await written;

        await server.Nodes[0].KillAsync();
        ConsumedRecord raw = await broker.Client.ReadAsync("outage", Position.Start, Position.End).Select(r => r.Copy()).SingleAsync();
        await Assert.ThrowsAsync<SerializerUnavailableException>(
            async () => await serde.DeserializeAsync(raw.Value, new("outage", false, raw.Headers), default));
        var read = broker.Client.ReadAsync("outage", Position.Start, Position.End, Serde.String, serde).SingleAsync();
        await server.Nodes[0].StartAsync();
        Assert.Equal("Ulm", (await read).Value["city"]);
    }

    [Theory]
    [InlineData(404, typeof(SchemaRegistryException))]
    [InlineData(401, typeof(SerializerUnavailableException))]
    [InlineData(503, typeof(SerializerUnavailableException))]
    public async Task Only_an_unknown_schema_is_the_fault_of_the_record(int status, Type expected)
    {
        await using var app = WebApplication.CreateSlimBuilder(["--urls=http://127.0.0.1:0", "--Logging:LogLevel:Default=None"]).Build();
        app.MapFallback(() => Results.Text($$"""{"error_code":{{status}},"message":"no"}""", statusCode: status));
        await app.StartAsync();
        using var registry = new CachedSchemaRegistryClient(new SchemaRegistryConfig { Url = app.Urls.Single(), MaxRetries = 1 });
        var values = (IRecordDeserializer<GenericRecord>)new AvroDeserializer<GenericRecord>(registry).ForValues("t");
        byte[] record = [0, 0, 0, 0, 9, 0];
        await Assert.ThrowsAsync(expected, async () => await values.DeserializeAsync(record, new("t", false, []), default));
    }

    private static GenericRecord Order(string city)
    {
        var order = new GenericRecord(OrderSchema);
        order.Add("city", city);
        return order;
    }
}
