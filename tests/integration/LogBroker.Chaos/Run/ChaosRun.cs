namespace LogBroker.Chaos;

/// <summary>The settings of a run with scheduled faults.</summary>
internal sealed record RunSettings
{
    public required int Seed { get; init; }

    public required TimeSpan Time { get; init; }

    /// <summary>True puts the nodes into network namespaces; false, the default, puts proxies between them.</summary>
    public bool HasNamespaces { get; init; }

    /// <summary>Selects the fault kinds whose name contains this text; "" for all.</summary>
    public string Only { get; init; } = "";

    public required ScenarioSettings Scenario { get; init; }

    /// <summary>The file to write the history to, or null for none.</summary>
    public string? HistoryPath { get; init; }

    /// <summary>The minimum activity required of a run of this length.</summary>
    public CheckOptions Minimum => new()
    {
        AcksMin = (long)(Time.TotalSeconds * 20),
        ReadsMin = (long)(Time.TotalSeconds * 20),
        FaultsMin = Math.Max(1, (long)(Time.TotalSeconds / 15)),
        LeaderChangesMin = Only.Length > 0 ? 0 : Math.Max(1, (long)(Time.TotalSeconds / 30)),
    };
}

/// <summary>A run with scheduled faults, and its result.</summary>
internal sealed record ChaosRun(
    RunSettings Settings,
    ChaosOutcome Outcome,
    IReadOnlyDictionary<string, int> Fired,
    IReadOnlyDictionary<string, string> Unavailable,
    TimeSpan Took)
{
    /// <summary>Starts the processes, injects faults, checks the history and cleans up.</summary>
    /// <exception cref="OperationCanceledException">The run was cancelled and has no result.</exception>
    public static async Task<ChaosRun> RunAsync(RunSettings settings, TextWriter progress, CancellationToken cancellation = default)
    {
        long startedAt = TimeProvider.System.GetTimestamp();
        NodeNetwork network = settings.HasNamespaces ? await NamespaceNetwork.MakeAsync() : new ProxyNetwork();
        await using var scenario = await ChaosScenario.StartAsync(settings.Scenario with { Network = network });
        return await BreakAndCheckAsync(settings, scenario, progress, startedAt).WaitAsync(cancellation);
    }

    private static async Task<ChaosRun> BreakAndCheckAsync(
        RunSettings settings, ChaosScenario scenario, TextWriter progress, long startedAt)
    {
        await progress.WriteLineAsync($"three nodes serve; faults for {settings.Time.TotalSeconds:0} s by seed {settings.Seed}");
        var schedule = new FaultSchedule(scenario, settings.Seed, settings.Only);
        await schedule.RunAsync(settings.Time);
        await progress.WriteLineAsync($"{scenario.Load.Acked} records acknowledged; healing, reading all replicas");
        var outcome = await scenario.FinishAsync(settings.Minimum);
        if (settings.HistoryPath is { } path)
        {
            await using var file = File.CreateText(path);
            HistoryText.Write(scenario.Recorder.History, file);
        }

        return new ChaosRun(
            settings, outcome, schedule.Fired, schedule.Unavailable, TimeProvider.System.GetElapsedTime(startedAt));
    }
}
