using LogBroker.Protocol;

namespace LogBroker.TestKit;

/// <summary>
/// An upgrade in which each node start picks this version or the <see cref="NextVersion"/>. A client uses the new feature as soon as the
/// cluster allows it, which must be only after every node has run that version. A used feature stays in use. Not thread-safe.
/// </summary>
internal sealed class SimUpgrade(SimCluster cluster, SimRandom random, double oldVersions)
{
    private readonly ClusterFeature _feature = NextVersion.Feature;
    private readonly HashSet<NodeId> _upgraded = [];
    private bool _isOver;

    /// <summary>True once a node was given the older version.</summary>
    public bool HasChosenOld { get; private set; }

    /// <summary>Uses of the feature that were allowed.</summary>
    public int Uses { get; private set; }

    public void Begin() => cluster.Scheduler.After(SimScheduler.Ms(random.Between(20, 600)), Round);

    /// <summary>Chooses the version that a node runs when it starts next.</summary>
    public void Choose(SimNode node)
    {
        bool isOld = !_isOver && random.Chance(oldVersions);
        node.Reads = isOld ? ClusterFeature.All : NextVersion.Features;
        HasChosenOld |= isOld && node.IsInService;
        if (!isOld)
        {
            _upgraded.Add(node.Id);
        }
    }

    /// <summary>All nodes run the next version from now on.</summary>
    public void End()
    {
        _isOver = true;
        foreach (SimNode node in cluster.Nodes.Where(n => !n.Reads.Contains(_feature)))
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
        foreach (SimNode node in cluster.InService)
        {
            if (node.Broker?.Features.Supports(_feature) != true)
            {
                return $"node {node.Id} does not know that all nodes read {_feature}";
            }

            if (Uses > 0 && !node.Broker.Features.InUse.Contains(_feature))
            {
                return $"node {node.Id} does not know that {_feature} is in use";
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
            if (await broker.Features.Use(_feature, CancellationToken.None) is null)
            {
                Uses++;
                if (Uses > 1)
                {
                    return; // the feature stays in use, so only its first use needs all nodes
                }

                // A founder may be removed before the feature is used, and added again before this answer arrives.
                IEnumerable<NodeId> founders = cluster.FoundersNeverRemoved.Where(n => cluster.Node(n).Joinings == 0);
                foreach (NodeId old in founders.Except(_upgraded))
                {
                    throw new SimViolation("OnlyWhatAllRead", $"{_feature} may be written, and node {old} has never read it");
                }
            }
        });
    }
}
