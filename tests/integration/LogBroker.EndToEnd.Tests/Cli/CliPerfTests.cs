using System.Text.Json.Nodes;
using LogBroker.Cli;

namespace LogBroker.EndToEnd.Tests.Cli;

/// <summary><c>perf</c>. TLS and permissions are tested in tests/integration/three-machines.</summary>
[Collection(CliBrokerDefinition.Name)]
public sealed class CliPerfTests(CliBroker broker)
{
    [Theory]
    [InlineData("--warmup 0", 3_001)]
    [InlineData("--warmup 1h --producers 3 --readers 2", 2_001)]
    [InlineData("--warmup 0 --rate 100k --producers 2", 3_001)]
    public async Task A_run_stops_at_the_size_limit_and_reads_each_measured_record(string options, long records)
    {
        JsonNode report = await Report($"--record-size 100 --max-size 300199 --duration 1d {options}");
        Assert.Equal("size", (string?)report["stoppedBy"]);
        JsonArray rows = report["results"]!.AsArray();
        Assert.Equal([records, records], rows.Select(row => (long)row!["records"]!));
        Assert.All(rows, row => Assert.InRange((double)row!["p999Ms"]!, (double)row["p50Ms"]!, (double)row["maxMs"]!));
    }

    // nats-io/nats.java#315: one message was reported as hundreds a second.
    [Fact]
    public async Task A_run_of_one_record_does_not_exceed_its_rate_and_has_no_tail_latencies()
    {
        JsonNode report = await Report("--rate 1 --max-size 1KiB --duration 1h --readers 0");
        JsonNode written = Assert.Single(report["results"]!.AsArray())!;
        Assert.Equal(1, (long)written["records"]!);
        Assert.InRange((double)written["recordsPerSecond"]!, 0, 1);
        Assert.Null(written["p99Ms"]);
    }

    // KAFKA-14355: a huge limit overflowed.
    [Fact]
    public async Task A_rate_that_cannot_be_held_is_reported_and_stops_at_the_time()
    {
        JsonNode report = await Report("--rate 900M --record-size 16 --warmup 0 --duration 200ms --max-size 2000000000000000");
        Assert.Equal("duration", (string?)report["stoppedBy"]);
        Assert.False((bool)report["rateHeld"]!);
    }

    [Fact]
    public async Task Latency_counts_from_the_time_at_which_a_record_was_due()
    {
        // All records are due within the first millisecond, so the last one waits for the whole run.
        JsonNode written = (await Report("--rate 900M --warmup 0 --duration 1h --max-size 40MiB --readers 0"))["results"]![0]!;
        Assert.Equal((double)written["seconds"]! * 1000, (double)written["maxMs"]!, tolerance: 2);
    }

    // KAFKA-14812: failed sends were counted as throughput.
    [Theory]
    [InlineData("-c max.message.bytes=500", "--record-size")]
    [InlineData("-c cleanup.policy=compact", "key")]
    public async Task Refused_records_end_the_run_without_figures(string options, string expected)
    {
        CliRun run = await Perf($"--warmup 0 --duration 1d --rate 100 {options}");
        Assert.InRange(run.ExitCode, 1, 9);
        Assert.Contains(expected, run.Error);
        Assert.Empty(run.Output);
    }

    [Fact]
    public async Task Ctrl_C_removes_the_topic()
    {
        using var interrupt = new CancellationTokenSource();
        Task<CliRun> running = Perf("--rate 100 --warmup 0 --duration 2m", interrupt.Token);
        while (!running.IsCompleted && !(await Topics()).Contains(PerfTopic.Prefix, StringComparison.Ordinal))
        {
            await Task.Yield();
        }

        await interrupt.CancelAsync();
        Assert.Equal(130, (await running).ExitCode);
    }

    [Theory]
    [InlineData("--rate 0.5", "--rate: '0.5' is not a whole number")]
    [InlineData("--record-size 15", "--record-size: '15' is not from 16 bytes to 8MiB")]
    [InlineData("--max-size much", "--max-size: 'much' is not a size")]
    [InlineData("--max-size 10", "less than one record of 1024 bytes")]
    [InlineData("--duration 2d", "--duration: '2d' is longer than the limit of 1d")]
    [InlineData("--readers 7", "more than the 6 partitions")]
    [InlineData("-c durability=paper", "paper")]
    public async Task Bad_options_create_nothing(string options, string expected)
    {
        CliRun run = await Perf(options);
        Assert.Equal(2, run.ExitCode);
        Assert.Contains(expected, run.Error);
        Assert.DoesNotContain("deleted", run.Error);
    }

    private async Task<JsonNode> Report(string options) => JsonNode.Parse((await Perf(options + " -o json")).MustSucceed().Output)!;

    /// <summary>Runs the command, and checks that it leaves no topic.</summary>
    private async Task<CliRun> Perf(string options, CancellationToken? interrupted = null)
    {
        CliRun run = await CliRun.With(
            ["perf", .. options.Split(' ')], environment: broker.Environment, interrupted: interrupted ?? CancellationToken.None);
        Assert.DoesNotContain(PerfTopic.Prefix, await Topics());
        return run;
    }

    private async Task<string> Topics() => (await broker.Run("topic", "list")).MustSucceed().Output;
}
