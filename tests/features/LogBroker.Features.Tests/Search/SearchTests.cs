using System.Text;
using LogBroker.Client;
using LogBroker.Protocol;
using static LogBroker.Features.Tests.TestMatcher;

namespace LogBroker.Features.Tests;

/// <summary>One broker for the tests of search, each of which has a topic of its own.</summary>
public sealed class SearchedBroker : IAsyncLifetime
{
    public LogBrokerTestServer Server { get; private set; } = null!;

    public LogBrokerClient Client { get; private set; } = null!;

    public async ValueTask InitializeAsync()
    {
        Server = await LogBrokerTestServer.StartAsync(
            new LogBrokerTestServerOptions { Configuration = new Dictionary<string, string> { ["Storage:CleanerInterval"] = "20ms" } });
        Client = Server.CreateClient();
    }

    public async ValueTask DisposeAsync()
    {
        await Client.DisposeAsync();
        await Server.DisposeAsync();
    }
}

/// <summary>Search from the SDK, against real brokers.</summary>
public sealed class SearchTests(SearchedBroker broker) : IClassFixture<SearchedBroker>
{
    /// <summary>This many large records overflow the buffers between broker and test, so the search stalls until it is read.</summary>
    private const int ManyRecords = 140;
    private const int LargeBytes = 100_000;

