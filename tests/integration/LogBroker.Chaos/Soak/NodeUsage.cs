using System.Diagnostics;
using System.Globalization;
using LogBroker.Client;

namespace LogBroker.Chaos;

/// <summary>
/// Samples what the process of node 1 uses, and how long a write to a partition that prefers it takes. A run has 60 periods, so those of an
/// hour are minutes.
/// </summary>
internal sealed class NodeUsage(int pid, LogBrokerClient client)
{
    private const int Periods = 60;
    private const double RiseMax = 0.10;
    private const string Topic = "latency";

    private static readonly string[] Resources = ["memory, MB", "descriptors", "mappings", "threads"];
    private static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);

    private readonly List<Period> _periods = [];

    /// <summary>The mean of each of the <see cref="Resources"/>, and the latencies in ascending order.</summary>
    private sealed record Period(double[] Means, double[] LatenciesMs);

    /// <summary>How much a curve rises in its second half: from the mean of that half's first fifth to that of its last.</summary>
    public static double RiseOf(IReadOnlyList<double> curve)
    {
        int fifth = Math.Max(1, curve.Count / 10);
        return (curve.TakeLast(fifth).Average() / curve.Skip(curve.Count / 2).Take(fifth).Average()) - 1;
    }

    public async Task RunAsync(TimeSpan time, CancellationToken end)
    {
        await client.Topics.EnsureAsync(Topic, topic => (topic.Partitions, topic.ReplicationFactor) = (1, 3), end);
        await client.Cluster.ReassignAsync([new(Topic, 0, [1, 2, 3])], cancellationToken: end);
        await using Producer producer = client.CreateProducer(new ProducerOptions { Linger = TimeSpan.Zero });
        var clock = Stopwatch.StartNew();
        var samples = new List<double[]>();
        var latencies = new List<double>();
        while (!end.IsCancellationRequested)
        {
            long started = Stopwatch.GetTimestamp();
            await producer.ProduceAsync(Topic, new ProducerRecord(new byte[100]), CancellationToken.None);
            latencies.Add(Stopwatch.GetElapsedTime(started).TotalMilliseconds);
            samples.Add(Sample());
            if (clock.Elapsed >= time * (_periods.Count + 1) / Periods)
            {
                _periods.Add(new Period([.. Resources.Select((_, at) => samples.Average(sample => sample[at]))], [.. latencies.Order()]));
                Console.Error.WriteLine(RowOf(_periods.Count - 1));
                samples.Clear();
                latencies.Clear();
            }

            await Wait.ForAsync(SampleInterval, CancellationToken.None);
        }
    }

    public IEnumerable<string> Faults() => Resources.Index()
        .Where(resource => RiseOf(resource.Index) > RiseMax)
        .Select(resource => $"{resource.Item} of node 1 rose by {RiseOf(resource.Index):P1} in the second half; at most {RiseMax:P0}");

    public override string ToString() => $"""
        | period | {string.Join(" | ", Resources)} | median write, ms | 99th percentile, ms |
        |---|---|---|---|---|---|---|
        {string.Join('\n', Enumerable.Range(0, _periods.Count).Select(RowOf))}
        | rise in the second half | {string.Join(" | ", Resources.Select((_, at) => $"{RiseOf(at):P1}"))} | | |

        """;

    private double RiseOf(int resource) => RiseOf([.. _periods.Select(period => period.Means[resource])]);

    private string RowOf(int index)
    {
        (double[] means, double[] latencies) = _periods[index];
        double[] figures = [.. means, latencies[latencies.Length / 2], latencies[latencies.Length * 99 / 100]];
        return $"| {index + 1} | {string.Join(" | ", figures.Select(figure => $"{figure:0.0}"))} |";
    }

    private double[] Sample()
    {
        string[] status = File.ReadAllLines($"/proc/{pid}/status");
        double Field(string name) => double.Parse(
            status.First(line => line.StartsWith(name, StringComparison.Ordinal))[name.Length..].TrimEnd('k', 'B'),
            CultureInfo.InvariantCulture);
        return
        [
            Field("RssAnon:") / 1000,
            Directory.GetFileSystemEntries($"/proc/{pid}/fd").Length,
            File.ReadLines($"/proc/{pid}/maps").Count(),
            Field("Threads:"),
        ];
    }
}
