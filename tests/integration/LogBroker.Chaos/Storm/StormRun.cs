namespace LogBroker.Chaos;

/// <summary>
/// A seeded rebalance storm: kills, pauses, adds and stops members, and kills brokers. It ends when the time is up and the run has the
/// required minimum activity.
/// </summary>
internal sealed class StormRun
{
    private const int MembersAtFirst = 3;
    private const int MembersMin = 2;
    private const long ApartNs = 4_000_000_000;
    private const long OvertimeNsMax = 120_000_000_000;

    private readonly StormScenario _scenario;
    private readonly Random _random;
    private readonly SortedDictionary<string, int> _fired = [];
    private readonly Queue<(string Name, Func<Task<bool>> FireAsync)> _bag = [];

    private StormRun(StormScenario scenario)
    {
        _scenario = scenario;
        _random = new Random(scenario.Settings.Seed);
    }

    /// <summary>Runs the storm. Returns its result and the count of each action.</summary>
    /// <exception cref="OperationCanceledException">The run was cancelled and has no result.</exception>
    public static async Task<(StormOutcome Outcome, IReadOnlyDictionary<string, int> Fired)> RunAsync(
        StormSettings settings, TextWriter progress, CancellationToken cancellation = default)
    {
        await using var scenario = await StormScenario.StartAsync(settings, MembersAtFirst);
        await progress.WriteLineAsync($"{settings.NodesCount} node(s) and {MembersAtFirst} members; storm for "
            + $"{settings.Time.TotalSeconds:0} s by seed {settings.Seed}");
        var run = new StormRun(scenario);
        await run.StormAsync(cancellation);
        await progress.WriteLineAsync($"{scenario.Load.Acked} records acknowledged; the group comes to the end");
        return (await scenario.FinishAsync(settings.Minimum).WaitAsync(cancellation), run._fired);
    }

    private async Task StormAsync(CancellationToken cancellation)
    {
        long endNs = GroupHistory.NowNs + (long)_scenario.Settings.Time.TotalNanoseconds;
        while (GroupHistory.NowNs < endNs || (GroupHistory.NowNs < endNs + OvertimeNsMax && !HasSeenEnough()))
        {
            if (_bag.Count == 0)
            {
                Fill();
            }

            var (name, fire) = _bag.Dequeue();
            if (await fire())
            {
                _fired[name] = _fired.GetValueOrDefault(name) + 1;
            }

            await Wait.ForAsync(TimeSpan.FromMilliseconds(_random.Next(200, 1500)), cancellation);
            foreach (var member in _scenario.Members.Where(m => m.ResumeAtNs != 0 && m.ResumeAtNs <= GroupHistory.NowNs))
            {
                _scenario.Resume(member);
            }

            await _scenario.BuryAsync();
        }
    }

    /// <summary>On a busy machine the time can be over before a member that had partitions was hit.</summary>
    private bool HasSeenEnough()
    {
        GroupCheckOptions least = _scenario.Settings.Minimum;
        GroupCounts seen = GroupChecker.Check(_scenario.History.Events, least).Counts;
        return seen.Kills >= least.KillsMin && seen.Pauses >= least.PausesMin && seen.Takeovers >= least.TakeoversMin
            && seen.Assignments >= least.AssignmentsMin && seen.Commits >= least.CommitsMin;
    }

    // Every round has these actions in these quantities, in seeded order.
    private void Fill()
    {
        double session = _scenario.Settings.SessionSeconds;
        (string, Func<Task<bool>>)[] round =
        [
            ("SIGKILL of a member", KillAsync),
            ("SIGKILL of a member", KillAsync),
            ("SIGSTOP of a member for longer than its session", () => PauseAsync(session + 0.5, session + 4)),
            ("SIGSTOP of a member for less than its session", () => PauseAsync(0.2, session - 2)),
            ("a member joins", AddAsync),
            ("a member joins", AddAsync),
            ("SIGTERM of a member", StopAsync),
            ("kill -9 of the node that coordinates", KillCoordinatorAsync),
            ("SIGSTOP of the node that coordinates", PauseCoordinatorAsync),
        ];
        _random.Shuffle(round);
        foreach (var one in round)
        {
            _bag.Enqueue(one);
        }
    }

    // Each action returns whether it found a target.
    private Task<bool> AddAsync()
    {
        bool hasRoom = _scenario.Members.Count < _scenario.Settings.MembersMax;
        if (hasRoom)
        {
            _scenario.AddMember();
        }

        return Task.FromResult(hasRoom);
    }

    private async Task<bool> KillAsync()
    {
        if (await ChooseAsync() is not { } member)
        {
            return false;
        }

        await _scenario.KillAsync(member);
        return true;
    }

    private async Task<bool> StopAsync()
    {
        if (await ChooseAsync() is not { } member)
        {
            return false;
        }

        await _scenario.StopAsync(member);
        return true;
    }

    private async Task<bool> PauseAsync(double secondsMin, double secondsMax)
    {
        var time = TimeSpan.FromSeconds(secondsMin + (_random.NextDouble() * (secondsMax - secondsMin)));
        if (await ChooseAsync() is not { } member)
        {
            return false;
        }

        _scenario.Pause(member, time);
        return true;
    }

    private async Task<bool> KillCoordinatorAsync()
    {
        int node = _scenario.Watch.Coordinator;
        if (node == 0)
        {
            return false;
        }

        await _scenario.Cluster.KillAsync(node);
        await Wait.ForAsync(TimeSpan.FromMilliseconds(_random.Next(100, 2500)));
        await _scenario.Cluster.StartAsync(node);
        return true;
    }

    // The coordinator sees a clock jump and, with three nodes, resumes as a stale coordinator.
    private async Task<bool> PauseCoordinatorAsync()
    {
        int node = _scenario.Watch.Coordinator;
        if (node == 0)
        {
            return false;
        }

        double secondsMax = Math.Min(_scenario.Settings.SessionSeconds + 1, _scenario.Settings.Time.TotalSeconds / 4);
        _scenario.Cluster.Pause(node);
        await Wait.ForAsync(TimeSpan.FromSeconds(0.3 + (_random.NextDouble() * secondsMax)));
        _scenario.Cluster.Resume(node);
        return true;
    }

    /// <summary>Picks a member that has run for a while, so its outage has a known start. Adds one if too few would remain.</summary>
    private async Task<StormProcess?> ChooseAsync()
    {
        var running = _scenario.Members.Where(member => !member.Process.IsPaused).ToList();
        if (running.Count <= MembersMin)
        {
            await AddAsync();
        }

        var able = running.Where(member => GroupHistory.NowNs - member.ResumedNs > ApartNs).ToList();
        return able.Count == 0 ? null : able[_random.Next(able.Count)];
    }
}
