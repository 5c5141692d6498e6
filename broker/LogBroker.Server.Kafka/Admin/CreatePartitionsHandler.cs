using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Adds partitions to topics. Each topic succeeds or fails independently.</summary>
internal sealed class CreatePartitionsHandler(IBroker broker)
    : ControllerHandler<CreatePartitionsRequest, CreatePartitionsResponse>(KafkaApi.CreatePartitions, 0, 3, broker)
{
    protected override async ValueTask<CreatePartitionsResponse> ExecuteAsync(
        CreatePartitionsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        var results = new List<CreatePartitionsResponse.CreatePartitionsTopicResult>();
        foreach (IGrouping<string, CreatePartitionsRequest.CreatePartitionsTopic> entries in
            request.Topics.GroupBy(t => t.Name, StringComparer.Ordinal))
        {
            AdminError error;
            if (forwardError is not null)
            {
                error = AdminErrors.Of(forwardError);
            }
            else if (entries.Skip(1).Any())
            {
                error = AdminErrors.Create(KafkaError.InvalidRequest, $"topic {ShownValue.Of(entries.Key)} is in the request twice");
            }
            else
            {
                error = await GrowAsync(entries.First(), caller, request.ValidateOnly, cancellation);
            }

            results.Add(new() { Name = entries.Key, ErrorCode = error.Code, ErrorMessage = error.Message });
        }

        return new CreatePartitionsResponse { Results = [.. results] };
    }

    private async ValueTask<AdminError> GrowAsync(
        CreatePartitionsRequest.CreatePartitionsTopic topic, Caller caller, bool validateOnly, CancellationToken cancellation)
    {
        if (Permissions.CheckTopic(caller, topic.Name) is { } denied)
        {
            return AdminErrors.Of(denied);
        }

        // The broker treats the current partition count as a retry; Kafka clients expect an error.
        if (Broker.Topics.Find(topic.Name) is { IsInternal: false } existing && topic.Count <= existing.PartitionCount)
        {
            return AdminErrors.Create(
                KafkaError.InvalidPartitions,
                $"topic {ShownValue.Of(topic.Name)} has {existing.PartitionCount} partitions already: {topic.Count} is not an increase");
        }

        var command = new AddPartitionsCommand(topic.Name, topic.Count, validateOnly)
        {
            Replicas = topic.Assignments is { } given ? [.. given.Select(a => ReplicaLists.Read(a.BrokerIds))] : null,
        };
        Result<TopicDescription> grown = await new AuditedChanges(Broker, caller, cancellation).AddPartitions(command);
        return grown.IsOk ? AdminError.None : ReplicaLists.ErrorOf(grown.Error, topic.Assignments is not null);
    }
}
