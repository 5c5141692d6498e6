using System.Diagnostics;
using System.Globalization;
using LogBroker.Client;
using LogBroker.EndToEnd.Tests;
using LogBroker.Protocol;

namespace LogBroker.WebConsole.Tests;

/// <summary>
/// Prints the figures of the section "Speed" in docs/guides/console.md; bench/console.sh runs it. Each topic has 5 partitions, and 5 groups
/// with an offset in each of them.
/// </summary>
public sealed class ScaleMeasurement(Chromium browser)
{
    private const int Topics = 2_000;
    private const int PerTopic = 5;
    private const int Runs = 9;

    /// <summary>Resolves to the time at which the first row has been painted. It starts from a click on a link, if it gets one.</summary>
    private const string FirstRows = """
        async link => {
            const start = link ? performance.now() : 0;
            if (link) document.querySelector(`.side a[href="${link}"]`).click();
            const frame = () => new Promise(requestAnimationFrame);
            while (!document.querySelector('tbody tr')) await frame();
            await frame();
            return performance.now() - start;
        }
        """;

    private static readonly string[] Lists = ["/console/topics", "/console/groups"];
    private static readonly ParallelOptions Concurrent = new() { MaxDegreeOfParallelism = 32 };

    [HeavyFact]
    public async Task Lists_and_the_CPU_time_of_samples()
    {
        await using ServerProcess small = await StartAsync(Topics / 10);
        await using ServerProcess large = await StartAsync(Topics);
        await using Tab smallTab = await OpenAsync(small, Topics / 10);
        await using Tab largeTab = await OpenAsync(large, Topics);
        foreach ((string list, bool isClick) in Lists.SelectMany(list => ((string, bool)[])[(list, false), (list, true)]))
        {
            List<double> smallMs = [], largeMs = [];
            for (int run = 0; run < Runs; run++)
            {
                smallMs.Add(await FirstRowsMsAsync(smallTab, list, isClick));
                largeMs.Add(await FirstRowsMsAsync(largeTab, list, isClick));
            }

            (double tenth, double all) = (smallMs.Order().ElementAt(Runs / 2), largeMs.Order().ElementAt(Runs / 2));
            string how = isClick ? "click" : "page load";
            Report($"{list}, {how}: {tenth:F0} ms at a tenth, {all:F0} ms at full size, {all / tenth:F1} times");
        }

        (double before, long began) = (SamplerSeconds(large), Stopwatch.GetTimestamp());
        await Task.WhenAll(TrafficAsync(large.GrpcAddress, Topics), CommitAsync(large.GrpcAddress, Topics));
        await Wait.ForAsync(TimeSpan.FromSeconds(20));
        double share = (SamplerSeconds(large) - before) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        Report($"the sampling thread: {100 * share:F2} % of a core");
    }

    private static string DirectoryOf(int topics)
    {
        string? root = Environment.GetEnvironmentVariable("LOGBROKER_MEASURE");
        Assert.SkipWhen(root is null, "bench/console.sh runs this measurement");
        return Path.Combine(root, $"{topics}");
    }

    private static void Report(string line) => Console.WriteLine("measured: " + line);

    private static double SamplerSeconds(ServerProcess server)
    {
        string thread = Directory.GetDirectories($"/proc/{server.ProcessId}/task")
            .Single(task => File.ReadAllText(task + "/comm") == "samples\n");
        return long.Parse(File.ReadAllText(thread + "/schedstat").Split(' ')[0], CultureInfo.InvariantCulture) / 1e9;
    }

    private static async Task<double> FirstRowsMsAsync(Tab tab, string list, bool isClick)
    {
        if (isClick)
        {
            await tab.Page.GotoAsync("/console/nothing");
            await tab.SeesAsync("Nothing is at this address");
        }
        else
        {
            await tab.Page.GotoAsync(list, new() { WaitUntil = Microsoft.Playwright.WaitUntilState.Commit });
        }

        double ms = await tab.Page.EvaluateAsync<double>(FirstRows, isClick ? list : null);
        await tab.Page.GotoAsync("/console/nothing");
        return ms;
    }

    /// <summary>Starts a broker, and fills it unless an earlier run has.</summary>
    private static async Task<ServerProcess> StartAsync(int topics)
    {
        ServerProcess server = await ServerProcess.StartAsync(DirectoryOf(topics));
        await using var client = new LogBrokerClient(server.GrpcAddress);
        string filled = DirectoryOf(topics) + ".filled";
        if (!File.Exists(filled))
        {
            var existing = await client.Topics.ListAsync().Select(topic => topic.Name).ToListAsync();
            foreach (string topic in Enumerable.Range(0, topics).Select(i => $"topic-{i}").Except(existing))
            {
                await client.Topics.CreateAsync(topic, spec => spec.Partitions = PerTopic);
            }

            await TrafficAsync(server.GrpcAddress, topics);
            await CommitAsync(server.GrpcAddress, topics);
            await File.WriteAllTextAsync(filled, "");
        }

        return server;
    }

    /// <summary>Writes a record to every partition, and reads one from every topic.</summary>
    private static async Task TrafficAsync(string server, int topics)
    {
        await using var client = new LogBrokerClient(server);
        await using Producer producer = client.CreateProducer();
        await Parallel.ForAsync(0, topics, Concurrent, async (i, cancellation) =>
        {
            await Task.WhenAll(Enumerable.Range(0, PerTopic).Select(
                p => producer.ProduceAsync($"topic-{i}", Shop.Record("key", "value") with { Partition = p }, cancellation).AsTask()));
            await client.ReadAsync($"topic-{i}", Position.Start, Position.End).Take(1).CountAsync(cancellation);
        });
    }

    /// <summary>Moves every group on by one record.</summary>
    private static async Task CommitAsync(string server, int topics)
    {
        await using var client = new LogBrokerClient(server);
        long offset = (await client.Groups.GetCommittedAsync("group-0")).Select(committed => committed.Offset + 1).FirstOrDefault();
        await Parallel.ForAsync(0, topics * PerTopic, Concurrent, async (i, cancellation) =>
        {
            var offsets = Enumerable.Range(0, PerTopic).ToDictionary(p => new TopicPartition($"topic-{i / PerTopic}", p), _ => offset);
            await (await client.Groups.PlanResetAsync($"group-{i}", offsets, cancellation)).ApplyAsync(cancellationToken: cancellation);
        });
    }

    /// <summary>Waits until the last group has a sample.</summary>
    private async Task<Tab> OpenAsync(ServerProcess server, int topics)
    {
        Tab tab = await browser.OpenAsync("http://" + server.HttpAddress, $"/console/groups?filter=group-{(topics * PerTopic) - 1}");
        await tab.SeesAsync("Stalled");
        await tab.Page.GotoAsync("/console/cluster");
        await tab.SeesAsync($"7 of {topics:N0}");
        await tab.LookAsync($"first-page-{topics}-topics");
        await tab.Page.GotoAsync("/console/nothing");
        return tab;
    }
}
