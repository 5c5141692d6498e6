using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The address and node id of a partition's leader or of another replica, with the leader epoch.</summary>
internal readonly record struct LeaderLocation(string Server, int NodeId, int Epoch);

/// <summary>
/// Caches topics and leaders. It fetches metadata on first use and when an entry is expired or wrong; concurrent lookups of a topic share
/// one request. A leader is replaced only by one with a later epoch, so slow nodes and late responses cannot bring an old one back.
/// Thread-safe: leaders change under one lock and are read without it.
/// </summary>
internal sealed class MetadataCache(BrokerCalls calls)
{
    private readonly ConcurrentDictionary<string, Entry> _topics = new(StringComparer.Ordinal);
    private readonly Dictionary<string, Task<Entry>> _inFlight = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private readonly int _seed = Random.Shared.Next(1024);

    /// <summary>Raised outside of any lock, after a partition's new leader is visible in the cache.</summary>
    public event Action<TopicPartition>? LeaderChanged;

    /// <summary>True if the topic existed when it was last requested.</summary>
    public bool Has(string topic) => _topics.ContainsKey(topic);

    /// <summary>Returns the cached topic, or refreshes it if it has expired.</summary>
    /// <exception cref="LogBrokerException">It does not exist, or no broker is reachable.</exception>
    public ValueTask<TopicMetadata> GetAsync(string topic, CancellationToken cancellation) =>
        _topics.TryGetValue(topic, out Entry? known) && !IsExpired(known)
            ? new(known.Topic)
            : new(RefreshAsync(topic, cancellation));

    /// <summary>
    /// Fetches the metadata. <paramref name="useOtherServer"/> picks another node because the last response did not help.
    /// </summary>
    /// <exception cref="LogBrokerException">The topic does not exist, or no broker is reachable.</exception>
    public async Task<TopicMetadata> RefreshAsync(string topic, CancellationToken cancellation, bool useOtherServer = false)
    {
        Task<Entry>? fetch;
        lock (_lock)
        {
            if (!_inFlight.TryGetValue(topic, out fetch))
            {
                fetch = Task.Run(() => FetchAsync(topic, useOtherServer), CancellationToken.None);
                _inFlight.Add(topic, fetch);
            }
        }

        Entry entry = await fetch.WaitAsync(cancellation).ConfigureAwait(false);
        return entry.Topic;
    }

    /// <summary>The cached leader of a partition; null if it has none or the partition is unknown.</summary>
    public LeaderLocation? LeaderOf(string topic, int partition) =>
        Find(topic, partition) is { LeaderNodeId: not 0 } p && calls.Servers.AddressOf(p.LeaderNodeId) is { } server
            ? new LeaderLocation(server, p.LeaderNodeId, p.LeaderEpoch)
            : null;

    /// <summary>
    /// The error for a partition without a leader. A damaged replica is a permanent error in a single-node cluster. With several nodes it
    /// is retriable, because another node may become leader at any moment.
    /// </summary>
    public LogBrokerException NoLeader(TopicPartition partition)
    {
        PartitionMetadata? known = Find(partition.Topic, partition.Partition);
        LogBrokerException? error = known?.ReplicaError is { Code: not 0 } status
            ? CallErrors.ToException(status, new CallInfo(null, partition.Topic, partition.Partition))
            : null;
        return error is not null && !calls.Servers.HasSeveral
            ? error
            : new LogBrokerException(
                ErrorCode.NotLeader, $"{partition} has no known leader" + (error is null ? "" : ", and " + error.Message))
            {
                Topic = partition.Topic,
                Partition = partition.Partition,
                Details = error?.Details ?? new Dictionary<string, string>(),
            };
    }

    /// <summary>
    /// Picks a replica for follower fetching: one in the client's rack if possible, and the same one as long as it is reachable. Falls back
    /// to the leader if no other replica is known.
    /// </summary>
    public LeaderLocation? ReplicaOf(string topic, int partition)
    {
        if (Find(topic, partition) is not { } p)
        {
            return null;
        }

        string rack = calls.Options.Rack;
        LeaderLocation[] all = [.. p.ReplicaNodeIds.Append(p.LeaderNodeId).Where(static n => n != 0).Distinct()
            .Select(n => (Node: n, Server: calls.Servers.AddressOf(n)))
            .Where(r => r.Server is not null && !calls.Servers.IsInBackoff(r.Server))
            .Select(r => new LeaderLocation(r.Server!, r.Node, p.LeaderEpoch))];
        LeaderLocation[] sameRack = rack.Length == 0 ? [] : [.. all.Where(r => calls.Servers.RackOf(r.NodeId) == rack)];
        LeaderLocation[] candidates = sameRack.Length > 0 ? sameRack : all;
        return candidates.Length > 0 ? candidates[(partition + _seed) % candidates.Length] : LeaderOf(topic, partition);
    }

