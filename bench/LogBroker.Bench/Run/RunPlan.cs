using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Systems;

namespace LogBroker.Bench.Run;

/// <summary>Which runs there are, and in which order.</summary>
/// <param name="Scenarios">Those that at least one system can run.</param>
/// <param name="Runs">
/// By scenario, with all its rounds adjacent so that compared runs see the same machine conditions. Odd rounds go through systems and
/// clients forwards and even rounds backwards, so going first gives no advantage. Scenarios that share a broker are adjacent.
/// </param>
/// <param name="LeftOut">One line for each system, client or scenario that is left out.</param>
internal sealed record RunPlan(IReadOnlyList<Scenario> Scenarios, IReadOnlyList<PlannedRun> Runs, IReadOnlyList<string> LeftOut)
{
    public const int FullRounds = 3;
    private const int UsualRounds = 2;

    /// <summary>The cloud volume takes five seconds for this much, and each run waits until its burst is on disk.</summary>
    private const long CloudBurstBytesMax = 600_000_000;

    // Of several load programs the one that is known to get most out of its system; otherwise the first.
    private const string QuickClient = "franz-go";

    /// <summary>Makes the plan.</summary>
    /// <exception cref="UsageException">A name is unknown, or nothing is left to run.</exception>
    public static RunPlan Create(RunOptions options, IReadOnlyList<IBenchedSystem> systems)
    {
        IReadOnlyList<Scenario> scenarios = [.. ChooseScenarios(options).Select(s => WithTimes(s, options))];
        if (options is { Full: true, HasClusters: false })
        {
            scenarios = [.. scenarios.Select(s => s with { HasBulkWarmup = true })];
        }

        if (options.CloudDirectory is not null)
        {
            scenarios = [.. scenarios, .. scenarios.Where(s => WorkloadCatalogue.BoundByDisk.Contains(s.Name)).Select(OnCloudVolume)];
        }

        IReadOnlyList<IBenchedSystem> chosen = ChooseSystems(options, systems);
        var leftOut = new List<string>();
        var present = new List<IBenchedSystem>();
        foreach (IBenchedSystem system in chosen)
        {
            if (system.WhyAbsent() is not { } why)
            {
                present.Add(system);
                leftOut.AddRange(system.NoticesFor(scenarios));
            }
            else if (system.Name is Contender.Ours or Contender.Kafka || scenarios.Any(s => system.ClientsFor(s).Count > 0))
            {
                leftOut.Add($"{system.Name}: {why}");
            }
        }

        if (present.Count == 0)
        {
            throw new UsageException("no system can be run: " + string.Join("; ", leftOut));
        }

        IEnumerable<Scenario> bySetup = scenarios.GroupBy(BrokerSetup.Of).SelectMany(sharing => sharing);
        PlannedRun[] runs = [.. bySetup.SelectMany(s => RunsOf(s, RoundsOf(options), present, options.Quick))];
        string[] notices = [.. leftOut.Distinct()];
        return runs.Length == 0
            ? throw new UsageException(string.Join("; ", (string[])["no system has a load program for these scenarios", .. notices]))
            : new RunPlan([.. scenarios.Intersect(runs.Select(r => r.Scenario))], runs, notices);
    }

    private static int RoundsOf(RunOptions options) => options switch
    {
        { Rounds: { } rounds } => rounds,
        { Quick: true } => 1,
        { Full: true } => FullRounds,
        _ => UsualRounds,
    };

