using System.Globalization;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Stores the progress of replays in a compacted topic. Committed offsets are not enough: they expire while the dead letters stay, and a
/// replay weeks later would repeat all earlier ones.
/// </summary>
internal sealed class ReplayCheckpoints(LogBrokerClient client, string deadLetterTopic, string replayGroup)
{
    private readonly string _topic = deadLetterTopic + ".replays";

    /// <summary>Returns the range without what earlier replays have done.</summary>
    public async Task<ReplayRange> SkipReplayedAsync(ReplayRange range, CancellationToken cancellation)
    {
        long[] from = [.. range.From];
        Dictionary<string, int> partitions = range.Partitions.ToDictionary(p => KeyOf(range, p));
        try
        {
            await foreach (Record<string?, string?> saved in client
                .ReadAsync<string?, string?>(_topic, Position.Start, Position.End, cancellationToken: cancellation).ConfigureAwait(false))
            {
                if (partitions.TryGetValue(saved.Key ?? "", out int partition)
                    && long.TryParse(saved.Value, CultureInfo.InvariantCulture, out long offset))
                {
                    from[partition] = Math.Max(from[partition], offset);
                }
            }
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            // No replay has run yet.
        }

        return range with { From = from };
    }

    /// <summary>Stores that everything before the start of the range is replayed.</summary>
    public async Task SaveAsync(ReplayRange range, CancellationToken cancellation)
    {
        await client.Topics.EnsureAsync(_topic, Configure, cancellation).ConfigureAwait(false);
        await using Producer producer = client.CreateProducer(DeadLetterWriter.Options);
        Producer<string, string> checkpoints = producer.For<string, string>(_topic);
        for (int partition = 0; partition < range.From.Length; partition++)
        {
            string offset = range.From[partition].ToString(CultureInfo.InvariantCulture);
            await checkpoints.ProduceAsync(KeyOf(range, partition), offset, cancellationToken: cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Contains the topic's id, so that a dead-letter topic that was deleted and created again starts without progress.</summary>
    private string KeyOf(ReplayRange range, int partition) => $"{replayGroup}/{range.DeadLetterTopicId}/{partition}";

    private static void Configure(TopicSpec spec)
    {
        spec.Partitions = 1;
        spec.Config["cleanup.policy"] = "compact";
        spec.Config["durability"] = "fsync";
    }
}
