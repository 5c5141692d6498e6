using LogBroker.Protocol;

namespace LogBroker.Raft.Tests;

/// <summary>
/// A random run of a partition from one seed. Messages are lost, repeated, delayed and reordered; processes crash and lose unflushed
/// entries; disks are replaced; hard state writes and truncations are slow. All invariants are checked after every step. At the end the
/// faults stop, and the replicas must converge.
/// </summary>
internal sealed class Walk
{
    private const int PacketsMax = 24;
    private const int EntriesMax = 40;

    private readonly Random _random;
    private readonly World _world;
    private readonly WalkChanges? _changes;
    private int _records;
    private bool _hasNodeLiveness;

    /// <summary>With <paramref name="targetSizeMin"/> above 0, the voters change among five nodes, to sets of at least that size.</summary>
    public Walk(ulong seed, int voters, int observers, int targetSizeMin = 0)
    {
        _random = new Random((int)seed);
        _world = new World(
            [.. Enumerable.Range(1, voters).Select(v => new NodeId(v))],
            [.. Enumerable.Range(6, observers).Select(o => new NodeId(o))],
            seed,
            targetSizeMin == 0 ? [] : [.. Enumerable.Range(voters + 1, 5 - voters).Select(s => new NodeId(s))])
        {
            IsNoting = false,
            EntriesPerResponse = 1 + (int)(seed % 3),
        };
        _changes = targetSizeMin == 0 ? null : new WalkChanges(_world, _random, targetSizeMin);
    }

    public World World => _world;

    public int Cancels => _changes?.Cancels ?? 0;

    public int Truncations => _world.Replicas.Sum(r => r.Truncations);

    public int Resets => _world.Replicas.Sum(r => r.Resets);

    public int Readmissions => _world.Replicas.Sum(r => r.Readmissions);

    public int Crashes { get; private set; }

    /// <summary>A hash of the run, which is equal for equal seeds.</summary>
    public HashCode Trace { get; private set; }

    private List<Replica> Up => [.. _world.Replicas.Where(r => r.IsUp)];

    public void Step()
    {
        if (_changes is not null && _random.Next(4) == 0)
        {
            _changes.Step();
            return;
        }

        int dice = _random.Next(1000);
        List<Replica> up = Up;
        Replica any = up.Count > 0 ? Pick(up) : Pick(_world.Replicas);
        if (dice < 480)
        {
            DoNetwork(dice);
        }
        else if (!any.IsUp || dice >= 965)
        {
            DoProcess(any, dice);
        }
        else if (dice < 800)
        {
            DoWork(any, dice);
        }
        else
        {
            DoRare(any, dice);
        }

        Observe(any);
    }

