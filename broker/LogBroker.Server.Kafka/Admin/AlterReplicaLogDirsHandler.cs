using LogBroker.Kafka;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>
/// Accepts this node's only data directory as the place of a replica, and so changes nothing. Kafka's reassignment tool sends this request
/// for a plan that names directories, as its own rollback files do.
/// </summary>
internal sealed class AlterReplicaLogDirsHandler(KafkaCluster cluster, string directory)
    : KafkaHandler<AlterReplicaLogDirsRequest, AlterReplicaLogDirsResponse>(KafkaApi.AlterReplicaLogDirs, 0, 2)
{
    protected override ValueTask<AlterReplicaLogDirsResponse?> RespondAsync(AlterReplicaLogDirsRequest request, KafkaCall call)
    {
        var results = new List<AlterReplicaLogDirsResponse.AlterReplicaLogDirTopicResult>();
        foreach (AlterReplicaLogDirsRequest.AlterReplicaLogDir wanted in request.Dirs)
        {
            foreach (AlterReplicaLogDirsRequest.AlterReplicaLogDirTopic topic in wanted.Topics)
            {
                results.Add(new()
                {
                    TopicName = topic.Name,
                    Partitions = Array.ConvertAll(topic.Partitions, p => new AlterReplicaLogDirsResponse.AlterReplicaLogDirPartitionResult
                    {
                        PartitionIndex = p,
                        ErrorCode = (short)Check(call.Caller, wanted.Path, topic.Name, p),
                    }),
                });
            }
        }

        return new(new AlterReplicaLogDirsResponse { Results = [.. results] });
    }

    private KafkaError Check(Caller caller, string path, string topic, int partition)
    {
        if (Permissions.CheckCluster(caller) is not null)
        {
            return KafkaError.ClusterAuthorizationFailed;
        }

        if (Permissions.CheckTopic(caller, topic) is not null)
        {
            return KafkaError.TopicAuthorizationFailed;
        }

        if (Path.TrimEndingDirectorySeparator(path) != Path.TrimEndingDirectorySeparator(directory))
        {
            return KafkaError.LogDirNotFound;
        }

        return partition >= 0 && partition < cluster.Find(topic)?.PartitionCount ? KafkaError.None : KafkaError.UnknownTopicOrPartition;
    }
}
