using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Tracks the cluster's members and their addresses. Keeps the newest member list seen in the local metadata log or from any peer. A node
/// without a cluster uses its configured nodes as peers until it receives a member list that includes it. Address precedence: the local
/// configuration, then the address that the node announces, then the member list.
/// Thread-safe. Changes take one lock, which is held while the watcher is notified; reads take no lock.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
public sealed class KnownNodes
{
    private readonly ClusterSettings _settings;
    private readonly NodeId _self;
    private readonly DirectoryId _directory;
    private readonly Lock _lock = new();
    private readonly Dictionary<NodeId, string> _announced = [];
    private Action<PeerList>? _watcher;
    private ClusterMembers? _bootstrapMembers; // received by a bootstrap node that has not joined yet
    private volatile ClusterMembers? _members;
    private volatile ClusterMembers? _clusterWithoutThisNode;
    private volatile PeerList _peers;
    private volatile bool _isRemoved;
    private volatile RecoveryState _recovery = RecoveryState.None;

    /// <summary>Starts with the data directory's member list; null while it belongs to no cluster.</summary>
    public KnownNodes(ClusterSettings settings, NodeId self, DirectoryId directory, ClusterMembers? members)
    {
        _settings = settings;
        _self = self;
        _directory = directory;
        _members = members is null ? null : WithAddresses(members);
        _peers = BuildPeerList();
    }

    /// <summary>The newest member list; null until the node belongs to a cluster or is about to join one.</summary>
    public ClusterMembers? CurrentMembers => _members;

    /// <summary>While this node belongs to no cluster: the member list of a running cluster that does not include it, or null.</summary>
    public ClusterMembers? ClusterWithoutThisNode => _clusterWithoutThisNode;

    /// <summary>The peers to stay connected to; a new object after each change.</summary>
    public PeerList Peers => _peers;

    /// <summary>True once this node knows that it was removed, or fenced by a recovery; it stays so.</summary>
    public bool IsRemoved => _isRemoved;

    /// <summary>The removal or fencing message for the operator, or null.</summary>
    public string? WhyRemoved => !_isRemoved ? null : _members!.RefusalOf(_self, _directory) ?? RecoveryState.FencedMessage(_self);

    /// <summary>This node's progress in a recovery from a lost majority.</summary>
    public RecoveryState Recovery
    {
        get => _recovery;
        set => _recovery = value;
    }

    internal HandshakeData Handshake
    {
        get
        {
            // Read the recovery request before the member list. A recovery sets the list and then clears the request, so a handshake
            // without a request never carries the old list.
            Guid? request = _recovery.Request?.Id.ToId();
            return new HandshakeData(Configured(_self), _members is { } members ? members with { FencedAt = Epoch.None } : null)
            {
                RecoveryRequest = request,
            };
        }
    }

    /// <summary>The member list of a cluster whose membership has not changed since bootstrap.</summary>
    public static ClusterMembers OfBootstrap(ClusterId cluster, IReadOnlyList<BootstrapVoter> bootstrapVoters) =>
        new(cluster, bootstrapVoters, [.. bootstrapVoters.Select(v => new ClusterNode(v.Node, ""))], [], 0);

    /// <summary>HOST:PORT at which a node is dialed, also this one; "" when that is not known.</summary>
    public string AddressOf(NodeId node) =>
        node == _self ? _peers.OwnAddress : _peers.Others.FirstOrDefault(n => n.Node == node).PeerAddress ?? "";

    /// <summary>Calls the watcher with the peers now and after each change.</summary>
    internal void Watch(Action<PeerList> watcher)
    {
        lock (_lock)
        {
            _watcher = watcher;
            watcher(_peers);
        }
    }

    /// <summary>See <see cref="IPeerReceiver.OnHandshake"/>.</summary>
    internal string? OnHandshake(PeerIdentity peer, HandshakeData handshake)
    {
        lock (_lock)
        {
            if (RefusalOfRecovery(peer.Node, handshake) is { } recoveryRefusal)
            {
                return recoveryRefusal;
            }

            if (handshake.Members is { } offered)
            {
                if (_members?.ConflictWith(offered, _self, peer.Node) is { } conflict)
                {
                    return conflict;
                }

                Merge(offered, peer.Node);
            }

            if (_isRemoved)
            {
                return WhyRemoved;
            }

            string? refusal = _members?.RefusalOf(peer.Node, peer.Directory);
            if (refusal is null && _members is not null && handshake.Address != _announced.GetValueOrDefault(peer.Node, ""))
            {
                _announced[peer.Node] = handshake.Address;
                Publish();
            }

            return refusal;
        }
    }

    /// <summary>Handles a member list sent by a peer.</summary>
    internal void Receive(ClusterMembers members)
    {
        lock (_lock)
        {
            Merge(members, NodeId.None);
        }
    }

    /// <summary>Handles a member list from the local metadata log.</summary>
    public void Applied(ClusterMembers members)
    {
        lock (_lock)
        {
            if (!_isRemoved && members.Version >= _members!.Version && MentionsThisNode(members))
            {
                Set(members with { Restores = _members.Restores, Recovery = _members.Recovery });
            }
        }
    }

    /// <summary>Called before this node takes part in a bootstrap. False if it has meanwhile learned of an existing cluster.</summary>
    public bool TrySetBootstrapMembers(ClusterMembers members)
    {
        lock (_lock)
        {
            if (_members is not null || _clusterWithoutThisNode is not null)
            {
                return false;
            }

            Set(_bootstrapMembers?.Cluster == members.Cluster ? members with { Restores = _bootstrapMembers.Restores } : members);
            return true;
        }
    }

