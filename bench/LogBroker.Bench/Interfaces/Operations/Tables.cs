using System.Text;
using LogBroker.Client;

namespace LogBroker.Bench.Interfaces;

/// <summary>Reads a table that has the bulk, each record under its own key.</summary>
internal sealed class Tables(Node node, Samples samples)
{
    private const string Get = "table: get one";
    private const int PageRows = 200;

    private static readonly string[] Keys = [.. Enumerable.Range(0, Samples.Many).Select(number => new Order(7 * number).Customer)];

    private Table<string, byte[]> Table => field ??= node.Producer.OpenTable<string, byte[]>("table");

    public IEnumerable<Operation> All() =>
    [
        new Query(Get, 1)
        {
            Sibling = Reading.One,
            Setup = FillAsync,
            [Interface.Sdk] = async () => (await Table.GetAsync(Keys[1])).HasValue ? 1 : 0,
            [Interface.Http] = () => node.Http.LinesAsync($"tables/table?key={Keys[1]}"),
            [Interface.Cli] = () => node.Cli.LinesAsync($"table get table {Keys[1]}"),
            [Interface.Console] = () => RowsAsync($"table?topic=table&key={Keys[1]}&exact=1"),
        },
        new Query("table: get 1,000", Keys.Length)
        {
            Sibling = Get,
            Setup = FillAsync,
            [Interface.Sdk] = async () => (await Table.GetManyAsync(Keys)).Count(entry => entry.HasValue),
            [Interface.Cli] = () => node.Cli.LinesAsync($"table get table {string.Join(' ', Keys)}"),
        },
        new Query("table: scan 200", PageRows)
        {
            Sibling = Get,
            Setup = FillAsync,
            [Interface.Sdk] = () => Table.ScanAsync().Take(PageRows).LongCountAsync().AsTask(),
            [Interface.Cli] = () => node.Cli.LinesAsync($"table scan table -n {PageRows}"),
            [Interface.Console] = () => RowsAsync("table?topic=table"),
        },
        new Query("table: scan bulk", samples.Count)
        {
            Sibling = Reading.Bulk,
            Setup = FillAsync,
            [Interface.Sdk] = () => Table.ScanAsync().LongCountAsync().AsTask(),
            [Interface.Cli] = () => node.Cli.LinesAsync("table scan table -o jsonl"),
        },
    ];

    private async Task<long> RowsAsync(string path) => (await node.Console.GetAsync(path)).GetProperty("rows").GetArrayLength();

    /// <summary>Ends with a scan, so that no operation waits for the table to be built.</summary>
    private Task FillAsync() => samples.OnceAsync("table", async () =>
    {
        await node.CreateTopicAsync("table", Samples.Partitions, ("cleanup.policy", "compact"));
        await node.WriteAsync(
            "table", samples.Orders.Select(o => new ProducerRecord(Encoding.UTF8.GetBytes(o.Customer), samples.Values[o.Number])));
        await Table.ScanAsync().CountAsync();
    });
}
