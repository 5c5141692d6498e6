using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using LogBroker.Client;
using LogBroker.Client.Extensions;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static LogBroker.Features.Tests.Sdk.SdkGuideTests;

namespace LogBroker.Features.Tests.Handling;

/// <summary>The statements of "Several kinds of event on one topic" in docs/guides/serializers.md.</summary>
public sealed class EventKindTests(HandlerBroker broker) : IClassFixture<HandlerBroker>
{
    private const string UnknownKind = """{"$type":"shipped","carrier":"post"}""";
    private const string WithoutKind = """{"total":1}""";

    [Fact]
    public async Task A_producer_of_a_derived_type_writes_no_kind_and_an_unlisted_type_is_refused()
    {
        string topic = await broker.TopicAsync(1);
        await broker.Producer.For(topic, Serde.String, Serde.Json<OrderPlaced>()).ProduceAsync("a", new OrderPlaced(1));
        var events = broker.Producer.For(topic, Serde.String, Serde.Json<OrderEvent>());
        await Assert.ThrowsAsync<NotSupportedException>(() => events.ProduceAsync("a", new Unlisted()).AsTask());
        Assert.Equal([WithoutKind], await ReadAsync(topic, Serde.String));
    }

    [Theory]
    [InlineData(UnknownKind)]
    [InlineData(WithoutKind)]
    public async Task A_reader_and_a_consumer_throw_unless_the_base_type_takes_unknown_kinds(string json)
    {
        string topic = await broker.TopicAsync(1, json);
        Assert.Equal(0, (await Assert.ThrowsAsync<LogBrokerException>(() => ReadAsync(topic, Serde.Json<OrderEvent>()))).Offset);
        await using var consumer = broker.Client.CreateConsumer(
            new ConsumerOptions { GroupId = topic, Topics = [topic] }, Serde.String, Serde.Json<OrderEvent>());
        Assert.Equal(0, (await Assert.ThrowsAsync<LogBrokerException>(() => consumer.ConsumeAsync().FirstAsync().AsTask())).Offset);
        Assert.Equal([new OpenEvent()], await ReadAsync(topic, Serde.Json<OpenEvent>()));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_handler_gets_the_known_kinds_of_any_writer_and_dead_letters_the_others(bool isQueue)
    {
        string topic = await broker.TopicAsync(
            1, UnknownKind, WithoutKind, "\uFEFF" + """{"$type":"placed","total":2}""", """{"total": 3, "$type": "placed"}""");
        var handler = new Collecting();
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddLogBroker(settings => settings.Servers = broker.Server.Servers).AddSingleton(handler)
            .AddLogBrokerTopic(topic + ".dead");
        if (isQueue)
        {
            builder.Services.AddLogBrokerQueueHandler<Collecting>(topic, topic);
        }
        else
        {
            builder.Services.AddLogBrokerHandler<Collecting>(topic, topic);
        }

        using IHost host = builder.Build();
        await host.StartAsync();
        await Wait.UntilAsync(async () => handler.Totals.Count + (await broker.ReadAsync(topic + ".dead")).Count >= 4);
        await host.StopAsync();

        Assert.Equal([2, 3], handler.Totals.Order());
        Assert.Equal([UnknownKind, WithoutKind], await ReadAsync(topic + ".dead", Serde.String));
    }

    private async Task<List<T>> ReadAsync<T>(string topic, IDeserializer<T> values) =>
        await broker.Client.ReadAsync(topic, Position.Start, Position.End, Serde.String, values).Select(r => r.Value).ToListAsync();

    private sealed record Unlisted : OrderEvent;

    [JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]
    [JsonDerivedType(typeof(OpenPlaced), "placed")]
    private record OpenEvent;

    private sealed record OpenPlaced(int Total) : OpenEvent;

    private sealed class Collecting : IRecordHandler<string, OrderEvent>
    {
        public ConcurrentQueue<int> Totals { get; } = [];

        public Task HandleAsync(Record<string, OrderEvent> record, CancellationToken cancellationToken)
        {
            Totals.Enqueue(((OrderPlaced)record.Value).Total);
            return Task.CompletedTask;
        }
    }
}
