using LogBroker.Client;
using static LogBroker.Features.Tests.SearchTopics;
using static LogBroker.Features.Tests.TestMatcher;

namespace LogBroker.Features.Tests;

/// <summary>The index lets a search skip blocks, against a real broker. Rules and scenarios: docs/internals/search.md.</summary>
public sealed class SearchIndexTests(SearchedBroker broker) : IClassFixture<SearchedBroker>
{
    /// <summary>The block of a match, and the unindexed end of the log.</summary>
    private const int OneBlockBytes = BlockBytes + (BlockBytes / 2);

    private LogBrokerClient Client => broker.Client;

    [Fact]
    public async Task I2_A_word_skips_the_same_blocks_in_any_case()
    {
        string topic = await FillAsync("case", (1_500, "Überweisung Failed"));
        var other = await Client.FindAsync(topic, "üBERWEISUNG failed");

        // A merge of index files between two searches can change their blocks.
        await Wait.UntilAsync(async () => (await Client.FindAsync(topic, "Überweisung Failed")).Progress
            == (other = await Client.FindAsync(topic, "üBERWEISUNG failed")).Progress);
        Assert.Equal([(0, 1_500)], other.Matches);
        Assert.InRange(other.Progress.BytesSearched, 1, OneBlockBytes);
        Assert.Equal(3_000, other.Progress.RecordsSearched + other.Progress.RecordsSkipped);
        Assert.Equal(
            (await Client.FindAsync(topic, "f*")).Progress.BytesSearched, other.Progress.BytesSearched + other.Progress.BytesSkipped);
        Assert.Null(other.Progress.ScanReason);
    }

    [Fact]
    public async Task I4_An_address_made_of_common_numbers_reads_one_block()
    {
        string topic = await Client.CreateAsync("addresses", 1, "search.index=true");
        string[] common = ["10.3.26.87", "10.87.3.26", "3.10.87.26"];
        await Client.WriteAsync(
            topic, Enumerable.Range(0, 9_000).Select(i => Text($$"""{"ip":"{{(i == 700 ? "10.3.87.26" : common[i % 3])}}"}""")));
        await Client.UntilIndexedAsync(topic);
        foreach (SearchQuery query in
            new SearchQuery[] { new() { Query = "value.ip = 10.3.87.26" }, new() { Where = ["value.ip = 10.3.87.26"] } })
        {
            var found = await Client.FindAsync(topic, query);
            Assert.Equal([(0, 700)], found.Matches);
            Assert.InRange(found.Progress.BytesSearched, 1, OneBlockBytes + BlockBytes); // one other word may share the hash
        }
    }

    [Fact]
    public async Task I7_A_search_for_a_part_of_a_word_reports_why_it_scanned()
    {
        string topic = await FillAsync("parts", (5, "a segfaulted b"));
        foreach ((SearchQuery query, string reason) in new (SearchQuery, string)[]
        {
            (new() { Query = "segfaul*" }, "\"segfaul*\" cannot use the index, which has whole words only"),
            (new() { Text = "gfault" }, "\"gfault\" cannot use the index, because it may be a part of a word"),
            (new() { Query = "segfaulted or not filler" }, "\"not filler\" cannot use the index"),
        })
        {
            var found = await Client.FindAsync(topic, query);
            Assert.Equal([(0, 5)], found.Matches);
            Assert.Equal((0, 3_000), (found.Progress.BytesSkipped, found.Progress.RecordsSearched));
            Assert.StartsWith(reason, found.Progress.ScanReason);
        }

        Assert.InRange(
            (await Client.FindAsync(topic, new SearchQuery { Text = "a segfaulted b" })).Progress.BytesSearched, 1, OneBlockBytes);
    }

    [Fact]
    public async Task I5_Alternatives_read_the_blocks_of_both_and_no_more()
    {
        string topic = await FillAsync("alternatives", (100, "alpha"), (2_000, "beta"));
        async Task<long> ScannedAsync(string query) => (await Client.FindAsync(topic, query)).Progress.BytesSearched;
        Assert.Equal([(0, 100), (0, 2_000)], (await Client.FindAsync(topic, "alpha or beta")).Matches);
        Assert.InRange(await ScannedAsync("alpha beta"), 0, BlockBytes / 2);

        // A merge of index files between two searches can change their blocks.
        await Wait.UntilAsync(async () => await ScannedAsync("alpha") + await ScannedAsync("beta") - await ScannedAsync("alpha beta")
            == await ScannedAsync("alpha or beta"));
    }

