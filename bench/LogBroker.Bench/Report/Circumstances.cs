using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>Describes, in plain text, where and how a run was measured, and what limits its figures.</summary>
internal static class Circumstances
{
    public const string WarmupHeading = "median latency in each window of the warm-up, ms";
    public const double OverloadedMicroseconds = 50_000;

    private const int DisturbedFactor = 5;

    /// <summary>The machine, the commit, the versions and the date.</summary>
    public static string Machine(ResultFile file)
    {
        MachineInfo machine = file.Machine;
        string place = file.IsOfGivenClusters ? "The brokers were running already. The clients ran on: " : "";
        List<string> sentences =
        [
            $"{place}{machine.Cpu}, {machine.Cores} cores, {Quantity.Text(machine.MemoryBytes, Unit.Bytes)} of memory, "
                + $"{machine.FileSystem}, Linux {machine.Kernel}, {machine.Runtime}.",
        ];
        IEnumerable<string> versions = file.Runs.Where(r => r.System != Contender.Ours && !string.IsNullOrEmpty(r.Version))
            .DistinctBy(r => r.System).Select(r => $"{Contender.TitleOf(r.System)} {r.Version}");
        string[] days = [.. file.Runs.Select(r => r.Started.ToString("yyyy-MM-dd")).Distinct().Order(StringComparer.Ordinal)];
        string[] ends = days.Length > 1 ? [$"{days[0]} to {days[^1]}"] : days;
        string commit = file.Commit.Replace("-dirty", " with uncommitted changes", StringComparison.Ordinal);
        string ours = file.IsOfGivenClusters ? "Benchmark" : "LogBroker";
        sentences.Add(string.Join(", ", (string[])[$"{ours} at commit {commit}", .. versions, .. ends]) + ".");
        return string.Join(' ', sentences);
    }

    /// <summary>What the disk could do around the runs of some scenarios.</summary>
    public static IEnumerable<string> Disk(ResultFile file, IEnumerable<Scenario> scenarios)
    {
        HashSet<string> names = [.. scenarios.Select(s => s.Name)];
        if (Spread.Of(file.Runs.Where(r => names.Contains(r.Scenario)).Select(r => r.FsyncAfter?.P50)) is { } fsync)
        {
            yield return $"A small append with its fsync took {Quantity.Text(fsync.Median, Unit.Microseconds)}.";
        }

        var probes = file.DiskProbes.Where(probe => names.Contains(probe.Key.Split('#')[0]));
        if (Spread.Of(probes.Select(probe => (double?)probe.Value.MegabytesPerSecond)) is { } write)
        {
            yield return $"The disk alone wrote {Quantity.Digits(write.Median)} MB/s.";
        }
    }

    /// <summary>The command, without its paths and addresses.</summary>
    public static string Command(ResultFile file) =>
        $"bench/compare.sh {file.Arguments}".Replace("--cloud-dir DIR", "--cloud-disk", StringComparison.Ordinal).TrimEnd();

    /// <summary>Each system's settings in the first scenario of each durability class. Those of features add their own.</summary>
    public static IEnumerable<(string System, string Class, string Settings)> Settings(ResultFile file) => file.Runs
        .Where(r => r.Configuration is not null && file.Scenarios.Any(s => s.Name == r.Scenario && s.Feature == Feature.None))
        .DistinctBy(r => (r.System, r.Class, r.SkipsVerification))
        .OrderByDescending(r => r.Class).ThenBy(r => r.System != Contender.Ours)
        .Select(r => (Contender.TitleOf(r.System), Promise.WordsOf(r.Class, r.SkipsVerification), r.Configuration!));

    /// <summary>How the latency of each broker changed during its warm-up.</summary>
    public static IEnumerable<(string System, string Setup, string Medians)> Warmups(ResultFile file) => (
        from run in file.Runs
        join scenario in file.Scenarios on run.Scenario equals scenario.Name
        let setup = BrokerSetup.Of(scenario)
        where run.IsWarm && setup is not null
        let medians = string.Join(", ", run.WarmupMedians!.Select(microseconds => Quantity.Digits(microseconds / 1_000)))
        select (Contender.TitleOf(run.System), setup.Title, medians)).Distinct();

    /// <summary>How much each broker wrote in each of its warm-ups at full speed, and how its rate changed.</summary>
    public static IEnumerable<(string System, string Setup, string Written, string Rates)> BulkWarmups(ResultFile file) => (
        from run in file.Runs
        where run.BulkWarmup is not null
        let rates = string.Join(", ", run.BulkWarmup!.MegabytesPerSecond)
        select (WarmedSystem(run), WarmedSetup(file, run), Quantity.Text(run.BulkWarmup!.Bytes, Unit.Bytes), rates)).Distinct();

    /// <summary>What tells scenarios with the same title apart.</summary>
    public static string Setup(Scenario scenario) =>
        $"{new BrokerSetup(scenario).Title}, {Promise.WordsOf(scenario.Class, scenario.SkipsVerification)}";

