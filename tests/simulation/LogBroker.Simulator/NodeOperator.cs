using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// A simulated operator that adds, removes and replaces live and dead nodes. It repeats a command until the metadata shows the result,
/// starts admitted machines, and switches off removed ones, which later return empty under their old ids. At most one node joins and one
/// leaves at a time. Not thread-safe.
/// </summary>
internal sealed class NodeOperator(Clients clients, MembershipMix mix, Faults faults, SimRandom random)
{
    private const double BeatSeconds = 0.1;
    private const int RepeatBeats = 7;

    private readonly SimCluster _cluster = clients.Cluster;
    private readonly OperatorCalls _calls = new(clients);

    /// <summary>The nodes whose present data directory was not registered when they began to leave.</summary>
    private readonly HashSet<NodeId> _leftUnregistered = [];
    private SimNode? _joining;
    private SimNode? _leaving;
    private SimNode? _successor;
    private int _wantedSize = clients.Cluster.Nodes.Count;
    private int _beatsToRepeat;
    private bool _isOver;

    public int Added { get; private set; }

    public int Removed { get; private set; }

    /// <summary>Of those removed, how many were dead.</summary>
    public int RemovedDead { get; private set; }

    /// <summary>Describes the pending change, or null.</summary>
    public string? Condition => _joining is not null ? $"node {_joining.Id} is not admitted: {LastRefusal}"
        : _leaving is not null ? $"node {_leaving.Id} is not removed: {LastRefusal}"
        : _cluster.Nodes.FirstOrDefault(n => n.IsInService != IsMember(n)) is { } node ? $"node {node.Id} is to be switched on or off"
        : null;

    private BrokerError? LastRefusal { get; set; }

    private IEnumerable<SimNode> Spares => _cluster.Nodes.Where(n => !n.IsInService && !IsMember(n));

    public void Begin() => _cluster.Scheduler.After(SimScheduler.Ms(BeatSeconds * 1_000), Beat);

    /// <summary>Stops starting changes. Pending ones still complete.</summary>
    public void End() => _isOver = true;

    private bool IsMember(SimNode node) => _cluster.Members.Contains(node.Id);

    private void Beat()
    {
        Begin();
        FollowMembers();
        MakeUpForLateCommands();
        if (!_isOver && _joining is null && random.Chance(mix.NodeChangesPerSecond * BeatSeconds))
        {
            Choose();
        }

        if (--_beatsToRepeat <= 0)
        {
            _beatsToRepeat = RepeatBeats;
            Repeat();
        }
    }

    /// <summary>Switches machines on and off shortly after the member list changes. A command may also take effect late.</summary>
    private void FollowMembers()
    {
        if (_joining is not null && IsMember(_joining))
        {
            Added++;
            (_joining, _beatsToRepeat) = (null, 0);
        }

        if (_leaving is not null && !IsMember(_leaving))
        {
            Removed++;
            RemovedDead += _leaving.IsInService ? 0 : 1;
            (_leaving, _successor) = (null, null);
        }

        foreach (SimNode node in _cluster.Nodes.Where(n => n != _joining && n != _leaving && n.IsInService != IsMember(n)))
        {
            if (_isOver || random.Chance(node.IsInService ? 0.1 : 0.5))
            {
                Switch(node, isOn: !node.IsInService);
            }
        }

        // A machine started under its old id before it was added again may learn of its removal, and then demands an empty directory.
        // If it was removed before its registration, that may still be stored after it was added again (seed 867).
        if (_cluster.InService.FirstOrDefault(RefusesItsDirectory) is { } refusing
            && IsMember(refusing)
            && (!_cluster.Registered.Contains(refusing.Id) || _leftUnregistered.Contains(refusing.Id)))
        {
            Switch(refusing, isOn: false);
            Switch(refusing, isOn: true);
        }
    }

    /// <summary>A delayed duplicate command may remove a re-added node, so the leaving node may need another replacement.</summary>
    private void MakeUpForLateCommands()
    {
        if (_leaving is not null && _joining is null)
        {
            _successor = _successor is not null && IsMember(_successor) ? _successor : null;
            _joining = _cluster.Members.Count <= mix.NodesMin ? Spares.FirstOrDefault() : null;
        }
    }

    private void Switch(SimNode node, bool isOn)
    {
        _leftUnregistered.Remove(node.Id);
        if (isOn)
        {
            _cluster.TakeIntoService(node);
        }
        else
        {
            _cluster.TakeOutOfService(node, LossMode.KeepAll);
        }
    }

