using System.IO.Compression;

namespace LogBroker.Bench.Interfaces;

/// <summary>Posts lines, as a log collector does.</summary>
internal sealed class Collecting(Node node, Samples samples)
{
    private const string Route = "topics/written/records/lines";
    private const string Bulk = "collect bulk";

    private byte[][] Gzipped => field ??= [.. samples.LineBodies.Select(Gzip)];

    public IEnumerable<Operation> All() =>
    [
        Posting("collect one line", 1, Writing.One, () => node.Http.PostAsync(Route, samples.One)),
        Posting(Bulk, samples.Count, Writing.Bulk, () => node.Http.PostAllAsync(Route, samples.LineBodies)),
        Posting("collect bulk, gzip, key from a field", samples.Count, Bulk,
            () => node.Http.PostAllAsync(Route + "?keyField=customer", Gzipped, "gzip")),
    ];

    private static byte[] Gzip(byte[] body)
    {
        using var compressed = new MemoryStream();
        using (var gzip = new GZipStream(compressed, CompressionLevel.Fastest))
        {
            gzip.Write(body);
        }

        return compressed.ToArray();
    }

    private Change Posting(string name, int count, string sibling, Func<Task> post) => new(name, count, () => node.EndOfAsync("written"))
    {
        Sibling = sibling,
        Setup = samples.InputAsync,
        [Interface.Http] = post,
    };
}
