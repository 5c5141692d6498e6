using LogBroker.Bench.Plan;
using LogBroker.Bench.Report;
using LogBroker.Bench.Systems.Warm;

namespace LogBroker.Bench.Run;

/// <summary>How far a plan has got.</summary>
/// <param name="Done">Runs that have ended.</param>
/// <param name="Total">All runs.</param>
/// <param name="Share">Of the expected time, from 0 to 1.</param>
/// <param name="Left">The expected time for the other runs.</param>
internal sealed record PlanPosition(int Done, int Total, double Share, TimeSpan Left);

/// <summary>Estimates the time of a plan from its scenarios, and corrects the estimate by the runs that have ended.</summary>
internal sealed class Forecast(IReadOnlyList<PlannedRun> runs)
{
    private const double PreloadBytesPerSecond = 250e6;
    private const int LadderSteps = 8;
    private const int CleanupSeconds = 3;
    private const int BulkWarmupSeconds = 60;

    /// <summary>Counted as if it had taken exactly as long as expected, so that one slow run does not dominate.</summary>
    private const double PriorSeconds = 60;

    private readonly double[] _seconds = [.. runs.Select(run => SecondsOf(run) + StartSecondsOf(run, runs))];

    public PlanPosition After(int done, TimeSpan elapsed)
    {
        double past = _seconds.Take(done).Sum();
        double left = _seconds.Skip(done).Sum();
        double pace = (elapsed.TotalSeconds + PriorSeconds) / (past + PriorSeconds);
        return new PlanPosition(done, _seconds.Length, left == 0 ? 1 : past / (past + left), TimeSpan.FromSeconds(left * pace));
    }

    private static double SecondsOf(PlannedRun run)
    {
        Scenario scenario = run.Scenario;
        bool isOurs = run.System.Name == Contender.Ours;
        double load = (scenario.Warmup + scenario.Duration).TotalSeconds;
        double work = scenario.Kind switch
        {
            LoadKind.Ladder => LadderSteps * (load + 1),
            LoadKind.Failover => load + (isOurs ? 5 : 25),
            _ => load,
        };
        return (scenario.PreloadBytes / PreloadBytesPerSecond) + work + CleanupSeconds;
    }

    /// <summary>Of the runs that share a broker, only the first waits for its start and its warm-up.</summary>
    private static double StartSecondsOf(PlannedRun run, IReadOnlyList<PlannedRun> runs)
    {
        BrokerSetup? setup = BrokerSetup.Of(run.Scenario);
        if (setup is not null && run != runs.First(r => r.BrokerName == run.BrokerName && BrokerSetup.Of(r.Scenario) == setup))
        {
            return 0;
        }

        double start = run.System.Name == Contender.Ours ? 2 : 10 * run.Scenario.Nodes;
        double bulk = run.Scenario.HasBulkWarmup ? BulkWarmupSeconds : 0;
        return start + bulk + WarmupLoad.TimeOf(run.System.Name, run.Scenario).TotalSeconds;
    }
}
