using System.Diagnostics;
using System.Globalization;

namespace LogBroker.Simulator;

/// <summary>
/// The command line. <c>--seeds N [--from N]</c> runs many seeds and lists the failing ones with the last lines of their traces. <c>--seed
/// N [--trace]</c> runs one. <c>--nodes N</c> overrides the seed's node count. These options select fault mixes, which run one after the
/// other: <c>--wipes</c> (one node repeatedly loses its disk), <c>--copies</c> (it restarts on stale copies), <c>--elections</c> (constant
/// leader changes), <c>--groups</c> (consumer groups), <c>--tables</c> (tables and conditional appends), <c>--compaction</c> (compacted
/// topics), <c>--memory</c> (topics acknowledged in memory), <c>--membership</c> (node changes and reassignments), <c>--recovery</c>
/// (permanent loss of a majority), <c>--log</c> (only the log, without the features built on it), <c>--sick-node</c> (one degraded node,
/// while clients must make progress with the others), <c>--transactions</c> (transactional clients on top of one of the other mixes),
/// <c>--queues</c> and <c>--archive</c> (a work queue, or a failing store, likewise). Exit code 1 for a violation, 2 for a usage error.
/// </summary>
internal static class SimulatorCommand
{
    private static readonly Dictionary<string, Func<ulong, int?, Swarm>> Mixtures = new(StringComparer.Ordinal)
    {
        ["--wipes"] = (seed, _) => Swarm.OfWipes(seed),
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

    private static readonly string Usage = "usage: LogBroker.Simulator --seeds COUNT [--from SEED] [--lines N] [--quiet] "
        + $"| --seed SEED [--trace]; both with [--nodes N] and any of {string.Join(' ', Mixtures.Keys)}";

    public static int Run(string[] args, TextWriter output)
    {
        var options = new Dictionary<string, ulong>(StringComparer.Ordinal);
        for (int i = 0; i < args.Length; i++)
        {
            bool isFlag = args[i] is "--trace" or "--quiet" || Mixtures.ContainsKey(args[i]);
            bool isKnown = isFlag || args[i] is "--seeds" or "--from" or "--seed" or "--nodes" or "--lines";
            ulong value = 1;
            if (!isKnown || (!isFlag && (++i == args.Length || !ulong.TryParse(args[i], CultureInfo.InvariantCulture, out value))))
            {
                output.WriteLine(Usage);
                return 2;
            }

            options[isFlag ? args[i] : args[i - 1]] = value;
        }

        if (!options.ContainsKey("--seed") && !options.ContainsKey("--seeds"))
        {
            output.WriteLine(Usage);
            return 2;
        }

        int? nodes = options.TryGetValue("--nodes", out ulong n) ? (int)n : null;
        string[] named = [.. args.Where(Mixtures.ContainsKey).Distinct()];
        int exitCode = named.Length == 0 ? RunMixture(seed => Swarm.Of(seed, nodes), options, output) : 0;
        foreach (string name in named)
        {
            output.Write(named.Length > 1 ? $"{name}: " : "");
            exitCode |= RunMixture(seed => Mixtures[name](seed, nodes), options, output);
        }

        return exitCode;
    }

    private static int RunMixture(Func<ulong, Swarm> mixture, Dictionary<string, ulong> options, TextWriter output)
    {
        if (options.TryGetValue("--seed", out ulong seed))
        {
            return RunOne(seed, mixture, options.ContainsKey("--trace"), output);
        }

        int lines = (int)options.GetValueOrDefault("--lines");
        ulong from = options.GetValueOrDefault("--from", 1UL);
        return RunMany(from, options["--seeds"], mixture, lines, options.ContainsKey("--quiet"), output);
    }

    private static int RunOne(ulong seed, Func<ulong, Swarm> mixture, bool trace, TextWriter output)
    {
        SimulationResult result = Simulation.Run(seed, mixture(seed), trace ? output.WriteLine : null);
        output.WriteLine(mixture(seed));
        Report(result, output);
        return result.Violation is null ? 0 : 1;
    }

    private static int RunMany(ulong from, ulong count, Func<ulong, Swarm> mixture, int lines, bool isQuiet, TextWriter output)
    {
        var failed = new List<SimulationResult>();
        var began = Stopwatch.StartNew();
        long acknowledged = 0;
        long elections = 0;
        long steps = 0;
        long lost = 0;
        var above = default(ClientCounts);
        var moves = default(MoveCounts);
        for (ulong seed = from; seed < from + count; seed++)
        {
            var one = Stopwatch.StartNew();
            SimulationResult result = Simulation.Run(seed, mixture(seed));
            acknowledged += result.Acknowledged;
            elections += result.Elections;
            steps += result.Steps;
            lost += result.Lost;
            above = above.Plus(result.Clients);
            moves = moves.Plus(result.Moves);
            if (result.Violation is not null)
            {
                failed.Add(result);
                Report(lines == 0 ? result : Simulation.Run(seed, mixture(seed), keptLines: lines), output);
            }
            else if (!isQuiet)
            {
                output.WriteLine(string.Create(
                    CultureInfo.InvariantCulture,
                    $"seed {seed}: {one.ElapsedMilliseconds} ms, {result.Steps} steps, {result.VirtualSeconds:0.0} s, "
                    + $"{result.Acknowledged} acknowledged, {result.Elections} elections"));
            }
        }

        output.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{count} seeds in {began.Elapsed.TotalSeconds:0.0} s ({began.Elapsed.TotalMilliseconds / Math.Max(1, count):0} ms each): "
            + $"{steps} steps, {acknowledged} batches acknowledged, {elections} elections, "
            + $"{lost} batches of memory topics lost with the power, "
            + $"{failed.Count} seeds broke something"));
        Report(above, moves, output);
        foreach (IGrouping<string, SimulationResult> group in failed.GroupBy(f => f.Violation!.Name))
        {
            output.WriteLine($"{group.Key}: seeds {string.Join(' ', group.Select(f => f.Seed))}");
        }

        return failed.Count == 0 ? 0 : 1;
    }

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
        if (result.Violation is { } violation)
        {
            output.WriteLine($"seed {result.Seed} BROKE {violation.Message}");
        }
    }
}
