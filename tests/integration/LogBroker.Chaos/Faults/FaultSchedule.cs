namespace LogBroker.Chaos;

/// <summary>
/// Injects random faults, up to two at a time. The seed determines the faults and their durations, but not which node is the leader at that
/// moment. Not thread-safe.
/// </summary>
internal sealed class FaultSchedule(ChaosScenario scenario, int seed, string only = "")
{
    private readonly Random _random = new(seed);
    private readonly List<FaultKind> _kinds =
        [.. AllKinds.Where(kind => kind.Name.Contains(only, StringComparison.OrdinalIgnoreCase))];

    private readonly SortedDictionary<string, int> _fired = [];
    private readonly SortedDictionary<string, string> _unavailable = [];

    /// <summary>All fault kinds.</summary>
    public static IReadOnlyList<FaultKind> AllKinds { get; } =
        [.. ProcessFaults.All, .. NetworkFaults.All, .. DiskFaults.All, .. SlowDisk.All];

    /// <summary>How often each kind of fault was injected.</summary>
    public IReadOnlyDictionary<string, int> Fired => _fired;

    /// <summary>The kinds that this machine cannot inject, with the reason.</summary>
    public IReadOnlyDictionary<string, string> Unavailable => _unavailable;

    /// <summary>Runs for the given time. On return all faults are healed, except those whose healing failed.</summary>
    public async Task RunAsync(TimeSpan time)
    {
        long endNs = scenario.Recorder.ElapsedNs + (long)time.TotalNanoseconds;
        while (scenario.Recorder.ElapsedNs < endNs)
        {
            int wanted = _random.Next(10) switch { 0 => 0, < 7 => 1, _ => 2 };
            var running = new List<Fault>();
            for (int i = 0; i < wanted; i++)
            {
                await BeginAsync(running);
            }

            await Wait.ForAsync(Between(TimeSpan.Zero, TimeSpan.FromSeconds(running.Count == 0 ? 3 : 0)));
            foreach (var fault in running)
            {
                await Wait.ForAsync(Between(fault.HoldMin, fault.HoldMax));
            }

            for (int i = running.Count - 1; i >= 0; i--)
            {
                await EndAsync(running[i]);
            }

            await Wait.ForAsync(Between(TimeSpan.FromSeconds(0.2), TimeSpan.FromSeconds(3)));
            await ReviveAsync();
        }
    }

    private async Task BeginAsync(List<Fault> running)
    {
        var kind = Choose();
        var fault = kind.Make(scenario, _random);
        if (running.Count > 0 && (fault.IsStandalone || running.Any(other => other.IsStandalone)))
        {
            return;
        }

        scenario.Note($"fault {fault.Number}: {fault.Name}");
        try
        {
            await fault.BeginAsync();
            running.Add(fault);
            _fired[$"fault {fault.Number,2}: {kind.Name}"] = _fired.GetValueOrDefault($"fault {fault.Number,2}: {kind.Name}") + 1;
        }
        catch (FaultUnavailableException e)
        {
            _kinds.Remove(kind);
            _unavailable[kind.Name] = e.Message;
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            // Either two faults conflicted, or the cluster never reached the fault's precondition. The latter is a failure.
            if (fault.IsStandalone || e is TimeoutException)
            {
                scenario.Load.AddProblem($"{fault.Name} could not begin: {e.Message}");
            }

            await EndAsync(fault);
        }
    }

    private async Task EndAsync(Fault fault)
    {
        try
        {
            await fault.EndAsync();
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException or FaultUnavailableException)
        {
            scenario.Load.AddProblem($"{fault.Name} could not end: {e.Message}");
        }
    }

    private async Task ReviveAsync()
    {
        foreach (string end in scenario.Cluster.UnexpectedEnds)
        {
            scenario.Load.AddProblem(end);
        }

        try
        {
            await scenario.Cluster.Network.HealAsync(isLate: true);
            await scenario.Cluster.ReviveAsync();
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            scenario.Load.AddProblem($"a node could not be started: {e.Message}");
        }
    }

    private FaultKind Choose()
    {
        int at = _random.Next(_kinds.Sum(kind => kind.Weight));
        foreach (var kind in _kinds)
        {
            at -= kind.Weight;
            if (at < 0)
            {
                return kind;
            }
        }

        throw new InvalidOperationException("no kind of fault is left");
    }

    private TimeSpan Between(TimeSpan least, TimeSpan most) => least + ((most - least) * _random.NextDouble());
}
