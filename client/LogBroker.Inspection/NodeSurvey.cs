using LogBroker.Client;
using LogBroker.Protocol;

namespace LogBroker.Inspection;

/// <summary>
/// Queries all nodes in parallel, each with a short timeout: first the bootstrap servers, then the nodes they list. Nodes respond at
/// different moments, so across a leadership transfer each may name another as the leader. They are then queried again.
/// </summary>
internal static class NodeSurvey
{
    private const int ServersMax = 1_024;

    /// <summary>As long as a broker holds producers' batches for a leadership transfer.</summary>
    private static readonly TimeSpan LeaderWaitMax = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Queries all nodes, and throws with the cause if none responds.</summary>
    /// <param name="quick">A client with short timeouts, which queries the nodes.</param>
    /// <param name="retrying">Used if no node responds: it retries, may know other nodes, and tells a denial from a slow node.</param>
    /// <param name="topic">The topic whose partitions are wanted; null for all.</param>
    /// <param name="ct">Cancels the query.</param>
    /// <param name="previous">An earlier result, whose nodes are also queried; or null.</param>
    /// <exception cref="LogBrokerException">No node responds, or all reject the request.</exception>
    public static async Task<SurveyView> RunAsync(
        LogBrokerClient quick, LogBrokerClient retrying, string? topic, CancellationToken ct, SurveyView? previous = null)
    {
        (List<NodeReport> responses, List<QueryFailure> failures) =
            await QueryAllAsync(quick, topic, previous?.Nodes.Select(n => n.Description) ?? [], ct);
        if (responses.Count == 0)
        {
            ClusterNodes known = await retrying.Cluster.ListNodesAsync(server: null, ct);
            await retrying.Cluster.ListPartitionsAsync(topic, server: null, ct);
            (responses, failures) = await QueryAllAsync(quick, topic, known.Nodes.Where(n => n.NodeId == known.NodeId), ct);
        }

        return responses.Count > 0
            ? await AwaitLeadersAsync(quick, topic, responses, failures, ct)
            : throw new ServerUnreachableException($"cannot reach {failures[0].Server}: {failures[0].Reason}");
    }

    /// <summary>Queries the responding nodes again while a leader changes. On timeout, returns what they last reported.</summary>
    private static async Task<SurveyView> AwaitLeadersAsync(
        LogBrokerClient client, string? topic, List<NodeReport> responses, List<QueryFailure> failures, CancellationToken ct)
    {
        TimeProvider time = client.Options.TimeProvider;
        TimeSpan timeout = client.Options.RequestTimeout < LeaderWaitMax ? client.Options.RequestTimeout : LeaderWaitMax;
        SurveyView view = ClusterMerge.Merge(responses, failures);
        long begin = time.GetTimestamp();
        while (time.GetElapsedTime(begin) < timeout && view.IsLeaderChanging())
        {
            await Task.Delay(RetryInterval, time, ct);
            responses = await QueryNodesAsync(client, responses.Select(r => r.Server), topic, failures, ct);
            if (responses.Count == 0)
            {
                break;
            }

            view = ClusterMerge.Merge(responses, failures);
        }

        return view;
    }

    private static async Task<(List<NodeReport> Responses, List<QueryFailure> Failures)> QueryAllAsync(
        LogBrokerClient client, string? topic, IEnumerable<NodeDescription> more, CancellationToken ct)
    {
        var responses = new List<NodeReport>();
        var failures = new List<QueryFailure>();
        var requested = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        string[] next = [.. client.Cluster.Servers.Union(more.Select(n => n.Address).Where(a => a.Length > 0))];
        while (next.Length > 0)
        {
            requested.UnionWith(next);
            responses.AddRange(await QueryNodesAsync(client, next, topic, failures, ct));
            var known = responses.Select(a => a.NodeId).ToHashSet();
            next =
            [
                .. responses.SelectMany(a => a.Nodes.Nodes)
                    .Where(n => n.Address.Length > 0 && !known.Contains(n.NodeId) && !requested.Contains(n.Address))
                    .Select(n => n.Address).Distinct(StringComparer.OrdinalIgnoreCase).Take(ServersMax - requested.Count),
            ];
        }

        return (responses, failures);
    }

    /// <summary>Returns the responses, and adds the servers that gave none to <paramref name="failures"/>.</summary>
    private static async Task<List<NodeReport>> QueryNodesAsync(
        LogBrokerClient client, IEnumerable<string> servers, string? topic, List<QueryFailure> failures, CancellationToken ct)
    {
        var results = await Task.WhenAll(servers.Select(server => QueryNodeAsync(client, server, topic, ct)));
        failures.AddRange(results.Where(r => r.Response is null).Select(r => new QueryFailure(r.Server, r.Reason)));
        return [.. results.Select(r => r.Response).OfType<NodeReport>()];
    }

    /// <summary>Queries a node, and once more if the look-up of its name outlasted the first query.</summary>
    private static async Task<(string Server, NodeReport? Response, string Reason)> QueryNodeAsync(
        LogBrokerClient client, string server, string? topic, CancellationToken ct)
    {
        var result = await QueryOnceAsync(client, server, topic, ct);
        if (result.Response is not null || client.Options.PendingLookup(server) is not { } lookup)
        {
            return result;
        }

        await lookup.WaitAsync(ct);
        return await QueryOnceAsync(client, server, topic, ct);
    }

    private static async Task<(string Server, NodeReport? Response, string Reason)> QueryOnceAsync(
        LogBrokerClient client, string server, string? topic, CancellationToken ct)
    {
        try
        {
            Task<ClusterNodes> nodes = client.Cluster.ListNodesAsync(server, ct);
            Task<IReadOnlyList<ClusterPartition>> partitions = client.Cluster.ListPartitionsAsync(topic, server, ct);
            Task<ClusterStatus> status = client.Cluster.GetStatusAsync(server, ct);
            await Task.WhenAll(nodes, partitions, status);
            return (server, new NodeReport(server, await nodes, await partitions, await status), "");
        }
        catch (LogBrokerException e)
        {
            return (server, null, ReasonOf(e, server));
        }
    }

    private static string ReasonOf(LogBrokerException failure, string server)
    {
        if (failure.Reason == ErrorCode.Timeout)
        {
            return "request timed out";
        }

        string prefix = $"cannot reach {server}: ";
        return failure.Message.StartsWith(prefix, StringComparison.OrdinalIgnoreCase) ? failure.Message[prefix.Length..] : failure.Message;
    }
}
