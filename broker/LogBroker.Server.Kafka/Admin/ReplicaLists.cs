using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>Replicas that clients choose for new partitions.</summary>
internal static class ReplicaLists
{
    /// <summary>The nodes of a partition.</summary>
    public static IReadOnlyList<NodeId> Read(int[] nodes) => Array.ConvertAll(nodes, n => new NodeId(n));

    /// <summary>Maps a failure to create partitions. If the client assigned replicas, an invalid argument means that assignment.</summary>
    public static AdminError ErrorOf(BrokerError error, bool isAssigned) => isAssigned && error.Code == ErrorCode.InvalidArgument
        ? AdminErrors.Create(KafkaError.InvalidReplicaAssignment, error.Message)
        : AdminErrors.Of(error);
}
