using System.Globalization;

namespace LogBroker.Client;

/// <summary>
/// Stores the progress of replays in a compacted topic. Committed offsets are not enough: they may expire while the dead letters stay, and
/// a replay weeks later would repeat all earlier ones.
/// </summary>
internal sealed class ReplayCheckpoints(LogBrokerClient client, string deadLetterTopic, string replayGroup)
{
    private readonly CheckpointTopic _topic = new(client, deadLetterTopic);

    /// <summary>Returns the range without what earlier replays have done, here or where the topic was mirrored from.</summary>
    public async Task<ReplayRange> SkipReplayedAsync(ReplayRange range, TopicMetadata topic, CancellationToken cancellation)
    {
        long[] from = [.. range.From];
        Dictionary<string, int> partitions = topic.AllIds.Distinct()
            .SelectMany(id => range.Partitions, (id, partition) => (KeyOf(id, partition), partition)).ToDictionary();
        foreach ((string key, string? value, DateTimeOffset savedAt) in await _topic.ReadAsync(cancellation).ConfigureAwait(false))
        {
            if (partitions.TryGetValue(key, out int partition) && long.TryParse(value, CultureInfo.InvariantCulture, out long offset))
            {
                long reused = topic.Partitions.ElementAtOrDefault(partition)?.ReusedSince(savedAt) ?? long.MaxValue;
                from[partition] = Math.Max(from[partition], Math.Min(offset, reused));
            }
        }

        return range with { From = from };
    }

    /// <summary>Stores that everything before the start of the range is replayed.</summary>
    public Task SaveAsync(ReplayRange range, CancellationToken cancellation) => _topic.SaveAsync(
        range.From.Select((offset, p) => (KeyOf(range.DeadLetterTopicId, p), offset.ToString(CultureInfo.InvariantCulture))), cancellation);

    /// <summary>Contains the topic's id, so that a dead-letter topic that was deleted and created again starts without progress.</summary>
    private string KeyOf(string topicId, int partition) => $"{replayGroup}/{topicId}/{partition}";
}
