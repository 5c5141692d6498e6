using Confluent.Kafka;
using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The gRPC calls for samples and connections, with Kafka's clients as the traffic.</summary>
public sealed class SampleServiceTests : IAsyncLifetime
{
    private ServerProcess _server = null!;
    private GrpcChannel _channel = null!;

    public async ValueTask InitializeAsync()
    {
        _server = await ServerProcess.StartAsync(arguments:
            ["--console:sampleinterval", "500ms", "--groups:offsetspartitions", "1", "--transactions:partitions", "1"]);
        _channel = GrpcChannel.ForAddress(_server.GrpcUri);
        await using var client = new Client.LogBrokerClient(_server.GrpcAddress);
        await client.Topics.CreateAsync("orders", spec => spec.Partitions = 1);
    }

    public async ValueTask DisposeAsync()
    {
        await _channel.DisposeAsync();
        await _server.DisposeAsync();
    }

    /// <summary>RabbitMQ adds the last records of a closed channel to a later rate (rabbitmq/rabbitmq-management#354).</summary>
    [Fact]
    public async Task A_Kafka_client_that_writes_reads_and_leaves_at_once_is_counted_and_named()
    {
        using (var producer = new ProducerBuilder<Null, string>(Config("till")).Build())
        {
            await Task.WhenAll(Enumerable.Range(0, 40).Select(i => producer.ProduceAsync("orders", new() { Value = $"{i}" })));
        }

        using (var consumer = new ConsumerBuilder<Null, string>(new ConsumerConfig(Config("report")) { GroupId = "g" }).Build())
        {
            consumer.Assign(new TopicPartitionOffset("orders", 0, 0));
            Assert.NotNull(consumer.Consume(TestClient.CallTime));
        }

        SampleMeasure[] measures = [SampleMeasure.RecordsIn, SampleMeasure.RecordsOut, SampleMeasure.ProduceSecondsMax];
        await Wait.UntilAsync(async () => (await CallAsync<GetSampleHistoryRequest, GetSampleHistoryResponse>(
            "GetSampleHistory", new() { Kind = SampleKind.Topic, Names = { "orders" }, Measures = { measures } }))
            .Series.All(series => series.Values is [.., 0] && series.Values.Any(value => value > 0)));

        ConnectionInfo[] found = [];
        await Wait.UntilAsync(async () => (found = await ConnectionsAsync("orders")).All(connection => connection.Closed));
        Assert.Equal([("report", false), ("till", true)], found.Select(one => (one.ClientId, one.Topics.Single().Produces)).Order());
        Assert.All(found, one => Assert.Equal(("kafka", "confluent-kafka-dotnet"), (one.Protocol, one.Software)));
        Assert.All(found, one => Assert.InRange(one.Topics[0].RecordsIn + one.Topics[0].RecordsOut, 40 / 60.0, 40 / 5.0));
        Assert.DoesNotContain(await ConnectionsAsync(""), connection => connection.ClientId == "till" && connection.Topics.Count > 0);
    }

    [Fact]
    public async Task A_transaction_marker_does_not_count_as_lag()
    {
        using (var producer = new ProducerBuilder<Null, string>(new ProducerConfig(Config("till")) { TransactionalId = "t" }).Build())
        {
            producer.InitTransactions(TestClient.CallTime);
            producer.BeginTransaction();
            await producer.ProduceAsync("orders", new() { Value = "paid" });
            producer.CommitTransaction();
        }

        await Settling.SettleAsync([_server.GrpcAddress]);
        await using var client = new Client.LogBrokerClient(_server.GrpcAddress);
        await (await client.Groups.PlanResetAsync("done", Client.Position.At(1), ["orders"])).ApplyAsync();
        await (await client.Groups.PlanResetAsync("late", Client.Position.At(0), ["orders"])).ApplyAsync();
        await Wait.UntilAsync(async () =>
        {
            var lags = await CallAsync<ListLatestSamplesRequest, ListLatestSamplesResponse>(
                "ListLatestSamples", new() { Kind = SampleKind.Group, Measures = { SampleMeasure.Lag } });
            return lags.Names.Zip(lags.Columns[0].Values).Order().SequenceEqual([("done", 0), ("late", 2)]);
        });
    }

    [Fact]
    public async Task The_error_for_a_bad_request_names_the_allowed_values()
    {
        (GetSampleHistoryRequest Request, string Message)[] cases =
        [
            (new(), "must be a node, topic, group or queue"),
            (new() { Kind = SampleKind.Group, Measures = { SampleMeasure.Members } }, "each once: Lag, Committed"),
            (new() { Kind = SampleKind.Group, Measures = { SampleMeasure.Lag, SampleMeasure.Lag } }, "each once"),
            (new() { Kind = SampleKind.Topic, Names = { Enumerable.Repeat("t", 1_001) } }, "names has 1001 entries, at most 1000"),
        ];
        await Assert.AllAsync(cases, async bad => Assert.Contains(bad.Message, (await Assert.ThrowsAsync<RpcException>(
            () => CallAsync<GetSampleHistoryRequest, GetSampleHistoryResponse>("GetSampleHistory", bad.Request))).Message));
    }

    private ClientConfig Config(string clientId) => new() { BootstrapServers = _server.KafkaAddress, ClientId = clientId };

    private async Task<ConnectionInfo[]> ConnectionsAsync(string topic) =>
        [.. (await CallAsync<ListConnectionsRequest, ListConnectionsResponse>("ListConnections", new() { Topic = topic })).Connections];

    private async Task<TResponse> CallAsync<TRequest, TResponse>(string name, TRequest request)
        where TRequest : class, IMessage<TRequest>, new()
        where TResponse : class, IMessage<TResponse>, new()
    {
        var method = Method.Create(
            MethodType.Unary, ServiceNames.Cluster, name,
            new MessageParser<TRequest>(() => new()), new MessageParser<TResponse>(() => new()));
        using var call = _channel.Unary(method, request);
        return await call.ResponseAsync;
    }
}
