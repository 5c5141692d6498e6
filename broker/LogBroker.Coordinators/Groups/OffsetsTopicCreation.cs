using LogBroker.Protocol;

namespace LogBroker.Coordinators;

/// <summary>Has the controller create <c>__consumer_offsets</c> on the first coordinator lookup. Stateless and thread-safe.</summary>
internal sealed class OffsetsTopicCreation(
    LocalNode self, GroupSettings settings, PeerRouter peers, ClusterView cluster, Controller controller, TopicCommands topics,
    TickWatches watches)
{
    private const int AttemptsMax = 5;
    private const int AttemptWaitMs = 1_000;

    private bool IsKnown => cluster.Hosted.Find(OffsetsTopic.Name) is not null;

    /// <summary>Has the controller create the topic, and waits, with a timeout, until this node knows it. Null on success.</summary>
    public async ValueTask<BrokerError?> Ensure(CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < AttemptsMax && !IsKnown; attempt++)
        {
            NodeId leader = cluster.Metadata.Replica.View.Leader;
            if (leader == self.Id || self.IsStandalone)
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
                    peers.Send(leader, new OffsetsTopicRequest());
                }

                await watches.Until(() => IsKnown, AttemptWaitMs).WaitAsync(cancellation);
            }
        }

        return IsKnown ? null : new BrokerError(
            ErrorCode.NotCoordinator, $"the controller has not created {OffsetsTopic.Name} in time; try again");
    }

    /// <summary>Creates the topic if it is missing. Returns null on success; fails on a node that is not the controller.</summary>
    public async Task<BrokerError?> Create(CancellationToken cancellation)
    {
        TopicInfo planned = OffsetsTopic.Plan(settings, self.Settings.TopicDefaults, cluster.NodeCount);
        Result<bool> created = await controller.Run<bool>(cancellation, async () =>
        {
            if (IsKnown)
            {
                return true;
            }

            BrokerError? error = TopicChecks.Capacity(cluster.Hosted.PartitionCount, planned.PartitionCount) ?? await topics.Add(planned);
            return error is null ? true : error;
        });
        return created.Error;
    }
}
