using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>A group, with its description if its coordinator sent one.</summary>
internal sealed record ListedGroup(GroupSummary Summary, DescribeGroupResponse? Description);

/// <summary>Collects the groups of all nodes. Thread-safe.</summary>
internal sealed class GroupLister(BrokerCalls calls)
{
    /// <summary>The groups of the nodes that respond, by id.</summary>
    public async Task<ListedGroup[]> ListAsync(bool withDescriptions, CancellationToken cancellation)
    {
        for (int attempt = 0; ; attempt++)
        {
            (ClusterMetadata known, _) = await calls.LoadMetadataAsync([], cancellation, useOtherServer: attempt > 0)
                .ConfigureAwait(false);
            (List<ListedGroup> Groups, LogBrokerException? Failure)[] responses =
                await Task.WhenAll(known.Nodes.Select(n => ListAsync(n, withDescriptions, cancellation))).ConfigureAwait(false);
            if (responses.Length == 0 || responses.Any(static r => r.Failure is null))
            {
                // While a coordinator moves, two nodes may list the same group. The later epoch wins.
                return
                [
                    .. responses.SelectMany(static r => r.Groups)
                        .GroupBy(static g => g.Summary.Group, StringComparer.Ordinal)
                        .Select(static sameGroup => sameGroup.MaxBy(static g => g.Summary.Epoch)!)
                        .OrderBy(static g => g.Summary.Group, StringComparer.Ordinal),
                ];
            }

            // A node that has not joined its cluster lists only itself, and rejects the request.
            if (responses[0].Failure!.Reason != Protocol.ErrorCode.NotLeader || attempt >= calls.Servers.Bootstrap.Count)
            {
                throw responses[0].Failure!;
            }
        }
    }

    private async Task<(List<ListedGroup> Groups, LogBrokerException? Failure)> ListAsync(
        BrokerNode node, bool withDescriptions, CancellationToken cancellation)
    {
        string server = calls.Servers.AddressOf(node.NodeId) ?? node.Address;
        var request = new ListGroupsRequest { WithDescriptions = withDescriptions };
        var groups = new List<ListedGroup>();
        try
        {
            do
            {
                ListGroupsResponse page = await calls.CallServerAsync(server, GroupMethods.ListGroups, request, cancellation)
                    .ConfigureAwait(false);
                groups.AddRange(page.Groups.Select(g => new ListedGroup(
                    new GroupSummary(g.Group, (GroupState)g.State, g.Members, g.GroupEpoch, node.NodeId)
                    {
                        Kind = (GroupKind)g.Kind,
                        ProtocolType = g.ProtocolType,
                    },
                    g.Description)));
                request.PageToken = page.NextPageToken;
            }
            while (request.PageToken.Length > 0);

            return (groups, null);
        }
        catch (LogBrokerException e)
        {
            return ([], e);
        }
    }
}
