using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Queues;

/// <summary>
/// Reads and writes the state of one partition at its queue's coordinator. One request is in flight at a time. It is repeated, also to a
/// new coordinator, until it succeeds or is fenced (Q2, Q4). Used only from the partition's loop, where its callbacks run too.
/// </summary>
internal sealed class QueueStateClient(QueueNode node, QueueStateKey key, Action<Action> post)
{
    private const int TimeoutMs = 1_000;
    private const int TimeoutMsMax = 15_000;
    private const int RetryMs = 50;

    private (ulong Writer, long Number) _stored;
    private (QueuePeerRequest Request, Action<QueuePeerResponse> Done, long SinceMs)? _call;
    private string? _lastError;

    /// <summary>The random id under which it writes.</summary>
    public ulong Writer { get; } = node.Calls.RandomId() | 1;

    public bool IsBusy => _call is not null;

    /// <summary>Identifies the last head that was read or sent.</summary>
    public (ulong Writer, long Number) Version => _stored;

    /// <summary>True once another leader has written. The state in memory must then be dropped.</summary>
    public bool IsFenced { get; private set; }

    public long RetryAtMs { get; private set; } = long.MaxValue;

    /// <summary>Why the request in flight has taken more than a second; else null.</summary>
    public string? Problem => node.Self.MonotonicMs - _call?.SinceMs >= TimeoutMs ? _lastError ?? "it has not responded yet" : null;

    /// <summary>Reads the head, which is null if nothing is stored, and all items.</summary>
    public void Read(Action<QueueHead?, List<QueueStateItem>> done) => ReadRest([], done);

    public void Write(QueueHead head, List<QueueStateItem> items, Action committed)
    {
        head.Writer = Writer;
        head.WriteNumber = _stored.Number + 1;
        QueuePeerRequest request = NewRequest();
        request.WriteState = new() { PreviousWriter = _stored.Writer, Head = head, Items = { items } };
        _stored = (head.Writer, head.WriteNumber);
        Start(request, _ => committed());
    }

    public void RetryIfDue(long nowMs)
    {
        if (nowMs >= RetryAtMs)
        {
            Send();
        }
    }

    private void ReadRest(List<QueueStateItem> items, Action<QueueHead?, List<QueueStateItem>> done)
    {
        QueuePeerRequest request = NewRequest();
        request.ReadState = new() { FirstItem = items.Count };
        Start(request, response =>
        {
            (ulong, long) version = (response.Head?.Writer ?? 0, response.Head?.WriteNumber ?? 0);
            bool hasChanged = items.Count > 0 && version != _stored;
            _stored = version;
            items.AddRange(response.Items);
            if (hasChanged || response.HasMore)
            {
                ReadRest(hasChanged ? [] : items, done);
            }
            else
            {
                done(response.Head, response.Head is null ? [] : items);
            }
        });
    }

    private QueuePeerRequest NewRequest()
    {
        QueuePeerRequest request = QueueCalls.RequestFor(key.Queue, key.Partition);
        request.Generation = key.Generation;
        return request;
    }

    private void Start(QueuePeerRequest request, Action<QueuePeerResponse> done)
    {
        _call = (request, done, node.Self.MonotonicMs);
        _lastError = null;
        Send();
    }

    private void Send()
    {
        RetryAtMs = long.MaxValue;
        NodeId coordinator = node.Cluster.Hosted.Find(QueueCoordinator.Kind.Topic)?.Partitions is { } partitions
            ? partitions[CoordinatorKeys.PartitionOf(key.Queue, partitions.Length)].Leader
            : NodeId.None;
        // The timeout grows, so that repeated requests cannot keep a slow link congested.
        int timeoutMs = (int)Math.Clamp(node.Self.MonotonicMs - _call!.Value.SinceMs, TimeoutMs, TimeoutMsMax);
        node.Calls.Send(coordinator, _call.Value.Request, timeoutMs, response => post(() => OnResponse(response)));
    }

    private void OnResponse(QueuePeerResponse response)
    {
        (_, Action<QueuePeerResponse> done, long sinceMs) = _call!.Value;
        if (QueueCalls.ErrorOf(response) is not { } error)
        {
            _call = null;
            done(response);
            return;
        }

        long nowMs = node.Self.MonotonicMs;
        IsFenced = error.Code == ErrorCode.FencedEpoch;
        _lastError = error.Message;
        RetryAtMs = nowMs + Math.Clamp((nowMs - sinceMs) / 10, RetryMs, TimeoutMs);
    }
}
