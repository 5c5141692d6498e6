using LogBroker.Client;
using LogBroker.Protocol;
using LogBroker.Rpc;

namespace LogBroker.WebConsole;

/// <summary>The responses of those nodes that responded to the same request.</summary>
/// <param name="Responses">The console's own node comes first.</param>
/// <param name="Failures">The other nodes.</param>
internal sealed record NodeResponses<T>((int NodeId, T Response)[] Responses, (int NodeId, LogBrokerException Failure)[] Failures)
{
    /// <summary>A sentence for each node whose share is missing.</summary>
    public IEnumerable<string> Gaps =>
        Failures.Select(failed => $"Node {failed.NodeId} does not respond, so its rates, lag and connections are missing.");
}

/// <summary>Sends a request to all nodes in parallel, with a short timeout.</summary>
internal static class EveryNode
{
    /// <summary>Calls a method at all nodes, or only at one, without retries.</summary>
    public static Task<NodeResponses<TResponse>> QueryAsync<TRequest, TResponse>(
        ApiCall call, Method<TRequest, TResponse> method, TRequest request, long? only = null) =>
        QueryAsync(call, (client, server) => client.Calls.CallServerAsync(server, method, request, call.Cancellation), only);

    /// <summary>Queries all nodes, or only one.</summary>
    /// <exception cref="LogBrokerException">The caller lacks a permission, or the request is invalid.</exception>
    public static async Task<NodeResponses<T>> QueryAsync<T>(ApiCall call, Func<LogBrokerClient, string, Task<T>> query, long? only = null)
    {
        ClusterMetadata cluster = await call.Client.Cluster.GetMetadataAsync(cancellationToken: call.Cancellation);
        IEnumerable<BrokerNode> nodes = cluster.Nodes.Where(node => node.Address.Length > 0 && (only ?? node.NodeId) == node.NodeId);
        var results = await Task.WhenAll(nodes.OrderBy(node => node.NodeId != cluster.NodeId).Select(QueryOneAsync));
        return new NodeResponses<T>(
            [.. results.Where(r => r.Failure is null).Select(r => (r.NodeId, r.Response!))],
            [.. results.Where(r => r.Failure is not null).Select(r => (r.NodeId, r.Failure!))]);

        async Task<(int NodeId, T? Response, LogBrokerException? Failure)> QueryOneAsync(BrokerNode node)
        {
            try
            {
                return (node.NodeId, await query(call.Session.FastClient, node.Address), null);
            }
            catch (LogBrokerException e) when (e.Reason is not (ErrorCode.NotAuthorized or ErrorCode.InvalidArgument))
            {
                return (node.NodeId, default, e);
            }
        }
    }
}
