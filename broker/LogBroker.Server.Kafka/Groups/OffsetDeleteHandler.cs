using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Kafka;

/// <summary>OffsetDelete: deletes committed offsets of topics that no member reads.</summary>
internal sealed class OffsetDeleteHandler(IBroker broker) : KafkaHandler<OffsetDeleteRequest, OffsetDeleteResponse>(
    KafkaApi.OffsetDelete, OffsetDeleteRequest.VersionMin, OffsetDeleteRequest.VersionMax)
{
    protected override async ValueTask<OffsetDeleteResponse?> RespondAsync(OffsetDeleteRequest request, KafkaCall call)
    {
        if (Permissions.CheckGroup(call.Caller, request.GroupId) is not null)
        {
            return new() { ErrorCode = (short)KafkaError.GroupAuthorizationFailed };
        }

        TopicCatalog topics = broker.Topics;
        HashSet<string> denied =
            [.. request.Topics.Select(t => t.Name).Where(topic => Permissions.CheckTopic(call.Caller, topic) is not null)];
        KafkaError? RefusalOf(string topic, int partition)
        {
            if (denied.Contains(topic))
            {
                return KafkaError.TopicAuthorizationFailed;
            }

            if (topics.Find(topic) is { } found && (uint)partition < (uint)found.PartitionCount)
            {
                return null;
            }

            return KafkaError.UnknownTopicOrPartition;
        }

        TopicPartition[] known =
        [
            .. request.Topics.SelectMany(t => t.Partitions.Select(p => new TopicPartition(t.Name, p.PartitionIndex)))
                .Where(p => RefusalOf(p.Topic, p.Partition) is null),
        ];
        (KafkaError error, KafkaError[] codes) = await broker.Groups.Classic.DeleteOffsets(request.GroupId, known, call.Aborted);
        if (error != KafkaError.None)
        {
            return new OffsetDeleteResponse { ErrorCode = (short)error };
        }

        if (known.Where((_, i) => codes[i] == KafkaError.None).ToArray() is { Length: > 0 } deleted)
        {
            call.Caller.AuditChange($"deleted offsets of group {request.GroupId}: {string.Join(", ", deleted)}");
        }

        int next = 0;
        return new OffsetDeleteResponse
        {
            Topics = [.. request.Topics.Select(t => new OffsetDeleteResponse.OffsetDeleteResponseTopic
            {
                Name = t.Name,
                Partitions = [.. t.Partitions.Select(p => new OffsetDeleteResponse.OffsetDeleteResponsePartition
                {
                    PartitionIndex = p.PartitionIndex,
                    ErrorCode = (short)(RefusalOf(t.Name, p.PartitionIndex) ?? codes[next++]),
                })],
            })],
        };
    }
}
