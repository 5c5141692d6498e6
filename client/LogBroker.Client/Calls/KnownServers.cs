using System.Collections.Concurrent;

namespace LogBroker.Client;

/// <summary>
/// The known servers and the order in which to try them: the bootstrap servers and every node from metadata. An unreachable server is put
/// in backoff, so that a dead node costs its connect timeout once and not on every call. A node is forgotten only when it was removed from
/// the cluster; if none responds, the bootstrap servers are tried again. Thread-safe: all state is under one lock, but node addresses are
/// read without it.
/// </summary>
internal sealed class KnownServers
{
    private const int NodesMax = 1_024;

    private static readonly TimeSpan BackoffMin = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan BackoffMax = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan SuspectTime = TimeSpan.FromSeconds(1);

    private readonly TimeProvider _clock;
    private readonly string[] _bootstrap;
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<int, NodeAddress> _nodes = new();
    private readonly Dictionary<string, BackoffState> _backoffs = new(StringComparer.OrdinalIgnoreCase);
    private string? _lastResponder;
    private int _rotation;

    public KnownServers(IReadOnlyList<string> bootstrap, TimeProvider clock)
    {
        _bootstrap = [.. bootstrap];
        _clock = clock;
    }

    public IReadOnlyList<string> Bootstrap => _bootstrap;

    /// <summary>Called by <see cref="MarkUnreachable"/>, outside the lock.</summary>
    public Action<string>? OnUnreachable { get; init; }

    /// <summary>True when there is more than one server to try.</summary>
    public bool HasSeveral => _nodes.Count > 1 || _bootstrap.Length > 1;

    /// <summary>True once any server has responded.</summary>
    public bool HasResponded { get; private set; }

    /// <summary>The address at which a node last responded, or else the one it advertises; null if unknown.</summary>
    public string? AddressOf(int nodeId) => _nodes.TryGetValue(nodeId, out NodeAddress? entry) ? entry.Address : null;

    /// <summary>The rack of a node, or empty.</summary>
    public string RackOf(int nodeId) => _nodes.TryGetValue(nodeId, out NodeAddress? entry) ? entry.Rack : string.Empty;

    /// <summary>
    /// Updates the nodes from a metadata response. An advertised address may be unreachable from here, so the responding node keeps the
    /// address that worked until the advertised one works too, or changes.
    /// </summary>
    public void Learn(int responderId, string responderAddress, IReadOnlyList<BrokerNode> nodes)
    {
        lock (_lock)
        {
            foreach (BrokerNode node in nodes)
            {
                _nodes.TryGetValue(node.NodeId, out NodeAddress? known);
                string? advertised = ServerList.TryParseOne(node.Address) ?? known?.Advertised;
                string? verified = known is not null && known.Advertised == advertised ? known.Verified : null;
                if (node.NodeId == responderId && (verified is null || verified != advertised || nodes.Count == 1))
                {
                    verified = responderAddress;
                }

                Put(node.NodeId, new NodeAddress(advertised, verified, node.Rack));
            }
        }
    }

    /// <summary>Stores a node's address as another node reported it.</summary>
    public void Learn(int nodeId, string address)
    {
        if (ServerList.TryParseOne(address) is not { } parsed)
        {
            return;
        }

        lock (_lock)
        {
            _nodes.TryGetValue(nodeId, out NodeAddress? known);
            if (known?.Advertised != parsed)
            {
                Put(nodeId, new NodeAddress(parsed, null, known?.Rack ?? string.Empty));
            }
        }
    }

    /// <summary>The nodes that are called at another address than they advertise. None if there is only one node.</summary>
    public IEnumerable<(int NodeId, string Advertised)> Unconfirmed() => _nodes.Count <= 1
        ? []
        : _nodes.Where(static n => n.Value.Advertised is not null && n.Value.Address != n.Value.Advertised)
            .Select(static n => (n.Key, n.Value.Advertised!));

    /// <summary>Notes that a node has responded at the address that it advertises.</summary>
    public void Confirm(int nodeId, string advertised)
    {
        lock (_lock)
        {
            if (_nodes.TryGetValue(nodeId, out NodeAddress? known) && known.Advertised == advertised)
            {
                _nodes[nodeId] = known with { Verified = advertised };
                if (_lastResponder == known.Verified)
                {
                    _lastResponder = advertised;
                }
            }
        }
    }

