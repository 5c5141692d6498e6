using System.Net;
using LogBroker.Kafka;
using LogBroker.Protocol;
using Microsoft.Extensions.Logging;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Warns of reassignments that reduce partitions to an even number of replicas. A topic that is created with two gets three, and tools such
/// as Terraform's provider then reassign it to two, without a message to their user.
/// </summary>
internal sealed partial class EvenReplicasWarning
{
    private readonly Dictionary<TopicPartition, int> _reducedTo = [];

    /// <summary>Compares a request with the current replicas, before it is executed.</summary>
    public EvenReplicasWarning(KafkaCluster cluster, AlterPartitionReassignmentsRequest request)
    {
        foreach (AlterPartitionReassignmentsRequest.ReassignableTopic topic in request.Topics)
        {
            if (cluster.Locate(topic.Name) is not { } known)
            {
                continue;
            }

            foreach (var partition in topic.Partitions.Where(p => (uint)p.PartitionIndex < (uint)known.Partitions.Count))
            {
                if (partition.Replicas is { Length: var count }
                    && int.IsEvenInteger(count)
                    && count < known.Topic.NodesOf(partition.PartitionIndex).Count)
                {
                    _reducedTo[new TopicPartition(topic.Name, partition.PartitionIndex)] = count;
                }
            }
        }
    }

    /// <summary>Logs one line for each topic and number of replicas.</summary>
    public void LogAccepted(AlterPartitionReassignmentsResponse response, KafkaCall call, ILogger log)
    {
        IEnumerable<TopicPartition> accepted = response.Responses.SelectMany(
            topic => topic.Partitions.Where(p => p.ErrorCode == 0).Select(p => new TopicPartition(topic.Name, p.PartitionIndex)));
        foreach (((string topic, int replicas), int partitions) in
            accepted.Distinct().Where(_reducedTo.ContainsKey).CountBy(p => (p.Topic, _reducedTo[p])))
        {
            string clientId = ShownValue.Of(call.Header.ClientId ?? "");
            Reduced(log, clientId, call.Caller.Connection.Host, partitions, topic, replicas, replicas / 2, replicas + 1);
        }
    }

    [LoggerMessage(1046, LogLevel.Warning,
        "Kafka client {ClientId} at {Host} reassigns {Partitions} partitions of topic {Topic} to {Replicas} replicas. Writes need a "
        + "majority, so they stop with {Down} of those nodes down. Ask for {Better} replicas in that client's configuration")]
    private static partial void Reduced(
        ILogger logger, string clientId, IPAddress host, int partitions, string topic, int replicas, int down, int better);
}
