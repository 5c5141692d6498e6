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
            case OffsetsTopicAsked:
                threads.Start(() => offsetsTopic.Create(CancellationToken.None)); // no response: the sender watches the metadata
                break;
            case RecoveryReported reported:
                recovery.Take(from.Node, reported.Report);
                break;
            case RecoveryDecided decided:
                recovery.Take(decided.Decision);
                break;
            case FeatureAsked asked:
                threads.Start(() => features.Commit(asked.Feature, CancellationToken.None)); // as above
                break;
            case PartitionEndsAsked asked:
                lags.OnEndsRequest(from.Node, asked);
                break;
            case PartitionEndsTold told:
                lags.OnEndsResponse(from.Node, told);
                break;
            case DoorAsked asked:
                calls.Take(from.Node, asked);
                break;
            case DoorAnswered answered:
                calls.Take(answered);
                break;
            case LoadsAsked asked:
                loads.Respond(from.Node, asked);
                break;
            case LoadsTold told:
                loads.OnResponse(from.Node, told);
                break;
            case VotersTold told:
                endings.Take(told.Outcomes);
                break;
            default:
                membership.Received(from, message);
                break;
        }
    }
}
