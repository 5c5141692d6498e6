using LogBroker.Protocol.V1;

namespace LogBroker.WebConsole;

/// <summary>The connections of all nodes, and the clients of a topic.</summary>
internal static class ConnectionsApi
{
    private const int TopicsShownMax = 20;

    public static async Task<object> ListAsync(ApiCall call)
    {
        NodeResponses<ListConnectionsResponse> nodes = await QueryAsync(call, new ListConnectionsRequest(), call.Number("node"));
        return new
        {
            Connections =
                from node in nodes.Responses
                from one in node.Response.Connections
                select new
                {
                    node.NodeId,
                    one.Protocol,
                    one.ClientId,
                    Software = SoftwareOf(one),
                    one.User,
                    one.Address,
                    Age = TimeSpan.FromMilliseconds(one.AgeMs),
                    Topics = one.Topics.Select(topic => topic.Topic).Order(StringComparer.Ordinal).Take(TopicsShownMax),
                    TopicCount = one.Topics.Count,
                    RecordsIn = one.Topics.Sum(topic => topic.RecordsIn),
                    BytesIn = one.Topics.Sum(topic => topic.BytesIn),
                    RecordsOut = one.Topics.Sum(topic => topic.RecordsOut),
                    BytesOut = one.Topics.Sum(topic => topic.BytesOut),
                },
            OnlyOwn = nodes.Responses.Any(node => node.Response.OnlyOwn),
            nodes.Gaps,
        };
    }

    /// <summary>A topic's producers, by client id and user, and the groups and queues that read it.</summary>
    public static async Task<object> OfTopicAsync(ApiCall call)
    {
        var groups = LatestSamples.LagsAsync(call, SampleKind.Group, topic: call.Topic);
        var queues = LatestSamples.LagsAsync(call, SampleKind.Queue, topic: call.Topic);
        NodeResponses<ListConnectionsResponse> nodes = await QueryAsync(call, new ListConnectionsRequest { Topic = call.Topic });
        return new
        {
            Producers = nodes.Responses.SelectMany(node => node.Response.Connections)
                .Where(one => one.Topics.Any(topic => topic.Produces))
                .GroupBy(one => (one.ClientId, one.User))
                .Select(client => new
                {
                    client.Key.ClientId,
                    client.Key.User,
                    Software = string.Join(", ", client.Select(SoftwareOf).Distinct()),
                    Connections = client.Count(one => !one.Closed),
                    RecordsIn = client.Sum(one => one.Topics[0].RecordsIn),
                    BytesIn = client.Sum(one => one.Topics[0].BytesIn),
                }),
            Groups = (await groups).Lags,
            Queues = (await queues).Lags,
            OnlyOwn = nodes.Responses.Any(node => node.Response.OnlyOwn),
        };
    }

    public static Task<NodeResponses<ListConnectionsResponse>> QueryAsync(
        ApiCall call, ListConnectionsRequest request, long? node = null) =>
        EveryNode.QueryAsync(call, ClusterMethods.ListConnections, request, node);

    private static string SoftwareOf(ConnectionInfo connection) => $"{connection.Software} {connection.SoftwareVersion}".Trim();
}