    /// <summary>
    /// Stops the faults. Returns false when the replicas do not converge within the given ticks. With node liveness (R28), heartbeats
    /// announce leaders. Without it, they only show that nodes are alive, and replicas find the leader through their own requests.
    /// </summary>
    public bool Heals(int ticks, bool hasNodeLiveness = true)
    {
        _hasNodeLiveness = hasNodeLiveness;
        foreach (Replica replica in _world.Replicas)
        {
            (replica.HoldsPersists, replica.HoldsTruncations) = (false, false);
            if (!replica.Exists)
            {
                continue;
            }

            if (!replica.IsUp)
            {
                replica.Start();
            }

            PersistAll(replica);
            replica.FinishTruncation();
            replica.Core.Refresh();
            _world.Settle(replica);
        }

        for (int tick = 0; tick < ticks; tick++)
        {
            _changes?.Heal();
            foreach (Replica replica in Up)
            {
                TickTruly(replica);
                if (tick % 20 == 10)
                {
                    replica.Core.RepairLosses();
                }

                _world.Settle(replica);
            }

            DeliverAndFlush();
            if (tick > 40 && Agree())
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Each replica on a line.</summary>
    public string Describe() => string.Join('\n', _world.Replicas.Select(r => !r.IsUp ? $"{r.Name} down {r.Log}" :
        $"{r.Name} {r.Core.Role} {r.Core.Epoch}, leader {Replica.NameOf(r.Core.Leader)}, hw {r.Core.HighWatermark}, "
        + $"{(r.Core.HasVotingRights ? "" : "wiped, ")}{(r.Core.NeedsTick ? "ticking, " : "")}{r.Log}"));

    private T Pick<T>(IReadOnlyList<T> from) => from[_random.Next(from.Count)];

    private void DoNetwork(int dice)
    {
        if (_world.Network.Count == 0)
        {
            return;
        }

        Packet packet = dice % 3 > 0 ? _world.Network[0] : Pick(_world.Network);
        if (dice < 30)
        {
            _world.Network.Remove(packet);
        }
        else if (dice < 60)
        {
            Deliver(packet, isRefused: false);
            _world.Network.Add(packet); // once more, later
        }
        else
        {
            Deliver(packet, isRefused: dice < 70);
        }

        while (_world.Network.Count > PacketsMax)
        {
            _world.Network.RemoveAt(_random.Next(_world.Network.Count));
        }
    }

    /// <summary>Checks R14 directly, because a stale fetch that is counted seldom goes on to break an invariant.</summary>
    private void Deliver(Packet packet, bool isRefused)
    {
        Replica to = _world[packet.To];
        bool isStaleFetch = to.IsUp && to.Core.IsLeader && packet.Message is FetchRequest && packet.Message.Epoch < to.Core.Epoch;
        var before = isStaleFetch ? ProgressAt(to) : null;
        _world.Deliver(packet, isRefused);
        if (before is not null && !before.SequenceEqual(ProgressAt(to)))
        {
            throw new InvariantBrokenException("R14", $"{to.Name} leads {to.Core.Epoch}, and took a fetch of {packet.Message.Epoch}");
        }

        static List<(LogPosition, Offset?)> ProgressAt(Replica leader) => [.. leader.Core.Peers.Select(p => (p.Position, p.MatchOffset))];
    }

    private void DoWork(Replica any, int dice)
    {
        RaftCore core = any.Core;
        switch (dice)
        {
            case < 560:
                (int old, int next) = (core.VoterConfig.Voters.Count, core.VoterConfig.Next.Count);
                core.Tick(new RaftTick(_random.Next(3) == 0, _random.Next(1, old + 1), next == 0 ? 0 : _random.Next(next + 1)));
                break;
            case < 660 when core.MayServe && any.Log.Entries.Count < EntriesMax:
                any.Propose($"r{++_records}");
                break;
            case < 740:
                any.Flush();
                break;
            default:
                PersistAll(any);
                any.FinishTruncation();
                break;
        }

        _world.Settle(any);
    }

    private void DoRare(Replica any, int dice)
    {
        RaftCore core = any.Core;
        Replica other = Pick(Up);
        switch (dice % 12)
        {
            case 0:
                any.HoldsPersists = _random.Next(3) == 0;
                break;
            case 1:
                any.HoldsTruncations = _random.Next(3) == 0;
                break;
            case 2 when core.LogStart < core.HighWatermark && !any.HoldsTruncations:
                any.Trim(core.LogStart + 1 + _random.Next(2), _random.Next(2) == 0);
                break;
            case 3:
                any.HighWatermarkCheckpoint = core.HighWatermark;
                break;
            case 4 when core.IsLeader:
                core.BeginLeadershipCheck();
                break;
            case 5 when dice < 850:
                core.Resign(other.Id);
                break;
            case 6:
                core.LeaderGone(other.Id); // even when it is not true
                break;
            case 7 or 8 when other.Core.MayServe:
                core.OnLeaderClaim(other.Id, other.Core.Epoch);
                break;
            case 9:
                core.PeerLost(other.Id);
                break;
            case 10 when dice % 2 == 0:
                core.RepairLosses();
                break;
            case 10:
                core.Refresh();
                break;
            case 11 when core.HasVotingRights && any.PendingTruncation is null && any.PendingReset is null && core.IsVoter:
                NodeId from = core.Leader == NodeId.None ? _world.Voters.FirstOrDefault(v => v != any.Id) : core.Leader;
                core.Receive(new RaftSender(from, default), new EndEpoch(core.Epoch, [any.Id]));
                break;
        }

        _world.Settle(any);
    }

    /// <summary>Stops and starts processes. At most one voter at a time has lost its disk, so that such voters stay a minority.</summary>
    private void DoProcess(Replica any, int dice)
    {
        bool mayWipe = _changes is null
            ? _world.Voters.Count > 2 && _world.Voters.All(v => _world[v].HasVotingRights || v == any.Id)
            : _changes.AllowsWipes && _world.Replicas.All(r => !r.IsWiped || r == any);
        bool isSingleVoter = _changes is null && _world.Voters.Count == 1;
        Replica down = Pick(_world.Replicas);
        switch (dice)
        {
            case < 973 when any.IsUp:
                Crashes++;
                int? truncationKeeps = any.PendingTruncation is null ? null : _random.Next(3);
                any.Crash(_random.Next(4), losesState: (mayWipe || isSingleVoter) && _random.Next(12) == 0, truncationKeeps);
                break;
            case < 975 when any.IsUp && mayWipe:
                any.Wipe();
                break;
            case < 977 when any.IsUp:
                any.Kill();
                break;
            default:
                if (!down.IsUp && down.Exists)
                {
                    down.Start();
                }

                break;
        }

        _world.Invariants.Check();
    }

    private void Observe(Replica any)
    {
        HashCode trace = Trace;
        trace.Add(any.Id);
        trace.Add(any.Log.Position);
        trace.Add(_world.Network.Count);
        Trace = trace;
    }

    private void TickTruly(Replica replica)
    {
        RaftCore core = replica.Core;
        if (_hasNodeLiveness && !core.IsLeader && core.Leader != NodeId.None)
        {
            Replica leader = _world[core.Leader];
            if (!(leader.IsUp && leader.Core.IsLeader && leader.Core.Epoch == core.Epoch))
            {
                core.LeaderGone(core.Leader); // R28: its process ended
            }
        }

        foreach (Replica leader in Up.Where(r => _hasNodeLiveness && r.Core.MayServe && core.Leader == NodeId.None))
        {
            core.OnLeaderClaim(leader.Id, leader.Core.Epoch); // R28: heartbeats report it
        }

        core.Tick(new RaftTick(core.Leader != NodeId.None, core.VoterConfig.Voters.Count, core.VoterConfig.Next.Count));
    }

    private void DeliverAndFlush()
    {
        for (int i = 0; i < 500 && _world.Network.Count > 0; i++)
        {
            _world.Deliver(_world.Network[0]);
        }

        Assert.Empty(_world.Network);
        foreach (Replica replica in Up.Where(r => r.Core.Durable != r.Core.AppendedPosition))
        {
            replica.Flush();
            _world.Settle(replica);
        }
    }

    private bool Agree()
    {
        Replica? leader = Up.Find(r => r.Core.IsLeader);
        bool hasChangeEnded = _changes is null
            || (_world.Moves.AreFulfilled && VoterSetRules.AreSame([.. Up.Select(r => r.Id)], _world.Moves.Hosts)); // ChangeEnds
        return leader is not null && hasChangeEnded && _world.Network.Count == 0 && Up.All(r =>
            r.Core.AppendedPosition == leader.Core.AppendedPosition
            && r.Core.HighWatermark == leader.Core.End
            && r.Core.HasVotingRights
            && !r.Core.NeedsTick);
    }

    private static void PersistAll(Replica replica)
    {
        while (replica.Persisting.Count > 0)
        {
            replica.Persist();
        }
    }
}
