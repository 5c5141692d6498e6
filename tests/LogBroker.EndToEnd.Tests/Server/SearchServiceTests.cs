using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Server;

namespace LogBroker.EndToEnd.Tests;

/// <summary>The call Search as any gRPC client sees it.</summary>
[Collection(ServerDefinition.Name)]
public sealed class SearchServiceTests(ServerFixture fixture)
{
    private static readonly Method<SearchRequest, SearchResponse> Search =
        Method.Create(ConsumerReflection.Descriptor.Services[0], "Search", SearchRequest.Parser, SearchResponse.Parser);

    [Fact]
    public async Task A_search_goes_on_at_the_offset_that_it_named_and_a_bad_partition_fails_alone()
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
    public async Task Bad_requests_are_refused(string json, string expected)
    {
        await using var client = new TestClient(fixture.Server);
        var refused = await Assert.ThrowsAsync<RpcException>(() => ResponsesAsync(client, SearchRequest.Parser.ParseJson(json)));
        Assert.Equal("INVALID_ARGUMENT", TestClient.Explain(refused).Reason);
        Assert.Contains(expected, TestClient.Explain(refused).Message);
    }

    [Fact]
    public async Task Searches_and_their_steps_are_bounded()
    {
        var turns = new SearchTurns();
        Assert.All(Enumerable.Range(0, Limits.SearchesPerNodeMax), _ => Assert.Null(turns.Enter()));
        Assert.Equal(ErrorCode.Busy, turns.Enter()?.Code);
        turns.Leave();
        Assert.Null(turns.Enter());

        Task[] steps = [.. Enumerable.Range(0, SearchTurns.AtOnce + 2).Select(_ => turns.WaitAsync(CancellationToken.None).AsTask())];
        Assert.Equal(SearchTurns.AtOnce, steps.Count(step => step.IsCompleted));
        turns.Release();
        await steps[^2];
        Assert.False(steps[^1].IsCompleted);
    }

    private static async Task<List<SearchResponse>> ResponsesAsync(TestClient client, SearchRequest request)
    {
        using var call = client.Channel.ServerStreaming(Search, request, new CallOptions(timeout: TestClient.CallTime));
        var responses = new List<SearchResponse>();
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            responses.Add(call.ResponseStream.Current);
        }

        return responses;
    }
}
