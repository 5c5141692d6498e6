using System.Collections.Concurrent;
using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Cli;

/// <summary>The steps that make a cluster match a file. A plan is made from the cluster's state alone, so nothing is stored.</summary>
internal sealed class ClusterPlan(FileProblems problems)
{
    private const int ParallelSteps = 64;

    private readonly List<PlanStep> _steps = [];
    private readonly ConcurrentQueue<string> _losses = [];
    private readonly ConcurrentQueue<string> _warnings = [];
    private readonly List<string> _notes = [];
    private int _changesMade;

    public FileProblems Problems => problems;

    /// <summary>In the order in which they are made.</summary>
    public List<PlannedChange> Changes => [.. _steps.OrderBy(step => step.Stage).SelectMany(step => step.Changes)];

    /// <summary>The data that the plan deletes, or makes due for deletion.</summary>
    public List<string> Losses => [.. _losses.Order(StringComparer.Ordinal)];

    /// <summary>How the plan makes records less safe, and which nodes it waits for.</summary>
    public List<string> Warnings => [.. _warnings.Distinct().Order(StringComparer.Ordinal)];

    /// <summary>What stays different from the file, and other remarks.</summary>
    public IReadOnlyList<string> Notes => _notes;

    /// <summary>The prefixes whose limits are raised or removed before any topic is changed.</summary>
    public HashSet<string> LoosenedPrefixes { get; } = [];

    public int ChangesMade => Volatile.Read(ref _changesMade);

    public void Add(PlanStep step) => _steps.Add(step);

    /// <summary>Any thread.</summary>
    public void AddLosses(params IEnumerable<string> losses)
    {
        foreach (string loss in losses)
        {
            _losses.Enqueue(loss);
        }
    }

    /// <summary>Any thread.</summary>
    public void AddWarnings(IEnumerable<string> warnings)
    {
        foreach (string warning in warnings)
        {
            _warnings.Enqueue(warning);
        }
    }

    /// <summary>Any thread.</summary>
    public void AddEffects(SettingsPlan effects)
    {
        AddLosses(effects.Deletions);
        AddWarnings(effects.Warnings);
    }

    public void AddNote(string note) => _notes.Add(note);

    /// <summary>Notes the parts of a listed thing that the file lacks, and that stay because it is not pruned.</summary>
    public void AddKept(string what, IReadOnlyCollection<string> parts)
    {
        if (parts.Count > 0)
        {
            string kept = string.Join(", ", parts.Order(StringComparer.Ordinal));
            AddNote($"{what} keeps {kept}, which the file lacks; only --prune removes that");
        }
    }

    /// <summary>Adds each step that the broker would refuse to the problems.</summary>
    public Task ValidateAsync(CancellationToken ct) => ForEachAsync(_steps.Where(step => step.Validate is not null), ValidateAsync, ct);

    /// <summary>Carries one stage out. After a failure no further step begins, and those under way are awaited.</summary>
    public Task RunAsync(PlanStage stage, CancellationToken ct) => ForEachAsync(_steps.Where(step => step.Stage == stage), RunAsync, ct);

    /// <summary>True if the broker has refused a step for a limit that the plan loosens first.</summary>
    public bool IsForLoosenedLimit(LogBrokerException failure) =>
        failure.Reason == ErrorCode.PolicyViolation && LoosenedPrefixes.Contains(failure.Details.GetValueOrDefault("prefix", ""));

    /// <summary>Adds a refusal of the broker to the problems. Returns false for a failure that is not about the request.</summary>
    public bool TryAddRefusal(LogBrokerException failure, string what, int? line)
    {
        ExitCode exit = ErrorText.ExitOf(failure);
        if (exit is ExitCode.Unavailable or ExitCode.Timeout || failure.Reason == ErrorCode.Unauthenticated)
        {
            return false;
        }

        problems.Add(line, $"{what}: {failure.Message}", exit);
        return true;
    }

    private static Task ForEachAsync(IEnumerable<PlanStep> steps, Func<PlanStep, CancellationToken, Task> action, CancellationToken ct) =>
        Parallel.ForEachAsync(
            steps,
            new ParallelOptions { MaxDegreeOfParallelism = ParallelSteps, CancellationToken = ct },
            async (step, _) => await action(step, ct));

    private async Task ValidateAsync(PlanStep step, CancellationToken ct)
    {
        try
        {
            await step.Validate!(ct);
        }
        catch (LogBrokerException e) when (IsForLoosenedLimit(e) && step.Stage != PlanStage.ConfigureTopics)
        {
            // LimitPlanner checks the step against the new limit. A change of settings must pass, to show what it deletes.
        }
        catch (LogBrokerException e)
        {
            PlannedChange change = step.Changes[0];
            if (!TryAddRefusal(e, $"{change.Kind} {change.Name}", step.Settings?.LineNamedBy(e.Message) ?? step.Line))
            {
                throw;
            }
        }
    }

    private async Task RunAsync(PlanStep step, CancellationToken ct)
    {
        await step.Run(ct);
        Interlocked.Add(ref _changesMade, step.Changes.Count);
    }
}
