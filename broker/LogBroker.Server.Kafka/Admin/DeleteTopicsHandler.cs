using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Protocol;
using LogBroker.Replication;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>Deletes topics, each independently. A topic is gone by the time of the response.</summary>
internal sealed class DeleteTopicsHandler(IBroker broker)
    : ControllerHandler<DeleteTopicsRequest, DeleteTopicsResponse>(KafkaApi.DeleteTopics, 0, 6, broker)
{
    private const short IdsVersion = 6;

    protected override async ValueTask<DeleteTopicsResponse> ExecuteAsync(
        DeleteTopicsRequest request, Caller caller, BrokerError? forwardError, short version, CancellationToken cancellation)
    {
        IEnumerable<(string? Name, Guid Id)> topics = version >= IdsVersion
            ? request.Topics.Select(t => (t.Name, t.TopicId))
            : request.TopicNames.Select(n => ((string?)n, Guid.Empty));
        var results = new List<DeleteTopicsResponse.DeletableTopicResult>();
        foreach (IGrouping<(string? Name, Guid Id), (string?, Guid)> entries in topics.GroupBy(t => t))
        {
            results.Add(await DeleteAsync(entries.Key.Name, entries.Key.Id, entries.Skip(1).Any(), caller, forwardError, cancellation));
        }

        return new DeleteTopicsResponse { Responses = [.. results] };
    }

    private async ValueTask<DeleteTopicsResponse.DeletableTopicResult> DeleteAsync(
        string? name, Guid id, bool isDuplicate, Caller caller, BrokerError? forwardError, CancellationToken cancellation)
    {
        TopicInfo? byId = name is null ? Broker.Topics.Find(new TopicId(id)) : null;
        if ((name ?? byId?.Name) is { } known && Permissions.CheckTopic(caller, known) is { } denied)
        {
            // Do not reveal the name of a topic that was requested by id.
            string? message = name is null ? null : denied.Message;
            return new() { Name = name, TopicId = id, ErrorCode = AdminErrors.CodeOf(denied), ErrorMessage = message };
        }

        AdminError error = forwardError is not null
            ? AdminErrors.Of(forwardError)
            : Check(name, id, isDuplicate, isIdKnown: byId is not null);
        if (!error.IsError)
        {
            Result<TopicId> deleted = await new AuditedChanges(Broker, caller, cancellation)
                .DeleteTopic(name ?? byId!.Name, byId?.Id, validateOnly: false);
            error = AdminErrors.Of(deleted.Error);
            if (deleted.IsOk)
            {
                id = deleted.Value.Value;
            }
        }

        return new() { Name = name ?? byId?.Name, TopicId = id, ErrorCode = error.Code, ErrorMessage = error.Message };
    }

    private static AdminError Check(string? name, Guid id, bool isDuplicate, bool isIdKnown)
    {
        if (name is null && id == Guid.Empty)
        {
            return AdminErrors.Create(KafkaError.InvalidRequest, "specify a topic name or a topic id");
        }

        if (name == TopicName.ClusterMetadata)
        {
            return AdminErrors.Create(KafkaError.UnknownTopicOrPartition, $"topic {ShownValue.Of(name)} does not exist for clients");
        }

        if (isDuplicate)
        {
            return AdminErrors.Create(KafkaError.InvalidRequest, $"topic {ShownValue.Of(name ?? id.ToString())} is in the request twice");
        }

        if (name is not null && id != Guid.Empty)
        {
            return AdminErrors.Create(KafkaError.InvalidRequest, "specify a topic name or a topic id, not both");
        }

        if (name is null && !isIdKnown)
        {
            return AdminErrors.Create(KafkaError.UnknownTopicId, $"no topic has the id {id}");
        }

        return AdminError.None;
    }
}
