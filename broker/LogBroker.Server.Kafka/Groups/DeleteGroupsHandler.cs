using LogBroker.Cluster;
using LogBroker.Kafka;
using LogBroker.Server.Security;

namespace LogBroker.Server.Kafka;

/// <summary>DeleteGroups: deletes empty groups. If a consumer group and a queue share a name, the queue stays.</summary>
internal sealed class DeleteGroupsHandler(IBroker broker, ShareGroupCoordinator shareGroups)
    : KafkaHandler<DeleteGroupsRequest, DeleteGroupsResponse>(
        KafkaApi.DeleteGroups, DeleteGroupsRequest.VersionMin, DeleteGroupsRequest.VersionMax)
{
    protected override async ValueTask<DeleteGroupsResponse?> RespondAsync(DeleteGroupsRequest request, KafkaCall call)
    {
        var results = new DeleteGroupsResponse.DeletableGroupResult[request.GroupsNames.Length];
        for (int i = 0; i < results.Length; i++)
        {
            string group = request.GroupsNames[i];
            results[i] = new DeleteGroupsResponse.DeletableGroupResult
            {
                GroupId = group,
                ErrorCode = Permissions.CheckGroup(call.Caller, group) is { } denied ? GroupCodes.CodeOf(denied)
                    : await DeleteAsync(group, call),
            };
        }

        return new DeleteGroupsResponse { Results = results };
    }

    private async Task<short> DeleteAsync(string group, KafkaCall call) => await broker.IsOnlyShareGroupAsync(group, call.Aborted)
        ? ShareErrors.OfGroup(await shareGroups.DeleteAsync(group, call))
        : GroupCodes.CodeOf(await new AuditedChanges(broker, call.Caller, call.Aborted).DeleteGroup(group, validateOnly: false));
}
