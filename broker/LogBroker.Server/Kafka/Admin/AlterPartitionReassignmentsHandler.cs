using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;

namespace LogBroker.Server;

/// <summary>Is asked to move replicas. They stay where their partition was made, so only what is true already is accepted.</summary>
internal sealed class AlterPartitionReassignmentsHandler(KafkaCluster cluster)
    : KafkaHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>(KafkaApi.AlterPartitionReassignments, 0, 1)
{
    /// <inheritdoc/>
    protected override ValueTask<AlterPartitionReassignmentsResponse?> AnswerAsync(
        AlterPartitionReassignmentsRequest request, KafkaCall call) =>
        ValueTask.FromResult<AlterPartitionReassignmentsResponse?>(new AlterPartitionReassignmentsResponse
        {
            AllowReplicationFactorChange = request.AllowReplicationFactorChange,
            Responses = Array.ConvertAll(request.Topics, t => new AlterPartitionReassignmentsResponse.ReassignableTopicResponse
            {
                Name = t.Name,
                Partitions = Array.ConvertAll(t.Partitions, p => Answer(call.Caller, t.Name, p)),
            }),
        });

    private AlterPartitionReassignmentsResponse.ReassignablePartitionResponse Answer(
        Caller caller, string topic, AlterPartitionReassignmentsRequest.ReassignablePartition partition)
    {
        AdminError error = (caller.CheckCluster(AccessOperation.Alter) ?? caller.CheckTopic(AccessOperation.Describe, topic)) is { } denied
            ? AdminErrors.Of(denied)
            : Judge(topic, partition);
        return new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
        {
            PartitionIndex = partition.PartitionIndex,
            ErrorCode = error.Code,
            ErrorMessage = error.Message,
        };
    }

    private AdminError Judge(string topic, AlterPartitionReassignmentsRequest.ReassignablePartition partition)
    {
        if (cluster.Locate(topic) is not { } places || (uint)partition.PartitionIndex >= (uint)places.Partitions.Count)
        {
            return AdminErrors.Because(KafkaError.UnknownTopicOrPartition, "there is no such partition");
        }

        if (partition.Replicas is not { } wanted)
        {
            return AdminErrors.Because(KafkaError.NoReassignmentInProgress, "no replica is being moved");
        }

        PartitionPlace place = places.Partitions[partition.PartitionIndex];
        return place.Replicas.Select(r => r.Value).SequenceEqual(wanted)
            ? AdminError.None
            : AdminErrors.Because(
                KafkaError.InvalidReplicaAssignment,
                $"replicas cannot be moved: they stay on the nodes {string.Join(", ", place.Replicas)}, the preferred leader first");
    }
}
