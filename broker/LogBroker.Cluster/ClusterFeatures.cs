using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Decides whether something may be written that older versions cannot read. Each node says in its registration what it reads, so that it
/// is known of nodes that are down, too. Before the first use of a feature the controller commits that it is in use, which only nodes that
/// read the feature can read; all others are refused from then on. Owns nothing but what it has told the transport. Thread-safe.
/// </summary>
internal sealed class ClusterFeatures(ReplicaEnvironment env, ClusterView cluster, Controller controller, TickWatches watches)
{
    private const int AskControllerMax = 5;
    private const int AskControllerWaitMs = 1_000;

    private readonly HashSet<ClusterFeature> _demanded = [];
    private ReadByAll? _readByAll;

    /// <summary>The features of which something may have been written.</summary>
    public IReadOnlySet<ClusterFeature> InUse => cluster.FeaturesInUse;

    /// <summary>See <see cref="IBroker.Reads"/>.</summary>
    public bool Reads(ClusterFeature feature)
    {
        if (env.IsAlone || cluster.FeaturesInUse.Contains(feature))
        {
            return true;
        }

        NodeRecord[] registered = cluster.Nodes;
        ReadByAll? known = Volatile.Read(ref _readByAll);
        if (known?.Registered != registered)
        {
            known = new ReadByAll(registered, [.. ClusterFeatureName.All.Where(f => Lacking(f, registered) is null)]);
            Volatile.Write(ref _readByAll, known);
        }

        return Array.IndexOf(known.Features, feature) >= 0;
    }

    /// <summary>
    /// To be awaited before something of a feature is written: null when it may be, else who stands in the way. The metadata says by then
    /// that the feature is in use. All but the first use complete at once.
    /// </summary>
    public ValueTask<BrokerError?> Use(ClusterFeature feature, CancellationToken cancellation) =>
        cluster.FeaturesInUse.Contains(feature) ? default : new ValueTask<BrokerError?>(Begin(feature, cancellation));

    /// <summary>
    /// Commits that a feature is in use, when every node reads it. Null when it is; an error also on any node but the controller.
    /// </summary>
    public async Task<BrokerError?> Commit(ClusterFeature feature, CancellationToken cancellation)
    {
        Result<bool> committed = await controller.Run<bool>(cancellation, async () =>
        {
            if (cluster.Metadata.State.FeaturesInUse.Contains(feature))
            {
                return true;
            }

            if ((Lacking(feature, cluster.Nodes) ?? await controller.Commit(new MetadataRecord.FeatureUsed(feature))) is { } error)
            {
                return error;
            }

            cluster.PublishNodes();
            BrokerLog.FeatureUsed(env.Log, ClusterFeatureName.Of(feature));
            return true;
        });
        return committed.Error;
    }

    /// <summary>Has peers refused that do not read what is in use. On the thread of ticks.</summary>
    public void Tick()
    {
        foreach (ClusterFeature feature in cluster.FeaturesInUse)
        {
            if (_demanded.Add(feature))
            {
                env.Peers.Demand(feature);
            }
        }
    }

    private async Task<BrokerError?> Begin(ClusterFeature feature, CancellationToken cancellation)
    {
        BrokerError? refusal = null;
        for (int attempt = 0; attempt < AskControllerMax && !cluster.FeaturesInUse.Contains(feature); attempt++)
        {
            refusal = Lacking(feature, cluster.Nodes);
            if (refusal is { Code: not ErrorCode.Busy })
            {
                return refusal;
            }

            NodeId leader = env.IsAlone ? env.Node : cluster.MetadataIfFormed?.Replica.View.Leader ?? NodeId.None;
            if (refusal is null && leader == env.Node)
            {
                refusal = await Commit(feature, cancellation);
                if (refusal is null || env.IsAlone)
                {
                    return refusal;
                }
            }
            else if (refusal is null && leader != NodeId.None)
            {
                env.Peers.Send(leader, new FeatureAsked(feature));
            }

            await watches.Until(() => cluster.FeaturesInUse.Contains(feature), AskControllerWaitMs).WaitAsync(cancellation);
        }

        return cluster.FeaturesInUse.Contains(feature) ? null : refusal ?? new BrokerError(
            ErrorCode.Busy, $"the controller has not noted in time that {Describe(feature)} are in use; try again");
    }

    /// <summary>Null when every configured node reads a feature, else one that does not; busy while that is not known.</summary>
    private BrokerError? Lacking(ClusterFeature feature, NodeRecord[] registered)
    {
        if (env.Settings.Cluster is not { } settings)
        {
            return null;
        }

        foreach (ClusterNode node in settings.Nodes)
        {
            if (Array.Find(registered, r => r.Node == node.Node) is not { } record)
            {
                return new BrokerError(ErrorCode.Busy, $"node {node.Node} has not said yet what it reads; try again");
            }

            if (!record.Reads(feature))
            {
                return new BrokerError(
                    feature == ClusterFeature.Codecs ? ErrorCode.UnsupportedCompression : ErrorCode.UnsupportedVersion,
                    $"{Describe(feature)} are taken when every node of the cluster reads them, and node {node.Node} runs version "
                        + $"{record.Version}, which does not: upgrade it");
            }
        }

        return null;
    }

    private static string Describe(ClusterFeature feature) => feature switch
    {
        ClusterFeature.Codecs => "batches compressed by snappy, lz4 or zstd",
        ClusterFeature.Access => "users, access rules and quotas",
        _ => "members of Kafka's classic group protocol",
    };

    /// <summary>What follows from the registrations of one moment.</summary>
    private sealed record ReadByAll(NodeRecord[] Registered, ClusterFeature[] Features);
}