    private static readonly DateTimeOffset Noon = DateTimeOffset.UtcNow.AddHours(-1);

    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData(Compression.None)]
    [InlineData(Compression.Gzip)]
    [InlineData(Compression.Snappy)]
    [InlineData(Compression.Lz4)]
    [InlineData(Compression.Zstd)]
    public async Task A_search_returns_complete_records_from_all_partitions(Compression compression)
    {
        string topic = await FillAsync(Client, $"codec-{compression}", 3, 3_000, Numbered, compression);
        List<SearchEvent> events = await Client.SearchEventsAsync(topic, new() { Where = ["value.n >= 2997"] }).ToListAsync();

        ConsumedRecord[] matches = [.. events.Where(e => e.Match is not null).Select(e => e.Match!.Value).OrderBy(m => m.Partition)];
        Assert.Equal([(0, 999L), (1, 999L), (2, 999L)], matches.Select(m => (m.Partition, m.Offset)));
        Assert.Equal(Numbered(2999).Value!.Value.ToArray(), matches[2].Value!.Value.ToArray());
        Assert.Equal(Noon.AddSeconds(2999).ToUnixTimeMilliseconds(), matches[2].TimestampMs);
        Assert.Equal(("k2999", "h"), (KeyOf(matches[2]), Assert.Single(matches[2].Headers).Key));

        Assert.Equal(new SearchProgress { RecordsTotal = 3_000 }, events[0].Progress);
        long bytes = events[^1].Progress.BytesSearched;
        Assert.InRange(bytes, 1_000, (await Client.Topics.GetAsync(topic)).Partitions.Sum(p => p.SizeBytes));
        Assert.Equal(
            new() { Matches = 3, RecordsSearched = 3_000, RecordsTotal = 3_000, BytesSearched = bytes, Fraction = 1, IsFinished = true },
            events[^1].Progress);
    }

    [Fact]
    public async Task Positions_partitions_and_a_limit_narrow_a_search()
    {
        // Record 11 has a clock that is behind.
        string topic = await FillAsync(
            Client, "narrow", 2, 12, i => i == 11 ? Numbered(i) with { Timestamp = Noon.AddSeconds(3) } : Numbered(i));
        async Task<string> FoundAsync(SearchQuery query) =>
            string.Join(' ', (await Client.SearchAsync(topic, query).ToListAsync()).Select(m => int.Parse(KeyOf(m)[1..])).Order());

        Assert.Equal("4 5 6 7", await FoundAsync(new() { From = Position.At(2), Until = Position.At(4) }));
        Assert.Equal("9 11", await FoundAsync(new() { From = Position.BeforeEnd(2), Until = Position.At(99), Partitions = [1, 1] }));
        Assert.Equal("9 10 11", await FoundAsync(new() { From = Position.At(5), FromOffsets = new Dictionary<int, long> { [1] = 4 } }));
        Assert.Equal(
            "2 3 4 11", await FoundAsync(new() { From = Position.At(Noon.AddSeconds(2)), Until = Position.At(Noon.AddSeconds(5)) }));
        Assert.Equal("", await FoundAsync(new() { From = Position.At(99) }));
        Assert.Equal("0 2", await FoundAsync(new() { Partitions = [0], Limit = 2 }));
        SearchEvent last = await Client.SearchEventsAsync(topic, new() { Limit = 7 }).LastAsync();
        Assert.True(last.Progress is { Matches: 7, IsFinished: true, IsLimitReached: true });
    }

    [Fact]
    public async Task The_end_of_a_record_of_a_megabyte_is_found()
    {
        byte[] value = Bytes($"{{\"pad\":\"{new string('x', 1_000_000)}\",\"end\":\"caf\\u00e9\"}}")!;
        string topic = await FillAsync(Client, "large", 1, 3, i => i == 1 ? new ProducerRecord(value) : Numbered(i));
        ConsumedRecord match = await Client.SearchAsync(topic, new() { Text = "CAFÉ", Where = ["value.end exists"], IgnoreCase = true })
            .SingleAsync();
        Assert.True(match.Value!.Value.Span.SequenceEqual(value));
    }

    [Fact]
    public async Task A_search_skips_the_gaps_left_by_compaction()
    {
        await Client.Topics.EnsureAsync("compacted", t =>
            (t.Partitions, t.Config["cleanup.policy"], t.Config["max.compaction.lag.ms"]) = (1, "compact", "1"));
        string topic = await FillAsync(Client, "compacted", 1, 2_000, i => Numbered(i) with { Key = Bytes(i == 500 ? "rare" : "same") });
        await Wait.UntilAsync(async () => await Client.ReadAsync(topic, Position.Start, Position.End).CountAsync() == 2);

        List<SearchEvent> events = await Client.SearchEventsAsync(topic, new() { Where = ["value.n exists"] }).ToListAsync();
        Assert.Equal([500, 1_999], events.Where(e => e.Match is not null).Select(e => e.Match!.Value.Offset));
        Assert.True(events[^1].Progress is { RecordsSearched: 2, RecordsTotal: 2, Fraction: 1 });
        Assert.Empty(await Client.SearchAsync(topic, new() { From = Position.At(501), Until = Position.At(1_999) }).ToListAsync());
    }

    [Fact]
    public async Task Records_deleted_before_the_search_reaches_them_are_counted_and_new_ones_are_left_out()
    {
        string topic = await FillAsync(Client, "trimmed", 1, 50, Numbered);
        await using IAsyncEnumerator<SearchEvent> events = Client.SearchEventsAsync(topic, new()).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        await FillAsync(Client, topic, 1, 5, Numbered);
        await Client.Topics.DeleteRecordsAsync(topic, new Dictionary<int, long> { [0] = 47 });

        List<SearchEvent> rest = await RestAsync(events);
        Assert.Equal([47, 48, 49], rest.Where(e => e.Match is not null).Select(e => e.Match!.Value.Offset));
        Assert.True(rest[^1].Progress is { RecordsDeleted: 47, HasGap: false, RecordsSearched: 3, IsFinished: true });
    }

    [Fact]
    public async Task A_recreated_topic_is_not_mistaken_for_the_old_one()
    {
        string topic = await FillAsync(Client, "remade", 1, 5, Numbered);
        await using IAsyncEnumerator<SearchEvent> events = Client.SearchEventsAsync(topic, new()).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        await Client.Topics.DeleteAsync(topic);
        await FillAsync(Client, topic, 1, 5, Numbered);
        Assert.Contains("created again", (await Assert.ThrowsAsync<LogBrokerException>(() => RestAsync(events))).Message);
    }

    [Fact]
    public async Task Invalid_search_requests_are_refused()
    {
        string topic = await FillAsync(Client, "asked", 1, 1, Numbered);
        Assert.Throws<SearchSyntaxException>(() => Client.SearchAsync(topic, new() { Where = ["n > 1"] }));
        Assert.Throws<ArgumentOutOfRangeException>(() => Client.SearchAsync(topic, new() { Limit = 0 }));
        foreach ((string name, int partition) in new[] { ("nowhere", 0), (topic, 1) })
        {
            var error = await Assert.ThrowsAsync<LogBrokerException>(
                async () => await Client.SearchAsync(name, new() { Partitions = [partition] }).ToListAsync());
            Assert.Equal(ErrorCode.UnknownTopicOrPartition, error.Reason);
        }
    }

    [Fact]
    public async Task A_search_whose_results_are_not_read_blocks_no_other_search_and_can_be_cancelled()
    {
        string topic = await FillAsync(Client, "stalled", 2, ManyRecords, Large);
        using var stop = new CancellationTokenSource();
        await using IAsyncEnumerator<ConsumedRecord> stalled = Client.SearchAsync(topic, new(), stop.Token).GetAsyncEnumerator();
        Assert.True(await stalled.MoveNextAsync());

        Assert.Equal("k77", KeyOf(await Client.SearchAsync(topic, new() { Where = ["key = k77"] }).SingleAsync()));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => RestAsync(stalled));
    }

    [Fact]
    public async Task A_search_survives_a_leadership_transfer_and_a_leader_crash_with_no_match_missed_or_repeated()
    {
        await using LogBrokerTestServer cluster = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions { Nodes = 3 });
        await using LogBrokerClient client = cluster.CreateClient();
        string topic = await FillAsync(client, "moved", 1, 2 * ManyRecords, Large);
        await cluster.SettleAsync();
        int nextLeader = ((await client.Cluster.GetMetadataAsync([topic])).Topics[0].Partitions[0].LeaderNodeId % 3) + 1;

        var offsets = new List<int>();
        await foreach (ConsumedRecord match in client.SearchAsync(topic, new()))
        {
            offsets.Add((int)match.Offset);
            await (offsets.Count switch
            {
                1 => client.Cluster.TransferLeaderAsync(topic, 0, nextLeader),
                ManyRecords => cluster.Nodes[nextLeader - 1].KillAsync(),
                _ => Task.CompletedTask,
            });
        }

        Assert.Equal(Enumerable.Range(0, 2 * ManyRecords), offsets);
    }

    private static ProducerRecord Numbered(int i) =>
        new(Bytes($"k{i}"), Bytes($"{{\"n\":{i}}}")) { Timestamp = Noon.AddSeconds(i), Headers = [new("h", Bytes("v"))] };

    private static ProducerRecord Large(int i) => new(Bytes($"k{i}"), new byte[LargeBytes]);

    private static string KeyOf(ConsumedRecord record) => Encoding.UTF8.GetString(record.Key!.Value.Span);

    private static async Task<List<T>> RestAsync<T>(IAsyncEnumerator<T> items)
    {
        var rest = new List<T>();
        while (await items.MoveNextAsync())
        {
            rest.Add(items.Current);
        }

        return rest;
    }

    /// <summary>Writes records to the partitions in turn.</summary>
    private static async Task<string> FillAsync(
        LogBrokerClient client, string topic, int partitions, int count, Func<int, ProducerRecord> record, Compression codec = default)
    {
        await client.Topics.EnsureAsync(topic, t => t.Partitions = partitions);
        await using Producer producer = client.CreateProducer(new ProducerOptions { Compression = codec, BatchBytes = 4_096 });
        for (int i = 0; i < count; i++)
        {
            await producer.EnqueueAsync(topic, record(i) with { Partition = i % partitions });
        }

        await producer.FlushAsync();
        return topic;
    }
}
