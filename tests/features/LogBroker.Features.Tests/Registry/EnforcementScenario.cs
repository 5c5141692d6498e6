using System.Buffers;
using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Schemas;
using LogBroker.Features.Tests.Mirroring;

namespace LogBroker.Features.Tests.Registry;

/// <summary>Gives each test an empty cluster and a producer, for a topic "t" that enforces its schema.</summary>
public abstract class EnforcementScenario(int nodes) : IAsyncLifetime
{
    protected const string ValueIds = "confluent.value.schema.validation=true";
    protected const string Content = "schema.content.validation=true";
    protected const string Oslo = """{"city":"Oslo"}""";

    internal Site Site { get; private set; } = null!;

    protected Producer Producer { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        LogBrokerTestServer server = await ServerTests.StartAsync(new LogBrokerTestServerOptions
        {
            Nodes = nodes,
            ServesKafka = true,
            Configuration = new Dictionary<string, string> { ["Transactions:Partitions"] = "1", ["Groups:OffsetsPartitions"] = "1" },
        });
        Site = new Site(server, server.CreateClient());
        Producer = Site.Client.CreateProducer();
    }

    public async ValueTask DisposeAsync()
    {
        await Producer.DisposeAsync();
        await Site.Client.DisposeAsync();
        await Site.Server.DisposeAsync();
        GC.SuppressFinalize(this);
    }

    /// <summary>A record with one string, "city", whose record name is shop.NAME.</summary>
    protected static SchemaDefinition Definition(SchemaFormat format, string name = "Order") => new(format, format switch
    {
        SchemaFormat.Avro => $$"""{"type":"record","name":"shop.{{name}}","fields":[{"name":"city","type":"string"}]}""",
        SchemaFormat.Protobuf => $$"""syntax = "proto3"; package shop; message {{name}} { string city = 1; } message Other {}""",
        _ => $$"""{"title":"shop.{{name}}","type":"object","properties":{"city":{"type":"string"} },"required":["city"]}""",
    });

    protected static byte[] Framed(int id, ReadOnlySpan<byte> payload)
    {
        var bytes = new ArrayBufferWriter<byte>();
        SchemaFrame.WriteId(new SchemaId(id), bytes);
        bytes.Write(payload);
        return bytes.WrittenSpan.ToArray();
    }

    protected static byte[] Text(string text) => Encoding.UTF8.GetBytes(text);

    protected Task CreateAsync(params string[] settings) =>
        Site.RunAsync("topic create t -p 1" + string.Concat(settings.Select(setting => " -c " + setting)));

    /// <summary>Registers a schema, and returns its id and a record of it.</summary>
    protected async Task<(int Id, byte[] Record)> RegisterAsync(string subject, SchemaDefinition schema, string json = Oslo)
    {
        int id = (await Site.Client.Schemas.RegisterAsync(subject, schema)).Version.Id;
        var payload = new ArrayBufferWriter<byte>();
        ParsedSchema.Parse(schema.Format, schema.Text).Encode(Text(json), messageName: null, payload);
        return (id, Framed(id, payload.WrittenSpan));
    }

    protected Task<string?> RefusalOfAsync(byte[] value) => RefusalOfAsync(new ProducerRecord(value));

    /// <summary>Returns why the topic refuses a record, or null if it was written.</summary>
    protected async Task<string?> RefusalOfAsync(ProducerRecord record, string topic = "t")
    {
        try
        {
            await Producer.ProduceAsync(topic, record);
            return null;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.InvalidRecord)
        {
            return e.Message;
        }
    }
}
