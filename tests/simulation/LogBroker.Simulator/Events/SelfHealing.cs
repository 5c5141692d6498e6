using LogBroker.Protocol;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Lets the controller replace the replicas of a node after a few seconds. During the faults, nodes flap for about that long, also in one
/// direction only. Afterwards one stays down, and must lose its replicas without an operator. Not thread-safe.
/// </summary>
internal sealed class SelfHealing
{
    private const int BeatMs = 100;
    private const double FlapsPerSecond = 0.2;
    private const int HealMsMax = 60_000;

    private readonly SimCluster _cluster;
    private readonly Faults _faults;
    private readonly SimRandom _random;
    private readonly long _replaceAfterMs;
    private bool _isFlapping;
    private bool _isOver;

    public SelfHealing(SimCluster cluster, Faults faults, long replaceAfterMs)
    {
        _cluster = cluster;
        _faults = faults;
        _random = new SimRandom(cluster.Seed ^ 0xF1A9_0000_F1A9_0000);
        _replaceAfterMs = replaceAfterMs;
        cluster.Settings = cluster.Settings with { Defaults = cluster.Settings.Defaults with { ReplaceAfterMs = replaceAfterMs } };
    }

    /// <summary>True once a controller has moved replicas off a node while the faults ran.</summary>
    public bool HasMovedBesideFaults { get; private set; }

    private SimPartition Metadata => _cluster.Checks.Find(new TopicPartition(SimCluster.MetadataTopic, 0))!;

    public void Begin() => _cluster.Scheduler.After(SimScheduler.Ms(BeatMs), Beat);

    public void End() => _isOver = true;

    /// <summary>Keeps a node down in an otherwise healthy cluster, and starts it again.</summary>
    public void LoseNode()
    {
        SimNode node = _random.Pick(_cluster.InService);
        int voters = Metadata.Voters.InForce.Voters.Count;
        int others = _cluster.Members.Count - 1;
        if (others < 3 || !KeepsMajority(Metadata, node))
        {
            return;
        }

        SimPartition[] movable =
        [
            .. _cluster.Checks.Partitions.Where(p => !p.IsDeleted && KeepsMajority(p, node))
                .Where(p => p == Metadata ? voters >= 3 : p.Voters.InForce.Voters.Count <= others),
        ];
        _faults.KeepDown(node);
        Require("Heals", () => movable.FirstOrDefault(p => IsAssigned(p, node)) is { } left
            ? $"{left.Name} is still on node {node.Id}, with the voters {left.Voters.InForce}: {Status()}"
            : null);
        _faults.Release();
        Require("VotersReturn", () => Metadata.Voters.InForce.Voters.Count >= voters - 1 + (voters % 2)
            ? null
            : $"the metadata had {voters} voters, and has {Metadata.Voters.InForce} after node {node.Id} returned");
    }

    private static bool KeepsMajority(SimPartition partition, SimNode down) =>
        SimVoters.IsMajority(~(1u << down.Id.Value), partition.Voters.InForce);

    private bool IsAssigned(SimPartition partition, SimNode node) =>
        _cluster.Newest!.Cluster.Metadata.State.Find(partition.Id)?.Includes(node.Id) == true;

    private IEnumerable<HealingStatus> Statuses() => _cluster.InService.SelectMany(n => n.Broker?.DescribeHealing(_ => true) ?? []);

    private string Status() => string.Join("; ", Statuses());

    private void Require(string invariant, Func<string?> whyNot)
    {
        for (int ms = 0; whyNot() is { } why; ms += BeatMs)
        {
            if (ms > HealMsMax)
            {
                throw new SimViolation(invariant, $"after a minute {why}");
            }

            _cluster.RunUntil(_cluster.Scheduler.NowTicks + SimScheduler.Ms(BeatMs));
        }
    }

    private void Beat()
    {
        if (_isOver)
        {
            return;
        }

        Begin();
        HasMovedBesideFaults = HasMovedBesideFaults || Statuses().Any(status => status.Phase == HealingPhase.Moving);
        if (!_isFlapping && _random.Chance(FlapsPerSecond * BeatMs / 1_000))
        {
            _faults.Count("flapping", _random.Pick(_cluster.InService), node => Flap(node.Id, times: _random.Between(1, 4)));
        }
    }

    /// <summary>Drops what a node sends, what it receives, or both, for half to three times the time after which it is given up.</summary>
    private void Flap(NodeId node, long times)
    {
        _isFlapping = times > 0 && !_isOver;
        if (!_isFlapping)
        {
            return;
        }

        int direction = _random.Next(3);
        NodeId[] others = [.. _cluster.Nodes.Select(n => n.Id).Except([node])];
        SimPath[] paths =
        [
            .. others.Where(_ => direction != 0).Select(other => _cluster.Network.Path(node, other)),
            .. others.Where(_ => direction != 1).Select(other => _cluster.Network.Path(other, node)),
        ];
        Cut(paths, isCut: true);
        _cluster.Scheduler.After(SimScheduler.Ms(_random.Between(_replaceAfterMs / 2, 3 * _replaceAfterMs)), () =>
        {
            Cut(paths, isCut: false);
            _cluster.Scheduler.After(SimScheduler.Ms(_random.Between(100, 1_000)), () => Flap(node, times - 1));
        });
    }

    private void Cut(SimPath[] paths, bool isCut)
    {
        foreach (SimPath path in _isOver ? [] : paths)
        {
            path.IsCut = isCut;
        }
    }
}
