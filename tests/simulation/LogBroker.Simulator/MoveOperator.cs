using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A simulated operator that sets, plans, cancels, throttles and lists reassignments without waiting for them. After the healing it lifts
/// the throttle and polls until the list is empty. Not thread-safe.
/// </summary>
internal sealed class MoveOperator(Clients clients, MembershipMix mix, SimRandom random)
{
    private const double BeatSeconds = 0.1;
    private const double ListingsPerSecond = 0.5;
    private const int ReplicasMax = 5;

    private readonly OperatorCalls _calls = new(clients);
    private bool _isOver;
    private bool _isLooking;

    /// <summary>Partitions for which a target assignment was accepted.</summary>
    public int Reassignments { get; private set; }

    /// <summary>Moves for which a cancellation was accepted.</summary>
    public int Cancels { get; private set; }

    /// <summary>The pending reassignments in the last listing after the healing; null if there were none.</summary>
    public string? StillListed { get; private set; } = "no node has listed the moves";

    public void Begin() => clients.Cluster.Scheduler.After(SimScheduler.Ms(BeatSeconds * 1_000), Beat);

    public void End() => _isOver = true;

    private void Beat()
    {
        Begin();
        if (_isOver)
        {
            ListMoves();
            return;
        }

        Try(mix.ReassignmentsPerSecond, random.Next(8) == 0 ? Even : Reassign);
        Try(mix.CancelsPerSecond, Cancel);
        Try(mix.ThrottlesPerSecond, () => Throttle(random.Pick([0, 2_000, 20_000, 200_000])));
        Try(ListingsPerSecond, ListMoves);
    }

    private void Try(double perSecond, Action command)
    {
        if (random.Chance(perSecond * BeatSeconds))
        {
            command();
        }
    }

    private SimPartition[] Movable() =>
        [.. clients.Cluster.Checks.Partitions.Where(p => !p.IsDeleted && p.Name.Topic != SimCluster.MetadataTopic)];

    /// <summary>Sets a target assignment for one partition, or for all partitions of a topic.</summary>
    private void Reassign()
    {
        SimPartition[] movable = Movable();
        SimPartition one = random.Pick(movable);
        bool isTopic = random.Next(3) == 0;
        WantedNodes[] wanted =
            [.. movable.Where(p => isTopic ? p.Id.Topic == one.Id.Topic : p == one).Select(p => new WantedNodes(p.Name, NodesFor(p)))];
        Reassign(wanted);
    }

    /// <summary>Random nodes in random order or, as in most reassignments, the current replicas with one replaced.</summary>
    private NodeId[] NodesFor(SimPartition partition)
    {
        NodeId[] members = [.. clients.Cluster.Members.OrderBy(_ => random.Next())];
        IReadOnlyList<NodeId> now = partition.Voters.InForce.Voters;
        NodeId[] others = [.. members.Except(now)];
        if (others.Length > 0 && random.Next(3) == 0)
        {
            NodeId leaving = random.Pick(now);
            return [.. now.Select(n => n == leaving ? others[0] : n)];
        }

        return members[..(int)random.Between(Math.Min(mix.NodesMin, members.Length), Math.Min(ReplicasMax, members.Length))];
    }

    private void Reassign(WantedNodes[] wanted)
    {
        string what = "reassign " + string.Join(' ', wanted.Select(w => $"{w.Partition} to {string.Join(',', w.Nodes)}"));
        _calls.Give(
            what, m => m.Reassign(wanted, false, CancellationToken.None), plan => Reassignments += plan.IsOk ? plan.Value.Moves.Count : 0);
    }

    /// <summary>Requests a plan from the controller, sometimes with another replication factor, and applies it.</summary>
    private void Even()
    {
        var request = new PlanRequest([], random.Pick([0, 0, mix.NodesMin, 3]));
        _calls.Give($"plan for {request.Replicas} replicas", m => m.Plan(request, CancellationToken.None), plan =>
        {
            if (plan is { IsOk: true, Value.Moves.Count: > 0 } && !_isOver)
            {
                Reassign([.. plan.Value.Moves.Select(m => new WantedNodes(m.Partition, m.To))]);
            }
        });
    }

    private void Cancel()
    {
        TopicPartition[]? named = random.Next(2) == 0 ? null : [random.Pick(Movable()).Name];
        _calls.Give(
            $"cancel {named?[0].ToString() ?? "all"}",
            m => m.Cancel(named, CancellationToken.None),
            plan => Cancels += plan.IsOk ? plan.Value.Moves.Count : 0);
    }

    private void Throttle(long bytesPerSecond) =>
        _calls.Give($"throttle {bytesPerSecond}", m => m.Throttle(bytesPerSecond, CancellationToken.None), static _ => { });

    private void ListMoves()
    {
        if (_isLooking)
        {
            return;
        }

        _isLooking = true;
        bool isHealed = _isOver;
        _calls.Give("list", m => m.List(CancellationToken.None), report =>
        {
            _isLooking = false;
            if (report.IsOk)
            {
                Take(report.Value, isHealed);
            }
        });
    }

    private void Take(MovesReport report, bool isHealed)
    {
        if (report.Moves.FirstOrDefault(m => m.Progress.Reason.Length == 0) is { } silent)
        {
            throw new SimViolation("MovesSayWhy", $"{silent.Partition} is {silent.Progress.State}, without a reason");
        }

        if (!isHealed)
        {
            return;
        }

        PartitionMove? open = report.Moves.FirstOrDefault(m => m.Progress.State is not (MoveState.Done or MoveState.Cancelled));
        StillListed = open is not null ? $"{open.Partition} is listed on its way to {string.Join(',', open.To)}: {open.Progress}"
            : report.Removing.Count > 0 ? $"node {report.Removing[0]} is listed as being removed"
            : null;
        if (report.BytesPerSecond > 0)
        {
            Throttle(0);
        }
    }
}
