using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Gates writes that older versions cannot read. Each node registers the features it supports, so they are known even while it is down.
/// Before a feature's first use, the controller commits a record that marks it as in use. Only nodes that support the feature can read that
/// record; all others are rejected from then on. Its own state is only a cache and the features it has made the transport require of peers.
/// Thread-safe.
/// </summary>
internal sealed class ClusterFeatures(LocalNode self, PeerRouter peers, ClusterView cluster, Controller controller, TickWatches watches)
{
    private const int RequestAttemptsMax = 5;
    private const int RequestTimeoutMs = 1_000;

    /// <summary>Ticks without a heartbeat after which a node counts as dead: five seconds.</summary>
    private const int DeadTicks = 100;

    private readonly HashSet<ClusterFeature> _required = [];
    private SupportedByAll? _supportedByAll;

    /// <summary>The features whose data may have been written.</summary>
    public IReadOnlySet<ClusterFeature> InUse => cluster.FeaturesInUse;

    /// <summary>Implements <c>IBroker.Supports</c>.</summary>
    public bool Supports(ClusterFeature feature)
    {
        if (self.IsStandalone || cluster.FeaturesInUse.Contains(feature))
        {
            return true;
        }

        NodeRecord[] registered = cluster.Nodes;
        SupportedByAll? known = Volatile.Read(ref _supportedByAll);
        if (known?.Registered != registered)
        {
            known = new SupportedByAll(registered, [.. ClusterFeatureName.All.Where(f => CheckSupport(f, registered) is null)]);
            Volatile.Write(ref _supportedByAll, known);
        }

        return Array.IndexOf(known.Features, feature) >= 0;
    }

    /// <summary>
    /// Await this before writing data that needs a feature. Returns null once the metadata marks the feature as in use, else an error
    /// that names the blocking node. Completes synchronously after the first use.
    /// </summary>
    public ValueTask<BrokerError?> Use(ClusterFeature feature, CancellationToken cancellation) =>
        cluster.FeaturesInUse.Contains(feature) ? default : new ValueTask<BrokerError?>(RequestFirstUse(feature, cancellation));

    /// <summary>Marks a feature as in use if every node supports it. Fails on any node but the controller.</summary>
    public async Task<BrokerError?> Commit(ClusterFeature feature, CancellationToken cancellation) =>
        (await controller.Run<bool>(cancellation, async () => await CommitUnderLock(feature) is { } error ? error : true)).Error;

    /// <summary>As <see cref="Commit"/>, within <see cref="Controller.Run{T}"/>.</summary>
    public async Task<BrokerError?> CommitUnderLock(ClusterFeature feature)
    {
        if (cluster.Metadata.State.FeaturesInUse.Contains(feature))
        {
            return null;
        }

        cluster.PublishNodes();
        if ((Refusal(feature) ?? await controller.Commit(new MetadataRecord.FeatureUsed(feature))) is { } error)
        {
            return error;
        }

        cluster.PublishNodes();
        ControlLog.FeatureUsed(self.Log, ClusterFeatureName.Of(feature));
        return null;
    }

    /// <summary>Null if a feature is in use or can be enabled now, else an error that names the blocking node.</summary>
    public BrokerError? Refusal(ClusterFeature feature)
    {
        if (cluster.FeaturesInUse.Contains(feature))
        {
            return null;
        }

        return feature == ClusterFeature.Membership ? CheckMembershipSupport() : CheckSupport(feature, cluster.Nodes);
    }

    /// <summary>Makes the transport reject peers that lack a feature in use. Runs on the tick thread.</summary>
    public void Tick()
    {
        foreach (ClusterFeature feature in cluster.FeaturesInUse)
        {
            if (_required.Add(feature))
            {
                peers.Require(feature);
            }
        }
    }

    private async Task<BrokerError?> RequestFirstUse(ClusterFeature feature, CancellationToken cancellation)
    {
        BrokerError? refusal = null;
        for (int attempt = 0; attempt < RequestAttemptsMax && !cluster.FeaturesInUse.Contains(feature); attempt++)
        {
            refusal = Refusal(feature);
            if (refusal is { Code: not ErrorCode.Busy })
            {
                return refusal;
            }

            NodeId leader = self.IsStandalone ? self.Id : cluster.Controller;
            if (refusal is null && leader == self.Id)
            {
                refusal = await Commit(feature, cancellation);
                if (refusal is null || self.IsStandalone)
                {
                    return refusal;
                }
            }
            else if (refusal is null && leader != NodeId.None)
            {
                peers.Send(leader, new FeatureRequest(feature));
            }

            await watches.Until(() => cluster.FeaturesInUse.Contains(feature), RequestTimeoutMs).WaitAsync(cancellation);
        }

        return cluster.FeaturesInUse.Contains(feature) ? null : refusal ?? new BrokerError(
            ErrorCode.Busy, $"timed out waiting for the controller to record that {Describe(feature)} are in use; try again");
    }