    /// <summary>Grows the cluster to all machines, then resizes it repeatedly. A three-machine cluster shrinks back to one node.</summary>
    private void Choose()
    {
        int size = _cluster.Members.Count - (_leaving is null ? 0 : 1);
        if (size == _wantedSize)
        {
            int all = _cluster.Nodes.Count;
            _wantedSize = _cluster.Founders.Count == 1 ? all + 1 - size : (int)random.Between(mix.NodesMin, all);
        }

        SimNode[] spares = [.. Spares];
        bool replaces = _leaving is null && spares.Length > 0 && _cluster.Founders.Count > 1 && random.Next(3) == 0;
        if (spares.Length > 0 && (replaces || size < _wantedSize))
        {
            _joining = random.Pick(spares);
            if (random.Next(4) == 0)
            {
                _cluster.TakeIntoService(_joining); // too early: it is refused until it is admitted
            }
        }

        if (_leaving is null && (replaces || size > _wantedSize))
        {
            ChooseLeaving(replaces ? _joining : null);
        }

        _beatsToRepeat = 0;
    }

    /// <summary>Where disks are lost, only the node that loses them may die: two losses at once may be a majority.</summary>
    private void ChooseLeaving(SimNode? successor)
    {
        bool dies = random.Chance(mix.Deaths);
        bool hasVictim = clients.Swarm.DamagesAtRest || clients.Swarm.DamagesPerSecond > 0;
        SimNode node = dies && hasVictim ? faults.Victim : _cluster.Node(random.Pick(_cluster.Members));
        if (!IsMember(node) || !node.IsInService)
        {
            return;
        }

        (_leaving, _successor) = (node, successor);
        if (!_cluster.Registered.Contains(node.Id))
        {
            _leftUnregistered.Add(node.Id);
        }

        if (dies)
        {
            _cluster.TakeOutOfService(node, LossMode.LoseUnsynced);
        }
    }

    private void Repeat()
    {
        if (_joining is { Id: var joining })
        {
            _calls.Give($"add node {joining}", m => m.AddNode(joining, SimCluster.PeerAddressOf(joining), CancellationToken.None), Note);
        }

        if (_leaving is not { Id: var leaving } || (_successor is not null && _successor == _joining) || !AreEnoughThere(leaving))
        {
            return;
        }

        if (_successor is { Id: var by })
        {
            _calls.Give($"replace node {leaving} by {by}", m => m.ReplaceNode(leaving, by, false, CancellationToken.None), Take);
        }
        else
        {
            _calls.Give($"remove node {leaving}", m => m.RemoveNode(leaving, true, false, CancellationToken.None), Take);
        }
    }

    /// <summary>If a disk may be lost, enough nodes must register first, or the metadata log would have a single voter.</summary>
    private bool AreEnoughThere(NodeId leaving) => mix.NodesMin == 1 || _cluster.Registered.Count(n => n != leaving) >= mix.NodesMin;

    private void Note(BrokerError? error) => LastRefusal = error;

    /// <summary>After a read error the node only needs a restart. Wiping it could cost a partition its majority.</summary>
    private static bool RefusesItsDirectory(SimNode node) => node is { Joinings: > 0, Refusal: { Code: ErrorCode.InvalidConfig } refusal }
        && !refusal.Message.Contains("input/output error", StringComparison.Ordinal);

    private void Take(Result<MovePlan> plan)
    {
        Note(plan.Error);
        if (plan.Error?.Code == ErrorCode.InvalidReplicationFactor && _leaving is not null)
        {
            ReduceReplicas(_leaving.Id);
        }
    }

    /// <summary>Removes one replica from partitions that are on all nodes, so that a node can be removed.</summary>
    private void ReduceReplicas(NodeId leaving)
    {
        NodeId[] staying = [.. _cluster.Members.Where(n => n != leaving)];
        WantedNodes[] wanted =
        [
            .. from topic in _cluster.Newest?.Topics.Topics ?? []
               where topic.Name != SimCluster.MetadataTopic
               from index in Enumerable.Range(0, topic.PartitionCount)
               where (topic.TargetOf(index) ?? topic.AssignmentOf(index)).Nodes.Count > staying.Length
               select new WantedNodes(new TopicPartition(topic.Name, index), staying),
        ];
        if (wanted.Length > 0 && staying.Length >= mix.NodesMin)
        {
            _calls.Give("make room", m => m.Reassign(wanted, false, CancellationToken.None), p => Note(p.Error));
        }
    }
}
