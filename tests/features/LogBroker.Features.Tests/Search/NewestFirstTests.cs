using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.Features.Tests.SearchTopics;

namespace LogBroker.Features.Tests;

/// <summary>Searches from the end, and counts, against real brokers. Rules: docs/internals/search.md.</summary>
public sealed class NewestFirstTests(SearchedBroker broker) : IClassFixture<SearchedBroker>
{
    private static readonly DateTimeOffset Start = DateTimeOffset.UtcNow.AddDays(-1);
    private static readonly SearchQuery Newest = new() { NewestFirst = true };

    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(Compression.None, 0)]
    [InlineData(Compression.Zstd, 3_000)]
    public async Task I6_Partitions_are_merged_by_timestamp_and_pages_miss_and_repeat_nothing(Compression codec, int disorderMs)
    {
        var random = new Random(6);
        string Value(int i) => $"{(random.Next(20) == 0 ? "hit" : "miss")} {new string('x', random.Next(i % 999 < 50 ? 3_000 : 40))}";
        string topic = await Client.CreateAsync($"merged-{codec}", 4);
        await Client.WriteAsync(
            topic,
            Enumerable.Range(0, 6_000).Select(i => Text(Value(i), random.Next(3)) with
            {
                Timestamp = Start.AddMilliseconds((i / 30) + random.Next(disorderMs)),
            }),
            codec,
            batchBytes: 4_096);
        SearchQuery query = Newest with { Query = "hit", From = Position.At(7), Until = Position.BeforeEnd(5) };
        List<(int, long)> expected = Merge(await Client.SearchAsync(topic, query with { NewestFirst = false }).ToListAsync());
        Assert.InRange(expected.Count, 200, 400);
        Assert.Equal(expected, (await Client.FindAsync(topic, query)).Matches);

        var paged = new List<(int, long)>();
        for (bool hasMore = true; hasMore;)
        {
            List<SearchEvent> page = await Client.SearchEventsAsync(topic, query with { Limit = 37 }).ToListAsync();
            paged.AddRange(page.Where(e => e.Match is not null).Select(e => (e.Match!.Value.Partition, e.Match.Value.Offset)));
            (query, hasMore) = (query with { UntilOffsets = page[^1].ResumeOffsets! }, page[^1].Progress.IsLimitReached);
            await Client.WriteAsync(topic, Enumerable.Repeat(Text("hit", 3), 9));
        }

        Assert.Equal(expected, paged);
    }

    [Fact]
    public async Task I6_The_newest_matches_are_found_without_reading_the_rest_even_if_a_partition_has_none()
    {
        await Client.Topics.EnsureAsync("long", t => t.Partitions = 4);
        await Client.WriteAsync(
            "long",
            Enumerable.Range(0, 60_000).Select(i =>
                Text($"{(i % 4 == 3 ? "other" : "common")} {i,200}", i % 4) with { Timestamp = Start.AddMilliseconds(i) }),
            batchBytes: 8_192);
        (List<(int Partition, long Offset)> matches, SearchProgress progress) =
            await Client.FindAsync("long", Newest with { Query = "common", Limit = 100 });
        Assert.Equal([(2, 14_999), (1, 14_999), (0, 14_999), (2, 14_998)], matches.Take(4));
        Assert.InRange(progress.BytesSearched, 20_000, 300_000); // of 13 MB

        progress = (await Client.FindAsync("long", Newest with { Query = "absent" })).Progress;
        Assert.True(progress is { RecordsSearched: 60_000, Fraction: 1, IsFinished: true });
        Assert.Equal((await Client.FindAsync("long", "absent")).Progress.BytesSearched, progress.BytesSearched);
    }

    [HeavyFact]
    public async Task A_batch_with_more_matches_than_one_response_holds_is_returned_from_its_end()
    {
        await Client.Topics.EnsureAsync(
            "inflated", t => (t.Partitions, t.Config["compression.type"], t.Config["max.message.bytes"]) = (1, "zstd", "33000000"));
        var random = new Random(1);
        await using (Producer producer =
            Client.CreateProducer(new ProducerOptions { BatchBytes = 30_000_000, Linger = TimeSpan.FromSeconds(10) }))
        {
            for (int i = 0; i < 200; i++)
            {
                byte[] value = new byte[100_000];
                random.NextBytes(value.AsSpan(0, 1_000));
                await producer.EnqueueAsync("inflated", new ProducerRecord(value));
            }

            await producer.FlushAsync();
        }

        Assert.Equal(Enumerable.Range(0, 200).Reverse(), (await Client.FindAsync("inflated", Newest)).Matches.Select(m => (int)m.Offset));
    }

    [Fact]
    public async Task Records_deleted_before_the_search_reaches_them_are_counted_once()
    {
        string topic = await Client.CreateAsync("trimmed-back", 1);
        await Client.WriteAsync(topic, Enumerable.Range(0, 3_000).Select(i => Text($"{i,100}")));
        var events = new List<SearchEvent>();
        await foreach (SearchEvent found in Client.SearchEventsAsync(topic, Newest))
        {
            events.Add(found);
            await (events.Count == 1
                ? Client.Topics.DeleteRecordsAsync(topic, new Dictionary<int, long> { [0] = 1_003 })
                : Task.CompletedTask);
        }

        Assert.Equal(
            Enumerable.Range(1_003, 1_997).Reverse(), events.Where(e => e.Match is not null).Select(e => (int)e.Match!.Value.Offset));
        Assert.True(events[^1].Progress is { RecordsDeleted: 1_003, RecordsSearched: 1_997, IsFinished: true });
    }

    [HeavyFact]
    public async Task A_newest_first_search_continues_when_the_leader_dies()
    {
        await using LogBrokerTestServer cluster = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = cluster.CreateClient();
        string topic = await client.CreateAsync("moved", 1);
        await client.WriteAsync(topic, Enumerable.Range(0, 2_000).Select(i => Text($"{i,200}")), batchBytes: 8_192);
        await cluster.SettleAsync();
        int leader = (await client.Cluster.GetMetadataAsync([topic])).Topics[0].Partitions[0].LeaderNodeId;

        var offsets = new List<int>();
        await foreach (ConsumedRecord match in client.SearchAsync(topic, Newest))
        {
            offsets.Add((int)match.Offset);
            await (offsets.Count == 1 ? cluster.Nodes[leader - 1].KillAsync() : Task.CompletedTask);
        }

        Assert.Equal(Enumerable.Range(0, 2_000).Reverse(), offsets);
    }

    [Fact]
    public async Task An_oldest_first_search_resumes_at_its_offsets_too()
    {
        string topic = await Client.CreateAsync("forward", 2);
        await Client.WriteAsync(topic, Enumerable.Range(0, 300).Select(i => Text(i % 3 == 0 ? "hit" : "miss", i % 2)));
        List<SearchEvent> first = await Client.SearchEventsAsync(topic, new() { Query = "hit", Limit = 60 }).ToListAsync();
        var rest = await Client.FindAsync(topic, new SearchQuery { Query = "hit", FromOffsets = first[^1].ResumeOffsets! });
        Assert.Equal(
            (await Client.FindAsync(topic, "hit")).Matches,
            first.Where(e => e.Match is not null).Select(e => (e.Match!.Value.Partition, e.Match.Value.Offset))
                .Concat(rest.Matches).Order());
    }

    [HeavyTheory]
    [InlineData(1)]
    [InlineData(7_000)]
    public async Task I7_Counts_equal_the_number_of_matches(int intervalMs)
    {
        var random = new Random(7);
        string topic = await Client.CreateAsync($"counted-{intervalMs}", 2);
        await Client.WriteAsync(
            topic,
            Enumerable.Range(0, 30_000).Select(i => Text(i % 9 == 0 ? "miss" : "hit", i % 2) with
            {
                Timestamp = Start.AddMilliseconds(random.Next(600_000)),
            }),
            batchBytes: 16_384);
        var query = new SearchQuery { Query = "hit", Until = Position.At(Start.AddMilliseconds(590_000)) };
        List<ConsumedRecord> matches = await Client.SearchAsync(topic, query).ToListAsync();

        SearchCounts counts =
            await Client.SearchCountsAsync(topic, query with { Limit = 1 }, TimeSpan.FromMilliseconds(intervalMs)).LastAsync();
        Assert.Equal(
            matches.CountBy(m => m.TimestampMs / intervalMs * intervalMs).OrderBy(c => c.Key).Select(c => new SearchCount(c.Key, c.Value)),
            counts.Intervals);
        Assert.True(counts.Progress is { IsFinished: true, RecordsSearched: 30_000 } && counts.Progress.Matches == matches.Count);
        Assert.Throws<ArgumentOutOfRangeException>(() => Client.SearchCountsAsync(topic, query, TimeSpan.Zero));
        Assert.Throws<SearchSyntaxException>(() => Client.SearchAsync(topic, new() { Query = "a or" }));
    }

    /// <summary>Merges the partitions by repeatedly taking the newest of their last matches.</summary>
    private static List<(int, long)> Merge(List<ConsumedRecord> matches)
    {
        Stack<ConsumedRecord>[] partitions =
            [.. matches.GroupBy(m => m.Partition).OrderBy(p => p.Key).Select(p => new Stack<ConsumedRecord>(p))];
        var merged = new List<(int, long)>();
        while (partitions.Where(p => p.Count > 0).MaxBy(p => p.Peek().TimestampMs) is { } latest)
        {
            merged.Add((latest.Peek().Partition, latest.Pop().Offset));
        }

        return merged;
    }
}
