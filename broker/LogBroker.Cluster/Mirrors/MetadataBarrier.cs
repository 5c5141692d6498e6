using System.IO.Hashing;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;

namespace LogBroker.Cluster;

/// <summary>
/// Delays a request until this node has applied all metadata that was committed when the request arrived (Raft's ReadIndex for a follower).
/// One query to the controller is in flight at a time, and covers all requests that arrived before it. Thread-safe.
/// </summary>
internal sealed class MetadataBarrier(LocalNode self, PeerRouter peers, ClusterView cluster) : IReplicaPlugin, IDisposable
{
    /// <summary>Long enough for the election of a controller.</summary>
    private const int TimeoutMs = 3_000;
    private const int WaitingMax = 100_000;

    private static readonly BrokerError NotConfirmed = new(
        ErrorCode.Busy, "this node could not confirm with the controller whether the topic is a mirror; nothing was changed");

    private readonly Lock _lock = new();
    private List<Action<BrokerError?>> _waiting = [];
    private volatile Query? _query;
    private ulong? _lastId; // starts at random, so that a response from before a restart matches nothing
    private volatile bool _isStopped;

    /// <summary>Completes with null when the metadata is current, or with a retriable error.</summary>
    public Task<BrokerError?> Pass()
    {
        var passed = new TaskCompletionSource<BrokerError?>(TaskCreationOptions.RunContinuationsAsynchronously);
        Pass(passed.SetResult);
        return passed.Task;
    }

    /// <summary>Calls back once, on any thread. Callbacks that succeed run in the order of the calls. They must not block.</summary>
    public void Pass(Action<BrokerError?> passed)
    {
        if (self.IsStandalone)
        {
            passed(null);
        }
        else if (TryAdd(passed))
        {
            StartQuery(after: null);
        }
        else
        {
            passed(NotConfirmed);
        }
    }

    public void Attach(PartitionReplica replica)
    {
    }

    public void Receive(NodeId from, MetadataEndFrame frame)
    {
        if (!frame.HasEnd)
        {
            Respond(from, frame.Id);
        }
        else if (_query is { } query && query.Id == frame.Id)
        {
            Interlocked.CompareExchange(ref query.End, frame.End, Query.NoResponse);
            OnTopicsKnown();
        }
    }

    public void OnTopicsKnown()
    {
        if (_query is { } query && Interlocked.Read(ref query.End) <= cluster.AppliedOffset.Value)
        {
            Complete(query, null);
        }
    }

    /// <summary>Repeats a query without a response, because messages may be lost and the controller may change.</summary>
    public void Tick()
    {
        OnTopicsKnown();
        if (_query is { } query)
        {
            SendOrFail(query);
        }
    }

    /// <summary>Fails all requests, and every later one.</summary>
    public void Dispose()
    {
        _isStopped = true;
        Tick();
    }

    private bool TryAdd(Action<BrokerError?> passed)
    {
        lock (_lock)
        {
            if (_waiting.Count == WaitingMax)
            {
                return false;
            }

            _waiting.Add(passed);
            return true;
        }
    }

    /// <summary>Starts a query for the waiting requests, unless another one than <paramref name="after"/> is in flight.</summary>
    private void StartQuery(Query? after)
    {
        Query query;
        lock (_lock)
        {
            if (_query == after)
            {
                _query = null;
            }

            if (_query is not null || _waiting.Count == 0)
            {
                return;
            }

            _lastId = (_lastId ?? XxHash3.HashToUInt64(self.Settings.NewId().ToByteArray())) + 1;
            _query = query = new Query(_lastId.Value, self.MonotonicMs + TimeoutMs, _waiting);
            _waiting = [];
        }

        SendOrFail(query);
    }

    private void SendOrFail(Query query)
    {
        NodeId controller = cluster.Controller;
        if (_isStopped || self.MonotonicMs >= query.DeadlineMs)
        {
            Complete(query, NotConfirmed);
        }
        else if (controller != NodeId.None && Interlocked.Read(ref query.End) == Query.NoResponse)
        {
            Send(controller, new MetadataEndFrame { Id = query.Id });
        }
    }

    /// <summary>The query stays current during its callbacks, so that later requests cannot overtake them.</summary>
    private void Complete(Query query, BrokerError? error)
    {
        if (Interlocked.Exchange(ref query.Requests, null) is { } requests)
        {
            foreach (var passed in requests)
            {
                passed(error);
            }

            StartQuery(after: query);
        }
    }

    /// <summary>Only the controller responds.</summary>
    private void Respond(NodeId to, ulong id)
    {
        PartitionReplica? metadata = cluster.MetadataIfBootstrapped?.Replica;
        metadata?.Post(() => metadata.ConfirmLeadership(isLeader =>
        {
            if (isLeader)
            {
                Send(to, new MetadataEndFrame { Id = id, End = metadata.Core.HighWatermark.Value });
            }
        }));
    }

    private void Send(NodeId to, MetadataEndFrame frame)
    {
        if (to == self.Id)
        {
            Receive(to, frame);
        }
        else
        {
            peers.Send(to, new MetadataEndMessage(frame));
        }
    }

    private sealed class Query(ulong id, long deadlineMs, List<Action<BrokerError?>> requests)
    {
        public const long NoResponse = long.MaxValue;

        /// <summary>The high watermark that the controller reported.</summary>
        public long End = NoResponse;

        /// <summary>Null once they are being completed.</summary>
        public List<Action<BrokerError?>>? Requests = requests;

        public ulong Id => id;

        public long DeadlineMs => deadlineMs;
    }
}