    [Fact]
    public async Task I3_Escaped_text_and_other_notations_of_a_number_are_found()
    {
        string topic = await FillAsync("escaped", (300, """{"city":"\u53f0\u5317"}"""), (900, """{"n":4.2e1}"""));
        var city = await Client.FindAsync(topic, "台北");
        Assert.Equal([(0, 300)], city.Matches);
        Assert.InRange(city.Progress.BytesSearched, 1, OneBlockBytes);
        Assert.Equal([(0, 300)], (await Client.FindAsync(topic, new SearchQuery { Text = "\\u53f0\\u5317\"}" })).Matches);

        var number = await Client.FindAsync(topic, "value.n = 42");
        Assert.Equal([(0, 900)], number.Matches);
        Assert.Contains("a number in many ways", number.Progress.ScanReason);
    }

    [Fact]
    public async Task I9_Results_stay_correct_when_compaction_removes_records()
    {
        string topic = await Client.CreateAsync("compacted-index", 1, "search.index=true");
        await Client.WriteAsync(
            topic, Enumerable.Range(0, 6_000).Select(i => new ProducerRecord(Bytes($"k{(i % 50 == 0 ? i : 1)}"), Bytes($"v{i} {i,60}"))));
        await Client.UntilIndexedAsync(topic);
        await Client.Topics.UpdateAsync(
            topic, new Dictionary<string, string> { ["cleanup.policy"] = "compact", ["max.compaction.lag.ms"] = "1" });

        // Each search meets another stage of the compaction, and of the smaller index that follows it.
        await Wait.UntilAsync(async () =>
        {
            Assert.Equal([(0, 150), (0, 5_000)], (await Client.FindAsync(topic, "v150 or v5000")).Matches);
            return await Client.ReadAsync(topic, Position.Start, Position.End).CountAsync() == 121
                && (await Client.FindAsync(topic, "v151")) is { Matches: [], Progress.BytesSkipped: > 0 and < 200_000 };
        });
        Assert.Equal(
            [(0, 5_000), (0, 150)],
            (await Client.FindAsync(topic, new SearchQuery { Query = "v150 or v5000", NewestFirst = true })).Matches);
    }

    [Fact]
    public async Task Aborted_records_are_not_found_through_the_index()
    {
        string topic = await Client.CreateAsync("aborted-index", 1, "search.index=true");
        await using TransactionalProducer producer = Client.CreateTransactionalProducer("indexed");
        foreach (bool commits in new[] { false, true })
        {
            await using Transaction transaction = await producer.BeginAsync();
            await transaction.EnqueueAsync(topic, Text("rare"));
            await transaction.FlushAsync();
            await (commits ? transaction.CommitAsync() : transaction.AbortAsync());
        }

        await broker.Server.SettleAsync();
        await Client.WriteAsync(topic, Enumerable.Range(0, 500).Select(i => Text($"filler {i}")));
        await Client.UntilIndexedAsync(topic);
        Assert.Equal([(0, 2)], (await Client.FindAsync(topic, "rare")).Matches);
        Assert.Equal([(0, 2)], (await Client.FindAsync(topic, new SearchQuery { Query = "rare", NewestFirst = true })).Matches);
    }

    /// <summary>Writes 3,000 records, of which some have the given values, and waits for their index.</summary>
    private async Task<string> FillAsync(string topic, params (int Offset, string Value)[] special)
    {
        await Client.CreateAsync(topic, 1, "search.index=true");
        await Client.WriteAsync(
            topic, Enumerable.Range(0, 3_000).Select(i => Text(special.FirstOrDefault(s => s.Offset == i).Value ?? $"filler {i % 3,60}")));
        await Client.UntilIndexedAsync(topic);
        return topic;
    }
}
