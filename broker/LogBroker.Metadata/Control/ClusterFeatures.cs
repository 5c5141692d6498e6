using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Gates writes that the previous release cannot read. Each node registers the features it supports, so they are known even while it is
/// down. Before a feature's first use, the controller commits a record that marks it as in use. Only nodes that support the feature can
/// read that record; all others are rejected from then on. Its own state is only the features it has made the transport require of peers.
/// Thread-safe.
/// </summary>
public sealed class ClusterFeatures(LocalNode self, PeerRouter peers, ClusterView cluster, Controller controller, TickWatches watches)
{
    private const int RequestAttemptsMax = 5;
    private const int RequestTimeoutMs = 1_000;

    private readonly HashSet<ClusterFeature> _required = [];

    /// <summary>The features whose data may have been written.</summary>
    public IReadOnlySet<ClusterFeature> InUse => cluster.FeaturesInUse;

    /// <summary>True when every member supports the feature, including members that are down.</summary>
    internal bool Supports(ClusterFeature feature) => Refusal(feature) is null;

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
        ControlLog.FeatureUsed(self.Log, feature.Name);
        return null;
    }

    /// <summary>Null if a feature is in use or can be enabled now, else an error that names the blocking node.</summary>
    public BrokerError? Refusal(ClusterFeature feature) =>
        self.IsStandalone || ClusterFeature.Baseline.Contains(feature) || InUse.Contains(feature) ? null : CheckSupport(feature);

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
            ErrorCode.Busy, $"timed out waiting for the controller to record that the feature {feature} is in use; try again");
    }

    /// <summary>Null if every member supports a feature, else an error that names one that does not; Busy while unknown.</summary>
    private BrokerError? CheckSupport(ClusterFeature feature)
    {
        if (cluster.Members.Count == 0)
        {
            return new BrokerError(ErrorCode.Busy, "the nodes of the cluster are not known yet; try again");
        }

        NodeRecord[] registered = cluster.Nodes;
        foreach (ClusterNode node in cluster.Members)
        {
            if (Array.Find(registered, r => r.Node == node.Node) is not { } record)
            {
                return new BrokerError(ErrorCode.Busy, $"node {node.Node} has not reported its features yet; try again");
            }

            if (!record.Supports(feature))
            {
                return new BrokerError(
                    ErrorCode.UnsupportedVersion,
                    $"every node of the cluster must support the feature {feature}, but node {node.Node} runs version {record.Version}, "
                        + "which lacks it: upgrade it");
            }
        }

        return null;
    }
}
