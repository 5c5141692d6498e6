using LogBroker.Client;

namespace LogBroker.WebConsole;

/// <summary>Topics, their partitions and their settings.</summary>
internal static class TopicsApi
{
    public static async Task<object> DescribeAsync(ApiCall call)
    {
        SurveyedTopic surveyed = await call.Session.Topics.SurveyAsync(call.Topic, call.Cancellation);
        TopicDescription topic = surveyed.Topic;

        // A user who may not read the configuration gets none.
        IEnumerable<TopicConfigEntry> optional = topic.Config.Count == 0 ? []
            : call.Host.OptionalTopicSettings.Select(s => new TopicConfigEntry(s.Key, s.Value, ConfigOrigin.Default, s.Documentation));
        return new
        {
            Summary = TopicSummary.Of(surveyed),
            topic.TopicId,
            Config = topic.Config.UnionBy(optional, entry => entry.Key).OrderBy(entry => entry.Key, StringComparer.Ordinal),
        };
    }

    /// <summary>Lists a topic's partitions. Replica progress comes from the leaders, because only they know it.</summary>
    public static async Task<object> PartitionsAsync(ApiCall call)
    {
        SurveyedTopic surveyed = await call.Session.Topics.SurveyAsync(call.Topic, call.Cancellation);
        TopicDescription topic = surveyed.Topic;
        ClusterMetadata cluster = await call.Client.Cluster.GetMetadataAsync(cancellationToken: call.Cancellation);
        var leaders = cluster.Nodes.Where(node => node.Address.Length > 0 && topic.Partitions.Any(p => p.LeaderNodeId == node.NodeId));
        var reported = await Task.WhenAll(leaders.Select(async node =>
        {
            try
            {
                return await call.Session.FastClient.Cluster.ListPartitionsAsync(topic.Name, node.Address, call.Cancellation);
            }
            catch (LogBrokerException)
            {
                return [];
            }
        }));
        var led = reported.SelectMany(partitions => partitions).Where(p => p.Replicas.Count > 0).ToLookup(p => p.Partition);
        return topic.Partitions.Select(p => new
        {
            p.Partition,
            p.LeaderNodeId,
            p.LeaderEpoch,
            p.ReplicaNodeIds,
            Figures = surveyed.HasFigures(p) ? new { p.LogStartOffset, p.HighWatermark, p.SizeBytes, p.ArchivedBytes } : null,
            p.State,
            Detail = p is { Detail: "", LeaderNodeId: > 0 } && !led.Contains(p.Partition)
                ? $"node {p.LeaderNodeId} has not reported: offsets and replica progress are unknown"
                : p.Detail,
            Progress = led[p.Partition].MaxBy(leader => leader.LeaderEpoch)?.Replicas ?? [],
        });
    }

    public static async Task<object> CreateAsync(ApiCall call)
    {
        NewTopic request = await call.Exchange.ReadAsync<NewTopic>();
        void Configure(TopicSpec spec)
        {
            spec.Partitions = request.Partitions;
            spec.ReplicationFactor = request.Replicas;
            if (request.IsTable)
            {
                spec.Config["cleanup.policy"] = "compact";
            }
            else if (request.Retention is { Length: > 0 } retention)
            {
                spec.Config["retention.ms"] = retention;
            }
        }

        return TopicSummary.Of(await call.Client.Topics.CreateAsync(call.Topic, Configure, cancellationToken: call.Cancellation));
    }

    /// <summary>Deletes the topic that the user has seen, not a later one of the same name.</summary>
    public static async Task<object> DeleteAsync(ApiCall call) =>
        new { TopicId = await call.Client.Topics.DeleteAsync(call.Topic, call.Required("id"), cancellationToken: call.Cancellation) };

    private sealed record NewTopic(int Partitions = 0, int Replicas = 0, bool IsTable = false, string? Retention = null);
}
