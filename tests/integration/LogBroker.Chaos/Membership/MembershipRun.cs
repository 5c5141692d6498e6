namespace LogBroker.Chaos;

/// <summary>
/// Applies seeded random node and replica changes, one at a time, while writers, a reader and a consumer group run. It ends when the time
/// is up and every required event has occurred at least once, however slow the machine is.
/// </summary>
internal sealed class MembershipRun
{
    private const int NodesMin = PartitionChanges.Replicas;
    private const int NodesMax = 5;

    /// <summary>The maximum number of extra changes after the time is up, to cover missing events.</summary>
    private const int OvertimeChangesMax = 12;

    private readonly StormScenario _scenario;
    private readonly ClusterOperator _operator;
    private readonly MembershipTally _tally;
    private readonly TextWriter _progress;
    private readonly Random _random;
    private readonly Change _removal;
    private readonly Change[] _kinds;
    private readonly List<Change> _round = [];

    private MembershipRun(StormScenario scenario, ClusterOperator op, MembershipTally tally, TextWriter progress)
    {
        (_scenario, _operator, _tally, _progress) = (scenario, op, tally, progress);
        _random = new Random(scenario.Settings.Seed);
        var faults = new OneNodeFaults(scenario.Load, op, tally, new Random(_random.Next()), Log);
        var nodes = new NodeChanges(scenario.Load, op, faults, tally, _random, Log);
        var partitions = new PartitionChanges(scenario.Load, op, faults, tally, _random, Log);
        var add = new Change("a node is added", nodes.AddAsync, MembershipTally.Added, NodesMax: NodesMax - 1);
        _removal = new Change("a node is removed", nodes.RemoveAsync, MembershipTally.Removed, NodesMin + 1);
        _kinds =
        [
            add,
            add,
            _removal,
            _removal,
            new("a dead node is replaced", nodes.ReplaceDeadAsync, MembershipTally.Replaced),
            new("a living node is replaced", nodes.ReplaceLivingAsync),
            new("partitions move", partitions.MoveAsync, NodesMin: NodesMin + 1),
            new("partitions get another number of replicas, and three again", partitions.ResizeAsync),
            new("the plan that evens out is applied", partitions.EvenOutAsync),
            new("moves are throttled, and one is cancelled", partitions.ThrottleAndCancelAsync, MembershipTally.Cancelled, NodesMin + 1),
            new("a move is cancelled while its new node is dead", partitions.CancelWithoutNewNodeAsync, NodesMin: NodesMin + 1),
            new("a member of the group is replaced", ReplaceMemberAsync),
        ];
    }

    /// <summary>Starts the processes, applies the changes and checks the results.</summary>
    /// <exception cref="OperationCanceledException">The run was cancelled and has no result.</exception>
    public static async Task<(StormOutcome Outcome, MembershipTally Tally, IReadOnlyList<Unavailability> Pauses)> RunAsync(
        StormSettings settings, TextWriter progress, CancellationToken cancellation = default)
    {
        await using var scenario = await StormScenario.StartAsync(
            settings, settings.MemberKinds.Count, new GrowingNetwork(settings.HasKafkaMembers));
        var tally = new MembershipTally();
        await using var op = new ClusterOperator(scenario.Load, tally);
        await new MembershipRun(scenario, op, tally, progress).ChangeAndSettleAsync(cancellation).WaitAsync(cancellation);
        long settledNs = scenario.Load.Recorder.ElapsedNs;

        // No member is killed or paused here.
        var minimum = settings.Minimum with { KillsMin = 0, PausesMin = 0, TakeoversMin = 0, AssignmentsMin = settings.Partitions };
        var outcome = await scenario.FinishAsync(minimum).WaitAsync(cancellation);
        return (outcome, tally, Unavailability.Of(scenario.Load.Recorder.History, settledNs));
    }

