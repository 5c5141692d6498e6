using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Searches for the cluster while this node has no contact with it, and reports what it waits for in
/// <see cref="ClusterView.NotServingReason"/>. A node with an empty data directory probes its join addresses. A member that cannot reach a
/// controller probes those too, plus the configured nodes missing from its member list, because all the nodes it knows may be gone. Tick
/// thread only.
/// </summary>
internal sealed class ClusterDiscovery
{
    private const int JoinProbeTicks = 10;
    private const int NoControllerProbeTicks = 20;
    private const int AddressCheckTicks = 200;

    private readonly LocalNode _self;
    private readonly PeerRouter _peers;
    private readonly ClusterView _cluster;
    private readonly HashSet<ClusterNode> _loggedAddresses = [];
    private long _ticks;
    private long _ticksWithoutController;
    private string? _loggedRefusal;
    private bool _hasCaughtUp;
    private bool _hasReachedController;

    public ClusterDiscovery(LocalNode self, PeerRouter peers, ClusterView cluster)
    {
        _self = self;
        _peers = peers;
        _cluster = cluster;
        if (!self.IsStandalone)
        {
            cluster.NotServingReason = WhyNotServing();
        }
    }

    private ClusterSettings Settings => _self.Settings.Cluster!;

    private KnownNodes Nodes => _peers.Nodes!;

    public void Tick()
    {
        _ticks++;
        _cluster.NotServingReason = WhyNotServing();
        if (Nodes.CurrentMembers is not { } members)
        {
            LogRefusal();
            if (_ticks % JoinProbeTicks == 1)
            {
                Probe(Settings.Join);
            }

            return;
        }

        if (_ticks % AddressCheckTicks == 0)
        {
            LogOutdatedAddresses(members);
        }

        NodeId controller = _cluster.Controller;
        if (controller != NodeId.None && _peers.IsReachable(controller))
        {
            _ticksWithoutController = 0;
            LogNonMembersOnce(members);
        }
        else if (++_ticksWithoutController % NoControllerProbeTicks == 0 && !Nodes.IsRemoved)
        {
            Probe(Settings.Join.Union(Settings.Nodes.Where(n => !members.Has(n.Node)).Select(n => n.PeerAddress)));
        }
    }

    private void Probe(IEnumerable<string> addresses)
    {
        foreach (string address in addresses.Where(a => a != Nodes.Peers.OwnAddress))
        {
            _peers.Probe(address);
        }
    }

    private string? WhyNotServing()
    {
        if (Nodes.CurrentMembers is not { } members)
        {
            return Nodes.ClusterWithoutThisNode?.RefusalOf(_self.Id, _self.Directory) ?? (Settings.Join.Count == 0
                ? null
                : $"node {_self.Id} is waiting to join a cluster, and has no response from {string.Join(", ", Settings.Join)} yet");
        }

        if (Nodes.IsRemoved)
        {
            return Nodes.WhyRemoved;
        }

        if (Nodes.Recovery.Request is { } request)
        {
            return $"{RecoveryState.WaitingMessage(_self.Id)} {string.Join(',', request.Survivors)}; its log says what it waits for";
        }

        // A replica that has just found its leader has no high watermark yet, and would mistake its empty log for the complete one.
        _hasCaughtUp = _hasCaughtUp || (_cluster.MetadataIfBootstrapped is { } metadata
            && (!members.HasDynamicMembership || (metadata.Applied.Value >= members.Version && IsRegistered)));
        return _hasCaughtUp || (!members.HasDynamicMembership && Settings.Join.Count == 0)
            ? null
            : $"the metadata of the cluster is not known yet: node {_self.Id} reads it from the controller";
    }

    private bool IsRegistered =>
        _cluster.Nodes.Any(n => n.Node == _self.Id && (n.Directory == _self.Directory || n.Directory == _self.ReplicaDirectory));

    private void LogRefusal()
    {
        if (Nodes.ClusterWithoutThisNode is { } excluding && excluding.RefusalOf(_self.Id, _self.Directory) is { } refusal
            && refusal != _loggedRefusal)
        {
            _loggedRefusal = refusal;
            MembershipLog.NotAdmitted(_self.Log, excluding.Cluster.ToString(), refusal);
        }
    }

    /// <summary>
    /// Warns of an unreachable node whose configured address differs from the member list, unless it announced a new one.
    /// </summary>
    private void LogOutdatedAddresses(ClusterMembers members)
    {
        foreach (ClusterNode node in Settings.Nodes.Where(n => !_peers.IsReachable(n.Node) && Nodes.Peers.MovedTo(n.Node) is null))
        {
            string listed = members.AddressOf(node.Node);
            if (listed.Length > 0 && listed != node.PeerAddress && _loggedAddresses.Add(node with { PeerAddress = listed }))
            {
                MembershipLog.OtherAddress(_self.Log, node.Node.Value, node.PeerAddress, listed);
            }
        }
    }

    /// <summary>Warns of configured nodes that are not members: the operator may expect that configuring a node adds it.</summary>
    private void LogNonMembersOnce(ClusterMembers members)
    {
        if (_hasReachedController)
        {
            return;
        }

        _hasReachedController = true;
        foreach (ClusterNode node in Settings.Nodes.Where(n => !members.Has(n.Node) && !members.IsRemoved(n.Node, default)))
        {
            MembershipLog.ConfiguredNonMember(_self.Log, node.Node.Value, node.Node.Value, node.PeerAddress);
        }
    }
}
