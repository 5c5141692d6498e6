using System.Diagnostics;
using LogBroker.Bench.Features;
using LogBroker.Bench.Machine;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Kafka;

namespace LogBroker.Bench.Mirror;

/// <summary>
/// <c>logbroker mirror</c> from one Kafka node to one LogBroker node: the copy of a preloaded topic, or the lag at a fixed rate.
/// </summary>
internal sealed class MirrorWorkload(Scenario scenario) : IFeatureWorkload
{
    private KafkaBroker _source = null!;

    public string Client => scenario.IsPreloaded ? "mirror" : JavaGroups.Client;

    public string? WhyAbsent(FeaturePrograms programs) =>
        programs.WhyNoKafka() ?? (File.Exists(programs.Cli) ? null : "build client/LogBroker.Cli with -c Release");

    public async Task StartAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        _source = await run.StartKafkaAsync(_ => [], cancellationToken);
        await run.StartBrokerAsync(cancellationToken);
        run.Configuration += $"; the source is Kafka {KafkaSystem.VersionIn(run.Programs.KafkaHome!)} at its defaults";
    }

    /// <summary>A first copy creates the target's topic, and with a preload warms both brokers up on a smaller one.</summary>
    public async Task<ClientResult?> PrepareAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        await _source.CreateTopicAsync(run.Topic, scenario, cancellationToken);
        if (!scenario.IsPreloaded)
        {
            await CopyAsync(run, cancellationToken);
            return null;
        }

        string[] toSource = [$"servers={_source.Address}"];
        await _source.CreateTopicAsync(run.WarmupTopic, scenario, cancellationToken);
        await run.JavaAsync("fillwarmup", toSource, cancellationToken);
        await CopyAsync(run, cancellationToken);
        ClientResult filled = await run.JavaAsync("fill", toSource, cancellationToken);
        NativeFile.SyncEverything();
        return filled;
    }

    public Task<ClientResult> RunAsync(FeatureRun run, CancellationToken cancellationToken) =>
        scenario.IsPreloaded ? MeasureCopyAsync(run, cancellationToken) : MeasureLagAsync(run, cancellationToken);

    private async Task<ClientResult> MeasureCopyAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        FinishedProcess mirror = await CopyAsync(run, cancellationToken);
        double seconds = Stopwatch.GetElapsedTime(start).TotalSeconds;
        long records = (await run.Broker.RecordsOfAsync(run.Topic, cancellationToken)).Sum();
        return new ClientResult
        {
            Client = Client,
            Consumed = new Throughput(records, records * scenario.ValueBytes, seconds),
            CpuSeconds = mirror.CpuSeconds,
            CpuBytes = records * scenario.ValueBytes,
            RecordsFound = records,
            CommandLine = "logbroker mirror run KAFKA --until-caught-up",
            Remark = "the time includes the mirror's startup",
        };
    }

    private async Task<ClientResult> MeasureLagAsync(FeatureRun run, CancellationToken cancellationToken)
    {
        IRunningProcess mirror = run.Start(run.Programs.Cli!, Arguments(run), FeatureRun.NoProfiles);
        ClientResult result;
        try
        {
            result = await run.JavaAsync("mirror", [$"servers={_source.Address}", $"target={run.Broker.Address}"], cancellationToken);
        }
        catch (BenchException e) when (mirror.HasExited)
        {
            throw new BenchException($"the mirror ended: {mirror.OutputTail}", e);
        }

        long peakBytes = ProcFiles.StatusBytes(await File.ReadAllTextAsync($"/proc/{mirror.Id}/status", cancellationToken), "VmHWM")!.Value;
        return result with
        {
            Measurements = [.. result.Measurements, new Measurement("the mirror's peak memory", peakBytes / 1e6, "MB", false)],
            Remark = "Java's client writes to Kafka and reads from LogBroker; lag counts from Kafka's acknowledgement",
        };
    }

    private Task<FinishedProcess> CopyAsync(FeatureRun run, CancellationToken cancellationToken) =>
        run.Processes.RunAsync(run.Programs.Cli!, [.. Arguments(run), "--until-caught-up"], FeatureRun.NoProfiles, cancellationToken);

    private string[] Arguments(FeatureRun run) => ["mirror", "run", _source.Address, "-s", run.Grpc];
}
