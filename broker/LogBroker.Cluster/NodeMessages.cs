namespace LogBroker.Cluster;

/// <summary>Dispatches node-level peer messages until the broker stops. Runs on transport threads: handlers must not block.</summary>
internal sealed class NodeMessages(
    IBrokerThreads threads,
    ChangeLock changes,
    ClusterView cluster,
    Membership membership,
    ClusterFeatures features,
    CoordinatorTopic offsetsTopic,
    CoordinatorTopic transactionsTopic,
    TransactionRouter transactions,
    GroupLags lags,
    NodeCalls calls,
    LeaderLoads loads,
    MoveCompletions completions,
    SurvivorRecovery recovery,
    List<IReplicaPlugin> plugins) : INodeMessages
{
    public INodeCalls Calls => calls;

    public void LinkUp(PeerIdentity peer)
    {
        if (!changes.IsStopping)
        {
            membership.LinkUp(peer);
        }
    }

    public void Received(PeerIdentity from, PeerMessage message)
    {
        if (changes.IsStopping)
        {
            return;
        }

        switch (message)
        {
            case OffsetsTopicRequest:
                threads.Start(() => offsetsTopic.Create(CancellationToken.None)); // no response: the sender watches the metadata
                break;
            case TransactionsTopicRequest:
                threads.Start(() => transactionsTopic.Create(CancellationToken.None));
                break;
            case TransactionMessage transaction:
                transactions.Receive(from.Node, transaction);
                break;
            case PluginMessage forPlugin:
                plugins.ForEach(plugin => plugin.OnMessage(from.Node, forPlugin));
                break;
            case CompactionMessage compaction:
                CompactionWatermark.Receive(cluster.Hosted.Find(compaction.Partition)?.Replica, from.Node, compaction);
                break;
            case RecoveryReported reported:
                recovery.Receive(from.Node, reported.Report);
                break;
            case RecoveryDecided decided:
                recovery.Receive(decided.Decision);
                break;
            case FeatureRequest request:
                threads.Start(() => features.Commit(request.Feature, CancellationToken.None)); // as above
                break;
            case PartitionEndsQuery request:
                lags.OnEndOffsetsRequest(from.Node, request);
                break;
            case PartitionEndsReport report:
                lags.OnEndOffsetsResponse(from.Node, report);
                break;
            case ForwardedRequest request:
                calls.Handle(from.Node, request);
                break;
            case ForwardedResponse response:
                calls.Handle(response);
                break;
            case LoadsQuery request:
                loads.Respond(from.Node, request);
                break;
            case LoadsReport report:
                loads.OnResponse(from.Node, report);
                break;
            case VotersReport report:
                completions.OnReported(report.Outcomes);
                break;
            default:
                membership.Received(from, message);
                break;
        }
    }
}
