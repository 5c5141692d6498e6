using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Follows the topics of a worker that reads all of its queue. A deleted topic leaves the queue, so one that is created again must be added
/// again. A topic that an operator has removed from the queue stays removed. For one caller at a time.
/// </summary>
internal sealed class RecreatedTopics(LogBrokerClient client, string queue)
{
    /// <summary>A topic counts as removed after this many lookups in a row, because a node may not know of its deletion yet.</summary>
    private const int RemovedLookupsMin = 3;

    private readonly Dictionary<string, KnownTopic> _known = [];
    private bool _hasReportedNoTopic;

    /// <summary>Takes the topics that the queue reads now, and returns them with those that were added again.</summary>
    public async Task<List<TopicMetadata>> AddAgainAsync(IReadOnlyList<TopicMetadata> read, CancellationToken cancellation)
    {
        List<TopicMetadata> topics = [.. read];
        foreach (string name in _known.Keys.Except(read.Select(static topic => topic.Name)).ToArray())
        {
            if (await FindRecreatedAsync(name, cancellation).ConfigureAwait(false) is { } recreated)
            {
                var update = new QueueUpdate { AddTopics = [name] };
                await client.Queues.UpdateAsync(queue, update, validateOnly: false, cancellation).ConfigureAwait(false);
                topics.Add(recreated);
            }
        }

        foreach (TopicMetadata topic in read)
        {
            _known.TryAdd(topic.Name, new KnownTopic(topic.TopicId));
            _known[topic.Name].OnRead(topic.TopicId);
        }

        if (topics.Count == 0 && _known.Count == 0 && !_hasReportedNoTopic)
        {
            LogEvents.QueueHasNoTopic(client.Calls.Log, queue);
        }

        _hasReportedNoTopic = topics.Count == 0 && _known.Count == 0;
        return topics;
    }

    /// <summary>Returns null while the topic is missing, and if it is still the one that the queue has read.</summary>
    private async Task<TopicMetadata?> FindRecreatedAsync(string name, CancellationToken cancellation)
    {
        KnownTopic known = _known[name];
        TopicMetadata found;
        try
        {
            found = await client.Metadata.RefreshAsync(name, cancellation).ConfigureAwait(false);
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.UnknownTopicOrPartition)
        {
            if (!known.IsDeleted)
            {
                LogEvents.QueueTopicDeleted(client.Calls.Log, queue, name);
            }

            known.IsDeleted = true;
            return null;
        }
        catch (LogBrokerException e) when (e.Reason == ErrorCode.NotAuthorized)
        {
            _known.Remove(name);
            return null;
        }

        if (found.TopicId != known.Id)
        {
            return found;
        }

        if (++known.RemovedLookups >= RemovedLookupsMin)
        {
            _known.Remove(name);
        }

        return null;
    }

    private sealed class KnownTopic(string id)
    {
        private string _lastSeenId = id;

        public string Id { get; private set; } = id;

        public bool IsDeleted { get; set; }

        public int RemovedLookups { get; set; }

        /// <summary>Takes a new id when it is seen twice, because the queue's definition may be older than the first.</summary>
        public void OnRead(string seenId)
        {
            if (seenId == _lastSeenId)
            {
                Id = seenId;
            }

            _lastSeenId = seenId;
            IsDeleted = false;
            RemovedLookups = 0;
        }
    }
}
