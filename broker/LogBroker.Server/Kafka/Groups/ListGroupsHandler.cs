using LogBroker.Cluster;
using LogBroker.Coordinators;
using LogBroker.Kafka;

namespace LogBroker.Server;

/// <summary>ListGroups: the groups that this node coordinates; clients ask every node.</summary>
internal sealed class ListGroupsHandler(IBroker broker) : KafkaHandler<ListGroupsRequest, ListGroupsResponse>(
    KafkaApi.ListGroups, ListGroupsRequest.VersionMin, ListGroupsRequest.VersionMax)
{
    /// <inheritdoc/>
    protected override async ValueTask<ListGroupsResponse?> RespondAsync(ListGroupsRequest request, KafkaCall call)
    {
        IReadOnlyList<GroupListing> groups = await broker.Groups.List(call.Aborted);
        return new ListGroupsResponse
        {
            Groups =
            [
                .. groups
                    .Where(g => call.Caller.MayDescribeGroup(g.Group))
                    .Where(g => Passes(request.StatesFilter, g.Kafka.State) && Passes(request.TypesFilter, GroupCodes.NameOf(g.Kafka.Kind)))
                    .Select(g => new ListGroupsResponse.ListedGroup
                    {
                        GroupId = g.Group,
                        ProtocolType = g.Kafka.ProtocolType,
                        GroupState = g.Kafka.State,
                        GroupType = GroupCodes.NameOf(g.Kafka.Kind),
                    }),
            ],
        };
    }

    private static bool Passes(string[] filter, string value) =>
        filter.Length == 0 || filter.Contains(value, StringComparer.OrdinalIgnoreCase);
}
