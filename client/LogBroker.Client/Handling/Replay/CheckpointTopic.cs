using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The compacted topic beside a dead-letter topic in which replays and redrives store their progress.</summary>
internal sealed class CheckpointTopic(LogBrokerClient client, string deadLetterTopic)
{
    public string Name { get; } = deadLetterTopic + TopicName.ReplaysSuffix;

    /// <summary>Reads all keys and values with the times at which they were saved, oldest first.</summary>
    public async Task<List<(string Key, string? Value, DateTimeOffset SavedAt)>> ReadAsync(CancellationToken cancellation)
    {
        try
        {
            return await client.ReadAsync<string?, string?>(Name, Position.Start, Position.End, cancellationToken: cancellation)
                .Select(static saved => (saved.Key ?? "", saved.Value, saved.Timestamp)).ToListAsync(cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            // Nothing was stored yet.
            return [];
        }
    }

    /// <summary>Writes keys and values, and creates the topic if it is missing.</summary>
    public async Task SaveAsync(IEnumerable<(string Key, string Value)> entries, CancellationToken cancellation)
    {
        await client.Topics.EnsureAsync(Name, Configure, cancellation).ConfigureAwait(false);
        await using Producer producer = client.CreateProducer(DeadLetterWriter.Options);
        Producer<string, string> checkpoints = producer.For<string, string>(Name);
        await Task.WhenAll(entries.Select(e => checkpoints.ProduceAsync(e.Key, e.Value, cancellationToken: cancellation).AsTask()))
            .ConfigureAwait(false);
    }

    private static void Configure(TopicSpec spec)
    {
        spec.Partitions = 1;
        spec.Config["cleanup.policy"] = "compact";
        spec.Config["durability"] = "fsync";
    }
}
