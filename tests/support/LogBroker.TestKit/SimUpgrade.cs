using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// An upgrade in which each node start picks an older version or this one. A client uses a feature as soon as the cluster allows it, which
/// must be only after every node has run this version. A used feature stays in use. Not thread-safe.
/// </summary>
internal sealed class SimUpgrade(SimCluster cluster, SimRandom random, double oldVersions)
{
    private const ClusterFeature Feature = ClusterFeature.Codecs;

    private readonly HashSet<NodeId> _upgraded = [];
    private bool _isUsed;
    private bool _isOver;

    /// <summary>Uses of the feature that were allowed.</summary>
    public int Uses { get; private set; }

    public void Begin() => cluster.Scheduler.After(SimScheduler.Ms(random.Between(20, 600)), Round);

    /// <summary>Chooses the version that a node runs when it starts next.</summary>
    public void Choose(SimNode node)
    {
        node.Reads = !_isOver && random.Chance(oldVersions) ? [] : ClusterFeatureName.All;
        if (node.Reads.Count > 0)
        {
            _upgraded.Add(node.Id);
        }
    }

    /// <summary>All nodes run this version from now on.</summary>
    public void End()
    {
        _isOver = true;
        foreach (SimNode node in cluster.Nodes.Where(n => n.Reads.Count == 0))
        {
            if (node.State == SimNodeState.Down)
            {
                Choose(node);
            }
            else
            {
                node.Kill(LossMode.KeepAll);
            }
        }
    }

    /// <summary>Describes an unmet final condition, or returns null.</summary>
    public string? WhyNotConverged()
    {
        foreach (SimNode node in cluster.Nodes)
        {
            if (node.Broker?.Supports(Feature) != true)
            {
                return $"node {node.Id} does not know that all nodes read {Feature}";
            }

            if (_isUsed && !node.Broker.Features.InUse.Contains(Feature))
            {
                return $"node {node.Id} does not know that {Feature} are in use";
            }
        }

        return null;
    }

    private void Round()
    {
        if (_isOver)
        {
            return;
        }

        Begin();
        random.Pick(cluster.Nodes).Call(async broker =>
        {
            if (await broker.Features.Use(Feature, CancellationToken.None) is null)
            {
                _isUsed = true;
                Uses++;
                if (_upgraded.Count < cluster.Nodes.Count)
                {
                    throw new SimViolation("OnlyWhatAllRead", $"{Feature} may be written, and {_upgraded.Count} nodes have ever read them");
                }
            }
        });
    }
}
