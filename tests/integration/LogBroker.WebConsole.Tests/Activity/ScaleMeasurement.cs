using System.Diagnostics;
using System.Globalization;
using LogBroker.Client;
using LogBroker.EndToEnd.Tests;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;
using LogBroker.Rpc;
using LogBroker.Testing;

namespace LogBroker.WebConsole.Tests;

/// <summary>
/// Prints the figures of the section "Speed" in docs/guides/console.md; bench/console.sh runs it. Each topic has 5 partitions, and 5 groups
/// with an offset in each of them.
/// </summary>
public sealed class ScaleMeasurement(Chromium browser)
{
    private const int Topics = 2_000;
    private const int PerTopic = 5;
    private const int Runs = 7;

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
        RequireRequested();
        await using ServerProcess small = await ServerProcess.StartAsync();
        await using ServerProcess large = await ServerProcess.StartAsync();
        await FillAsync(small.GrpcAddress, Topics / 10);
        await FillAsync(large.GrpcAddress, Topics);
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
        for (int round = 0; round < 6; round++)
        {
            await Task.WhenAll(TrafficAsync(large.GrpcAddress, Topics), Wait.ForAsync(TimeSpan.FromSeconds(5)));
        }

        double share = (SamplerSeconds(large) - before) / Stopwatch.GetElapsedTime(began).TotalSeconds;
        Report($"the sampling thread: {100 * share:F2} % of a core");
    }

    /// <summary>A broker inside a test starts sampling with the first request for samples, so the heap can be compared.</summary>
    [HeavyFact]
    public async Task The_memory_of_samples()
    {
        RequireRequested();
        await using LogBrokerTestServer server = await LogBrokerTestServer.StartAsync(new LogBrokerTestServerOptions
        {
            InMemory = false,
            Configuration = new Dictionary<string, string> { ["Console:SampleInterval"] = "500ms" },
        });
        await FillAsync(server.Servers, Topics);
        long before = GC.GetTotalMemory(forceFullCollection: true);
        await using GrpcChannel channel = GrpcChannel.ForAddress("http://" + server.Servers);
        var method = Method.Create(
            MethodType.Unary, ServiceNames.Cluster, "ListLatestSamples", ListLatestSamplesRequest.Parser, ListLatestSamplesResponse.Parser);
        async Task<bool> AllAsync(SampleKind kind, SampleMeasure measure, Func<double, bool> holds)
        {
            using var call = channel.Unary(method, new ListLatestSamplesRequest { Kind = kind, Measures = { measure } });
            return (await call.ResponseAsync).Columns[0].Values is { Count: > 0 } values && values.All(holds);
        }

        await Wait.UntilAsync(() => AllAsync(SampleKind.Group, SampleMeasure.Committed, rate => rate == 0));
        await TrafficAsync(server.Servers, Topics);
        await CommitAsync(server.Servers, Topics, offset: 2);
        await Wait.UntilAsync(() => AllAsync(SampleKind.Group, SampleMeasure.Lag, lag => lag == 0));
        Report($"samples: {(GC.GetTotalMemory(forceFullCollection: true) - before) / 1e6:F1} MB of live heap");
    }

    private static void RequireRequested() =>
        Assert.SkipWhen(Environment.GetEnvironmentVariable("LOGBROKER_MEASURE") is null, "bench/console.sh runs this measurement");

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

    private static async Task FillAsync(string server, int topics)
    {
        await using var client = new LogBrokerClient(server);
        await Parallel.ForAsync(0, topics, Concurrent, async (i, cancellation) =>
            await client.Topics.CreateAsync($"topic-{i}", spec => spec.Partitions = PerTopic, cancellationToken: cancellation));
        await TrafficAsync(server, topics);
        await CommitAsync(server, topics, offset: 0);
    }

    /// <summary>Writes a record to every partition, and reads one from every topic.</summary>
    private static async Task TrafficAsync(string server, int topics)
    {
        await using var client = new LogBrokerClient(server);
        await using Producer producer = client.CreateProducer();
        await Parallel.ForAsync(0, topics, Concurrent, async (i, cancellation) =>
        {
            await Task.WhenAll(Enumerable.Range(0, PerTopic).Select(
                partition => producer.ProduceAsync($"topic-{i}", Shop.Order(i) with { Partition = partition }, cancellation).AsTask()));
            await client.ReadAsync($"topic-{i}", Client.Position.Start, Client.Position.End).Take(1).CountAsync(cancellation);
        });
    }

    private static async Task CommitAsync(string server, int topics, long offset)
    {
        await using var client = new LogBrokerClient(server);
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
        await tab.Page.GotoAsync("/console/nothing");
        return tab;
    }
}
