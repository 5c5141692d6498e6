using System.Diagnostics;
using LogBroker.Bench.Plan;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Run;

/// <summary>Executes a plan. A failed run is recorded, and the next run starts.</summary>
internal sealed class BenchRunner(
    RunPlan plan,
    ResultLog log,
    WorkDirectory work,
    ProcessStarter processes,
    WarmBrokers warmBrokers,
    IInstruments instruments,
    IRunProgress progress)
{
    private const int FailureCharsMax = 600;

    private readonly Dictionary<string, FsyncProbeResult> _lastFsyncs = [];

    /// <summary>The directory on the model of a cloud volume, if the plan has runs there.</summary>
    public WorkDirectory? CloudWork { get; init; }

    /// <summary>Executes the runs that the log does not have yet, and returns how many failed.</summary>
    /// <exception cref="OperationCanceledException">It was cancelled; what was measured so far is in the log.</exception>
    public async Task<int> RunAsync(CancellationToken cancellationToken)
    {
        PlannedRun[] missing = [.. plan.Runs.Where(r => !log.Has(r))];
        var forecast = new Forecast(missing);
        var sinceStart = Stopwatch.StartNew();
        int failed = 0;
        for (int i = 0; i < missing.Length; i++)
        {
            cancellationToken.ThrowIfCancellationRequested();
            PlannedRun run = missing[i];
            var clock = Stopwatch.StartNew();
            progress.Begin(run, forecast.After(i, sinceStart.Elapsed));
            await warmBrokers.KeepOnlyForAsync(run.Scenario);
            await ProbeDiskAsync(run, cancellationToken);
            RunResult result = await RunOneAsync(run, cancellationToken);
            log.Add(run, result);
            failed += result.Failure is null ? 0 : 1;
            progress.End(run, result, clock.Elapsed, forecast.After(i + 1, sinceStart.Elapsed));
        }

        return failed;
    }

    private async Task<RunResult> RunOneAsync(PlannedRun run, CancellationToken cancellationToken)
    {
        if (log.File.IsOfGivenClusters)
        {
            // This machine's disk says nothing about theirs.
            return await MeasureAsync(run, DateTimeOffset.UtcNow, cancellationToken);
        }

        string disk = WorkOf(run.Scenario).FullName;
        FsyncProbeResult before = _lastFsyncs.GetValueOrDefault(disk) ?? await instruments.ProbeFsyncAsync(disk, cancellationToken);
        DateTimeOffset started = DateTimeOffset.UtcNow;
        RunResult result = await MeasureAsync(run, started, cancellationToken);
        WarmBroker? broker = warmBrokers.Find(run.BrokerName);
        result = result with { WarmupMedians = broker?.WarmupMedians, BulkWarmup = broker?.BulkWarmupFor(run.Scenario) };
        await warmBrokers.DeleteTopicsAsync(run.BrokerName, cancellationToken);
        _lastFsyncs[disk] = await instruments.ProbeFsyncAsync(disk, cancellationToken);
        return result with { FsyncBefore = before, FsyncAfter = _lastFsyncs[disk] };
    }

    private async Task<RunResult> MeasureAsync(PlannedRun run, DateTimeOffset started, CancellationToken cancellationToken)
    {
        TimeSpan limit = SingleRun.TimeLimit(run.Scenario);
        using var limited = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        limited.CancelAfter(limit);
        string? directory = null;
        try
        {
            RequireSpace(run.Scenario);
            directory = WorkOf(run.Scenario).CreateFor(run);
            var single = new SingleRun(run, processes, instruments);
            return await single.RunAsync(directory, started, limited.Token);
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            string why = e is OperationCanceledException && limited.IsCancellationRequested
                ? FormattableString.Invariant($"not done after {limit.TotalSeconds:0} s")
                : e is BenchException ? e.Message : $"{e.GetType().Name}: {e.Message}";
            return SingleRun.Empty(run, started) with { Failure = OneLine(why) };
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            // A system that is stopped under load fails with its own kind of error.
            throw new OperationCanceledException("interrupted", e, cancellationToken);
        }
        finally
        {
            await processes.KillAllAsync();
            if (directory is not null)
            {
                WorkOf(run.Scenario).Remove(directory);
            }
        }
    }

    private async Task ProbeDiskAsync(PlannedRun run, CancellationToken cancellationToken)
    {
        bool isOfUse =
            run.Scenario is { Kind: LoadKind.Ingest, Class: not DurabilityClass.A, HasToolDefaults: false, ComparesClients: false };
        if (isOfUse && !log.File.IsOfGivenClusters && !log.File.DiskProbes.ContainsKey(run.RoundKey))
        {
            log.AddDiskProbe(run.RoundKey, await instruments.ProbeDiskAsync(WorkOf(run.Scenario).FullName, cancellationToken));
        }
    }

    private WorkDirectory WorkOf(Scenario scenario) => scenario.IsOnCloudVolume ? CloudWork! : work;

    private void RequireSpace(Scenario scenario)
    {
        long needed = SingleRun.BytesNeeded(scenario);
        if (scenario.HasBulkWarmup)
        {
            needed = Math.Max(needed, SingleRun.BytesNeeded(BulkWarmup.LoadOf(scenario)));
        }

        long free = WorkOf(scenario).FreeBytes;
        if (needed > free && !log.File.IsOfGivenClusters)
        {
            throw new BenchException(FormattableString.Invariant(
                $"it may write {needed / 1e9:0.0} GB, and {free / 1e9:0.0} GB are free; choose another place with --data-dir"));
        }
    }

    private static string OneLine(string text)
    {
        string line = string.Join(" | ", text.Split('\n', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries));
        return line.Length <= FailureCharsMax ? line : line[..(FailureCharsMax / 3)] + " … " + line[^(FailureCharsMax * 2 / 3)..];
    }
}
