using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Cluster;

/// <summary>Requests copies of damaged batches from the other replicas (R64 in docs/internals/replication.md). Thread-safe.</summary>
internal sealed class CopyClient(ReplicaEnvironment env)
{
    /// <summary>Enough for the largest batch on a slow link. A broken link ends the wait sooner.</summary>
    private const int ResponseMs = 10_000;

    private readonly PendingRequests<Guid, CopiesResponse> _requests = new(env.Self, env.Peers.IsReachable);

    /// <summary>The other nodes that have, or are getting, a replica of a partition.</summary>
    public NodeId[] OtherReplicasOf(PartitionInfo partition) =>
    [
        .. (env.Peers.Nodes?.Peers.Others ?? []).Select(peer => peer.Node).Where(node => partition.IsMetadata || partition.Includes(node)),
    ];

    /// <summary>Those that have reported their replica, voters first.</summary>
    public NodeId[] SourcesAmong(PartitionInfo partition, IEnumerable<ReportedReplica> reports) =>
    [
        .. reports.OrderByDescending(report => report.CanVote)
            .Select(report => report.Node)
            .Intersect(OtherReplicasOf(partition)),
    ];

    /// <summary>Asks one node after the other, until one sends batches that <paramref name="accepts"/> takes.</summary>
    public async Task<CopySearch> Search(PartitionId id, LogPosition wanted, NodeId[] sources, Func<ReadOnlyMemory<byte>, bool> accepts)
    {
        var refusals = new Dictionary<NodeId, CopiesResponse>();
        foreach (NodeId node in sources.Where(env.Peers.IsReachable))
        {
            if (await Request(node, id, wanted) is not { HasReplica: true } response)
            {
                continue;
            }

            if (!response.Batches.IsEmpty && accepts(response.Batches.Memory))
            {
                return new CopySearch(wanted, response, refusals);
            }

            refusals[node] = response;
        }

        return new CopySearch(wanted, Found: null, refusals);
    }

    /// <summary>Says why a search has found no copy.</summary>
    public string Explain(PartitionInfo partition, CopySearch search)
    {
        NodeId[] silent = [.. OtherReplicasOf(partition).Except(search.Refusals.Keys)];
        string batch = $"the batch with offset {search.Wanted.Offset}";
        return silent.Length > 0
            ? $"{batch} needs a copy from node {string.Join(',', silent)}, which is unreachable or starting"
            : $"no replica has an intact copy of {batch}; see docs/operations/damaged-data.md";
    }

    public void OnResponse(CopiesResponse response) => _requests.Complete(response.RequestId.ToIdOrEmpty(), response);

    public void Tick() => _requests.Tick();

    public void Stop() => _requests.Stop();

    private Task<CopiesResponse?> Request(NodeId node, PartitionId partition, LogPosition wanted)
    {
        Guid id = env.Self.Settings.NewId();
        var request = new CopiesRequest
        {
            RequestId = id.ToBytes(),
            TopicId = partition.Topic.Value.ToBytes(),
            Index = partition.Index,
            Epoch = wanted.Epoch.Value,
            Offset = wanted.Offset.Value,
        };
        return _requests.Call(id, node, ResponseMs, () => env.Peers.Send(node, new CopiesRequestMessage(request)), CancellationToken.None);
    }
}

/// <summary>The result of asking the other replicas for a batch.</summary>
/// <param name="Wanted">The batch's epoch, and one of its offsets.</param>
/// <param name="Found">The response with a copy, or null.</param>
/// <param name="Refusals">The responses without one.</param>
internal sealed record CopySearch(LogPosition Wanted, CopiesResponse? Found, IReadOnlyDictionary<NodeId, CopiesResponse> Refusals);
