namespace LogBroker.Cluster;

/// <summary>Dispatches node-level peer messages until the broker stops. Runs on transport threads: handlers must not block.</summary>
internal sealed class NodeMessages(
    IBrokerThreads threads,
    ChangeLock changes,
    Membership membership,
    ClusterFeatures features,
    OffsetsTopicCreation offsetsTopic,
    GroupLags lags,
    NodeCalls calls,
    LeaderLoads loads,
    MoveCompletions endings,
    SurvivorRecovery recovery) : INodeMessages
{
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
            case RecoveryReported reported:
                recovery.Take(from.Node, reported.Report);
                break;
            case RecoveryDecided decided:
                recovery.Take(decided.Decision);
                break;
            case FeatureRequest requested:
                threads.Start(() => features.Commit(requested.Feature, CancellationToken.None)); // as above
                break;
            case PartitionEndsQuery requested:
                lags.OnEndsRequest(from.Node, requested);
                break;
            case PartitionEndsReport told:
                lags.OnEndsResponse(from.Node, told);
                break;
            case ForwardedRequest requested:
                calls.Take(from.Node, requested);
                break;
            case ForwardedResponse completed:
                calls.Take(completed);
                break;
            case LoadsQuery requested:
                loads.Respond(from.Node, requested);
                break;
            case LoadsReport told:
                loads.OnResponse(from.Node, told);
                break;
            case VotersReport told:
                endings.Take(told.Outcomes);
                break;
            default:
                membership.Received(from, message);
                break;
        }
    }
}
