using LogBroker.Client;

namespace LogBroker.Cli;

/// <summary>Notices partitions that are added to a topic while a command follows it.</summary>
internal static class PartitionWatch
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    /// <summary>Waits until the topic has more than <paramref name="known"/> partitions. Reports and returns the new ones.</summary>
    public static async Task<int[]> AddedAsync(
        CommandContext context, LogBrokerClient client, string topic, int known, CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(Interval, context.Host.Time, ct);
            try
            {
                ClusterMetadata metadata = await client.Cluster.GetMetadataAsync([topic], ct);
                if (metadata.Topics is [{ Partitions.Count: var count }] && count > known)
                {
                    context.Info($"topic {topic} has {count} partitions now; the new ones are read from their start");
                    return [.. Enumerable.Range(known, count - known)];
                }
            }
            catch (LogBrokerException)
            {
                // Ignored: the command's record readers decide when an outage ends it.
            }
        }
    }
}
