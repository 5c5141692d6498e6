using System.Runtime.InteropServices;
using LogBroker.Kafka;
using LogBroker.Metadata;
using LogBroker.Protocol;
using LogBroker.Replication;

namespace LogBroker.Server.Kafka;

/// <summary>
/// The partitions that a client fetches, and the state last sent for each. With a session, requests and responses carry only changes;
/// without one, this object lasts for one request. Not thread-safe: <see cref="FetchSessions"/> gives it to one request at a time.
/// </summary>
internal sealed class FetchSession
{
    private const short FirstVersionWithTopicId = 13;

    private readonly bool _hasTopicIds;

    // Parallel lists: the items to fetch from the broker, and the remaining state of each partition.
    private readonly List<FetchItem> _items;
    private readonly List<PartitionEntry> _states;
    private Dictionary<Key, int>? _indexByKey;
    private TopicCatalog? _resolvedCatalog;
    private int _firstItem;

    public FetchSession(FetchRequest request, short version)
    {
        _hasTopicIds = version >= FirstVersionWithTopicId;
        int count = 0;
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            count += topic.Partitions.Length;
        }

        _items = new List<FetchItem>(count);
        _states = new List<PartitionEntry>(count);
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition partition in topic.Partitions)
            {
                Add(topic, partition);
            }
        }
    }

    /// <summary>The user whose session it is.</summary>
    public string Owner { get; init; } = "";

    /// <summary>The items to fetch from the broker. Valid until the next change.</summary>
    public IReadOnlyList<FetchItem> Items => _items;

    /// <summary>The partitions that had nothing to read in the session's last fetch.</summary>
    public IdlePartitions Idle { get; } = new();

    /// <summary>The partition that is read first: it rotates, so that full responses starve no partition.</summary>
    public int FirstItem => _firstItem < _items.Count ? _firstItem : 0;

    /// <summary>True when a request of this version names topics as the session does.</summary>
    public bool SupportsVersion(short version) => _hasTopicIds == version >= FirstVersionWithTopicId;

    /// <summary>Applies the changes of an incremental request.</summary>
    public void ApplyIncremental(FetchRequest request)
    {
        if (request.Topics.Length == 0 && request.ForgottenTopicsData.Length == 0)
        {
            return;
        }

        Dictionary<Key, int> index = GetIndex();
        foreach (FetchRequest.FetchTopic topic in request.Topics)
        {
            foreach (FetchRequest.FetchPartition partition in topic.Partitions)
            {
                if (index.TryGetValue(new Key(topic.Topic, topic.TopicId, partition.Partition), out int at))
                {
                    _items[at] = ItemOf(_items[at].Partition.Topic, partition);
                    CollectionsMarshal.AsSpan(_states)[at].LastFetchedEpoch = partition.LastFetchedEpoch;
                }
                else
                {
                    Add(topic, partition);
                    index.Add(KeyOf(_items.Count - 1), _items.Count - 1);
                }
            }
        }

        foreach (FetchRequest.ForgottenTopic topic in request.ForgottenTopicsData)
        {
            foreach (int partition in topic.Partitions)
            {
                Remove(index, new Key(topic.Topic, topic.TopicId, partition));
            }
        }
    }

    /// <summary>Resolves topic ids to their current names; an unknown id gets "".</summary>
    public void Resolve(TopicCatalog topics)
    {
        if (!_hasTopicIds || ReferenceEquals(topics, _resolvedCatalog))
        {
            return;
        }

        _resolvedCatalog = topics;
        for (int i = 0; i < _items.Count; i++)
        {
            string name = topics.Find(new TopicId(_states[i].TopicId))?.Name ?? "";
            _items[i] = _items[i] with { Partition = new TopicPartition(name, _items[i].Partition.Partition) };
        }
    }

    /// <summary>The id by which the client knows the topic of a partition; zeros when it uses the name.</summary>
    public Guid TopicIdOf(int at) => _states[at].TopicId;

    /// <summary>The epoch of the last record that a replica has; -1 from consumers.</summary>
    public int LastFetchedEpochOf(int at) => _states[at].LastFetchedEpoch;

    /// <summary>True when two partitions are of one topic.</summary>
    public bool IsSameTopic(int a, int b) =>
        _hasTopicIds ? _states[a].TopicId == _states[b].TopicId : _items[a].Partition.Topic == _items[b].Partition.Topic;

    /// <summary>Records a partition's state as sent, and returns true if it is new to the client. Records and errors always are.</summary>
    public bool MarkSent(int at, in FetchedItem found, bool isRefused)
    {
        bool hasRecords = found.Slice.Length > 0;
        if (hasRecords)
        {
            _firstItem = at + 1;
        }

        // After an error, the partition's offsets are sent again.
        Offset highWatermark = isRefused ? Offset.None : found.HighWatermark;
        ref PartitionEntry state = ref CollectionsMarshal.AsSpan(_states)[at];
        bool isChanged = hasRecords || isRefused || state.HighWatermark != highWatermark || state.LogStart != found.LogStart
            || state.StableEnd != found.StableEnd;
        state.StableEnd = found.StableEnd;
        state.HighWatermark = highWatermark;
        state.LogStart = found.LogStart;
        return isChanged;
    }

    private static FetchItem ItemOf(string topic, FetchRequest.FetchPartition partition) => new(
        new TopicPartition(topic, partition.Partition),
        new Offset(partition.FetchOffset),
        Math.Clamp(partition.PartitionMaxBytes, 1, Limits.FetchBytesMax),
        KafkaEpochs.Expected(partition.CurrentLeaderEpoch));

    private void Add(FetchRequest.FetchTopic topic, FetchRequest.FetchPartition partition)
    {
        _resolvedCatalog = null;
        _items.Add(ItemOf(topic.Topic, partition));
        _states.Add(new PartitionEntry
        {
            TopicId = topic.TopicId,
            LastFetchedEpoch = partition.LastFetchedEpoch,
            HighWatermark = Offset.None,
            LogStart = Offset.None,
        });
    }

    /// <summary>Moves the last partition into the removed one's slot.</summary>
    private void Remove(Dictionary<Key, int> index, Key key)
    {
        if (!index.Remove(key, out int at))
        {
            return;
        }

        int last = _items.Count - 1;
        if (at < last)
        {
            _items[at] = _items[last];
            _states[at] = _states[last];
            index[KeyOf(at)] = at;
        }

        _items.RemoveAt(last);
        _states.RemoveAt(last);
    }

    /// <summary>The index of each partition. The first call removes duplicates.</summary>
    private Dictionary<Key, int> GetIndex()
    {
        if (_indexByKey is not null)
        {
            return _indexByKey;
        }

        _indexByKey = new Dictionary<Key, int>(_items.Count);
        int kept = 0;
        for (int i = 0; i < _items.Count; i++)
        {
            if (_indexByKey.TryAdd(KeyOf(i), kept))
            {
                _items[kept] = _items[i];
                _states[kept++] = _states[i];
            }
        }

        _items.RemoveRange(kept, _items.Count - kept);
        _states.RemoveRange(kept, _states.Count - kept);
        return _indexByKey;
    }

    private Key KeyOf(int at) => new(_hasTopicIds ? "" : _items[at].Partition.Topic, _states[at].TopicId, _items[at].Partition.Partition);

    private readonly record struct Key(string Topic, Guid TopicId, int Partition);

    private struct PartitionEntry
    {
        public Guid TopicId;
        public int LastFetchedEpoch;
        public Offset HighWatermark;
        public Offset StableEnd;
        public Offset LogStart;
    }
}
