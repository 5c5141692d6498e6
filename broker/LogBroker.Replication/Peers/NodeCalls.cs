using System.Collections.Concurrent;
using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Forwards listener requests to other nodes and serves theirs. Messages may be lost, so every request has a timeout. Nothing is
/// resent, because a request may not be idempotent. Thread-safe.
/// </summary>
public sealed class NodeCalls(LocalNode self, PeerRouter peers, ChangeLock changes) : INodeCalls
{
    private const int WaitMsMax = 15_000;
    private const int InFlightMax = 64;

    // The receiver may execute a request although its link breaks for a while, so only the timeout ends the wait.
    private readonly PendingRequests<Guid, ForwardedResponse> _pending = new(self, mayRespond: static _ => true);
    private readonly ConcurrentDictionary<byte, Func<ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>>> _handlers = [];
    private int _inFlight;

    public async ValueTask<Result<ReadOnlyMemory<byte>>> Forward(NodeId node, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        if (request.Length > INodeCalls.RequestBytesMax)
        {
            return new BrokerError(
                ErrorCode.LimitExceeded,
                $"a request of {request.Length} bytes is too large to be forwarded to node {node}, which must handle it: "
                    + $"at most {INodeCalls.RequestBytesMax}; split the request, or send it to that node");
        }

        if (self.IsStandalone || !peers.IsReachable(node))
        {
            return new BrokerError(ErrorCode.NotLeader, $"node {node} must handle this request, but is unreachable");
        }

        Guid id = self.Settings.NewId();
        ForwardedResponse? response =
            await _pending.Call(id, node, WaitMsMax, () => peers.Send(node, new ForwardedRequest(id, request)), cancellation);
        if (response is null)
        {
            return new BrokerError(
                ErrorCode.OutcomeUnknown,
                $"node {node} did not respond within {WaitMsMax / 1000} s; the outcome of the request is unknown");
        }

        return response.Payload;
    }

    public void SetHandler(byte firstByte, Func<ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>> handler) =>
        _handlers[firstByte] = handler;

    /// <summary>Handles another node's request in the background, because it may take a while.</summary>
    public void Handle(NodeId from, ForwardedRequest forwarded)
    {
        if (forwarded.Payload.Span is [var first, ..] && _handlers.TryGetValue(first, out var response))
        {
            _ = Task.Run(() => Respond(from, forwarded, response));
        }
        else
        {
            peers.Send(from, new ForwardedResponse(forwarded.Id, ReadOnlyMemory<byte>.Empty));
        }
    }

    public void Handle(ForwardedResponse response) => _pending.Complete(response.Id, response);

    public void Tick() => _pending.Tick();

    public void Stop() => _pending.Stop();

    private async Task Respond(
        NodeId from, ForwardedRequest forwarded, Func<ReadOnlyMemory<byte>, CancellationToken, Task<ReadOnlyMemory<byte>>> response)
    {
        // Requests over the limit are dropped: the sender retries or reports an unknown outcome.
        if (Interlocked.Increment(ref _inFlight) <= InFlightMax)
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromMilliseconds(WaitMsMax), self.Time);
            try
            {
                ReadOnlyMemory<byte> bytes = await response(forwarded.Payload, timeout.Token);
                if (!changes.IsStopping)
                {
                    peers.Send(from, new ForwardedResponse(forwarded.Id, bytes));
                }
            }
            catch (OperationCanceledException)
            {
                // The sender has timed out too.
            }
        }

        _ = Interlocked.Decrement(ref _inFlight);
    }
}
