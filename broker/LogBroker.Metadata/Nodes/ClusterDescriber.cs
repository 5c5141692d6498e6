using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>Describes the current state of the cluster and this node for operators. Stateless. Thread-safe.</summary>
public sealed class ClusterDescriber(LocalNode self, LogEnvironment logs, PeerRouter peers, DataDirectory directory, ClusterView cluster)
{
    public TopicLocator Locator { get; } = new(self, peers, cluster);

    /// <summary>Implements <c>IBroker.Status</c>.</summary>
    public BrokerStatus Status
    {
        get
        {
            HostedTopics hosted = cluster.Hosted;
            DiskSpace space = logs.Space.Space;
            int partitions = 0;
            int leaderless = 0;
            int quarantined = 0;
            long bytes = 0;
            int underReplicated = 0;
            foreach (HostedPartition partition in hosted.Topics.SelectMany(t => t.Partitions))
            {
                partitions++;
                PartitionState state = partition.State;
                if (state == PartitionState.Leaderless)
                {
                    leaderless++;
                }

                if (state == PartitionState.Quarantined)
                {
                    quarantined++;
                }

                bytes += partition.Replica?.Log.SizeBytes ?? 0;
                if (partition.Replica?.Progress.Any(p => !p.IsInSync) == true)
                {
                    underReplicated++;
                }
            }

            return new BrokerStatus(
                hosted.Catalog.Topics.Count(t => !t.IsInternal),
                partitions,
                leaderless,
                quarantined,
                bytes,
                space.FreeBytes,
                space.TotalBytes,
                logs.Space.IsFull)
            {
                PartitionsUnderReplicated = underReplicated,
                ClockOffsetMs = self.ClockOffsetMs,
                HasClockMajority = self.Clock.Estimate.Basis == ClockBasis.Agreed,
                ClockSpreadMs = self.Clock.Estimate.SpreadMs,
                MetadataDamage = cluster.QuarantinedMetadata?.Find(MetadataPartition.PartitionId)?.CloseReason?.ToString(),
            };
        }
    }

    /// <summary>Implements <c>IBroker.Nodes</c>.</summary>
    public IReadOnlyList<BrokerNode> ReachableNodes => NodesWhere(n => peers.IsReachable(n) || cluster.UnreachableLeaders.Contains(n));

    /// <summary>Implements <c>IBroker.AllNodes</c>.</summary>
    public IReadOnlyList<BrokerNode> AllNodes => NodesWhere(static _ => true);

    /// <summary>Implements <c>IBroker.IsStopping</c>.</summary>
    public bool IsStopping(NodeId node) => peers.Liveness?.IsLeaving(node) == true;

    private BrokerNode[] NodesWhere(Func<NodeId, bool> isListed) => self.Settings.Cluster is not { } settings
        ? [new BrokerNode(self.Id, self.Settings.KafkaAddress(), "", self.Settings.Listeners())]
        :
        [
            .. Members(settings).Where(n => isListed(n.Node)).Select(n => n.Node == self.Id
                ? new BrokerNode(n.Node, self.Settings.KafkaAddress(), settings.Rack, self.Settings.Listeners())
                : Registered(n.Node)),
        ];

    /// <summary>Takes the members from the metadata once it lists this node; until then from peers or the configuration.</summary>
    private IEnumerable<ClusterNode> Members(ClusterSettings settings)
    {
        IReadOnlyList<ClusterNode> known = cluster.MemberList.Has(self.Id) ? cluster.Members
            : peers.Nodes?.CurrentMembers?.Members ?? (settings.Nodes.Count > 0 ? settings.Nodes : [new ClusterNode(self.Id, "")]);
        return known.OrderBy(n => n.Node.Value);
    }

    private BrokerNode Registered(NodeId node) => Array.Find(cluster.Nodes, r => r.Node == node) is { } record
        ? new BrokerNode(node, record.KafkaAddress, record.Rack, record.Listeners)
        : new BrokerNode(node, "", "");

    /// <summary>Implements <c>IBroker.DescribeCluster</c>.</summary>
    public ClusterDescription Describe() => Describe(refreshed: null);

    /// <summary>Describes the cluster, with the progress of only these partitions; null for all.</summary>
    public ClusterDescription Describe(IReadOnlySet<PartitionId>? refreshed)
    {
        HostedTopics hosted = cluster.Hosted;
        ClusterPartition[] partitions =
        [
            .. hosted.Topics.OrderBy(t => t.Info.Name, StringComparer.Ordinal)
                .SelectMany(t => t.Partitions.Select(p => Describe(t, p, refreshed))),
        ];
        MetadataLog? metadata = cluster.MetadataIfBootstrapped;
        MemberList members = cluster.MemberList;
        NodeDescription[] nodes = DescribeNodes();
        return new ClusterDescription(
            metadata is null ? null : directory.Meta.ClusterId,
            self.Id,
            cluster.Controller,
            nodes,
            partitions)
        {
            Removed = [.. members.Removed.Select(r => r.Node).Distinct().Where(n => !members.Has(n) && nodes.All(d => d.Node != n))],
        };
    }

    private NodeDescription[] DescribeNodes()
    {
        if (self.Settings.Cluster is not { } settings)
        {
            return [new NodeDescription(self.Id, null, "", IsReachable: true, SilentMs: 0, IsDraining: false)];
        }

        NodeLiveness liveness = peers.Liveness!;
        return
        [
            .. Members(settings).Select(n => new NodeDescription(
                n.Node,
                cluster.Nodes.FirstOrDefault(r => r.Node == n.Node),
                peers.Nodes!.Peers.MovedTo(n.Node)
                    ?? (peers.Nodes.AddressOf(n.Node) is { Length: > 0 } dialed ? dialed : n.PeerAddress),
                peers.IsReachable(n.Node),
                liveness.UnreachableMs(n.Node),
                cluster.IsDraining(n.Node))
            {
                IsBeingRemoved = cluster.MemberList.Leaving.Contains(n.Node),
                IsOutdated = peers.IsOutdated(n.Node),
            }),
        ];
    }

    private ClusterPartition Describe(HostedTopic topic, HostedPartition partition, IReadOnlySet<PartitionId>? refreshed)
    {
        PartitionDescription described = partition.Describe();
        IReadOnlyList<ReplicaProgress> progress = [];
        if (self.IsStandalone && described.Leader == self.Id)
        {
            progress = [new ReplicaProgress(self.Id, true, 0, 0, true)];
        }
        else if (!self.IsStandalone && partition.Replica is { } replica && (refreshed is null || refreshed.Contains(replica.Id)))
        {
            // A node that is stopping will be gone in a moment, so no verdict may count on it (R62).
            progress = [.. replica.Progress.Select(p => IsStopping(p.Node) ? p with { IsInSync = false } : p)];
        }

        return new ClusterPartition(
            new TopicPartition(topic.Info.Name, partition.Index),
            described.Leader,
            described.LeaderEpoch,
            topic.Info.ReplicasOf(partition.Index, described.Leader),
            progress,
            described.State,
            described.Detail)
        {
            LacksVotingRights = partition.Replica is { HasFullVote: false },
        };
    }
}
