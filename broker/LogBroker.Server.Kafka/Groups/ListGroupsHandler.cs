using LogBroker.Cluster;
using LogBroker.Kafka;

namespace LogBroker.Server.Kafka;

/// <summary>ListGroups: the groups that this node coordinates; clients ask every node.</summary>
internal sealed class ListGroupsHandler(IBroker broker, ShareGroupCoordinator shareGroups)
    : KafkaHandler<ListGroupsRequest, ListGroupsResponse>(KafkaApi.ListGroups, ListGroupsRequest.VersionMin, ListGroupsRequest.VersionMax)
{
    protected override async ValueTask<ListGroupsResponse?> RespondAsync(ListGroupsRequest request, KafkaCall call)
    {
        var consuming = (await broker.Groups.List(call.Aborted)).Select(g => new ListGroupsResponse.ListedGroup
        {
            GroupId = g.Group,
            ProtocolType = g.Kafka.ProtocolType,
            GroupState = g.Kafka.State,
            GroupType = GroupCodes.NameOf(g.Kafka.Kind),
            RecordFilter = request.WithRecordFilters ? g.Filter : null, // tagged fields of our own, for the mirror
        });
        var sharing = (await shareGroups.ListAsync(call.Aborted)).Select(name => new ListGroupsResponse.ListedGroup
        {
            GroupId = name,
            ProtocolType = ShareGroupCoordinator.GroupType,
            GroupState = shareGroups.Members.StateOf(name).Name,
            GroupType = ShareGroupCoordinator.GroupType,
        });
        return new ListGroupsResponse
        {
            Groups =
            [
                .. consuming.Concat(sharing)
                    .Where(g => call.Caller.MayDescribeGroup(g.GroupId))
                    .Where(g => Passes(request.StatesFilter, g.GroupState) && Passes(request.TypesFilter, g.GroupType))
                    .DistinctBy(g => g.GroupId),
            ],
        };
    }

    private static bool Passes(string[] filter, string value) =>
        filter.Length == 0 || filter.Contains(value, StringComparer.OrdinalIgnoreCase);
}
