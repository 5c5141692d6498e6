using System.Diagnostics;
using System.Globalization;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// The command line, which README.md describes. <c>--seeds N</c> runs many seeds and lists the failing ones, <c>--seed N</c> runs one.
/// Without the flag of a narrow fault mix, each seed draws from all features and events. Exit code 1 for a violation, 2 for a usage error.
/// </summary>
internal static class SimulatorCommand
{
    private const int ThreadsMax = 1_024;

    private static readonly Dictionary<string, Func<ulong, int?, Swarm>> Mixtures = new(StringComparer.Ordinal)
    {
        ["--wipes"] = (seed, _) => Swarm.OfWipes(seed),
        ["--damage"] = (seed, _) => Swarm.OfDamage(seed),
        ["--copies"] = (seed, _) => Swarm.OfCopies(seed),
        ["--elections"] = (seed, _) => Swarm.OfElections(seed),
        ["--groups"] = (seed, _) => Swarm.OfAllGroups(seed),
        ["--tables"] = (seed, _) => Swarm.OfTables(seed),
        ["--compaction"] = (seed, _) => Swarm.OfCompaction(seed),
        ["--memory"] = (seed, _) => Swarm.OfMemory(seed),
        ["--upgrades"] = (seed, _) => Swarm.OfUpgrades(seed),
        ["--membership"] = (seed, _) => MembershipMix.Of(seed),
        ["--transactions"] = (seed, _) => TransactionMix.Of(seed),
        ["--queues"] = (seed, _) => QueueMix.Of(seed),
        ["--archive"] = (seed, _) => ArchiveMix.Of(seed),
        ["--recovery"] = (seed, _) => MajorityLoss.SwarmOf(seed),
        ["--sick-node"] = (seed, _) => SickNode.MixtureOf(seed),
        ["--log"] = Swarm.OfLog,
    };

    private static readonly string Usage = $"""
        usage: LogBroker.Simulator --seeds COUNT [--from SEED] [--threads N] [--lines N] [--quiet] | --seed SEED [--trace]
          both with [--nodes N], and either [--with NAMES] [--without NAMES] or any of {string.Join(' ', Mixtures.Keys)}
          NAMES are some of {Factors.NamesOf(Factors.All)}
          --threads is the number of seeds that run at once, from 1 to {ThreadsMax}; by default, one for each core
        """;

    public static int Run(string[] args, TextWriter output)
    {
        var options = new Dictionary<string, ulong>(StringComparer.Ordinal);
        var factorOptions = new Dictionary<string, HashSet<Factor>>(StringComparer.Ordinal);
        for (int i = 0; i < args.Length; i++)
        {
            string name = args[i];
            if (name is "--trace" or "--quiet" || Mixtures.ContainsKey(name))
            {
                options[name] = 1;
                continue;
            }

            string? value = args.ElementAtOrDefault(++i);
            if (name is "--with" or "--without" && value is not null && Factors.Parse(value) is { } factors)
            {
                factorOptions[name] = factors;
            }
            else if (name is "--seeds" or "--from" or "--seed" or "--nodes" or "--lines" or "--threads"
                && ulong.TryParse(value, CultureInfo.InvariantCulture, out ulong number))
            {
                options[name] = number;
            }
            else
            {
                output.WriteLine(Usage);
                return 2;
            }
        }

        string[] named = [.. args.Where(Mixtures.ContainsKey).Distinct()];
        bool hasSeeds = options.ContainsKey("--seed") || options.ContainsKey("--seeds");
        bool narrowsNamedMix = named.Length > 0 && factorOptions.Count > 0;
        bool hasInvalidThreads = options.GetValueOrDefault("--threads", 1UL) is < 1 or > ThreadsMax;
        if (!hasSeeds || narrowsNamedMix || hasInvalidThreads)
        {
            output.WriteLine(Usage);
            return 2;
        }

        int? nodes = options.TryGetValue("--nodes", out ulong n) ? (int)n : null;
        if (named.Length == 0)
        {
            var narrowing = new Narrowing
            {
                With = factorOptions.GetValueOrDefault("--with", []),
                Without = factorOptions.GetValueOrDefault("--without", []),
                Nodes = nodes,
            };
            return RunMixture(seed => DefaultMix.Of(seed, narrowing), options, new PairCoverage(), output);
        }

        int exitCode = 0;
        foreach (string name in named)
        {
            output.Write(named.Length > 1 ? $"{name}: " : "");
            exitCode |= RunMixture(seed => Mixtures[name](seed, nodes), options, pairs: null, output);
        }

        return exitCode;
    }

    private static int RunMixture(Func<ulong, Swarm> mixture, Dictionary<string, ulong> options, PairCoverage? pairs, TextWriter output) =>
        options.TryGetValue("--seed", out ulong seed)
            ? RunOne(seed, mixture, options.ContainsKey("--trace"), output)
            : RunMany(mixture, options, pairs, output);