    private static IEnumerable<PlannedRun> RunsOf(Scenario scenario, int rounds, IReadOnlyList<IBenchedSystem> systems, bool isQuick)
    {
        PlannedRun[] forwards =
            [.. systems.SelectMany(s => Clients(s.ClientsFor(scenario)).Select(c => new PlannedRun(scenario, Round: 0, s, c, Turn: 0)))];
        if (scenario.ComparesDurability)
        {
            // In this order, the two runs of each ratio are adjacent.
            forwards = [.. InClass(Contender.Kafka, DurabilityClass.B), .. forwards, .. InClass(Contender.Ours, DurabilityClass.A)];
        }

        if (scenario.ComparesVerification)
        {
            // Kafka runs between LogBroker's two columns. The settings of a running cluster cannot be changed.
            IEnumerable<PlannedRun> ours = forwards.Where(run => run.System is { Name: Contender.Ours } and not GivenCluster);
            forwards = [.. forwards, .. ours.Select(run => run with { Scenario = scenario with { SkipsVerification = true } })];
        }

        return Enumerable.Range(1, rounds).SelectMany(round => (round % 2 == 1 ? forwards : forwards.Reverse())
            .Select((run, turn) => run with { Round = round, Turn = turn }));

        IEnumerable<PlannedRun> InClass(string system, DurabilityClass durability) =>
            forwards.Where(run => run.System.Name == system).Select(run => run with { Scenario = scenario with { Class = durability } });

        IEnumerable<string> Clients(IReadOnlyList<string> all) =>
            !isQuick ? all : all.Contains(QuickClient) ? [QuickClient] : all.Take(1);
    }

    private static IReadOnlyList<Scenario> ChooseScenarios(RunOptions options)
    {
        bool[] choices = [options.Quick, options.Full, options.Workloads is not null, options.Scenarios is not null];
        if (choices.Count(isGiven => isGiven) > 1)
        {
            throw new UsageException("--quick, --full, --workloads and --scenarios each choose the scenarios: give one of them");
        }

        Scenario[] all = [.. WorkloadCatalogue.All.SelectMany(w => w.Scenarios)];
        RequireKnown("--workloads", options.Workloads, WorkloadCatalogue.All.Select(w => w.Id));
        RequireKnown("--scenarios", options.Scenarios, all.Select(s => s.Name));
        return options switch
        {
            { Full: true } => [.. WorkloadCatalogue.Published.Select(name => all.Single(s => s.Name == name))],
            { Workloads: { } ids } => [.. all.Where(s => ids.Contains(s.Workload, StringComparer.OrdinalIgnoreCase))],
            { Scenarios: { } names } => [.. all.Where(s => names.Contains(s.Name, StringComparer.OrdinalIgnoreCase))],
            { Quick: true } => [.. all.Where(s => WorkloadCatalogue.Quick.Contains(s.Name)).Select(Shortened)],
            _ => [.. all.Where(s => WorkloadCatalogue.Usual.Contains(s.Name))],
        };
    }

    private static Scenario OnCloudVolume(Scenario scenario) => scenario with
    {
        Name = scenario.Name + "-cloud",
        IsOnCloudVolume = true,
        RunsOnAnyCluster = false,
        BytesWrittenMax = scenario.RecordsPerSecond > 0 ? scenario.BytesWrittenMax : Math.Min(scenario.BytesWrittenMax, CloudBurstBytesMax),
    };

    private static Scenario Shortened(Scenario scenario) => scenario with
    {
        BrokerWarmup = scenario.BrokerWarmup / 2,
        Warmup = scenario.Warmup / 2,
        Duration = scenario.Duration * 0.6,
    };

    private static IReadOnlyList<IBenchedSystem> ChooseSystems(RunOptions options, IReadOnlyList<IBenchedSystem> systems)
    {
        RequireKnown("--systems", options.Systems, systems.Select(s => s.Name));
        return [.. systems.Where(s => options.Systems?.Contains(s.Name, StringComparer.OrdinalIgnoreCase) ?? true)];
    }

    private static void RequireKnown(string option, IReadOnlyList<string>? given, IEnumerable<string> known)
    {
        string? unknown = given?.FirstOrDefault(g => !known.Contains(g, StringComparer.OrdinalIgnoreCase));
        if (unknown is not null)
        {
            throw new UsageException($"{option}: '{unknown}' is none of {string.Join(", ", known)}");
        }
    }

    /// <summary>Scenarios that preload data are not bounded by time, so they keep their own durations.</summary>
    private static Scenario WithTimes(Scenario scenario, RunOptions options)
    {
        if (scenario.IsPreloaded)
        {
            return scenario;
        }

        return scenario with
        {
            Duration = Chosen(options.Seconds, scenario.Duration),
            Warmup = Chosen(options.WarmupSeconds, scenario.Warmup),
        };

        static TimeSpan Chosen(int? seconds, TimeSpan otherwise) => seconds is { } s ? TimeSpan.FromSeconds(s) : otherwise;
    }
}