    private async Task ChangeAndSettleAsync(CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var leaders = new LeaderWatch(_scenario.Load);
        var watching = Task.Run(() => leaders.RunAsync(stop.Token), CancellationToken.None);
        try
        {
            await leaders.AllKnownAsync(ClusterOperator.Deadline);
            await ChangeAsync(cancellation);
            Log($"{_scenario.Load.Acked} records acknowledged; the cluster settles, and all replicas are read");
            var placement = await new SettledCluster(_scenario.Load, _operator).WaitAsync();
            _scenario.Load.Placement = [.. Enumerable.Range(0, _scenario.Settings.Partitions).Select(placement.Of)];
        }
        catch (Exception e) when (e is TimeoutException or InvalidOperationException)
        {
            // The replica placement is unknown, so nothing more can be checked.
            string[] lines = [_scenario.TailOfLogs(), .. _scenario.Load.Problems, $"FAILED: {e.Message}"];
            throw new InvalidOperationException(string.Join('\n', lines), e);
        }
        finally
        {
            await stop.CancelAsync();
            await watching;
        }

        foreach (string lacking in _tally.Lacking)
        {
            _scenario.Load.AddProblem($"vacuous: no {lacking}");
        }
    }

    private async Task ChangeAsync(CancellationToken cancellation)
    {
        long endNs = GroupHistory.NowNs + (long)_scenario.Settings.Time.TotalNanoseconds;
        var before = await _operator.PlacementAsync();
        for (int overtime = 0; GroupHistory.NowNs < endNs || (_tally.Lacking.Length > 0 && overtime++ < OvertimeChangesMax);)
        {
            cancellation.ThrowIfCancellationRequested();
            var change = Next(isOvertime: overtime > 0);
            Log($"--- {change.Name}");
            await change.MakeAsync();
            _tally.CountChange(change.Name);
            var after = await _operator.PlacementAsync();
            _tally.Count(MembershipTally.Moved, after.MovedSince(before).Count());
            before = after;
            await _scenario.BuryAsync();
            await ServiceAsync();
        }
    }

    /// <summary>Each round has every kind of change in seeded order. Those that cover missing events come first.</summary>
    private Change Next(bool isOvertime)
    {
        int nodes = _scenario.Cluster.Nodes.Count;
        bool IsPossible(Change change) => nodes >= change.NodesMin && nodes <= change.NodesMax;
        if (!_round.Any(IsPossible))
        {
            Change[] all = [.. _kinds];
            _random.Shuffle(all);
            _round.Clear();
            _round.AddRange(all);
        }

        // While there is time, a removal waits for the changes that need the fourth node.
        bool isFourthNeeded = !isOvertime && nodes == NodesMin + 1 && _round.Any(other => other != _removal && other.NodesMin == nodes);
        string[] lacking = _tally.Lacking;
        var next = _round.Where(IsPossible)
            .OrderBy(change => change == _removal && isFourthNeeded)
            .ThenByDescending(change => lacking.Contains(change.Brings))
            .First();
        _round.Remove(next);
        return next;
    }

    // Writes must make progress between two changes.
    private Task ServiceAsync()
    {
        long goal = _scenario.Load.Acked + (2 * _scenario.Settings.Partitions);
        return Wait.UntilAsync(() => _scenario.Load.Acked >= goal, ClusterOperator.Deadline, () => "records are acknowledged again");
    }

    // The new member must start at the committed offsets, wherever their partition has moved.
    private async Task ReplaceMemberAsync()
    {
        await _scenario.StopAsync(_scenario.Members.MinBy(member => member.Id)!);
        _scenario.AddMember();
    }

    private void Log(string what)
    {
        _scenario.Load.Recorder.Mark(OpAction.Fault, what);
        _progress.WriteLine($"{DateTime.UtcNow:HH:mm:ss.fff} {what}");
    }

    /// <summary>A kind of change.</summary>
    /// <param name="Name">What is done.</param>
    /// <param name="MakeAsync">Applies the change and waits for its completion.</param>
    /// <param name="Brings">The required event that it covers, or "" for none.</param>
    /// <param name="NodesMin">The minimum cluster size for it.</param>
    /// <param name="NodesMax">The maximum cluster size for it.</param>
    private sealed record Change(string Name, Func<Task> MakeAsync, string Brings = "", int NodesMin = 0, int NodesMax = int.MaxValue);
}
