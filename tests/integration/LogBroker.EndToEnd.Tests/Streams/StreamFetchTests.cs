using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc;
using static LogBroker.EndToEnd.Tests.RawFetchStream;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The contract of StreamFetch, as any gRPC client sees it.</summary>
[Collection(ServerDefinition.Name)]
public sealed class StreamFetchTests(ServerFixture fixture) : IAsyncDisposable
{
    private readonly TestClient _client = new(fixture.Server);
    private readonly string _topic = "streamed-" + Guid.NewGuid().ToString("N");

    public ValueTask DisposeAsync() => _client.DisposeAsync();

    [Fact]
    public async Task Batches_are_pushed_until_their_partition_is_removed()
    {
        using RawFetchStream stream = await OpenAsync();
        await stream.SendAsync(new() { Add = { Partition(7, _topic), Partition(8, _topic, 1) }, CreditBytes = 1 << 20 });
        Assert.Equal(["7:", "8:"], Show(await stream.NextAsync()));
        await _client.ProduceAsync(_topic, 1, "a", "b");
        Assert.Equal(["8:ab"], Show(await stream.NextAsync()));

        await stream.SendAsync(new() { Remove = { 8, 99 } });
        await stream.PingAsync(_topic);
        await _client.ProduceAsync(_topic, 1, "unwanted");
        await _client.ProduceAsync(_topic, 0, "c");
        Assert.Equal(["7:c"], Show(await stream.NextAsync()));
    }

    /// <summary>A first partition that fills every response starved the others in confluentinc/librdkafka#1854.</summary>
    [Fact]
    public async Task Credit_is_overdrawn_by_one_batch_at_most_and_partitions_take_turns()
    {
        using RawFetchStream stream = await OpenAsync();
        foreach (string value in (string[])["a", "b", "c"])
        {
            await _client.ProduceAsync(_topic, 0, value);
            await _client.ProduceAsync(_topic, 1, value);
        }

        int batchBytes = TestClient.Batch("a").Length;
        await stream.SendAsync(new()
        {
            Options = new() { MaxBytes = 1 },
            Add = { Partition(1, _topic), Partition(2, _topic, 1) },
            CreditBytes = (2 * batchBytes) + 1,
        });
        Assert.Equal(["1:a", "2:", "2:a", "1:b"], await RestAsync(stream));
    }

    [Fact]
    public async Task A_partition_is_removed_from_the_stream_on_an_error_or_at_its_end_offset()
    {
        using RawFetchStream stream = await OpenAsync();
        await _client.ProduceAsync(_topic, 0, "a");
        StreamFetchPartition bounded = Partition(1, _topic);
        bounded.UntilOffset = 1;
        await stream.SendAsync(new() { Add = { bounded, Partition(2, _topic, 1, offset: 5) }, CreditBytes = 1 << 20 });
        Assert.Equal(["1:a", "2:OFFSET_OUT_OF_RANGE"], await RestAsync(stream));
    }

    /// <summary>A removal used to restart the wait, and the client mistook the late heartbeat for a hung broker.</summary>
    [Fact]
    public void A_removal_delays_no_heartbeat()
    {
        var partitions = new LogBroker.Server.GrpcApi.StreamedPartitions(new() { MinBytes = 100, MaxWaitMs = 5_000 });
        Assert.Null(partitions.Apply(new() { Add = { Partition(1, _topic), Partition(2, _topic, 1) } }));
        Assert.Equal(5_000, partitions.NextFetch(1_000).WaitMsMax);
        Assert.Null(partitions.Apply(new() { Remove = { 2 } }));
        Assert.Equal(0, partitions.NextFetch(1_000).WaitMsMax);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void A_backlog_keeps_other_partitions_out_of_a_fetch_unless_it_is_in_the_archive(bool isArchived, int partitionsFetched)
    {
        var partitions = new LogBroker.Server.GrpcApi.StreamedPartitions(new());
        Assert.Null(partitions.Apply(new() { Add = { Partition(1, _topic), Partition(2, _topic, 1) } }));
        var backlog = new FetchedItem(null, new ModelSlice(new(0), new(10)), new(0), new(50), new(1)) { IsArchived = isArchived };
        var idle = new FetchedItem(null, Storage.LogSlice.Empty(new(0)), new(0), new(0), new(1));
        using var fetched = new FetchedSlices([backlog, idle]);
        partitions.Advance(fetched, new());
        Assert.Equal(partitionsFetched, partitions.NextFetch(1_000).Items.Count);
    }

    [Theory]
    [InlineData("""{"creditBytes": -1}""", "credit_bytes -1 is out of range")]
    [InlineData("""{"options": {}}""", "first request only")]
    [InlineData("""{"add": [{"id": 1}]}""", "add[0].from")]
    [InlineData("""{"add": [{"id": 1, "from": {"maxBytes": -2}}]}""", "add[0].max_bytes -2")]
    [InlineData("""{"add": [{"id": 4, "from": {}}, {"id": 4, "from": {}}]}""", "add.id 4 is in the stream already")]
    public async Task An_invalid_request_ends_the_call_with_its_field_on_either_connection(string request, string message)
    {
        foreach (bool isDirect in (bool[])[false, true])
        {
            using var stream = new RawFetchStream(_client.Channel, isDirect);
            await (isDirect ? stream.UntilDirectAsync(_topic) : stream.PingAsync(_topic));
            await stream.SendAsync(StreamFetchRequest.Parser.ParseJson(request));
            var refusal = TestClient.Explain(await Assert.ThrowsAsync<RpcException>(stream.NextAsync));
            Assert.Equal("INVALID_ARGUMENT", refusal.Reason);
            Assert.Contains(message, refusal.Message, StringComparison.Ordinal);
        }
    }

    private static IEnumerable<string> Show(IEnumerable<FetchedPartition> partitions) => partitions.Select(p => p.Error is null
        ? $"{p.Id}:{string.Concat(TestClient.Records(p.Batches).Select(r => r.Value))}"
        : $"{p.Id}:{TestClient.Explain(p.Error).Reason}");

    /// <summary>Ends the requests, and returns all that comes until the stream ends with OK.</summary>
    private static async Task<IEnumerable<string>> RestAsync(RawFetchStream stream)
    {
        await stream.Call.RequestStream.CompleteAsync();
        return Show((await stream.Call.ResponseStream.ReadAllAsync().ToListAsync()).SelectMany(r => r.Partitions));
    }

    private async Task<RawFetchStream> OpenAsync()
    {
        await _client.CreateTopicAsync(_topic, 2);
        return new RawFetchStream(_client.Channel, allowsDirect: false);
    }
}
