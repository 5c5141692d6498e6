namespace LogBroker.Chaos;

/// <summary>A temporary injected failure.</summary>
/// <param name="Number">Its number in docs/internals/faults.md.</param>
/// <param name="Name">A description that names the affected nodes.</param>
/// <param name="BeginAsync">Injects the fault.</param>
/// <param name="EndAsync">Heals the fault.</param>
internal sealed record Fault(int Number, string Name, Func<Task> BeginAsync, Func<Task> EndAsync)
{
    /// <summary>The minimum duration.</summary>
    public TimeSpan HoldMin { get; init; } = TimeSpan.FromSeconds(0.5);

    /// <summary>The maximum duration.</summary>
    public TimeSpan HoldMax { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>True if no other fault may overlap it, because it loses a disk or affects all nodes.</summary>
    public bool IsStandalone { get; init; }

    public static Task Nothing() => Task.CompletedTask;
}

/// <summary>A kind of fault that a schedule can choose.</summary>
/// <param name="Name">The kind.</param>
/// <param name="Weight">Its relative probability.</param>
/// <param name="Make">Creates a fault for the current state of the cluster.</param>
internal sealed record FaultKind(string Name, int Weight, Func<ChaosScenario, Random, Fault> Make);
