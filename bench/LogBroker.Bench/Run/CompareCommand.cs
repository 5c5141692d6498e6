using System.CommandLine;
using System.Globalization;
using LogBroker.Bench.Processes;
using LogBroker.Bench.Results;
using LogBroker.Bench.Systems;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Run;

/// <summary><c>compare</c>: runs the plan, and writes the result file and the report.</summary>
internal static class CompareCommand
{
    public static Command Create(BenchHost host)
    {
        var options = new CompareOptions();
        var command = new Command("compare", "Measures the systems in turn, and writes a result file and an HTML report.");
        foreach (Option option in options.All)
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellationToken) =>
        {
            RunOptions given = options.Read(parsed);
            return RunAsync(given, new CompareOptions(), host, cancellationToken);
        });
        return command;
    }

    private static async Task<int> RunAsync(
        RunOptions given, CompareOptions reader, BenchHost host, CancellationToken cancellationToken)
    {
        ResultFile? earlier = given.Resume is null ? null : host.ReadResults(given.Resume);
        RunOptions options = earlier is null ? given : given.Or(reader.ReadStored(earlier.Arguments));
        await using var warmBrokers = new WarmBrokers(options);
        RunPlan plan = RunPlan.Create(options, host.Systems(options, warmBrokers));
        string outFile = OutFile(options);
        foreach (GivenCluster cluster in plan.Runs.Select(r => r.System).Distinct().OfType<GivenCluster>())
        {
            await cluster.ConnectAsync(cancellationToken);
        }

        await using var processes = new ProcessStarter();
        using var work = new WorkDirectory(options.DataDirectory ?? Path.GetTempPath(), options.KeepData, processes.Guard);
        using WorkDirectory? cloud = options.CloudDirectory is { } mount ? new(mount, options.KeepData, processes.Guard) : null;
        var file = new ResultFile
        {
            Commit = await CommitReader.ReadAsync(AppContext.BaseDirectory, processes, cancellationToken),
            Machine = host.Instruments.ReadMachine(work.FullName),
            Arguments = options.ToArguments(),
            IsOfGivenClusters = options.HasClusters,
            RunsPlanned = plan.Runs.Count,
            LeftOut = plan.LeftOut,
            Scenarios = plan.Scenarios,
            Runs = [],
        };
        file = earlier is null ? file : ResultLog.Continue(earlier, file, given.Resume!);
        var log = new ResultLog(file, f => host.WriteResults(outFile, f));
        Announce(plan, log, work, host.Progress);
        host.WriteResults(outFile, file);

        var runner = new BenchRunner(plan, log, work, processes, warmBrokers, host.Instruments, host.Progress) { CloudWork = cloud };
        try
        {
            int failed = await runner.RunAsync(cancellationToken);
            host.Summarize(log.File);
            if (options.KeepData)
            {
                host.Progress.Note($"data: {work.FullName}");
            }

            if (failed > 0)
            {
                host.Progress.Warn(FormattableString.Invariant($"{failed} of {plan.Runs.Count} runs failed; --resume repeats them"));
            }

            string report = Path.ChangeExtension(outFile, ".html");
            host.WriteReport(report, log.File);
            host.Progress.Note($"results: {outFile}");
            host.Progress.Note($"report: {report}");
            return failed > 0 ? BenchApp.SomeFailed : BenchApp.Succeeded;
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            if (earlier is null && log.File.Runs.Count == 0)
            {
                File.Delete(outFile);
                host.Progress.Warn("interrupted before anything was measured");
                return BenchApp.Interrupted;
            }

            int done = plan.Runs.Count(log.Has);
            host.Progress.Warn(FormattableString.Invariant(
                $"interrupted: {done} of {plan.Runs.Count} runs are in {outFile}; --resume {outFile} goes on with the others"));
            return BenchApp.Interrupted;
        }
    }

    private static string OutFile(RunOptions options)
    {
        if (options.Out is null)
        {
            string time = DateTime.Now.ToString("yyyyMMdd-HHmmss", CultureInfo.InvariantCulture);
            return options.Resume ?? Path.Combine(CompareOptions.ResultDirectory, time + ".json");
        }

        if (Path.GetExtension(options.Out) != ".json")
        {
            throw new UsageException($"--out: '{options.Out}' must end in .json; the report is written beside it");
        }

        string? directory = Path.GetDirectoryName(Path.GetFullPath(options.Out));
        if (!Directory.Exists(directory))
        {
            throw new UsageException($"--out: there is no directory '{directory}'");
        }

        return File.Exists(options.Out) && options.Resume is null
            ? throw new UsageException($"--out: '{options.Out}' is there already; to go on with it, give it to --resume")
            : options.Out;
    }

    private static void Announce(RunPlan plan, ResultLog log, WorkDirectory work, IRunProgress progress)
    {
        foreach (string line in plan.LeftOut)
        {
            progress.Warn("left out: " + line);
        }

        if (log.File.IsOfGivenClusters)
        {
            progress.Note("Each run creates topics named logbroker-bench-*, writes up to 6 GB to them, and deletes them.");
        }
        else if (work.IsInMemory)
        {
            progress.Warn($"{work.FullName} is in memory, where an fsync costs nothing; choose a disk with --data-dir");
        }

        if (log.File.Commit.EndsWith("-dirty", StringComparison.Ordinal))
        {
            progress.Note($"The tree has uncommitted changes, so the results are marked {log.File.Commit}.");
        }

        PlannedRun[] missing = [.. plan.Runs.Where(r => !log.Has(r))];
        TimeSpan expected = new Forecast(missing).After(0, TimeSpan.Zero).Left;
        string already = missing.Length == plan.Runs.Count ? "" : $", {plan.Runs.Count - missing.Length} are there already";
        string runs = missing.Length == 1 ? "1 run" : $"{missing.Length} runs";
        progress.Note(FormattableString.Invariant($"{runs}{already}; about {Math.Ceiling(expected.TotalMinutes)} min"));
        if (missing.Any(r => r.Scenario.BrokerWarmup > TimeSpan.Zero))
        {
            progress.Note("The first run of each broker takes longer, because it includes the broker's warm-up.");
        }
    }
}
