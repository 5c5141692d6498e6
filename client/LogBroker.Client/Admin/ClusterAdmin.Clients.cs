using System.Net;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

public sealed partial class ClusterAdmin
{
    /// <summary>
    /// Asks all nodes which users and clients have written or been sent records of a topic in the last five minutes. A consumer that has
    /// only waited is not listed.
    /// </summary>
    public async Task<TopicClients> ListClientsAsync(string topic, CancellationToken cancellationToken = default)
    {
        Check.Topic(topic);
        ClusterMetadata cluster = await GetMetadataAsync([topic], cancellationToken).ConfigureAwait(false);
        ListConnectionsResponse?[] responses = await Task
            .WhenAll(cluster.Nodes.Select(node => TryListConnectionsAsync(node, topic, cancellationToken))).ConfigureAwait(false);
        IEnumerable<TopicClient> clients =
            from node in cluster.Nodes.Zip(responses)
            from connection in node.Second?.Connections ?? []
            group (node.First.NodeId, connection) by (connection.User, connection.ClientId, connection.Protocol) into client
            select Describe([.. client]);
        return new TopicClients(
            [.. clients.OrderBy(client => client.User, StringComparer.Ordinal).ThenBy(client => client.ClientId, StringComparer.Ordinal)],
            [.. cluster.Nodes.Where((_, i) => responses[i] is null).Select(node => node.NodeId)],
            responses.Any(response => response is { OnlyOwn: true }));
    }

    private static TopicClient Describe((int NodeId, ConnectionInfo Info)[] connections)
    {
        TopicRates[] rates = [.. connections.SelectMany(connection => connection.Info.Topics)];
        ConnectionInfo first = connections[0].Info;
        return new TopicClient(first.User, first.ClientId, first.Protocol)
        {
            Writes = rates.Any(rate => rate.Produces),
            Reads = rates.Any(rate => rate.Consumes || rate.BytesOut > 0 || !rate.Produces), // 0.6.0 lacks the first field
            BytesWrittenPerSecond = rates.Sum(rate => rate.BytesIn),
            BytesReadPerSecond = rates.Sum(rate => rate.BytesOut),
            OpenConnections = connections.Count(connection => !connection.Info.Closed),
            Hosts = [.. connections.Select(connection => HostOf(connection.Info.Address)).Distinct().Order(StringComparer.Ordinal)],
            NodeIds = [.. connections.Select(connection => connection.NodeId).Distinct().Order()],
        };
    }

    private static string HostOf(string address) =>
        IPEndPoint.TryParse(address, out IPEndPoint? endpoint) ? endpoint.Address.ToString() : address;

    private async Task<ListConnectionsResponse?> TryListConnectionsAsync(BrokerNode node, string topic, CancellationToken cancellation)
    {
        if (node.Address.Length == 0)
        {
            return null;
        }

        try
        {
            var request = new ListConnectionsRequest { Topic = topic };
            return await QueryAsync(node.Address, ClusterMethods.ListConnections, request, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason is not (ErrorCode.NotAuthorized or ErrorCode.Unauthenticated))
        {
            return null;
        }
    }
}
