using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>Calls the leader of one partition, and follows NOT_LEADER redirects. Serves one call at a time.</summary>
internal sealed class LeaderCalls(BrokerCalls calls, string topic, int partition) : RedirectedCalls(calls)
{
    private string? _namedLeader;

    public async Task<int> TransferLeaderAsync(int toNodeId, CancellationToken cancellation)
    {
        var request = new TransferLeaderRequest { Topic = topic, Partition = partition, ToNodeId = toNodeId };
        TransferLeaderResponse response =
            await CallAsync(ClusterMethods.TransferLeader, () => request, Calls.Options.RequestTimeout, cancellation).ConfigureAwait(false);
        return response.LeaderNodeId;
    }

    public override async ValueTask<string> FindAsync(CancellationToken cancellation)
    {
        if (_namedLeader is not null)
        {
            return _namedLeader;
        }

        (ClusterMetadata metadata, string server) = await Calls.LoadMetadataAsync([topic], cancellation).ConfigureAwait(false);
        if (metadata.Topics.Count == 0)
        {
            throw new LogBrokerException(ErrorCode.UnknownTopicOrPartition, $"topic {ShownValue.Of(topic)} does not exist")
            {
                Topic = topic,
            };
        }

        if (metadata.Topics[0].Partitions.FirstOrDefault(p => p.Partition == partition) is not { } found)
        {
            throw new LogBrokerException(ErrorCode.UnknownTopicOrPartition, $"topic {topic} has no partition {partition}")
            {
                Topic = topic,
                Partition = partition,
            };
        }

        string? address = found.LeaderNodeId == metadata.NodeId
            ? server
            : metadata.Nodes.FirstOrDefault(n => n.NodeId == found.LeaderNodeId)?.Address;
        return string.IsNullOrEmpty(address)
            ? throw new LogBrokerException(ErrorCode.NotLeader, $"no leader of {topic}/{partition} is known")
            : address;
    }

    protected override bool IsWorthRetrying(LogBrokerException failure) => failure.IsRetriable && failure.Reason != ErrorCode.Timeout;

    protected override async ValueTask<bool> RedirectAsync(LogBrokerException failure, CancellationToken cancellation)
    {
        _namedLeader = LeaderHint.TryRead(failure, out LeaderHint hint)
            ? hint.Address ?? await AddressAsync(hint.NodeId, cancellation).ConfigureAwait(false)
            : null;
        return _namedLeader is not null;
    }

    /// <summary>The address of a node according to any server; null if it cannot be resolved now.</summary>
    private async Task<string?> AddressAsync(int nodeId, CancellationToken cancellation)
    {
        try
        {
            (ListNodesResponse nodes, string server) = await Calls.LearnNodesAsync(cancellation).ConfigureAwait(false);
            return nodeId == nodes.NodeId
                ? server
                : nodes.Nodes.FirstOrDefault(n => n.NodeId == nodeId && n.GrpcAddress.Length > 0)?.GrpcAddress;
        }
        catch (LogBrokerException)
        {
            // The leader is looked up again after the backoff.
            return null;
        }
    }
}
