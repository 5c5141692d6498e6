using LogBroker.Bench.Plan;
using LogBroker.Bench.Results;

namespace LogBroker.Bench.Report;

/// <summary>The runs of a result file that have numbers, by scenario and contender.</summary>
internal sealed class RunSet(ResultFile file)
{
    private readonly ILookup<string, RunResult> _runs = file.Runs.Where(r => r.Failure is null).ToLookup(r => r.Scenario);

    public ResultFile File => file;

    public IReadOnlyList<RunResult> Of(string scenario) => [.. _runs[scenario]];

    public IReadOnlyList<RunResult> Of(string scenario, Contender contender) =>
        [.. _runs[scenario].Where(r => Contender.Of(r) == contender)];

    /// <summary>The scenario's title, with a mark if Kafka was measured right after its start.</summary>
    public string TitleOf(Scenario scenario) =>
        _runs[scenario.Name].Any(run => Circumstances.IsColdKafka(file, run)) ? $"{scenario.Title} †" : scenario.Title;

    /// <summary>Those that fsync first; among equals ours, then Kafka, then the others by name.</summary>
    public IReadOnlyList<Contender> ContendersOf(string scenario) =>
    [
        .. _runs[scenario].Select(Contender.Of).Distinct()
            .OrderBy(c => !c.Fsyncs).ThenBy(c => !c.IsOurs).ThenBy(c => c.System != Contender.Kafka)
            .ThenBy(c => c.System, StringComparer.Ordinal).ThenBy(c => c.Client, StringComparer.Ordinal),
    ];

    /// <summary>A figure of each contender that has it, over the rounds.</summary>
    public IReadOnlyList<Score> ScoresOf(string scenario, Figure figure)
    {
        var scores = new List<Score>();
        foreach (Contender contender in ContendersOf(scenario))
        {
            if (Spread.Of(Of(scenario, contender).Select(figure.Read)) is { } spread)
            {
                scores.Add(new Score(contender, spread));
            }
        }

        return scores;
    }
}

/// <summary>One contender's figure over the rounds.</summary>
internal sealed record Score(Contender Contender, Spread Spread);
