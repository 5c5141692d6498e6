using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>The reports of the partition leaders for one request. Immutable once returned.</summary>
/// <param name="Partitions">The report for each partition.</param>
/// <param name="Responded">The nodes that responded, including this one.</param>
internal sealed record LoadResponses(Dictionary<PartitionId, PartitionLoad> Partitions, HashSet<NodeId> Responded)
{
    /// <summary>See <see cref="LoadsReport.SpareBytes"/>.</summary>
    public Dictionary<NodeId, long> SpareBytes { get; } = [];
}

/// <summary>
/// Requests the sizes and reassignment progress of the partitions that other nodes lead, and responds to such requests. Messages may be
/// lost, so the requester waits up to a timeout and uses what has arrived. Thread-safe.
/// </summary>
public sealed class LeaderLoads(LocalNode self, DiskSpaceGuard disk, PeerRouter peers, ClusterView cluster, TickWatches watches)
{
    private const int WaitMsMax = 1_500;

    private readonly Lock _lock = new();
    private readonly Dictionary<long, LoadResponses> _pendingQueries = [];
    private long _lastQueryId;

    /// <summary>Queries all reachable nodes.</summary>
    internal async Task<LoadResponses> Query(bool onlyMoving, CancellationToken cancellation)
    {
        NodeId[] requested = [.. cluster.Nodes.Where(ShouldQuery).Select(n => n.Node)];
        var responses = new LoadResponses(LocalLoads(onlyMoving).ToDictionary(l => l.Partition), [self.Id]);
        responses.SpareBytes[self.Id] = SpareBytes();
        long number;
        lock (_lock)
        {
            number = ++_lastQueryId;
            _pendingQueries.Add(number, responses);
        }

        try
        {
            foreach (NodeId node in requested)
            {
                peers.Send(node, new LoadsQuery(number, onlyMoving));
            }

            await watches.Until(() => HaveAllResponded(responses, requested), WaitMsMax).WaitAsync(cancellation);
            return responses;
        }
        finally
        {
            lock (_lock)
            {
                _pendingQueries.Remove(number);
            }
        }
    }

    /// <summary>Whether any partition of a topic has a record; null if that depends on a leader that does not respond.</summary>
    public async Task<bool?> HasRecords(HostedTopic topic, CancellationToken cancellation)
    {
        if (topic.Partitions.Any(p => p.Replica is { View.Serves: true } replica && !IsEmpty(replica)))
        {
            return true;
        }

        LoadResponses responses = await Query(onlyMoving: false, cancellation);
        PartitionLoad?[] loads =
            [.. topic.Partitions.Select(p => responses.Partitions.GetValueOrDefault(new PartitionId(topic.Info.Id, p.Index)))];
        if (loads.Any(load => load is { IsEmpty: false }))
        {
            return true;
        }

        return loads.Contains(null) ? null : false;
    }

    /// <summary>The size of a partition: as reported by its leader, else that of the local replica, else 0.</summary>
    internal Func<PartitionId, long> SizesFrom(LoadResponses responses)
    {
        Dictionary<PartitionId, long> localSizes = peers.All().ToDictionary(r => r.Id, r => r.Log.SizeBytes);
        return id => responses.Partitions.GetValueOrDefault(id)?.Bytes ?? localSizes.GetValueOrDefault(id);
    }

    /// <summary>Responds to another node's request.</summary>
    public void Respond(NodeId to, LoadsQuery requested)
    {
        PartitionLoad[][] parts = [.. LocalLoads(requested.OnlyMoving).Chunk(LoadsReport.LoadsMax).DefaultIfEmpty([])];
        long spareBytes = SpareBytes();
        for (int i = 0; i < parts.Length; i++)
        {
            peers.Send(to, new LoadsReport(requested.Round, parts[i], IsLast: i == parts.Length - 1) { SpareBytes = spareBytes });
        }
    }

    /// <summary>Handles a response; late ones are ignored.</summary>
    public void OnResponse(NodeId from, LoadsReport report)
    {
        lock (_lock)
        {
            if (!_pendingQueries.TryGetValue(report.Round, out LoadResponses? responses))
            {
                return;
            }

            foreach (PartitionLoad load in report.Loads)
            {
                responses.Partitions[load.Partition] = load;
            }

            if (report.SpareBytes is { } spareBytes)
            {
                responses.SpareBytes[from] = spareBytes;
            }

            if (report.IsLast)
            {
                responses.Responded.Add(from);
            }
        }
    }

    private long SpareBytes()
    {
        DiskSpace space = disk.Space;
        return space.FreeBytes - Math.Max(space.TotalBytes / 100 * self.Settings.DiskLowPercent, disk.HeadroomBytes(space.TotalBytes));
    }

    private bool ShouldQuery(NodeRecord node) => node.Node != self.Id && peers.IsReachable(node.Node);

    private bool HaveAllResponded(LoadResponses responses, NodeId[] requested)
    {
        lock (_lock)
        {
            return requested.All(n => responses.Responded.Contains(n) || !peers.IsReachable(n));
        }
    }

    private IEnumerable<PartitionLoad> LocalLoads(bool onlyMoving) => peers.All()
        .Where(r => r.View.Leader == self.Id && (!onlyMoving || r.Move is not null))
        .Select(r => new PartitionLoad(r.Id, r.Log.SizeBytes, r.View.Serves && r.Progress.All(p => p.IsInSync), r.Move)
        {
            IsEmpty = IsEmpty(r),
        });

    private static bool IsEmpty(PartitionReplica replica) => replica.Context.KnownStart >= replica.Log.Bounds.End;
}
