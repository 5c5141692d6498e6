using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Creates <c>__consumer_offsets</c> when a coordinator is asked for the first time, by the controller: other nodes ask that one. Owns
/// nothing. Thread-safe.
/// </summary>
internal sealed class OffsetsTopicCreation(
    ReplicaEnvironment env, ClusterView cluster, Controller controller, TopicCommands topics, TickWatches watches)
{
    private const int AskControllerMax = 5;
    private const int AskControllerWaitMs = 1_000;

    private bool IsKnown => cluster.Hosted.Find(OffsetsTopic.Name) is not null;

    /// <summary>Has the controller create the topic, and waits, bounded, until this node knows it. Null when it does.</summary>
    public async ValueTask<BrokerError?> Ensure(CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < AskControllerMax && !IsKnown; attempt++)
        {
            NodeId leader = cluster.Metadata.Replica.View.Leader;
            if (leader == env.Node || env.IsAlone)
            {
                if (await Create(cancellation) is { } error)
                {
                    return error;
                }
            }
            else
            {
                if (leader != NodeId.None)
                {
                    env.Peers.Send(leader, new OffsetsTopicAsked());
                }

                await watches.Until(() => IsKnown, AskControllerWaitMs).WaitAsync(cancellation);
            }
        }

        return IsKnown ? null : new BrokerError(
            ErrorCode.NotCoordinator, $"the controller has not created {OffsetsTopic.Name} in time; try again");
    }

    /// <summary>Creates the topic where it is missing. Null when it is there; an error also on a node that is not the controller.</summary>
    public async Task<BrokerError?> Create(CancellationToken cancellation)
    {
        TopicInfo planned = OffsetsTopic.Plan(env.Settings, cluster.NodeCount);
        Result<bool> created = await controller.Run<bool>(cancellation, async () =>
        {
            if (IsKnown)
            {
                return true;
            }

            BrokerError? error = TopicChecks.Room(cluster.Hosted.PartitionCount, planned.PartitionCount) ?? await topics.Add(planned);
            return error is null ? true : error;
        });
        return created.Error;
    }
}
