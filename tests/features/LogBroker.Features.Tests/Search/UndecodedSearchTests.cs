using LogBroker.Client;
using LogBroker.Features.Tests.Mirroring;
using LogBroker.Protocol;
using LogBroker.Views;
using static LogBroker.Features.Tests.SearchTopics;

namespace LogBroker.Features.Tests;

/// <summary>Records that name a schema and cannot be decoded (I15 in docs/internals/search.md), on a broker without schemas.</summary>
public sealed class UndecodedSearchTests(SearchedBroker broker) : IClassFixture<SearchedBroker>
{
    private static readonly byte[] Foreign = [0, 0, 0, 0, 7, 0xF4, 3];

    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData("value.total > 100", null)]
    [InlineData("value.city = Berlin", null)]
    [InlineData("value.city:berlin", null)]
    [InlineData("value.city not in (a, b)", null)]
    [InlineData("value.total missing", null)]
    [InlineData("not value.total > 100", null)]
    [InlineData("key = k and value.total > 100", null)]
    [InlineData("key = other or value.total > 100", null)]
    [InlineData("value.total > 100 and key = other", false)]
    [InlineData("not (value.total > 100 or key = k)", false)]
    [InlineData("key.id = 1", false)]
    [InlineData("berlin", false)]
    [InlineData("value.total > 100 or key = k", true)]
    [InlineData("not (value.total > 100 and key = other)", true)]
    [InlineData("value exists", true)]
    public async Task I15_A_search_counts_and_a_filter_delivers_a_record_only_if_the_result_needs_its_field(string query, bool? matches)
    {
        string topic = await Client.CreateAsync($"undecoded-{Guid.NewGuid():N}", 1);
        await Client.WriteAsync(topic, [new("k"u8.ToArray(), Foreign)]);
        SearchProgress[] searches =
        [
            (await Client.FindAsync(topic, query)).Progress,
            (await Client.FindAsync(topic, new SearchQuery { Query = query, NewestFirst = true })).Progress,
            (await Client.SearchCountsAsync(topic, new() { Query = query }, TimeSpan.FromHours(1)).LastAsync()).Progress,
        ];
        string problem = $"offset 0 of {topic}/0: the value names schema 7 and cannot be decoded: the registry has no such schema";
        foreach (SearchProgress progress in searches)
        {
            Assert.Equal(matches == true ? 1 : 0, progress.Matches);
            Assert.Equal(matches is null ? 1 : 0, progress.RecordsUndecoded);
            Assert.Equal(matches is null ? problem : null, progress.DecodingProblem);
        }

        int delivered = await Client.ReadAsync(topic, Position.Start, Position.End, null, new() { Filter = query }).CountAsync();
        Assert.Equal(matches == false ? 0 : 1, delivered);
    }

    [Fact]
    public async Task I15_Json_after_an_unknown_id_and_a_binary_key_are_decided()
    {
        string topic = await Client.CreateAsync("plain", 1);
        await Client.WriteAsync(
            topic,
            [
                new(Foreign, (byte[])[0, 0, 0, 0, 7, .. """{"total":250}"""u8]),
                new(Foreign, (byte[])[0, 0, 0, 0, 7, .. """{"total":5}"""u8]),
                new(Foreign, (byte[])[0, 0, 0, 0, 7, (byte)'{', 1, (byte)'}']),
            ]);
        var found = await Client.FindAsync(topic, "value.total > 100");
        Assert.Equal([(0, 0)], found.Matches);
        Assert.Equal(1, found.Progress.RecordsUndecoded);
        Assert.Equal(3, (await Client.FindAsync(topic, "key.id = 1")).Progress.RecordsUndecoded);
    }

    [Fact]
    public async Task I15_The_index_skips_no_such_record_and_the_command_exits_with_8()
    {
        string topic = await Client.CreateAsync("indexed", 1, "search.index=true");
        await Client.WriteAsync(topic, Enumerable.Range(0, 3_000).Select(
            static i => i == 700 ? new ProducerRecord(Foreign) : Text($$"""{"city":"Lyon","number":{{i}}}""")));
        await Client.UntilIndexedAsync(topic);
        foreach (string query in new[] { "value.city = Berlin", "value.city:berlin", "value.city in (Berlin, Bonn)" })
        {
            Assert.True((await Client.FindAsync(topic, query)).Progress is { RecordsUndecoded: 1, RecordsSkipped: > 2_000 }, query);
        }

        var run = await new Site(broker.Server, Client).TryAsync($"search {topic} --where value.city=Berlin");
        Assert.Equal(8, run.ExitCode);
        Assert.Contains("1 record may match too", run.Error);
        Assert.Contains("offset 700 of indexed/0", run.Error);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void I15_A_block_without_the_flags_is_scanned_for_a_field_if_its_file_names_a_schema(bool namesSchema)
    {
        var builder = new IndexBuilder();
        builder.Add(1);
        if (namesSchema)
        {
            builder.DependOn(new SchemaId(7), Guid.Empty);
        }

        builder.EndBlock(new Offset(1), 1);
        builder.MarkUndecoded(SchemaParts.Key);
        builder.EndBlock(new Offset(2), 1);
        var header = new IndexHeader(new(new(Guid.NewGuid()), 0), new(0), new(2), new(1), 0, 1, 2, true);
        byte[] bytes = [.. IndexFile.Encode(header, builder).SelectMany(static part => part.ToArray())];
        var file = new IndexFile((at, into) => new MemoryStream(bytes[(int)at..]).Read(into), bytes.Length);
        Assert.Equal([namesSchema, false], file.BlocksWithUndecoded(SchemaParts.Value).Cast<bool>());
        Assert.Equal([namesSchema, true], file.BlocksWithUndecoded(SchemaParts.Key).Cast<bool>());
    }
}
