using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>Sends administrative requests to the controller and to partition leaders, and waits out elections. Thread-safe.</summary>
internal sealed class AdminCalls(QueueNode node, TickWatches watches)
{
    /// <summary>How long to wait for a node that only reports its state.</summary>
    public const int QueryTimeoutMs = 3_000;

    private const int RetryMs = 100;
    private const int RetryForMs = 5_000;

    /// <summary>The members that can be asked now.</summary>
    public IEnumerable<NodeId> ReachableNodes => node.Cluster.Members.Select(member => member.Node).Where(node.Calls.IsReachable);

    /// <summary>Waits until this node has applied the metadata before an offset.</summary>
    public async Task<BrokerError?> AwaitMetadata(long offset) =>
        node.Self.IsStandalone || await watches.Until(() => node.Cluster.AppliedOffset.Value >= offset, QueryTimeoutMs)
            ? null
            : new BrokerError(ErrorCode.Busy, $"node {node.Self.Id} is behind the controller's metadata; try again");

    /// <summary>Catches up with the controller, so that a topic or queue that was just created elsewhere is known here.</summary>
    public async Task<BrokerError?> RefreshMetadata()
    {
        if (node.Cluster.NotReady is { } notReady)
        {
            return notReady;
        }

        Result<QueuePeerResponse> response = await ToController(new QueuePeerRequest(), QueryTimeoutMs);
        return response.IsOk ? await AwaitMetadata(response.Value.Offset)
            : new BrokerError(ErrorCode.Busy, $"the controller is not available: {response.Error.Message}");
    }

    public Task<Result<QueuePeerResponse>> ToController(QueuePeerRequest request, int timeoutMs = QueueCalls.AdminTimeoutMs) =>
        Call(() => node.Cluster.Controller, request, timeoutMs);

    public async Task<Result<QueuePeerResponse>> ToLeader(string queue, TopicPartition partition, Action<QueuePeerRequest> setCall)
    {
        TopicInfo? topic = node.Cluster.Hosted.Catalog.Find(partition.Topic);
        if (topic is null || (uint)partition.Partition >= topic.PartitionCount)
        {
            return node.Cluster.MayMissTopics ?? PartitionErrors.Unknown(partition, isTopicKnown: topic is not null);
        }

        var id = new PartitionId(topic.Id, partition.Partition);
        QueuePeerRequest request = QueueCalls.RequestFor(queue, id);
        request.MetadataOffset = node.Cluster.AppliedOffset.Value;
        setCall(request);
        return await Call(() => node.Cluster.Hosted.Find(id)?.Leader ?? NodeId.None, request, QueueCalls.AdminTimeoutMs);
    }

    private async Task<Result<QueuePeerResponse>> Call(Func<NodeId> receiver, QueuePeerRequest request, int timeoutMs)
    {
        long deadlineMs = node.Self.MonotonicMs + RetryForMs;
        while (true)
        {
            Result<QueuePeerResponse> response = await node.Calls.Call(receiver(), request, timeoutMs);
            if (response.Error?.Code is not (ErrorCode.NotLeader or ErrorCode.Busy or ErrorCode.OffsetNotAvailable))
            {
                return response;
            }

            if (node.Self.MonotonicMs >= deadlineMs)
            {
                return response.Error with { Code = ErrorCode.Busy }; // a redirect would not help the client
            }

            await Waiting.InTime(new TaskCompletionSource().Task, TimeSpan.FromMilliseconds(RetryMs), node.Self.Time);
        }
    }
}
