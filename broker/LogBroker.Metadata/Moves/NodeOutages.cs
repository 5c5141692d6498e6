using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Measures on the controller how long each member has been unreachable without a break (R72 in docs/internals/replication.md). Nothing is
/// stored, so a new controller starts at zero. Thread-safe.
/// </summary>
public sealed class NodeOutages(LocalNode self, PeerRouter peers, ClusterView cluster)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, long> _sinceMs = [];
    private long? _restartedMs;

    internal bool IsEmpty
    {
        get
        {
            lock (_lock)
            {
                return _sinceMs.Count == 0;
            }
        }
    }

    /// <summary>True if <see cref="Restart"/> was called within this time.</summary>
    internal bool WasRestartedWithin(long ms)
    {
        lock (_lock)
        {
            return self.MonotonicMs - _restartedMs < ms;
        }
    }

    /// <summary>The milliseconds of a member's outage; null if it has none, and on any node but the controller.</summary>
    internal long? MsOf(NodeId node)
    {
        lock (_lock)
        {
            return _sinceMs.TryGetValue(node, out long sinceMs) ? self.MonotonicMs - sinceMs : null;
        }
    }

    /// <summary>Starts all outages again at zero.</summary>
    internal void Restart()
    {
        lock (_lock)
        {
            _sinceMs.Clear();
            _restartedMs = self.MonotonicMs;
        }
    }

    internal void Tick()
    {
        IReadOnlyList<ClusterNode> members = cluster.IsController ? cluster.Members : [];
        lock (_lock)
        {
            int unreachable = 0;
            for (int i = 0; i < members.Count; i++)
            {
                if (peers.IsReachable(members[i].Node))
                {
                    _sinceMs.Remove(members[i].Node);
                }
                else
                {
                    _sinceMs.TryAdd(members[i].Node, self.MonotonicMs);
                    unreachable++;
                }
            }

            if (_sinceMs.Count > unreachable)
            {
                ForgetAllBut(members);
            }
        }
    }

    private void ForgetAllBut(IReadOnlyList<ClusterNode> members)
    {
        foreach (NodeId node in _sinceMs.Keys.Except(members.Select(member => member.Node)).ToArray())
        {
            _sinceMs.Remove(node);
        }
    }
}