    public static bool IsColdKafka(ResultFile file, RunResult run) =>
        !file.IsOfGivenClusters && run is { System: Contender.Kafka, IsWarm: false, Failure: null };

    /// <summary>What a reader must know before trusting the figures: failed runs, what was left out, short warm-ups.</summary>
    public static IEnumerable<string> Caveats(ResultFile file)
    {
        if (file.Arguments.Split(' ').Contains("--quick"))
        {
            yield return "A quick run has one round and short warm-ups, which is hard on Kafka's JVM. Use it to check the setup.";
        }

        if (file.IsOfGivenClusters)
        {
            yield return "Each cluster ran with its own settings and hardware, which may differ from what the headings assume. "
                + "The brokers' CPU, memory and disks were not measured.";
        }
        else if (file.Machine.FileSystem is "tmpfs" or "ramfs")
        {
            yield return "The data was in memory, where an fsync costs nothing. Choose a disk with --data-dir.";
        }

        if (file.Runs.Count < file.RunsPlanned)
        {
            yield return $"Only {file.Runs.Count} of {file.RunsPlanned} runs were done.";
        }

        if (file.Runs.Any(run => IsColdKafka(file, run)))
        {
            yield return "† Each run of these workloads started its own broker. Kafka's JVM is then still compiling, so a Kafka that has "
                + "run for minutes may do much better.";
        }

        IEnumerable<string> stillRising = file.Runs.Where(run => run.BulkWarmup is { HasStoppedRising: false })
            .Select(run => $"{WarmedSystem(run)} ({WarmedSetup(file, run)})");
        foreach (string broker in stillRising.Distinct())
        {
            yield return $"The warm-up of {broker} reached its time limit, so its rate may still have been rising.";
        }

        if (Disturbed(file) is [_, ..] disturbed)
        {
            yield return $"The machine was disturbed in runs of these workloads, with a p99 of fsync over {DisturbedFactor} times its "
                + $"usual value: {string.Join("; ", disturbed)}.";
        }

        foreach (string line in Overloaded(new RunSet(file)))
        {
            yield return line;
        }

        foreach (RunResult run in file.Runs.Where(r => r.Failure is not null))
        {
            Scenario scenario = file.Scenarios.First(s => s.Name == run.Scenario);
            yield return $"Failed: {scenario.Title}, {Contender.Of(run)}, round {run.Round}: {PlainLine.Of(run.Failure!)}";
        }

        foreach (string line in file.LeftOut)
        {
            yield return $"Left out: {PlainLine.Of(line)}.";
        }
    }

    /// <summary>The fixed rates are meant to be easy for both brokers at their defaults, except beside a backfill.</summary>
    public static IEnumerable<Cell> CellsAtEasyRate(RunSet runs, Scenario scenario) =>
        scenario is { IsSameClient: true, Kind: LoadKind.FixedRate, BackfillPartitions: 0 }
            ? Cell.RowOf(runs, scenario, Figures.EndToEndP50).Where(cell => cell.Contender.HasDefaults)
            : [];

    private static string WarmedSystem(RunResult run) =>
        run.SkipsVerification ? Contender.Of(run).SystemTitle : Contender.TitleOf(run.System);

    private static string WarmedSetup(ResultFile file, RunResult run)
    {
        Scenario scenario = file.Scenarios.First(s => s.Name == run.Scenario);
        return new BrokerSetup(scenario).Title + (scenario.HasTls ? ", TLS" : "");
    }

    private static IEnumerable<string> Overloaded(RunSet runs) =>
        from scenario in runs.File.Scenarios
        from cell in CellsAtEasyRate(runs, scenario)
        where cell.RoundsNotHeld > 0 || cell.Spread?.Median > OverloadedMicroseconds
        select $"{cell.Contender.SystemTitle} was cold or overloaded, and may do much better on a faster machine: "
            + $"{scenario.Title} ({Setup(scenario)}).";

    /// <summary>The titles of the scenarios in which the disk's probe was unusually slow both before and after a run.</summary>
    private static string[] Disturbed(ResultFile file)
    {
        var titles = new List<string>();
        foreach (IGrouping<bool, Scenario> disk in file.Scenarios.GroupBy(s => s.IsOnCloudVolume))
        {
            RunResult[] runs = [.. file.Runs.Where(r => disk.Any(s => s.Name == r.Scenario))];
            double? limit = Spread.Of(runs.Select(r => r.FsyncAfter?.P99))?.Median * DisturbedFactor;
            HashSet<string> names = [.. runs.Where(r => r.FsyncBefore?.P99 > limit && r.FsyncAfter?.P99 > limit).Select(r => r.Scenario)];
            titles.AddRange(disk.Where(s => names.Contains(s.Name)).Select(s => $"{s.Title} ({Setup(s)})"));
        }

        return [.. titles];
    }
}
