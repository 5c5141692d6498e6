using System.Reflection;
using LogBroker.Client;
using LogBroker.Cluster;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Replication;
using LogBroker.Rpc;
using LogBroker.Server.Search;
using LogBroker.Storage;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The call Search as any gRPC client sees it.</summary>
[Collection(ServerDefinition.Name)]
public sealed class SearchServiceTests(ServerFixture fixture)
{
    [Fact]
    public async Task A_search_resumes_at_the_offset_that_it_returned_and_a_bad_partition_fails_alone()
    {
        await using var client = new TestClient(fixture.Server);
        await client.CreateTopicAsync("searched");
        await client.ProduceAsync("searched", 0, "a1", "b", "a2", "b", "a3");
        var request = new SearchRequest { Topic = "searched", Text = "a", Limit = 2, Partitions = { new SearchPartition() } };
        SearchResponse first = Assert.Single(await ResponsesAsync(client, request));
        Assert.Equal([(0, "a1"), (2, "a2")], TestClient.Records(first.Batches));
        Assert.Equal((4, false), (first.NextOffset, first.Done));

        request.Partitions[0].FromOffset = first.NextOffset;
        request.Partitions.Add(new SearchPartition { Partition = 7 });
        SearchResponse[] rest = [.. (await ResponsesAsync(client, request)).OrderBy(r => r.Partition)];
        Assert.Equal([(4, "a3")], TestClient.Records(rest[0].Batches));
        Assert.True(rest[0].Done);
        Assert.Equal("UNKNOWN_TOPIC_OR_PARTITION", TestClient.Explain(rest[1].Error).Reason);
    }

    [Theory]
    [InlineData("""{}""", "partitions (empty)")]
    [InlineData("""{"partitions": [{}, {}]}""", "partitions[1].partition 0 is named twice")]
    [InlineData("""{"partitions": [{"fromOffset": -1}]}""", "partitions[0].from_offset -1")]
    [InlineData("""{"partitions": [{}], "limit": -1}""", "limit -1")]
    [InlineData("""{"partitions": [{}], "where": ["key ~ 1"]}""", "is wrong at character 5")]
    [InlineData("""{"partitions": [{}], "query": "a"}""", "query (set) needs the call Query")]
    [InlineData("""{"partitions": [{}], "newestFirst": true}""", "newest_first (set) needs the call Query")]
    [InlineData("""{"partitions": [{}], "query": "a (b"}""", "is wrong at character 3", "Query")]
    [InlineData("""{"partitions": [{}], "newestFirst": true, "limit": 1}""", "limit 1 must be 0 with newest_first", "Query")]
    [InlineData("""{"partitions": [{}], "countByMs": -1}""", "count_by_ms -1", "Query")]
    [InlineData("""{"partitions": [{"pauseAfterBytes": 1}]}""", "partitions[0].pause_after_bytes 1", "Query")]
    public async Task Bad_requests_are_refused(string json, string expected, string call = "Search")
    {
        await using var client = new TestClient(fixture.Server);
        var refused = await Assert.ThrowsAsync<RpcException>(() => ResponsesAsync(client, SearchRequest.Parser.ParseJson(json), call));
        Assert.Equal("INVALID_ARGUMENT", TestClient.Explain(refused).Reason);
        Assert.Contains(expected, TestClient.Explain(refused).Message);
    }

    [Fact]
    public async Task Searches_and_their_steps_are_bounded()
    {
        var turns = new SearchLimiter();
        Assert.All(Enumerable.Range(0, Limits.SearchesPerNodeMax), _ => Assert.Null(turns.Enter()));
        Assert.Equal(ErrorCode.Busy, turns.Enter()?.Code);
        turns.Leave();
        Assert.Null(turns.Enter());

        Task[] steps =
            [.. Enumerable.Range(0, SearchLimiter.Concurrency + 2).Select(_ => turns.WaitAsync(CancellationToken.None).AsTask())];
        Assert.Equal(SearchLimiter.Concurrency, steps.Count(step => step.IsCompleted));
        turns.Release();
        await steps[^2];
        Assert.False(steps[^1].IsCompleted);
    }

