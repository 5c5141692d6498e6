using System.Globalization;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Coordinators;

/// <summary>The location of a coordinator.</summary>
/// <param name="Node">The node.</param>
/// <param name="Address">HOST:PORT for clients, or "" when it is not known.</param>
/// <param name="Partition">The partition of the coordinator's topic.</param>
/// <param name="LeaderEpoch">Its leader's epoch.</param>
public sealed record CoordinatorLocation(NodeId Node, string Address, int Partition, Epoch LeaderEpoch);

/// <summary>How the topic of a kind of coordinator is created.</summary>
/// <param name="Kind">The kind.</param>
/// <param name="Partitions">Its partitions; the number never changes.</param>
/// <param name="SegmentBytes">Its segment size; null for the topic default, capped at 100 MiB.</param>
/// <param name="Request">The message that asks the controller for it; null if the controller creates it by itself.</param>
public sealed record CoordinatorTopicPlan(CoordinatorKind Kind, int Partitions, int? SegmentBytes, PeerMessage? Request)
{
    private const int SegmentBytesMax = 100 * 1024 * 1024;
    private const int BatchBytesMax = 16 * 1024 * 1024;
    private const long DeleteRetentionMs = 24L * 3600 * 1000;

    /// <summary>The topic to create, without an id yet: unlimited retention, fsync, and a batch limit that fits large changes.</summary>
    internal TopicInfo Topic(TopicConfig defaults, int nodes)
    {
        int odd = nodes % 2 == 0 ? nodes - 1 : nodes;
        int segmentBytes = SegmentBytes ?? Math.Min(SegmentBytesMax, defaults.SegmentBytesMax);
        var overrides = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["delete.retention.ms"] = Text(DeleteRetentionMs), // CoordinatorStore relies on it
            ["durability"] = "fsync",
            ["max.message.bytes"] = Text(Math.Min(BatchBytesMax, segmentBytes - EpochMarker.Bytes)),
            ["message.timestamp.type"] = "CreateTime",
            ["retention.bytes"] = "-1",
            ["retention.ms"] = "-1",
            ["segment.bytes"] = Text(segmentBytes),
            ["cleanup.policy"] = "compact",
        };
        Result<TopicConfig> config = TopicConfigKeys.Resolve(defaults, overrides);
        Invariant.Require(config.IsOk);
        return new TopicInfo(
            Kind.Topic, default, Partitions, Math.Min(ReplicationFactors.Internal, odd), overrides, config.Value, RequestId: "");
    }

    private static string Text(long value) => value.ToString(CultureInfo.InvariantCulture);
}

/// <summary>Finds coordinators, and has the controller create their topic on the first lookup. Stateless and thread-safe.</summary>
public sealed class CoordinatorTopic(
    LocalNode self, CoordinatorTopicPlan plan, PeerRouter peers, ClusterView cluster, Controller controller, TopicCommands topics,
    TickWatches watches)
{
    private const int AttemptsMax = 5;
    private const int AttemptWaitMs = 1_000;

    private HostedTopic? Hosted => cluster.Hosted.Find(plan.Kind.Topic);

    /// <summary>Returns the partition that holds an entity's records.</summary>
    internal async ValueTask<Result<PartitionId>> PartitionOf(string id, CancellationToken cancellation) =>
        (cluster.NotReady ?? await Ensure(cancellation)) is { } error
            ? error
            : new PartitionId(Hosted!.Info.Id, CoordinatorKeys.PartitionOf(id, Hosted.Partitions.Length));

    /// <summary>Finds an entity's coordinator. Waits, with a timeout, until its partition has a leader.</summary>
    internal async ValueTask<Result<CoordinatorLocation>> FindCoordinator(string id, CancellationToken cancellation)
    {
        Result<PartitionId> found = await PartitionOf(id, cancellation);
        if (!found.IsOk)
        {
            return found.Error;
        }

        int partition = found.Value.Index;
        if (!self.IsStandalone)
        {
            await watches.Until(() => LeaderOf(partition).Leader != NodeId.None, Leaderships.LeaderWaitMs).WaitAsync(cancellation);
        }

        ReplicaView view = LeaderOf(partition);
        return view.Leader == NodeId.None
            ? plan.Kind.NotCoordinator(id, new TopicPartition(plan.Kind.Topic, partition), view, null)
            : new CoordinatorLocation(view.Leader, cluster.ClientAddressOf(view.Leader) ?? "", partition, view.Epoch);
    }

    /// <summary>Creates the topic if it is missing. Returns null on success; fails on a node that is not the controller.</summary>
    public async Task<BrokerError?> Create(CancellationToken cancellation)
    {
        TopicInfo planned = plan.Topic(self.Defaults.Topic, cluster.NodeCount);
        Result<bool> created = await controller.Run<bool>(cancellation, async () =>
        {
            if (Hosted is not null)
            {
                return true;
            }

            BrokerError? error = TopicChecks.Capacity(cluster.Hosted.PartitionCount, planned.PartitionCount) ?? await topics.Add(planned);
            return error is null ? true : error;
        });
        return created.Error;
    }

    /// <summary>Has the controller create the topic, and waits, with a timeout, until this node knows it. Null on success.</summary>
    private async ValueTask<BrokerError?> Ensure(CancellationToken cancellation)
    {
        for (int attempt = 0; attempt < AttemptsMax && Hosted is null; attempt++)
        {
            NodeId leader = cluster.Controller;
            if (leader == self.Id || self.IsStandalone)
            {
                if (await Create(cancellation) is { } error)
                {
                    return error;
                }
            }
            else
            {
                if (leader != NodeId.None && plan.Request is not null)
                {
                    peers.Send(leader, plan.Request);
                }

                await watches.Until(() => Hosted is not null, AttemptWaitMs).WaitAsync(cancellation);
            }
        }

        return Hosted is not null ? null : new BrokerError(
            ErrorCode.NotCoordinator, $"the controller has not created {plan.Kind.Topic} in time; try again");
    }

    /// <summary>The leadership of a coordinator's partition, or why this node cannot open it.</summary>
    internal static ReplicaView ViewOf(HostedPartition partition) => partition is HostedPartition.Open or HostedPartition.Elsewhere
        ? partition.View!
        : ReplicaView.Starting with { Detail = $"{partition.CloseReason}" };

    private ReplicaView LeaderOf(int partition) => Hosted is { } hosted ? ViewOf(hosted.Partitions[partition]) : ReplicaView.Starting;
}
