using System.Globalization;
using System.Text.Json;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>Filters and searches, for one record of the bulk and for a third of it.</summary>
internal sealed class Searching(Node node, Samples samples)
{
    private const string SearchForOne = "search bulk for one";
    private const string Third = "value.status = NEW";

    private static readonly string Word = new Order(4711).Customer;

    private int ThirdCount => (samples.Count + 2) / 3;

    public IEnumerable<Operation> All() =>
    [
        Filter("filter bulk for one", Word, 1),
        Filter("filter bulk for a third", Third, ThirdCount),
        Search("search one record", "one", new Order(0).Customer, Reading.One, samples.TopicsAsync),
        Search(SearchForOne, "orders", Word, Reading.Bulk, samples.TopicsAsync),
        Search("search bulk in Avro for one", "avro", Word, SearchForOne, samples.AvroAsync),
        new Query("search bulk for a third", ThirdCount)
        {
            Sibling = Reading.Bulk,
            Setup = samples.TopicsAsync,
            [Interface.Sdk] = () => node.Sdk.SearchAsync("orders", new SearchQuery { Query = Third }).LongCountAsync().AsTask(),
            [Interface.Cli] = () => node.Cli.LinesAsync($"search orders --query '{Third}' -o jsonl"),
            [Interface.Console] = () => node.Console.LinesAsync($"export?topic=orders&query={Uri.EscapeDataString(Third)}"),
        },
        new Query("search bulk, count a third", ThirdCount)
        {
            Sibling = SearchForOne,
            Setup = samples.TopicsAsync,
            [Interface.Sdk] = CountBySdkAsync,
            [Interface.Cli] = CountByCliAsync,
            [Interface.Console] = CountByConsoleAsync,
        },
    ];

    private Query Filter(string name, string filter, int count) => new(name, count)
    {
        Sibling = Reading.Bulk,
        Setup = samples.TopicsAsync,
        [Interface.Sdk] = () => node.ReadAsync("orders", new ReadOptions { Filter = filter }),
        [Interface.Http] = () => node.Http.LinesAsync($"topics/orders/records?filter={Uri.EscapeDataString(filter)}"),
        [Interface.Cli] = () => node.Cli.LinesAsync($"consume orders --filter '{filter}' -o jsonl"),
    };

    private Query Search(string name, string topic, string word, string sibling, Func<Task> setup) => new(name, 1)
    {
        Sibling = sibling,
        Setup = setup,
        [Interface.Sdk] = () => node.Sdk.SearchAsync(topic, new SearchQuery { Query = word }).LongCountAsync().AsTask(),
        [Interface.Cli] = () => node.Cli.LinesAsync($"search {topic} --query {word} -o jsonl"),
        [Interface.Console] = async () => (await node.Console.PostForLinesAsync($"search?topic={topic}&query={word}", new { }))
            .Count(line => line.TryGetProperty("row", out JsonElement row) && row.ValueKind == JsonValueKind.Object),
    };

    private async Task<long> CountBySdkAsync()
    {
        SearchCounts counts =
            await node.Sdk.SearchCountsAsync("orders", new SearchQuery { Query = Third }, TimeSpan.FromMinutes(1)).LastAsync();
        return counts.Intervals.Sum(interval => interval.Count);
    }

    private async Task<long> CountByCliAsync()
    {
        string counts = await node.Cli.RunAsync($"search orders --query '{Third}' --count-by 1m | cut -f 2");
        return counts.Split('\n', StringSplitOptions.RemoveEmptyEntries).Sum(count => long.Parse(count, CultureInfo.InvariantCulture));
    }

    private async Task<long> CountByConsoleAsync()
    {
        long nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        JsonElement[] lines = await node.Console.PostForLinesAsync(
            $"counts?topic=orders&query={Uri.EscapeDataString(Third)}", new { oldest = nowMs, newest = nowMs });
        return lines.Last(line => line.TryGetProperty("intervals", out _)).GetProperty("intervals").EnumerateArray()
            .Sum(interval => interval.GetProperty("count").GetInt64());
    }
}
