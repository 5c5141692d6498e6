using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>Routes partitions to their leaders' senders, one per server, and refreshes stale leaders. Thread-safe.</summary>
internal sealed class LeaderRoutes
{
    private readonly ProducerCore _core;
    private readonly ConcurrentDictionary<string, Lazy<NodeSender>> _senders = new(StringComparer.OrdinalIgnoreCase);
    private readonly CancellationTokenSource _closing = new(); // has no timer, and is never disposed of
    private readonly Lock _lock = new(); // prevents pre-connecting a sender while the others close

    public LeaderRoutes(ProducerCore core)
    {
        _core = core;
        core.Metadata.LeaderChanged += OnLeaderChanged;
    }

    /// <summary>Posts a partition to the sender of its leader; see <see cref="NodeSender.Post"/>.</summary>
    public void Schedule(PartitionQueue partition, bool maySendInline = false)
    {
        if (_core.Metadata.LeaderOf(partition.Topic, partition.Partition) is { } leader)
        {
            NodeSender sender = SenderOf(leader.Server);
            partition.AssignTo(sender);
            sender.Post(partition, maySendInline);
            return;
        }

        partition.BackOff(null, _core.Metadata.NoLeader(new TopicPartition(partition.Topic, partition.Partition)));
        if (_core.FindTopic(partition.Topic) is { } topic)
        {
            RefreshLeaders(topic);
        }
    }

    /// <summary>Refreshes a topic's possibly stale leaders from a different node than last time, with backoff.</summary>
    public void RefreshLeaders(TopicQueue topic)
    {
        if (topic.MayRefreshLeaders(_core.Now()))
        {
            _ = RefreshAsync(topic.Name, useOtherServer: true);
        }
    }

    /// <summary>Refreshes the leaders of a server's partitions, because the server is unreachable or stopping.</summary>
    public void SuspectLeaders(string server, bool isUnreachable)
    {
        if (isUnreachable)
        {
            _core.Calls.Servers.MarkUnreachable(server);
        }
        else
        {
            _core.Calls.Servers.Suspect(server);
        }

        foreach (TopicQueue topic in _core.Topics)
        {
            if (topic.Partitions.Any(p => p.HasWork && _core.Metadata.LeaderOf(p.Topic, p.Partition)?.Server == server))
            {
                RefreshLeaders(topic);
            }
        }
    }

    /// <summary>Refreshes the metadata of a topic. Never fails.</summary>
    public async Task RefreshAsync(string topic, bool useOtherServer)
    {
        try
        {
            TopicMetadata metadata = await _core.Metadata.RefreshAsync(topic, CancellationToken.None, useOtherServer).ConfigureAwait(false);
            _core.FindTopic(topic)?.ApplyMetadata(metadata);
        }
        catch (Exception e) when (e is LogBrokerException or ObjectDisposedException)
        {
            LogEvents.MetadataNotRefreshed(_core.Log, topic, e.Message);
        }
    }

    /// <summary>Refreshes idle topics too, so that their next record may go to an added partition. Never fails.</summary>
    public async Task RefreshAllAsync()
    {
        foreach (TopicQueue topic in _core.Topics.Where(topic => _core.Metadata.Has(topic.Name) && !_closing.IsCancellationRequested))
        {
            await RefreshAsync(topic.Name, useOtherServer: false).ConfigureAwait(false);
        }
    }

    /// <summary>Opens a stream to a node that will lead a partition of a topic, so that no batch waits for that. Never fails.</summary>
    public async Task ConnectAheadAsync(int nodeId, string topic)
    {
        if (_core.Calls.Servers.AddressOf(nodeId) is null)
        {
            await RefreshAsync(topic, useOtherServer: false).ConfigureAwait(false);
        }

        lock (_lock)
        {
            if (!_closing.IsCancellationRequested && _core.Calls.Servers.AddressOf(nodeId) is { } server)
            {
                SenderOf(server).Preconnect();
            }
        }
    }

    /// <summary>Closes the streams. Unacknowledged batches are lost.</summary>
    public async Task CloseAsync()
    {
        Task opensEnded;
        lock (_lock)
        {
            opensEnded = _closing.CancelAsync();
        }

        await opensEnded.ConfigureAwait(false);
        _core.Metadata.LeaderChanged -= OnLeaderChanged;
        foreach (Lazy<NodeSender> sender in _senders.Values)
        {
            await sender.Value.CloseAsync().ConfigureAwait(false);
        }
    }

    private NodeSender SenderOf(string server) => _senders.GetOrAdd(
        server, static (s, routes) => new Lazy<NodeSender>(() => new NodeSender(routes._core, s, routes._closing.Token)), this).Value;

    private void OnLeaderChanged(TopicPartition changed)
    {
        // Read once: a re-created topic may have fewer partitions a moment later.
        if (_core.FindTopic(changed.Topic)?.Partitions is { } known && changed.Partition < known.Length)
        {
            known[changed.Partition].FollowLeader();
        }
    }
}