    /// <summary>Reports that this node has applied a recovery from a lost majority, and stored this member list.</summary>
    public void Recovered(ClusterMembers members)
    {
        lock (_lock)
        {
            Set(members);
            _recovery = _recovery with { Request = null };
        }
    }

    /// <summary>R49: nodes that disagree on the last recovery do not connect, and a directory left out of one is fenced.</summary>
    private string? RefusalOfRecovery(NodeId peer, HandshakeData handshake)
    {
        if (_members is not { } own)
        {
            // An empty node joins when the recovery is over, and bootstraps no cluster meanwhile.
            _clusterWithoutThisNode ??= handshake.RecoveryRequest is null ? null : handshake.Members;
            return handshake.RecoveryRequest is null ? null : RecoveryState.WaitingMessage(peer);
        }

        if (handshake.Members?.Cluster == own.Cluster && _recovery.IsFencedBy(own, handshake))
        {
            Set(own with { FencedAt = handshake.Members.Recovery.Epoch });
        }

        return _recovery.RefusalOf(_self, own, peer, handshake);
    }

    private void Merge(ClusterMembers offered, NodeId from)
    {
        if (_members is { } own)
        {
            MergeIfNewer(own, offered);
            return;
        }

        // While the membership is unchanged, bootstrap nodes join by R27, which compares their configurations.
        if (!offered.HasDynamicMembership && _settings.Join.Count == 0)
        {
            if (offered.Restores is not null)
            {
                _bootstrapMembers = offered;
            }

            return;
        }

        if (_clusterWithoutThisNode is { } known && known.IsComparableTo(offered) && known.Version > offered.Version)
        {
            return;
        }

        if (offered.RefusalOf(_self, _directory) is null)
        {
            if (offered.Recovery != default)
            {
                // While empty, this node may have connected to a node from before the recovery, so reconnect to all other peers.
                _peers = _peers with { Others = [.. _peers.Others.Where(other => other.Node == from)] };
                _watcher?.Invoke(_peers);
            }

            // An added node must know how often the cluster was restored from backups, because it may have no backup of its own at
            // the next restore.
            Set(offered.HasDynamicMembership ? offered with { Restores = offered.Restores ?? 0 } : offered);
        }
        else
        {
            _clusterWithoutThisNode = offered;
        }
    }

    private void MergeIfNewer(ClusterMembers own, ClusterMembers offered)
    {
        if (_isRemoved || !own.IsComparableTo(offered))
        {
            return;
        }

        int? restores = own.Restores ?? offered.Restores;
        bool isNewer = offered.Version > own.Version && MentionsThisNode(offered);
        if (isNewer || restores != own.Restores)
        {
            Set((isNewer ? offered : own) with { Restores = restores, FencedAt = own.FencedAt });
        }
    }

    /// <summary>False for a member list from before this node was added.</summary>
    private bool MentionsThisNode(ClusterMembers members) => members.Has(_self) || members.IsRemoved(_self, _directory);

    private void Set(ClusterMembers members)
    {
        members = WithAddresses(members);
        foreach (NodeId node in _announced.Keys.Where(n => Configured(n) == "" && members.AddressOf(n) != _members?.AddressOf(n)).ToArray())
        {
            _announced.Remove(node);
        }

        _members = members;
        _isRemoved = members.IsRemoved(_self, _directory) || (members.FencedAt != Epoch.None && _recovery.Request is null);
        Publish();
    }

    /// <summary>The metadata log has no address for a bootstrap node that has not registered yet.</summary>
    private ClusterMembers WithAddresses(ClusterMembers members) => members with
    {
        Members =
        [
            .. members.Members.Select(
                m => m with { PeerAddress = FirstNonEmpty(m.PeerAddress, Configured(m.Node), _members?.AddressOf(m.Node)) }),
        ],
    };

    private void Publish()
    {
        PeerList peers = BuildPeerList();
        if (peers.OwnAddress != _peers.OwnAddress || !peers.Others.SequenceEqual(_peers.Others) || !peers.Moved.SequenceEqual(_peers.Moved))
        {
            _peers = peers;
            _watcher?.Invoke(peers);
        }
    }

    private PeerList BuildPeerList()
    {
        IReadOnlyList<ClusterNode> nodes = _isRemoved ? [] : _members?.Members ?? _settings.Nodes;
        return new PeerList(
            FirstNonEmpty(Configured(_self), _members?.AddressOf(_self), _peers?.OwnAddress),
            [
                .. nodes.Where(n => n.Node != _self).OrderBy(n => n.Node.Value)
                    .Select(n => n with { PeerAddress = FirstNonEmpty(
                        Configured(n.Node), _announced.GetValueOrDefault(n.Node), n.PeerAddress) }),
            ])
        {
            Moved =
            [
                .. nodes.Select(n => n with { PeerAddress = _announced.GetValueOrDefault(n.Node, "") })
                    .Where(n => n.PeerAddress != "" && Configured(n.Node) is { Length: > 0 } configured && configured != n.PeerAddress),
            ],
        };
    }

    private string Configured(NodeId node) => _settings.Nodes.FirstOrDefault(n => n.Node == node).PeerAddress ?? "";

    private static string FirstNonEmpty(string? best, string? next, string? last) =>
        best is { Length: > 0 } ? best : next is { Length: > 0 } ? next : last ?? "";
}
