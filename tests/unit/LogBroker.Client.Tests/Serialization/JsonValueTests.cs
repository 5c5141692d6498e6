using System.Buffers;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;

namespace LogBroker.Client.Tests;

/// <summary>The JSON of interfaces and abstract types, and the JSON of other writers.</summary>
public sealed partial class JsonValueTests
{
    private const string AsDeclared = """{"id":"a"}""";
    private const string AsOwnType = """{"total":5,"id":"a"}""";
    private static readonly Placed Event = new("a", 5);

    internal interface IEvent
    {
        string Id { get; }
    }

    public static TheoryData<string> Wrappers => ["none", "own buffer", "asynchronous"];

    /// <summary>The same fault in another library: https://github.com/zarusz/SlimMessageBus/pull/451</summary>
    [Fact]
    public void AValueOfAnInterfaceOrAbstractTypeIsWrittenAsItsOwnType()
    {
        Assert.Equal(AsOwnType, Write(Serde.Json<IEvent>(), Event));
        Assert.Equal(AsOwnType, Write(Serde.Json<OrderEvent>(), Event));
        Assert.Equal(AsOwnType, Write(Serde.Json(EventJson.Default.IEvent), Event));
        Assert.False(Serde.Json<IEvent?>().Serialize(null, new ArrayBufferWriter<byte>()));
    }

    [Fact]
    public void AValueOfATypeThatTheSerializerDoesNotKnowIsRefused()
    {
        var output = new ArrayBufferWriter<byte>();
        var refused = Assert.Throws<NotSupportedException>(() => Serde.Json(EventJson.Default.IEvent).Serialize(new Paid("a"), output));
        Assert.Contains("[JsonSerializable(typeof(Paid))]", refused.Message);
        Assert.Equal(0, output.WrittenCount);
    }

    [Fact]
    public void CollectionsNodesConvertersAndConcreteOrPolymorphicTypesAreWrittenAsDeclared()
    {
        var converted = new JsonSerializerOptions { Converters = { new IdConverter() } };
        Assert.Equal("\"a\"", Write(Serde.Json<IEvent>(converted), Event));
        Assert.Equal("[1,2]", Write(Serde.Json(EventJson.Default.IEnumerableInt32), Enumerable.Range(1, 2)));
        Assert.Equal($"[{AsDeclared}]", Write(Serde.Json<IReadOnlyList<IEvent>>(), [Event]));
        Assert.Equal(AsDeclared, Write(Serde.Json(EventJson.Default.JsonNode), new JsonObject { ["id"] = "a" }));
        Assert.Equal(AsOwnType, Write(Serde.Json<Placed>(), new PlacedWithNote("a", 5, "note")));
        Assert.Equal("""{"$type":"circle","radius":2}""", Write(Serde.Json<Shape>(), new Circle(2)));
        Assert.Equal("""{"$type":"circle","radius":2}""", Write(Serde.Json(EventJson.Default.Shape), new Circle(2)));
    }

    [Theory]
    [MemberData(nameof(Wrappers))]
    public async Task AKeyIsWrittenAsDeclaredByTheSerdeThatAlsoWritesTheValue(string wrapper)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        ISerde<IEvent> serde = SerdeIn(wrapper);
        await producer.For<IEvent, IEvent>("t", serde, serde).ProduceAsync(Event, Event);
        await producer.For<Placed, Placed>("t", serde, serde).CreateFlushScope().EnqueueAsync(Event, Event);
        await producer.FlushAsync();