    /// <summary>Applies the leader hint of an error. Ignores a hint without an epoch or older than the cached leader.</summary>
    /// <returns>True if the leader or its epoch changed.</returns>
    public bool ApplyLeaderHint(string topic, int partition, LogBrokerException error)
    {
        PartitionMetadata? known = Find(topic, partition);
        if (known is null)
        {
            return false;
        }

        int node = known.LeaderNodeId;
        int epoch = 0;
        if (LeaderHint.TryRead(error, out LeaderHint hint))
        {
            node = hint.NodeId;
            epoch = hint.Epoch;
            if (hint.Address is not null && epoch > 0 && (known.LeaderNodeId == 0 || epoch >= known.LeaderEpoch))
            {
                calls.Servers.Learn(node, hint.Address);
            }
        }
        else if (error.Reason == ErrorCode.FencedEpoch && node != 0 && calls.Servers.AddressOf(node) == error.Endpoint)
        {
            // The error comes from the cached leader itself, which is in a later epoch.
            epoch = LeaderHint.NumberOf(error, "leaderEpoch");
        }

        if (epoch <= 0 || !TryReplace(topic, partition, node, epoch))
        {
            return false;
        }

        LeaderChanged?.Invoke(new TopicPartition(topic, partition));
        return true;
    }

    private PartitionMetadata? Find(string topic, int partition) =>
        _topics.TryGetValue(topic, out Entry? known) && (uint)partition < (uint)known.Partitions.Length
            ? Volatile.Read(ref known.Partitions[partition])
            : null;

    private bool TryReplace(string topic, int partition, int node, int epoch)
    {
        lock (_lock)
        {
            if (Find(topic, partition) is not { } known || !IsLater(node, epoch, known))
            {
                return false;
            }

            Volatile.Write(ref _topics[topic].Partitions[partition], known with { LeaderNodeId = node, LeaderEpoch = epoch });
            return true;
        }
    }

    // A node that knows no leader does not invalidate the cached one: it may be an isolated candidate.
    private static bool IsLater(int node, int epoch, PartitionMetadata known) =>
        node != 0 && (known.LeaderNodeId == 0 || epoch > known.LeaderEpoch);

    private bool IsExpired(Entry entry) => calls.Options.TimeProvider.GetElapsedTime(entry.FetchedAt) > calls.Options.MetadataMaxAge;

    private async Task<Entry> FetchAsync(string topic, bool useOtherServer)
    {
        try
        {
            TopicMetadata? found = null;
            string server = string.Empty;
            int nodes = 1;
            for (int requested = 0; found is null && requested < nodes; requested++)
            {
                // A node that has just started or is isolated may not know the topic or the other nodes yet.
                (ClusterMetadata metadata, server) = await calls.LoadMetadataAsync(
                    [topic], CancellationToken.None, useOtherServer || requested > 0).ConfigureAwait(false);
                found = metadata.Topics.FirstOrDefault(t => t.Name == topic);
                nodes = Math.Min(Math.Max(metadata.Nodes.Count, calls.Servers.Bootstrap.Count), 5);
            }

            if (found is null)
            {
                _topics.TryRemove(topic, out _);
                throw UnknownTopic(topic, server);
            }

            LogEvents.MetadataRefreshed(calls.Log, topic, server, found.Partitions.Count);
            return Merge(found);
        }
        finally
        {
            lock (_lock)
            {
                _inFlight.Remove(topic);
            }
        }
    }

    private Entry Merge(TopicMetadata found)
    {
        Entry entry;
        var changed = new List<TopicPartition>();
        lock (_lock)
        {
            _topics.TryGetValue(found.Name, out Entry? known);
            if (known?.Topic.TopicId != found.TopicId)
            {
                known = null;
            }

            var partitions = new PartitionMetadata[Math.Max(found.Partitions.Count, known?.Partitions.Length ?? 0)];
            for (int p = 0; p < partitions.Length; p++)
            {
                PartitionMetadata? old = known is not null && p < known.Partitions.Length ? known.Partitions[p] : null;
                PartitionMetadata? fresh = p < found.Partitions.Count ? found.Partitions[p] : null;
                if (old is null || (fresh is not null && IsLater(fresh.LeaderNodeId, fresh.LeaderEpoch, old)))
                {
                    partitions[p] = fresh!;
                    changed.Add(new TopicPartition(found.Name, p));
                }
                else
                {
                    // A recovered partition has its leader before the metadata has the recovery.
                    partitions[p] = fresh is null ? old! : old! with
                    {
                        ReplicaNodeIds = fresh.ReplicaNodeIds,
                        ReplicaError = fresh.ReplicaError ?? old.ReplicaError,
                        Recoveries = fresh.Recoveries.Count > old.Recoveries.Count ? fresh.Recoveries : old.Recoveries,
                    };
                }
            }

            entry = new Entry(found with { Partitions = partitions }, partitions, calls.Options.TimeProvider.GetTimestamp());
            _topics[found.Name] = entry;
        }

        foreach (var partition in changed)
        {
            LeaderChanged?.Invoke(partition);
        }

        return entry;
    }

    private static LogBrokerException UnknownTopic(string topic, string server) => new(
        ErrorCode.UnknownTopicOrPartition,
        $"topic {ShownValue.Of(topic)} does not exist; create it with: logbroker topic create {topic}")
    {
        Topic = topic,
        Endpoint = server,
    };

    /// <summary><c>Partitions</c> is the array inside <c>Topic</c>; its elements are replaced in place on leader changes.</summary>
    private sealed record Entry(TopicMetadata Topic, PartitionMetadata[] Partitions, long FetchedAt);
}
