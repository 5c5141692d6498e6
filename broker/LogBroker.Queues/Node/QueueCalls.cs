using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// Sends the requests of queues to other nodes or to this one, and matches the responses. Messages may be lost, so each request has a
/// timeout; callers repeat those that are safe to repeat. Thread-safe.
/// </summary>
public sealed class QueueCalls(LocalNode self, PeerRouter peers, IBrokerThreads threads)
{
    internal const int AdminTimeoutMs = 15_000;

    /// <summary>Below the transport's limit, at which the receiver would close the link.</summary>
    internal const int MessageBytesMax = 15 * 1024 * 1024;

    private readonly PendingRequests<ulong, QueuePeerResponse> _pending = new(self, node => IsReachable(self, peers, node));
    private readonly Lock _idLock = new();
    private ulong? _lastId; // starts at random, so that a response from before a restart matches nothing

    /// <summary>Serves a request, and calls back at most once. It must not block. Set before the broker starts.</summary>
    internal Action<QueuePeerRequest, Action<QueuePeerResponse>>? Handler { get; set; }

    internal static QueuePeerResponse ResponseOf(BrokerError? error) =>
        new() { ErrorCode = (int)(error?.Code ?? ErrorCode.None), ErrorMessage = error?.Message ?? "" };

    internal static BrokerError? ErrorOf(QueuePeerResponse response) =>
        response.ErrorCode == 0 ? null : new BrokerError((ErrorCode)response.ErrorCode, response.ErrorMessage);

    internal static QueuePeerRequest RequestFor(string queue, PartitionId partition) =>
        new() { Queue = queue, TopicId = QueueInfoCodec.BytesOf(partition.Topic), Partition = partition.Index };

    internal static PartitionId PartitionOf(QueuePeerRequest request) => new(QueueInfoCodec.TopicIdOf(request.TopicId), request.Partition);

    internal ulong RandomId() => System.IO.Hashing.XxHash3.HashToUInt64(self.Settings.NewId().ToByteArray());

    internal bool IsReachable(NodeId node) => IsReachable(self, peers, node);

    /// <summary>Sends a request, which must not be changed afterwards. Calls back exactly once, on any thread.</summary>
    internal void Send(NodeId node, QueuePeerRequest request, int timeoutMs, Action<QueuePeerResponse> done)
    {
        ulong id;
        lock (_idLock)
        {
            id = (_lastId ?? RandomId()) + 1;
            _lastId = id;
        }

        _pending.Add(id, node, timeoutMs, response => done(response ?? ResponseOf(QueueErrors.NoResponse(node))));
        if (_pending.IsStopped || !IsReachable(node))
        {
            _pending.Complete(id, ResponseOf(_pending.IsStopped ? QueueErrors.Stopping : QueueErrors.Unreachable(node)));
        }
        else if (node == self.Id)
        {
            Handler!(request, response => _pending.Complete(id, response));
        }
        else
        {
            peers.Send(node, new QueueMessage(new QueueFrame { Id = id, Request = request }));
        }
    }

    internal async Task<Result<QueuePeerResponse>> Call(NodeId node, QueuePeerRequest request, int timeoutMs = AdminTimeoutMs)
    {
        var done = new TaskCompletionSource<QueuePeerResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        Send(node, request, timeoutMs, done.SetResult);
        await threads.Until(done.Task);
        QueuePeerResponse response = await done.Task;
        return ErrorOf(response) is { } error ? error : response;
    }

    public void Receive(NodeId from, QueueFrame frame)
    {
        if (frame.Request is { } request)
        {
            Handler!(request, response => Respond(from, frame.Id, response));
        }
        else if (frame.Response is { } response)
        {
            _pending.Complete(frame.Id, response);
        }
    }

    internal void Tick() => _pending.Tick();

    /// <summary>Fails all requests, and every later one.</summary>
    internal void Stop() => _pending.Stop();

    private static bool IsReachable(LocalNode self, PeerRouter peers, NodeId node) =>
        node == self.Id || (node != NodeId.None && peers.IsReachable(node));

    private void Respond(NodeId to, ulong id, QueuePeerResponse response)
    {
        int bytes = response.CalculateSize();
        if (bytes > MessageBytesMax)
        {
            response = ResponseOf(new BrokerError(ErrorCode.LimitExceeded, $"the response has {bytes} bytes, at most {MessageBytesMax}"));
        }

        peers.Send(to, new QueueMessage(new QueueFrame { Id = id, Response = response }));
    }
}