    /// <summary>Null if every member supports a feature, else an error that names one that does not; Busy while unknown.</summary>
    private BrokerError? CheckSupport(ClusterFeature feature, NodeRecord[] registered)
    {
        if (self.IsStandalone)
        {
            return null;
        }

        if (cluster.Members.Count == 0)
        {
            return new BrokerError(ErrorCode.Busy, "the nodes of the cluster are not known yet; try again");
        }

        // A node without the membership feature is rejected until it is upgraded, and then it supports all older features too.
        bool areOldRefused = feature < ClusterFeature.Membership && cluster.FeaturesInUse.Contains(ClusterFeature.Membership);
        foreach (ClusterNode node in areOldRefused ? [] : cluster.Members)
        {
            if (Array.Find(registered, r => r.Node == node.Node) is not { } record)
            {
                return NotReported(node.Node);
            }

            if (!record.Supports(feature))
            {
                return new BrokerError(
                    feature == ClusterFeature.Codecs ? ErrorCode.UnsupportedCompression : ErrorCode.UnsupportedVersion,
                    $"{Describe(feature)} require support on every node of the cluster, but node {node.Node} runs version "
                        + $"{record.Version}, which lacks it: upgrade it");
            }
        }

        return null;
    }

    /// <summary>
    /// Only live nodes count, because a dead machine must be replaceable whatever version it ran (rule R44 in
    /// docs/internals/replication.md). A node that just became unreachable may be restarting, so this waits for it rather than lock it out
    /// by accident.
    /// </summary>
    private BrokerError? CheckMembershipSupport()
    {
        if (self.Settings.Cluster is not { } settings)
        {
            return null;
        }

        NodeRecord[] registered = cluster.Nodes;
        var outdatedNodes = new List<string>();
        BrokerError? unknown = null;
        foreach (NodeId node in cluster.Members.Select(m => m.Node))
        {
            NodeRecord? record = Array.Find(registered, r => r.Node == node);
            if (record?.Supports(ClusterFeature.Membership) == true)
            {
                continue;
            }

            long unreachableMs = peers.Liveness!.UnreachableMs(node);
            if (unreachableMs == 0 && record is not null)
            {
                outdatedNodes.Add($"node {node} runs version {record.Version}");
            }
            else if ((unreachableMs < 0 ? self.MonotonicMs : unreachableMs) < (long)DeadTicks * settings.TickMs)
            {
                unknown = NotReported(node);
            }
        }

        return outdatedNodes.Count == 0 ? unknown : new BrokerError(
            ErrorCode.UnsupportedVersion,
            $"{Describe(ClusterFeature.Membership)} require support on every live node, but {string.Join(", ", outdatedNodes)}: "
                + $"upgrade {(outdatedNodes.Count == 1 ? "it" : "them")}");
    }

    private static BrokerError NotReported(NodeId node) => new(ErrorCode.Busy, $"node {node} has not reported its features yet; try again");

    private static string Describe(ClusterFeature feature) => feature switch
    {
        ClusterFeature.Codecs => "batches compressed by snappy, lz4 or zstd",
        ClusterFeature.Access => "users, ACLs and quotas",
        ClusterFeature.Membership => "changes of nodes and replicas",
        ClusterFeature.TopicSettings => "such topic settings",
        ClusterFeature.ClassicGroups => "members of Kafka's classic group protocol",
        ClusterFeature.Recovery => "recoveries from a lost majority",
        ClusterFeature.Transactions => "transactions",
        ClusterFeature.Queues => "queues",
        ClusterFeature.Mirror => "mirror topics",
        ClusterFeature.MirrorOrigins => "the origins of mirrored topics",
        ClusterFeature.Schemas => "schemas",
        ClusterFeature.SchemaEnforcement => "topics that enforce their schema",
        ClusterFeature.Archive => "archived topics",
        ClusterFeature.Gaps => "recorded gaps",
        ClusterFeature.Filters => "filters of groups and queues",
        ClusterFeature.ConsumerGroupSettings => "settings of consumer groups",
        ClusterFeature.Snapshots => "snapshots of the metadata",
        ClusterFeature.PartitionRecovery => "recoveries of partitions",
        _ => $"requests that use {ClusterFeatureName.Of(feature)}",
    };

    /// <summary>Caches the features that all nodes support, for one snapshot of the registrations.</summary>
    private sealed record SupportedByAll(NodeRecord[] Registered, ClusterFeature[] Features);
}