    /// <summary>Forgets nodes that were removed from the cluster. One that is added again is learned like any other.</summary>
    public void Forget(IEnumerable<int> nodeIds)
    {
        lock (_lock)
        {
            foreach (int nodeId in nodeIds)
            {
                if (_nodes.TryRemove(nodeId, out NodeAddress? entry) && entry.Address is { } server)
                {
                    _backoffs.Remove(server);
                    if (string.Equals(_lastResponder, server, StringComparison.OrdinalIgnoreCase))
                    {
                        _lastResponder = null;
                    }
                }
            }
        }
    }

    /// <summary>All servers in the order to try them, with those in backoff last.</summary>
    /// <param name="useOtherServer">True to start with a different server, because the last one's response did not help.</param>
    public List<string> InOrder(bool useOtherServer = false)
    {
        lock (_lock)
        {
            var nodes = _nodes.OrderBy(static n => n.Key).Select(static n => n.Value.Address).OfType<string>().ToList();
            if (useOtherServer && HasSeveral)
            {
                if (nodes.Count <= 1)
                {
                    nodes = [.. nodes.Union(_bootstrap, StringComparer.OrdinalIgnoreCase)];
                }

                int first = (int)((uint)++_rotation % (uint)nodes.Count);
                nodes = [.. nodes[first..], .. nodes[..first]];
            }
            else if (_lastResponder is not null)
            {
                nodes.Insert(0, _lastResponder);
            }

            long now = _clock.GetTimestamp();
            return [.. nodes.Concat(_bootstrap).Distinct(StringComparer.OrdinalIgnoreCase).OrderBy(s => BackoffUntil(s, now))];
        }
    }

    /// <summary>True while a server is in backoff.</summary>
    public bool IsInBackoff(string server)
    {
        lock (_lock)
        {
            return BackoffUntil(server, _clock.GetTimestamp()) != 0;
        }
    }

    public void OnResponse(string server)
    {
        lock (_lock)
        {
            _backoffs.Remove(server);
            _lastResponder = server;
            HasResponded = true;
        }
    }

    /// <summary>Puts an unreachable server in backoff, for longer after each failure.</summary>
    public void MarkUnreachable(string server)
    {
        lock (_lock)
        {
            int failures = _backoffs.TryGetValue(server, out BackoffState backoff) ? backoff.Failures + 1 : 1;
            double seconds = BackoffMin.TotalSeconds * (1 << Math.Min(failures - 1, 10));
            SetBackoff(server, failures, TimeSpan.FromSeconds(Math.Min(seconds, BackoffMax.TotalSeconds)));
        }

        OnUnreachable?.Invoke(server);
    }

    /// <summary>Briefly prefers other servers after a timeout or a broken connection.</summary>
    public void Suspect(string server)
    {
        lock (_lock)
        {
            int failures = _backoffs.TryGetValue(server, out BackoffState backoff) ? backoff.Failures : 0;
            SetBackoff(server, failures, SuspectTime);
        }
    }

    private void Put(int nodeId, NodeAddress entry)
    {
        if (nodeId > 0 && (_nodes.ContainsKey(nodeId) || _nodes.Count < NodesMax))
        {
            _nodes[nodeId] = entry;
        }
    }

    private void SetBackoff(string server, int failures, TimeSpan time)
    {
        if (_backoffs.ContainsKey(server) || _backoffs.Count < 2 * NodesMax)
        {
            _backoffs[server] = new BackoffState(failures, _clock.GetTimestamp() + (long)(time.TotalSeconds * _clock.TimestampFrequency));
        }
    }

    private long BackoffUntil(string server, long now) =>
        _backoffs.TryGetValue(server, out BackoffState backoff) && backoff.Until > now ? backoff.Until : 0;

    private sealed record NodeAddress(string? Advertised, string? Verified, string Rack)
    {
        public string? Address => Verified ?? Advertised;
    }

    private readonly record struct BackoffState(int Failures, long Until);
}
