using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Run;

/// <summary>Takes one system from an empty directory through the load to the check of what was acknowledged.</summary>
internal sealed class SingleRun(PlannedRun run, IProcessStarter processes, IInstruments instruments)
{
    private const double PreloadBytesPerSecondMin = 10e6;
    private static readonly TimeSpan Overhead = TimeSpan.FromMinutes(3);

    /// <summary>The time after which a run counts as hung.</summary>
    public static TimeSpan TimeLimit(Scenario scenario) =>
        scenario.BrokerWarmup + ((scenario.Warmup + scenario.Duration) * (scenario.Kind == LoadKind.Ladder ? 100 : 2))
        + TimeSpan.FromSeconds(scenario.PreloadBytes / PreloadBytesPerSecondMin)
        + (scenario.HasBulkWarmup ? BulkWarmup.TimeMax : TimeSpan.Zero)
        + (Overhead * scenario.Nodes);

    /// <summary>The disk space that a run needs, with a margin; 0 if it writes almost nothing.</summary>
    public static long BytesNeeded(Scenario scenario)
    {
        if (scenario.Kind is LoadKind.CatchUp or LoadKind.Idle)
        {
            return scenario.PreloadBytes * scenario.Nodes * 5 / 4;
        }

        double seconds = (scenario.Warmup + scenario.Duration).TotalSeconds;
        long rateBound = (long)(scenario.RecordsPerSecond * (double)scenario.ValueBytes * seconds);
        bool isRateBound = rateBound > 0 && scenario.BackfillPartitions == 0;
        long bytes = isRateBound ? Math.Min(rateBound, scenario.BytesWrittenMax) : scenario.BytesWrittenMax;
        return (bytes + (scenario.IsPreloaded ? scenario.PreloadBytes : 0)) * scenario.Nodes * 5 / 4;
    }

    /// <summary>Runs it in an empty directory; whatever is started is stopped.</summary>
    /// <returns>The result without the probes around it.</returns>
    /// <exception cref="BenchException">It failed.</exception>
    public async Task<RunResult> RunAsync(string directory, DateTimeOffset started, CancellationToken cancellationToken)
    {
        Scenario scenario = run.Scenario;
        string data = Directory.CreateDirectory(Path.Combine(directory, "data")).FullName;
        await using IRunningSystem system = await run.System.StartAsync(data, scenario, processes, cancellationToken);
        ClientResult? prepared = await system.PrepareAsync(run.Client, scenario, cancellationToken);
        (ClientResult load, BrokerUsage? usage) = await LoadAsync(system, directory, cancellationToken);

        TimeSpan? restart = scenario.Restart == RestartKind.None
            ? null
            : await system.RestartAsync(scenario.Restart == RestartKind.Kill, scenario, cancellationToken);
        ClientResult written = Written(prepared, load);
        VerifyResult? verify = await system.VerifyAsync(run.Client, scenario, written, cancellationToken);
        bool isComplete = verify?.IsComplete ?? true;
        return Empty(run, started) with
        {
            Failure = isComplete ? null : Incomplete(verify!),
            Load = isComplete ? load : null,
            // When processes change, the usage of the initial processes is meaningless. So is that of an overloaded broker.
            Broker = isComplete && scenario.Kind != LoadKind.Failover && load.Overload is null ? usage : null,
            Verify = verify,
            StartSeconds = usage is null ? null : system.StartTime.TotalSeconds,
            RestartSeconds = restart?.TotalSeconds,
            Version = system.Version,
            Configuration = system.Configuration,
        };
    }

    /// <summary>A result with only the run's identity.</summary>
    public static RunResult Empty(PlannedRun run, DateTimeOffset started) => new()
    {
        Scenario = run.Scenario.Name,
        Workload = run.Scenario.Workload,
        Class = run.Scenario.Class,
        System = run.System.Name,
        Client = run.Client,
        SkipsVerification = run.Scenario.SkipsVerification,
        Round = run.Round,
        Turn = run.Turn,
        Started = started,
    };

    /// <summary>Everything that must be there: the preload and what the load added. The checksum is a wrapping sum.</summary>
    internal static ClientResult Written(ClientResult? prepared, ClientResult load)
    {
        if (prepared?.RecordsAcknowledged is null || load.RecordsAcknowledged is null)
        {
            return load with
            {
                RecordsAcknowledged = load.RecordsAcknowledged ?? prepared?.RecordsAcknowledged,
                ValuesChecksum = load.RecordsAcknowledged is null ? prepared?.ValuesChecksum : load.ValuesChecksum,
            };
        }

        return load with
        {
            RecordsAcknowledged = prepared.RecordsAcknowledged + load.RecordsAcknowledged,
            ValuesChecksum = unchecked(prepared.ValuesChecksum + load.ValuesChecksum),
        };
    }

    /// <summary>
    /// Bytes of values that went in and out while the broker was watched. The watch includes the warm-up, the client's numbers do not:
    /// what was produced follows from the acknowledged records, and what was consumed is taken in the same proportion.
    /// What a catch-up reads in its warm-up is not known; it has none where this counts.
    /// </summary>
    internal static long? BytesMoved(Scenario scenario, ClientResult load)
    {
        if (scenario.Kind == LoadKind.CatchUp && scenario.Warmup > TimeSpan.Zero)
        {
            return null;
        }

        long producedMeasured = load.Produced?.Bytes ?? 0;
        long consumedMeasured = load.Consumed?.Bytes ?? 0;
        double share = 1;
        if (scenario.Kind != LoadKind.CatchUp && producedMeasured > 0 && load.RecordsAcknowledged is { } acknowledged)
        {
            share = Math.Max(1, acknowledged * (double)scenario.ValueBytes / producedMeasured);
        }

        long moved = (long)((producedMeasured + consumedMeasured) * share) + (load.WarmupBytesConsumed ?? 0);
        return moved > 0 ? moved : null;
    }

    private async Task<(ClientResult Load, BrokerUsage? Usage)> LoadAsync(
        IRunningSystem system, string directory, CancellationToken cancellationToken)
    {
        if (system.ProcessIds.Count == 0)
        {
            return (await system.RunAsync(run.Client, run.Scenario, cancellationToken), null);
        }

        bool countsWrites = Figures.CostsOf(run.Scenario).Contains(Figures.DiskWrites);
        DiskWrites? writesBefore = countsWrites ? instruments.ReadDiskWrites(directory) : null;
        using IUsageSpan span = instruments.WatchUsage(system.ProcessIds);
        ClientResult load = await system.RunAsync(run.Client, run.Scenario, cancellationToken);
        BrokerUsage usage = span.Stop(BytesMoved(run.Scenario, load));
        DiskWrites? writes = writesBefore is null ? null : instruments.ReadDiskWrites(directory)?.Since(writesBefore);
        return (load, usage with { DiskWrites = writes });
    }

    private static string Incomplete(VerifyResult verify) => verify.RecordsFound < verify.RecordsExpected
        ? FormattableString.Invariant(
            $"{verify.RecordsExpected - verify.RecordsFound} of {verify.RecordsExpected} acknowledged records are not there")
        : "the values read back are not those that were acknowledged";
}