        var stored = await client.ReadAsync<string, string>("t", Position.Start, Position.End).Select(r => (r.Key, r.Value)).ToListAsync();
        Assert.Equal([(AsDeclared, AsOwnType), (AsDeclared, AsOwnType)], stored);
    }

    [Theory]
    [MemberData(nameof(Wrappers))]
    public async Task ATableFindsWritesAndDeletesAKeyAsDeclared(string wrapper)
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 3));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Table<string, long> text = client.OpenTable<string, long>("t");
        await using Table<IEvent, long> table = client.OpenTable<IEvent, long>("t", SerdeIn(wrapper));
        await text.PutAsync(AsDeclared, 1);
        Assert.Equal(1, (await table.GetAsync(Event)).Value);
        await table.PutAsync(Event, 2);
        Assert.Equal(2, (await text.GetAsync(AsDeclared)).Value);
        await table.DeleteAsync(Event);
        Assert.False((await text.GetAsync(AsDeclared)).HasValue);
    }

    [Fact]
    public async Task AKeyThatFailsDoesNotChangeLaterValues()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using LogBrokerClient client = Clients.Of(broker);
        await using Producer producer = client.CreateProducer();
        Producer<Type, string> unwritable = producer.For<Type, string>("t", Serde.Json<Type>());
        await Assert.ThrowsAsync<NotSupportedException>(() => unwritable.EnqueueAsync(typeof(int), "v").AsTask());
        Assert.Equal(AsOwnType, Write(Serde.Json<IEvent>(), Event));
    }

    [Fact]
    public async Task ARegisteredProducerAndTableWriteValuesAsTheirOwnType()
    {
        await using FakeBroker broker = await FakeBroker.StartAsync(("t", 1));
        await using ServiceProvider services = new ServiceCollection().AddLogBroker(s => s.Servers = broker.Address)
            .AddLogBrokerProducer<IEvent, IEvent>("t").AddLogBrokerTable<IEvent, IEvent>("t").BuildServiceProvider();
        await services.GetRequiredService<IProducer<IEvent, IEvent>>().ProduceAsync(Event, Event);
        await services.GetRequiredService<ITable<IEvent, IEvent>>().PutAsync(Event, Event);

        Assert.Equal([AsOwnType, AsOwnType], broker.Partition("t").Values());
        Assert.Equal(AsDeclared, Encoding.UTF8.GetString(Assert.Single(broker.Partition("t").Fold().Keys)));
    }

    /// <summary>PostgreSQL's jsonb reorders properties: https://github.com/npgsql/npgsql/issues/5956</summary>
    [Theory]
    [InlineData("\uFEFF{\"$type\":\"circle\",\"radius\":2}")]
    [InlineData("""{"radius": 2, "$type": "circle"}""")]
    public void TheDefaultJsonReadsAByteOrderMarkAndALateDiscriminator(string json)
    {
        JsonSerializerOptions generated = new LogBrokerSettings().Json;
        generated.TypeInfoResolverChain.Add(EventJson.Default);
        Assert.All(
            [Serde.Json<Shape>(), Serde.Json<Shape>(new LogBrokerSettings().Json), Serde.Json<Shape>(generated)],
            serde => Assert.Equal(new Circle(2), serde.Deserialize(Encoding.UTF8.GetBytes(json), isNull: false)));
    }

    [Theory]
    [InlineData("\uFEFF")]
    [InlineData("\uFEFF\uFEFF1")]
    public void AByteOrderMarkWithoutJsonAfterItIsRefused(string json) =>
        Assert.ThrowsAny<JsonException>(() => Serde.Json<int>().Deserialize(Encoding.UTF8.GetBytes(json), isNull: false));

    private static string Write<T>(ISerializer<T> serializer, T value)
    {
        var output = new ArrayBufferWriter<byte>();
        Assert.True(serializer.Serialize(value, output));
        return Encoding.UTF8.GetString(output.WrittenSpan);
    }

    private static ISerde<IEvent> SerdeIn(string wrapper) => wrapper switch
    {
        "own buffer" => new CopyingSerde(),
        "asynchronous" => new YieldingSerde(),
        _ => Serde.Json<IEvent>(),
    };

    internal abstract record OrderEvent(string Id) : IEvent;

    internal record Placed(string Id, int Total) : OrderEvent(Id);

    internal sealed record PlacedWithNote(string Id, int Total, string Note) : Placed(Id, Total);

    internal sealed record Paid(string Id) : OrderEvent(Id);

    [JsonDerivedType(typeof(Circle), "circle")]
    internal abstract record Shape;

    internal sealed record Circle(int Radius) : Shape;

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(IEvent))]
    [JsonSerializable(typeof(Placed))]
    [JsonSerializable(typeof(Shape))]
    [JsonSerializable(typeof(JsonNode))]
    [JsonSerializable(typeof(IEnumerable<int>))]
    internal sealed partial class EventJson : JsonSerializerContext;

    private sealed class IdConverter : JsonConverter<IEvent>
    {
        public override IEvent Read(ref Utf8JsonReader reader, Type type, JsonSerializerOptions options) => new Paid(reader.GetString()!);

        public override void Write(Utf8JsonWriter writer, IEvent value, JsonSerializerOptions options) => writer.WriteStringValue(value.Id);
    }

    private sealed class CopyingSerde : ISerde<IEvent>
    {
        public bool Serialize(IEvent value, IBufferWriter<byte> output) =>
            Serde.String.Serialize(Write(Serde.Json<IEvent>(), value), output);

        public IEvent Deserialize(ReadOnlySpan<byte> bytes, bool isNull) => Serde.Json<Placed>().Deserialize(bytes, isNull);
    }

    private sealed class YieldingSerde : IRecordSerde<IEvent>
    {
        public async ValueTask<bool> SerializeAsync(
            IEvent value, IBufferWriter<byte> output, SerializerContext context, CancellationToken cancellationToken)
        {
            await Task.Yield();
            return Serde.Json<IEvent>().Serialize(value, output);
        }

        public ValueTask<IEvent> DeserializeAsync(
            ReadOnlyMemory<byte>? bytes, DeserializerContext context, CancellationToken cancellationToken) =>
            new(Serde.Json<Placed>().Deserialize(bytes.GetValueOrDefault().Span, bytes is null));
    }
}
