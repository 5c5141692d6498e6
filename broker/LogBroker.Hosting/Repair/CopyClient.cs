using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Hosting;

/// <summary>Requests copies of damaged batches from the other replicas (R64 in docs/internals/replication.md). Thread-safe.</summary>
public sealed class CopyClient(ReplicaEnvironment env)
{
    /// <summary>Enough for the largest batch on a slow link. A broken link ends the wait sooner.</summary>
    private const int ResponseMs = 10_000;

    private readonly PendingRequests<Guid, CopiesResponse> _requests = new(env.Self, env.Peers.IsReachable);

    /// <summary>Where an operator goes on when there is no copy.</summary>
    internal static string AdviceFor(PartitionInfo partition) =>
        (partition.IsMetadata ? "" : $"`logbroker cluster recover-partition {partition.Name}` and ") + "docs/operations/damaged-data.md";

    /// <summary>The other nodes that have, or are getting, a replica of a partition.</summary>
    internal NodeId[] OtherReplicasOf(PartitionInfo partition) =>
    [
        .. (env.Peers.Nodes?.Peers.Others ?? []).Select(peer => peer.Node).Where(node => partition.IsMetadata || partition.Includes(node)),
    ];

    /// <summary>Those that have reported their replica, voters first.</summary>
    internal NodeId[] SourcesAmong(PartitionInfo partition, IEnumerable<ReportedReplica> reports) =>
    [
        .. reports.OrderByDescending(report => report.CanVote)
            .Select(report => report.Node)
            .Intersect(OtherReplicasOf(partition)),
    ];

    /// <summary>Asks one node after the other, until one sends batches that <paramref name="accepts"/> takes.</summary>
    internal async Task<CopySearch> Search(
        PartitionId id, LogPosition wanted, NodeId[] sources, Func<ReadOnlyMemory<byte>, bool> accepts, bool findsNext = false)
    {
        var refusals = new Dictionary<NodeId, CopiesResponse>();
        foreach (NodeId node in sources.Where(env.Peers.IsReachable))
        {
            var request = new CopiesRequest { Epoch = wanted.Epoch.Value, Offset = wanted.Offset.Value, FindsNext = findsNext };
            if (await Request(node, id, request) is not { HasReplica: true } response)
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

    /// <summary>The node whose segments have no damage for the longest part of a range, from its beginning on; null if none has.</summary>
    internal async Task<CleanReplica?> FindClean(PartitionId id, Offset from, Offset until, NodeId[] sources)
    {
        CleanReplica? best = null;
        foreach (NodeId node in sources.Where(env.Peers.IsReachable))
        {
            Offset cleanUntil = await Verify(node, id, from, until);
            best = cleanUntil > (best?.Until ?? from) ? new CleanReplica(node, cleanUntil) : best;
            if (cleanUntil >= until)
            {
                break;
            }
        }

        return best;
    }

    /// <summary>Says why a search has found no copy.</summary>
    internal string Explain(PartitionInfo partition, CopySearch search)
    {
        NodeId[] silent = [.. OtherReplicasOf(partition).Except(search.Refusals.Keys)];
        string batch = $"the batch with offset {search.Wanted.Offset}";
        return silent.Length > 0
            ? $"{batch} needs a copy from node {string.Join(',', silent)}, which is unreachable or starting"
            : $"no replica has an intact copy of {batch}; see {AdviceFor(partition)}";
    }

    public void OnResponse(CopiesResponse response) => _requests.Complete(response.RequestId.ToIdOrEmpty(), response);

    public void Tick() => _requests.Tick();

    public void Stop() => _requests.Stop();

    /// <summary>Only whole segments count, because a misplaced block shows only at its edges.</summary>
    private async Task<Offset> Verify(NodeId node, PartitionId id, Offset from, Offset until)
    {
        Offset cleanUntil = from;
        var request = new CopiesRequest { Verifies = true, FromSegmentStart = true, Offset = from.Value };
        while (cleanUntil < until && await Request(node, id, request) is { VerifiedUntil: > 0 } response)
        {
            cleanUntil = response.EndsSegment ? new Offset(response.VerifiedUntil) : cleanUntil;
            request = new CopiesRequest { Verifies = true, Offset = response.VerifiedUntil };
        }

        return cleanUntil;
    }

    private Task<CopiesResponse?> Request(NodeId node, PartitionId partition, CopiesRequest request)
    {
        Guid id = env.Self.Settings.NewId();
        request.RequestId = id.ToBytes();
        request.TopicId = partition.Topic.Value.ToBytes();
        request.Index = partition.Index;
        return _requests.Call(id, node, ResponseMs, () => env.Peers.Send(node, new CopiesRequestMessage(request)), CancellationToken.None);
    }
}

/// <summary>A replica whose segments have no damage up to an offset.</summary>
internal sealed record CleanReplica(NodeId Node, Offset Until);

/// <summary>The result of asking the other replicas for a batch.</summary>
/// <param name="Wanted">The batch's epoch, and one of its offsets.</param>
/// <param name="Found">The response with a copy, or null.</param>
/// <param name="Refusals">The responses without one.</param>
internal sealed record CopySearch(LogPosition Wanted, CopiesResponse? Found, IReadOnlyDictionary<NodeId, CopiesResponse> Refusals)
{
    /// <summary>If the search has asked for that: the next offset at which one of those nodes may have a copy, or null.</summary>
    public Offset? NextCopy => Refusals.Values.Where(each => each.NextBatch > 0).Min(each => (Offset?)new Offset(each.NextBatch));
}
