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

    /// <summary>Ticks of silence after which a node counts as dead: five seconds.</summary>
    private const int DeadTicks = 100;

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
    public async Task<BrokerError?> Commit(ClusterFeature feature, CancellationToken cancellation) =>
        (await controller.Run<bool>(cancellation, async () => await CommitInTurn(feature) is { } error ? error : true)).Error;

    /// <summary>As <see cref="Commit"/>, within <see cref="Controller.Run{T}"/>.</summary>
    public async Task<BrokerError?> CommitInTurn(ClusterFeature feature)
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
        BrokerLog.FeatureUsed(env.Log, ClusterFeatureName.Of(feature));
        return null;
    }

    /// <summary>Null when a feature is in use or can be taken into use now, else who stands in the way.</summary>
    public BrokerError? Refusal(ClusterFeature feature) => cluster.FeaturesInUse.Contains(feature) ? null
        : feature == ClusterFeature.Membership ? LackingMembership()
        : Lacking(feature, cluster.Nodes);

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
            refusal = Refusal(feature);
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

    /// <summary>Null when every member reads a feature, else one that does not; busy while that is not known.</summary>
    private BrokerError? Lacking(ClusterFeature feature, NodeRecord[] registered)
    {
        if (env.IsAlone)
        {
            return null;
        }

        if (cluster.Members.Count == 0)
        {
            return new BrokerError(ErrorCode.Busy, "the nodes of the cluster are not known yet; try again");
        }

        // Whoever lacks the feature of membership is refused until it is upgraded, and reads all older features then.
        bool areOldRefused = feature < ClusterFeature.Membership && cluster.FeaturesInUse.Contains(ClusterFeature.Membership);
        foreach (ClusterNode node in areOldRefused ? [] : cluster.Members)
        {
            if (Array.Find(registered, r => r.Node == node.Node) is not { } record)
            {
                return NotSaid(node.Node);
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

    /// <summary>
    /// Only living nodes count here, for a dead machine must be replaceable whatever it ran (R44). One that fell silent a moment ago may be
    /// restarting: it is waited for, so that it is not shut out by chance.
    /// </summary>
    private BrokerError? LackingMembership()
    {
        if (env.Settings.Cluster is not { } settings)
        {
            return null;
        }

        NodeRecord[] registered = cluster.Nodes;
        var old = new List<string>();
        BrokerError? unknown = null;
        foreach (NodeId node in cluster.Members.Select(m => m.Node))
        {
            NodeRecord? record = Array.Find(registered, r => r.Node == node);
            if (record?.Reads(ClusterFeature.Membership) == true)
            {
                continue;
            }

            long silentMs = env.Peers.Liveness!.SilentMs(node);
            if (silentMs == 0 && record is not null)
            {
                old.Add($"node {node} runs version {record.Version}");
            }
            else if ((silentMs < 0 ? env.RunningMs : silentMs) < (long)DeadTicks * settings.TickMs)
            {
                unknown = NotSaid(node);
            }
        }

        return old.Count == 0 ? unknown : new BrokerError(
            ErrorCode.UnsupportedVersion,
            $"{Describe(ClusterFeature.Membership)} are taken when every living node reads them, and {string.Join(", ", old)}: "
                + $"upgrade {(old.Count == 1 ? "it" : "them")}");
    }

    private static BrokerError NotSaid(NodeId node) => new(ErrorCode.Busy, $"node {node} has not said yet what it reads; try again");

    private static string Describe(ClusterFeature feature) => feature switch
    {
        ClusterFeature.Codecs => "batches compressed by snappy, lz4 or zstd",
        ClusterFeature.Access => "users, access rules and quotas",
        ClusterFeature.Membership => "changes of nodes and replicas",
        ClusterFeature.TopicSettings => "such topic settings",
        _ => "members of Kafka's classic group protocol",
    };

    /// <summary>What follows from the registrations of one moment.</summary>
    private sealed record ReadByAll(NodeRecord[] Registered, ClusterFeature[] Features);
}