    private static int RunOne(ulong seed, Func<ulong, Swarm> mixture, bool trace, TextWriter output)
    {
        SimulationResult result = Simulation.Run(seed, mixture(seed), trace ? output.WriteLine : null);
        output.WriteLine(mixture(seed));
        Report(result, output);
        return result.Violation is null ? 0 : 1;
    }

    private static int RunMany(Func<ulong, Swarm> mixture, Dictionary<string, ulong> options, PairCoverage? pairs, TextWriter output)
    {
        ulong from = options.GetValueOrDefault("--from", 1UL);
        ulong count = options["--seeds"];
        int lines = (int)options.GetValueOrDefault("--lines");
        int threads = (int)options.GetValueOrDefault("--threads", (ulong)Environment.ProcessorCount);
        var failed = new List<SimulationResult>();
        var seedsByLossRule = new SortedDictionary<SimLossRule, int>();
        var began = Stopwatch.StartNew();
        long acknowledged = 0;
        long elections = 0;
        long steps = 0;
        long lost = 0;
        var above = default(ClientCounts);
        var moves = default(MoveCounts);
        foreach ((SimulationResult result, long tookMs) in ParallelSeeds.Run(from, count, threads, seed => RunTimed(seed, mixture, lines)))
        {
            acknowledged += result.Acknowledged;
            elections += result.Elections;
            steps += result.Steps;
            lost += result.Lost;
            above = above.Plus(result.Clients);
            moves = moves.Plus(result.Moves);
            pairs?.Add(result.Happened);
            foreach (SimLossRule rule in result.AllowedLosses)
            {
                seedsByLossRule[rule] = seedsByLossRule.GetValueOrDefault(rule) + 1;
            }

            if (result.Violation is not null)
            {
                failed.Add(result);
                Report(result, output);
            }
            else if (!options.ContainsKey("--quiet"))
            {
                output.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"seed {result.Seed}: {tookMs} ms, {result.Steps} steps, {result.VirtualSeconds:0.0} s, "
                    + $"{result.Acknowledged} acknowledged, {result.Elections} elections, trace {result.TraceHash:x16}"));
            }
        }

        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{count} seeds in {began.Elapsed.TotalSeconds:0.0} s ({began.Elapsed.TotalMilliseconds / Math.Max(1, count):0} ms each): "
            + $"{steps} steps, {acknowledged} batches acknowledged, {elections} elections, "
            + $"{lost} batches of memory topics lost with the power, "
            + $"{failed.Count} seeds broke something"));
        Report(above, moves, output);
        ReportLosses([.. seedsByLossRule.Select(rule => $"{SimAllowedLosses.NameOf(rule.Key)} in {rule.Value} seeds")], output);
        pairs?.Report(output);
        foreach (IGrouping<string, SimulationResult> group in failed.GroupBy(f => f.Violation!.Name))
        {
            output.WriteLine($"{group.Key}: seeds {string.Join(' ', group.Select(f => f.Seed))}");
        }

        return failed.Count == 0 ? 0 : 1;
    }

    /// <summary>Keeping lines of the trace is slow, so a seed runs without them, and again with them if it fails.</summary>
    private static (SimulationResult Result, long TookMs) RunTimed(ulong seed, Func<ulong, Swarm> mixture, int keptLines)
    {
        var watch = Stopwatch.StartNew();
        SimulationResult result = Simulation.Run(seed, mixture(seed));
        long tookMs = watch.ElapsedMilliseconds;
        if (result.Violation is not null && keptLines > 0)
        {
            result = result with { LastLines = Simulation.Run(seed, mixture(seed), keptLines: keptLines).LastLines };
        }

        return (result, tookMs);
    }

    private static void ReportLosses(string[] rules, TextWriter output) =>
        output.WriteLine($"losses allowed by the manual: {(rules.Length == 0 ? "none" : string.Join(", ", rules))}");

    private static void Report(ClientCounts clients, MoveCounts moves, TextWriter output)
    {
        output.WriteLine(clients);
        if (moves != default)
        {
            output.WriteLine(moves);
        }
    }

    private static void Report(SimulationResult result, TextWriter output)
    {
        foreach (string line in result.LastLines)
        {
            output.WriteLine("  " + line);
        }

        string faults = string.Join(", ", result.Faults.Select(f => $"{f.Key} {f.Value}"));
        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"seed {result.Seed}: {result.Steps} steps, {result.VirtualSeconds:0.0} s of virtual time, trace {result.TraceHash:x16}, "
            + $"{result.Acknowledged} batches acknowledged, {result.Elections} elections, {result.Compactions} compactions, "
            + $"{result.Lost} batches lost; "
            + $"faults: {faults}"));
        Report(result.Clients, result.Moves, output);
        output.WriteLine($"happened: {Factors.NamesOf(result.Happened)}");
        ReportLosses([.. result.AllowedLosses.Select(SimAllowedLosses.NameOf)], output);
        if (result.Violation is { } violation)
        {
            output.WriteLine($"seed {result.Seed} BROKE {violation.Message}");
        }
    }
}
