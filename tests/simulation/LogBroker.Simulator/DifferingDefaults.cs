using LogBroker.Storage;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>
/// Once the cluster has stored its defaults, any node may restart without them, and one node with values that would delete everything.
/// Not thread-safe.
/// </summary>
internal sealed class DifferingDefaults
{
    private const long RetentionMs = 400 * TimeSpan.MillisecondsPerDay;

    private static readonly DefaultValues Wrong = new()
    {
        Topic = new TopicConfig
        {
            RetentionMs = 1,
            RetentionBytes = 1,
            Cleanup = TopicCleanup.Delete | TopicCleanup.Compact,
            DeleteRetentionMs = 0,
            Durability = TopicDurability.Memory,
            BatchBytesMax = 100,
        },
        OffsetsRetentionMs = 60_000,
        TransactionalIdExpiryMs = 60_000,
    };

    private readonly SimCluster _cluster;
    private readonly Faults _faults;
    private readonly SimRandom _random;

    /// <summary>False where one node may be, or become, the whole cluster: its values are then the cluster's.</summary>
    private readonly bool _mayBeWrong;
    private bool _isStored;
    private bool _isOver;

    private DifferingDefaults(SimCluster cluster, Swarm swarm, Faults faults, SimRandom random)
    {
        (_cluster, _faults, _random) = (cluster, faults, random);
        _mayBeWrong = swarm is { Nodes: > 1, Membership: null };
        DefaultValues usual = cluster.Settings.Defaults;
        cluster.Settings = cluster.Settings with { Defaults = usual with { Topic = usual.Topic with { RetentionMs = RetentionMs } } };
    }

    /// <summary>Returns null for the seeds in which all nodes have the same configuration.</summary>
    public static DifferingDefaults? Draw(SimCluster cluster, Swarm swarm, Faults faults)
    {
        var random = new SimRandom(cluster.Seed ^ 0xDEFA_0000_DEFA_0000);
        return random.Chance(0.4) ? new DifferingDefaults(cluster, swarm, faults, random) : null;
    }

    public void Begin() => _cluster.Scheduler.After(SimScheduler.Ms(50), Check);

    /// <summary>Chooses the configuration with which a node starts next.</summary>
    public void Choose(SimNode node)
    {
        node.Defaults = null;
        if (_isStored && !_isOver && _random.Chance(0.7))
        {
            bool isWrong = _mayBeWrong && node == _faults.Victim && _random.Chance(0.7);
            _faults.Count(isWrong ? "wrong defaults" : "missing defaults", node, n => n.Defaults = isWrong ? Wrong : new DefaultValues());
        }
    }

    /// <summary>From now on, nodes start with the cluster's configuration.</summary>
    public void End()
    {
        _isOver = true;
        foreach (SimNode node in _cluster.Nodes.Where(node => node.State == SimNodeState.Down))
        {
            node.Defaults = null;
        }
    }

    public void RestartWrongNode()
    {
        if (ReferenceEquals(_faults.Victim.Defaults, Wrong))
        {
            _faults.Victim.Kill(LossMode.KeepAll);
        }
    }

    private void Check()
    {
        if (_isOver)
        {
            return;
        }

        Begin();
        DefaultValues expected = _cluster.Settings.Defaults;
        foreach (SimNode node in _cluster.InService)
        {
            if (node.Broker?.Defaults.Current is { Stored.Undecided.IsEmpty: true } defaults)
            {
                _isStored = true;
                DefaultKey? differing = DefaultKeys.All.FirstOrDefault(key => key.Show(defaults.Values) != key.Show(expected));
                if (differing is not null)
                {
                    throw new SimViolation(
                        "DefaultsAreTheClusters", $"node {node.Id} has {differing.Name}={differing.Show(defaults.Values)}");
                }
            }
        }
    }
}
