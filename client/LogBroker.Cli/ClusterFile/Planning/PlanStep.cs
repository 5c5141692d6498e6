namespace LogBroker.Cli;

/// <summary>
/// The order in which a plan is carried out. Wherever it stops, no user has a permission, and no topic a retention, that neither the old
/// state nor the new one gives it.
/// </summary>
internal enum PlanStage
{
    AddDenies,
    LoosenLimits,
    AddPartitions,
    ConfigureTopics,
    ChangeDefaults,
    InheritDefaults,
    CreateTopics,
    ChangeQueues,
    ChangeQuotas,
    TightenLimits,
    AddAllows,
    DeleteQueues,
    DeleteTopics,
    RemoveAcls,
}

internal enum ChangeAction
{
    Create,
    Update,
    Delete,
}

/// <summary>A line of a plan.</summary>
/// <param name="Action">What happens.</param>
/// <param name="Kind">The kind of thing that it happens to, such as <c>topic</c>.</param>
/// <param name="Name">The thing.</param>
/// <param name="Detail">Its values, or how they change.</param>
internal sealed record PlannedChange(ChangeAction Action, string Kind, string Name, string Detail = "")
{
    /// <summary>Describes values as <c>KEY=VALUE</c>.</summary>
    public static IEnumerable<string> Pairs<T>(IEnumerable<KeyValuePair<string, T>> values) =>
        values.OrderBy(pair => pair.Key, StringComparer.Ordinal).Select(pair => $"{pair.Key}={OutputText.Plain(pair.Value)}");

    /// <summary>Describes a value that changes. Null stands for none.</summary>
    public static string Transition(string key, object? before, object? after) => $"{key} {Shown(before)} -> {Shown(after)}";

    private static string Shown(object? value) => value switch
    {
        null => "(unset)",
        "" => "''",
        _ => OutputText.Plain(value),
    };
}

/// <summary>Requests that change the cluster. The steps of one stage are independent of each other.</summary>
internal sealed record PlanStep(PlanStage Stage, IReadOnlyList<PlannedChange> Changes, Func<CancellationToken, Task> Run)
{
    /// <summary>Lets the broker check the step without changing anything, and adds what it would delete to the plan.</summary>
    public Func<CancellationToken, Task>? Validate { get; init; }

    /// <summary>The line of the file that asks for the step, if one does.</summary>
    public int? Line { get; init; }

    /// <summary>The settings that the broker may refuse.</summary>
    public FileSettings? Settings { get; init; }
}
