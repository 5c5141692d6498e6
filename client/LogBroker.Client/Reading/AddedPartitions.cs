using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Starts reading the partitions that are added to a topic while a reader follows all of its partitions.</summary>
internal sealed class AddedPartitions : IDisposable
{
    private static readonly TimeSpan IntervalMax = TimeSpan.FromSeconds(5);

    private readonly Fetcher _fetcher;
    private readonly Dictionary<string, TopicMetadata> _topics;
    private readonly PeriodicRefresh _refresh;

    /// <param name="fetcher">The reader's fetcher.</param>
    /// <param name="topics">The topics by name, with the partitions that are being read. This object takes it over.</param>
    public AddedPartitions(Fetcher fetcher, Dictionary<string, TopicMetadata> topics)
    {
        _fetcher = fetcher;
        _topics = topics;
        LogBrokerClientOptions options = fetcher.Calls.Options;
        _refresh = new PeriodicRefresh(
            options.TimeProvider, options.MetadataMaxAge < IntervalMax ? options.MetadataMaxAge : IntervalMax, CheckAsync);
    }

    public void Dispose() => _refresh.Dispose();

    private async Task CheckAsync()
    {
        try
        {
            ClusterMetadata metadata = await _fetcher.Calls.GetMetadataAsync([.. _topics.Keys], _fetcher.Stopping).ConfigureAwait(false);
            foreach (TopicMetadata topic in metadata.Topics)
            {
                BeginAdded(topic);
            }
        }
        catch (Exception e) when (e is LogBrokerException or OperationCanceledException or ObjectDisposedException)
        {
            // The fetches decide when an outage ends the reader.
            LogEvents.MetadataNotRefreshed(_fetcher.Calls.Log, string.Join(", ", _topics.Keys), e.Message);
        }
    }

    /// <summary>All records of a new partition were written after the reader began, so it reads them from offset 0.</summary>
    private void BeginAdded(TopicMetadata topic)
    {
        if (_topics.GetValueOrDefault(topic.Name) is not { } known
            || known.TopicId != topic.TopicId
            || topic.Partitions.Count <= known.Partitions.Count)
        {
            return;
        }

        _topics[topic.Name] = topic;
        LogEvents.PartitionsAdded(_fetcher.Calls.Log, topic.Name, topic.Partitions.Count);
        _fetcher.Begin(topic.Partitions.Skip(known.Partitions.Count).Select(added =>
            new PartitionCursor(new TopicPartition(topic.Name, added.Partition), 0, long.MaxValue) { TopicId = topic.TopicId }));
    }
}
