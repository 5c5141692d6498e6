using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;
using static LogBroker.Kafka.ListPartitionReassignmentsResponse;

namespace LogBroker.Server.Kafka;

/// <summary>Lists reassignments in progress. Served by the controller, because other nodes may have stale metadata.</summary>
internal sealed class ListPartitionReassignmentsHandler(KafkaCluster cluster)
    : ControllerHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>(
        KafkaApi.ListPartitionReassignments, 0, 0, cluster.Broker)
{
    protected override ValueTask<ListPartitionReassignmentsResponse> ExecuteAsync(
        ListPartitionReassignmentsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        if ((Permissions.CheckCluster(caller) ?? forwardError ?? NoController) is { } error)
        {
            return new(new ListPartitionReassignmentsResponse { ErrorCode = AdminErrors.CodeOf(error), ErrorMessage = error.Message });
        }

        Dictionary<string, HashSet<int>>? requested = request.Topics?.GroupBy(t => t.Name, StringComparer.Ordinal)
            .ToDictionary(topic => topic.Key, topic => topic.SelectMany(t => t.PartitionIndexes).ToHashSet(), StringComparer.Ordinal);
        IEnumerable<OngoingTopicReassignment> topics = cluster.TopicsOf(caller)
            .Where(topic => !topic.Assignments.IsEmpty && requested?.ContainsKey(topic.Name) != false)
            .Select(topic => new OngoingTopicReassignment { Name = topic.Name, Partitions = [.. MovesOf(topic, requested?[topic.Name])] });
        return new(new ListPartitionReassignmentsResponse { Topics = [.. topics.Where(topic => topic.Partitions.Length > 0)] });
    }

    private IEnumerable<OngoingPartitionReassignment> MovesOf(TopicInfo topic, HashSet<int>? requested)
    {
        TopicLocations? locations = cluster.Locate(topic.Name);
        for (int partition = 0; partition < locations?.Partitions.Count; partition++)
        {
            if (requested?.Contains(partition) != false && KafkaReassignment.Of(locations, partition) is { } move)
            {
                yield return new OngoingPartitionReassignment
                {
                    PartitionIndex = partition,
                    Replicas = move.Replicas,
                    AddingReplicas = move.Adding,
                    RemovingReplicas = move.Removing,
                };
            }
        }
    }
}
