using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Lists the replicas that are being moved: none ever is.</summary>
internal sealed class ListPartitionReassignmentsHandler()
    : KafkaHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(KafkaApi.ListPartitionReassignments, 0, 0)
{
    /// <inheritdoc/>
    protected override ValueTask<ListPartitionReassignmentsResponse?> AnswerAsync(
        ListPartitionReassignmentsRequest request, KafkaCall call) =>
        new(new ListPartitionReassignmentsResponse { ErrorCode = KafkaErrors.CodeOf(call.Caller.CheckCluster(AccessOperation.Describe)) });
}
