using System.Globalization;

namespace LogBroker.EndToEnd.Tests;

/// <summary>One scrape of a broker. Immutable.</summary>
internal sealed record MetricsPage(IReadOnlyList<(string Name, string Labels, double Value)> Samples)
{
    private static readonly HttpClient Http = new();

    public static async Task<MetricsPage> ReadAsync(ServerProcess server, string path) =>
        Parse(await Http.GetStringAsync(server.HttpUri(path)));

    public static MetricsPage Parse(string text)
    {
        var samples = new List<(string, string, double)>();
        foreach (string line in text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Where(line => line[0] != '#'))
        {
            int space = line.LastIndexOf(' ');
            int brace = line.IndexOf('{', StringComparison.Ordinal);
            string name = brace < 0 ? line[..space] : line[..brace];
            string labels = brace < 0 ? "" : line[(brace + 1)..(space - 1)];
            samples.Add((name, labels, double.Parse(line[(space + 1)..], CultureInfo.InvariantCulture)));
        }

        return new MetricsPage(samples);
    }

    /// <summary>Scrapes until the condition holds, for at most 30 seconds.</summary>
    public static async Task<MetricsPage> UntilAsync(ServerProcess server, Func<MetricsPage, bool> holds)
    {
        MetricsPage? page = null;
        await Wait.UntilAsync(async () => holds(page = await ReadAsync(server, "/metrics")));
        return page!;
    }

    public bool Has(string name, string labels = "") => Samples.Any(sample => sample.Name == name && sample.Labels == labels);

    /// <summary>The value of the only sample with this name and these labels.</summary>
    public double Value(string name, string labels = "") =>
        Assert.Single(Samples, sample => sample.Name == name && sample.Labels == labels).Value;
}