    /// <summary>A search used to end at the high watermark that a new leader had as a follower, and missed the matches after it.</summary>
    [Fact]
    public async Task A_leader_that_does_not_know_its_high_watermark_yet_does_not_end_a_search()
    {
        var requested = new SearchPartition { FromOffset = 900, UntilOffset = 1000 };
        var request = new SearchRequest { Topic = "t" };
        var search = new PartitionSearch(DispatchProxy.Create<IBroker, NewLeader>(), request, SearchPlan.Of(request).Value, requested);
        Assert.Null(await search.ReadAsync(1024, CancellationToken.None));

        SearchResponse news = search.TakePending();
        Assert.Equal((false, 900), (news.Done, news.NextOffset));
        Assert.Equal("OFFSET_NOT_AVAILABLE", TestClient.Explain(news.Error).Reason);
    }

    [Fact]
    public async Task The_decoders_are_loaded_only_for_a_record_that_has_a_schema()
    {
        using var directory = new TestDirectory();
        await using (ServerProcess first = await ServerProcess.StartAsync(directory.File("data")))
        {
            await using var admin = new LogBrokerClient(first.GrpcAddress);
            await admin.Schemas.RegisterAsync("s", new SchemaDefinition(SchemaFormat.Avro, "\"long\""));
        }

        await using ServerProcess server = await ServerProcess.StartAsync(
            directory.File("data"), environment: new() { ["LOGBROKER__Storage__CleanerInterval"] = "20ms" });
        await using var client = new LogBrokerClient(server.GrpcAddress);
        await client.Topics.EnsureAsync(
            "t", t => (t.Partitions, t.Config["search.index"], t.Config["segment.bytes"]) = (1, "true", "65536"));
        await using var producer = client.CreateProducer();
        async Task<SearchProgress> SearchAsync() => (await client.SearchEventsAsync("t", new() { Query = "21" }).LastAsync()).Progress;
        bool IsLoaded() => File.ReadAllText($"/proc/{server.ProcessId}/maps").Contains("LogBroker.Schemas.dll", StringComparison.Ordinal);

        await producer.ProduceAsync("t", new ProducerRecord((byte[])[0, 0, 0, 0, 9, .. new byte[2_000]]));
        await Wait.UntilAsync(async () => (await SearchAsync()).RecordsSkipped == 1);
        await producer.ProduceAsync("t", new ProducerRecord("21"u8.ToArray()));
        Assert.Equal((1, false), ((await SearchAsync()).Matches, IsLoaded()));

        await producer.ProduceAsync("t", new ProducerRecord((byte[])[0, 0, 0, 0, 1, 42]));
        Assert.Equal((2, true), ((await SearchAsync()).Matches, IsLoaded()));
    }

    private static async Task<List<SearchResponse>> ResponsesAsync(TestClient client, SearchRequest request, string name = "Search")
    {
        var method = Method.Create(ConsumerReflection.Descriptor.Services[0], name, SearchRequest.Parser, SearchResponse.Parser);
        using var call = client.Channel.ServerStreaming(method, request, new CallOptions(timeout: TestClient.CallTime));
        var responses = new List<SearchResponse>();
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            responses.Add(call.ResponseStream.Current);
        }

        return responses;
    }

    /// <summary>A new leader whose epoch is not committed. It serves fetches up to offset 900, and refuses to list offsets.</summary>
    public class NewLeader : DispatchProxy
    {
        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
        {
            nameof(IBroker.Fetch) =>
                ValueTask.FromResult<Result<FetchedSlices>>(
                    new FetchedSlices([new(null, LogSlice.Empty(new(900)), new(0), new(900), new(2))])),
            nameof(IBroker.FindOffset) =>
                ValueTask.FromResult<Result<FoundOffset>>(new BrokerError(ErrorCode.OffsetNotAvailable, "the epoch is not committed")),
            _ => throw new NotSupportedException(targetMethod.Name),
        };
    }
}
