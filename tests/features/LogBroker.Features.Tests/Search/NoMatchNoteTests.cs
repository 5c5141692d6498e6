using LogBroker.Client;
using static LogBroker.Features.Tests.SearchTopics;

namespace LogBroker.Features.Tests;

/// <summary>The hints of a search that finds nothing (I14 in docs/internals/search.md), against a real broker.</summary>
public sealed class NoMatchNoteTests(SearchedBroker broker) : IClassFixture<SearchedBroker>
{
    private LogBrokerClient Client => broker.Client;

    [Theory]
    [InlineData("value.levle = error", "has the field \"value.levle\"")]
    [InlineData("value.level.name:error", "has the field \"value.level.name\"")]
    [InlineData("header.source in (a, b)", "has the field \"header.source\"")]
    [InlineData("key = k1", "has the field \"key\"")]
    [InlineData("value.level > 3", "with a number")]
    [InlineData("value.total > 2026-01-15", "with a time")]
    [InlineData("level in (error, warn)", "\"in\" was searched as words")]
    [InlineData("level not contains err and nothing", "\"contains\" was searched as words")]
    [InlineData("level like 'err%'", "\"like\" was searched as words")]
    [InlineData("state is null", "value.state missing")]
    [InlineData("error|warn", "a or b")]
    [InlineData("total:[100 TO 200]", "between")]
    [InlineData("level.contains(\"err\")", "contains text")]
    [InlineData("value.level error", "needs a colon or an operator")]
    [InlineData("value.level = 'err%'", "was compared literally")]
    [InlineData("value.level = warn", null)]
    [InlineData("value.rare = other", null)]
    [InlineData("value.total > 900 \"in\"", null)]
    [InlineData("logged in or value.levle = error", null)]
    public async Task I14_A_search_without_a_match_names_what_may_be_wrong(string query, string? note)
    {
        string topic = await Client.CreateAsync($"notes-{Guid.NewGuid():N}", 2);
        await Client.WriteAsync(topic, [Text("""{"level":"error","total":150}"""), Text("""{"rare":"logged in"}""", partition: 1)]);
        string?[] notes =
        [
            (await Client.FindAsync(topic, query)).Progress.NoMatchNote,
            (await Client.FindAsync(topic, new SearchQuery { Query = query, NewestFirst = true })).Progress.NoMatchNote,
            (await Client.SearchCountsAsync(topic, new() { Query = query }, TimeSpan.FromHours(1)).LastAsync()).Progress.NoMatchNote,
        ];
        Assert.Single(notes.Distinct());
        Assert.Equal(note is null, notes[0] is null);
        Assert.Contains(note ?? "", notes[0] ?? "");
    }
}
