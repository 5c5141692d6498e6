using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>A topic's partitions and the partition choice. The count only grows, unless the topic is re-created. Thread-safe.</summary>
internal sealed class TopicQueue(ProducerCore core, string name)
{
    private readonly Lock _lock = new();
    private volatile PartitionQueue[] _partitions = [];
    private volatile int _messageBytesMax = Limits.BatchBytesDefault;
    private volatile int _sticky = -1;
    private string _topicId = "";
    private int _stickyBytes;
    private long _metadataAt;
    private long _refreshNotBefore;
    private int _refreshes;

    public string Name => name;

    /// <summary>The queue of records that cannot be appended immediately.</summary>
    public AppendQueue AppendQueue { get; } = new();

    /// <summary>Empty until the topic's metadata is known.</summary>
    public PartitionQueue[] Partitions => _partitions;

    /// <summary>The largest batch the topic accepts, in bytes.</summary>
    public int MessageBytesMax => _messageBytesMax;

    /// <summary>The monotonic time of the last metadata update.</summary>
    public long MetadataAt => Volatile.Read(ref _metadataAt);

    /// <summary>Applies the topic's metadata.</summary>
    public void ApplyMetadata(TopicMetadata metadata)
    {
        if (metadata.Partitions is [{ ReplicaNodeIds.Count: > 1 }, ..])
        {
            NotLeaderWarmUp.Begin();
        }

        PartitionQueue[] gone = [];
        lock (_lock)
        {
            _messageBytesMax = metadata.MessageBytesMax > 0
                ? Math.Min(metadata.MessageBytesMax, Limits.BatchBytesMax)
                : Limits.BatchBytesDefault;
            Volatile.Write(ref _metadataAt, core.Now());
            PartitionQueue[] known = _partitions;
            int count = metadata.Partitions.Count;
            bool isRecreated = _topicId.Length > 0 && metadata.TopicId != _topicId;
            _topicId = metadata.TopicId;
            if (count > known.Length)
            {
                _partitions = [.. known, .. Enumerable.Range(known.Length, count - known.Length)
                    .Select(p => new PartitionQueue(core, this, p))];
            }
            else if (isRecreated && count > 0 && count < known.Length)
            {
                _partitions = known[..count];
                gone = known[count..];
            }
        }

        foreach (PartitionQueue partition in gone)
        {
            partition.Close(new LogBrokerException(
                ErrorCode.UnknownTopicOrPartition,
                $"partition {name}/{partition.Partition} is gone: another topic of that name has {metadata.Partitions.Count} partitions")
            {
                Topic = name,
                Partition = partition.Partition,
            });
        }
    }

    /// <summary>Lowers the cached size limit after a broker has rejected a batch as too large.</summary>
    public void LowerMessageBytesMax(int bytesMax)
    {
        lock (_lock)
        {
            _messageBytesMax = Math.Min(_messageBytesMax, bytesMax);
        }
    }

    /// <summary>Fails all pending batches and accepts no more.</summary>
    public void Close(LogBrokerException why)
    {
        foreach (PartitionQueue partition in _partitions)
        {
            partition.Close(why);
        }
    }

    /// <summary>True when the leaders may be refreshed now. The backoff grows each time, until <see cref="ResetRefreshBackoff"/>.</summary>
    public bool MayRefreshLeaders(long now)
    {
        lock (_lock)
        {
            if (now < _refreshNotBefore)
            {
                return false;
            }

            _refreshes++;
            _refreshNotBefore = now + core.Ticks(core.Retry.Wait(_refreshes));
            return true;
        }
    }

    /// <summary>Resets the refresh backoff, because no cached leader is suspected to be stale.</summary>
    public void ResetRefreshBackoff()
    {
        if (Volatile.Read(ref _refreshes) != 0)
        {
            lock (_lock)
            {
                _refreshes = 0;
                _refreshNotBefore = 0;
            }
        }
    }

    /// <summary>The partition of a record, or null when the record names one that is not known.</summary>
    public PartitionQueue? ChoosePartition(in ProducerRecord record)
    {
        PartitionQueue[] partitions = _partitions;
        if (record.Partition is { } named)
        {
            return (uint)named < (uint)partitions.Length ? partitions[named] : null;
        }

        if (partitions.Length == 0)
        {
            return null;
        }

        if (record.Key is { } key)
        {
            return partitions[core.Options.Partitioner.Choose(key.Span, partitions.Length)];
        }

        int sticky = _sticky;
        if ((uint)sticky >= (uint)partitions.Length)
        {
            _sticky = sticky = Random.Shared.Next(partitions.Length);
        }

        return partitions[sticky];
    }

    /// <summary>Called when a batch closes. After a batch's worth of bytes, keyless records move to another partition.</summary>
    public void AdvanceSticky(int partition, int bytes)
    {
        if (partition != _sticky)
        {
            return;
        }

        int sum = Interlocked.Add(ref _stickyBytes, Math.Min(bytes, Limits.BatchBytesMax));
        int count = _partitions.Length;
        if (count > 1 && (bytes == int.MaxValue || sum >= core.Options.BatchBytes))
        {
            Interlocked.Exchange(ref _stickyBytes, 0);
            _sticky = (partition + Random.Shared.Next(1, count)) % count;
        }
    }
}
