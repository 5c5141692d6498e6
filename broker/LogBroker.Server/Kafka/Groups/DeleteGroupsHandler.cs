using LogBroker.Cluster;
using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>DeleteGroups: deletes empty groups, each independently.</summary>
internal sealed class DeleteGroupsHandler(IBroker broker) : KafkaHandler<DeleteGroupsRequest, DeleteGroupsResponse>(
    KafkaApi.DeleteGroups, DeleteGroupsRequest.VersionMin, DeleteGroupsRequest.VersionMax)
{
    /// <inheritdoc/>
    protected override async ValueTask<DeleteGroupsResponse?> RespondAsync(DeleteGroupsRequest request, KafkaCall call)
    {
        var results = new DeleteGroupsResponse.DeletableGroupResult[request.GroupsNames.Length];
        for (int i = 0; i < results.Length; i++)
        {
            string group = request.GroupsNames[i];
            results[i] = new DeleteGroupsResponse.DeletableGroupResult
            {
                GroupId = group,
                ErrorCode = GroupCodes.CodeOf(Permissions.CheckGroup(call.Caller, group)
                    ?? await new AuditedChanges(broker, call.Caller, call.Aborted).DeleteGroup(group, validateOnly: false)),
            };
        }

        return new DeleteGroupsResponse { Results = results };
    }
}
