using LogBroker.Cluster;
using LogBroker.Metadata;
using LogBroker.Protocol;

namespace LogBroker.Server.Stopping;

/// <summary>The probe <c>/healthz/safe-to-stop</c>. It needs no authentication, so it names no topic.</summary>
internal static class SafeToStop
{
    public const string Name = "safe-to-stop";

    /// <summary>Applies <see cref="StopRisk"/> to every partition, with what the leaders report to this node after the call.</summary>
    /// <param name="broker">Null while the node starts.</param>
    public static async Task<ProbeResult> Check(IBroker? broker)
    {
        if (broker is not null && RisksOf(broker, await broker.AwaitLeaderReports(CancellationToken.None)).FirstOrDefault() is { } risk)
        {
            return new(false, $"not safe to stop: a partition {risk}; `logbroker cluster safe-to-stop {broker.NodeId}` names it");
        }

        return new(true, "safe to stop");
    }

    private static IEnumerable<string> RisksOf(IBroker broker, IReadOnlySet<NodeId> reported)
    {
        HashSet<int> running = [.. broker.Nodes.Select(node => node.Node.Value)];
        NodeId[] stopping = [.. broker.AllNodes.Select(node => node.Node).Where(broker.IsStopping)];
        foreach (TopicLocations locations in broker.Topics.Topics.Select(topic => broker.Locate(topic.Name)).OfType<TopicLocations>())
        {
            foreach (var (index, location) in locations.Partitions.Index())
            {
                int[]? inSync = reported.Contains(location.Leader) ? Ids(location.InSync.Except(stopping)) : null;
                var risk = new StopRisk(Ids(location.Replicas), inSync, Ids(locations.Topic.TargetOf(index)?.Nodes ?? []));
                if (risk.Of(broker.NodeId.Value, running) is { } reason)
                {
                    yield return reason;
                }
            }
        }
    }

    private static int[] Ids(IEnumerable<NodeId> nodes) => [.. nodes.Select(node => node.Value)];
}
