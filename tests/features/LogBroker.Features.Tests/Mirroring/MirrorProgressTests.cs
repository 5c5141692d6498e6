using System.Net;
using System.Text.RegularExpressions;
using LogBroker.Cli;
using LogBroker.Mirror.Copying;
using LogBroker.Mirror.Running;
using Microsoft.Extensions.Time.Testing;

namespace LogBroker.Features.Tests.Mirroring;

/// <summary>The progress and metrics that a running mirror reports.</summary>
public sealed class MirrorProgressTests
{
    [Fact]
    public void The_time_left_allows_for_the_source_s_growth()
    {
        var (time, log, tree, seconds) = (new FakeTimeProvider(), new StringWriter { NewLine = "\n" }, new CommandTree(), 0);
        var host = new CliHost { Stdout = Stream.Null, Stdin = Stream.Null, Stderr = log, Time = time, Environment = _ => null };
        using var progress = new MirrorProgress(
            new CommandContext(host, tree.Root.Parse([]), tree.Globals), () => StatusOf(seconds * 30, 500 + (seconds * 20)));
        while (++seconds <= 10)
        {
            time.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Matches(@"^lag 400, 40(\.0)? ?s left, .*/s, 300 records copied\n$", log.ToString());
    }

    [Fact]
    public async Task The_metrics_are_those_of_the_guide()
    {
        await using var endpoint = new MetricsEndpoint(new IPEndPoint(IPAddress.Loopback, 0), () => StatusOf(30, 100));
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        Assert.Equal(HttpStatusCode.NotFound, (await http.GetAsync(endpoint.Url + "x")).StatusCode);
        string page = await http.GetStringAsync(endpoint.Url);
        Assert.Contains("\nlogbroker_mirror_lag_records{topic=\"orders\"} 70\n", page);
        static IEnumerable<string> Names(string text) =>
            Regex.Matches(text, @"logbroker_mirror_\w+").Select(m => m.Value).Distinct().Order();
        Assert.Equal(Names(File.ReadAllText(Path.Combine(RepositoryRoot.Path, "docs", "reference", "mirror-source.md"))), Names(page));
    }

    private static RunStatus StatusOf(long end, long sourceEnd) =>
        new([new(new("orders", 0)) { Phase = CopyPhase.Copying, End = end, SourceEnd = sourceEnd }], [], [], end, end * 100);
}
