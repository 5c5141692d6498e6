using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Makes this node a cluster member. If all data directories are empty, the node with the lowest id bootstraps the cluster and the others
/// join (rule R27 in docs/internals/replication.md). An added node joins once it receives a member list that includes it. Each node
/// registers with the controller. Peer messages arrive on any thread and start work under <see cref="ChangeLock"/>, which guards the list
/// of empty peers.
/// Invariants: a node persists its membership before it hosts any of the cluster's data, and a node that has seen a cluster whose
/// membership changed after bootstrap never takes part in another bootstrap.
/// </summary>
public sealed class Membership(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes,
    ClusterView cluster, Controller controller, Func<Task<BrokerError?>> openMetadata, DefaultsCommands defaults)
{
    private const int QueryTicks = 10;
    private const int RegisterTicks = 10;
    private const int ResponseTicksMax = 40;

    private readonly Dictionary<NodeId, (DirectoryId Directory, long Tick)> _emptyPeers = [];
    private readonly MemberListSync _memberListSync = new(self, logs, peers, threads, directory, changes, cluster);
    private readonly ClusterDiscovery _discovery = new(self, peers, cluster);
    private int _isRegistering;
    private long _ticks;

    private ClusterSettings Settings => self.Settings.Cluster!;

    private KnownNodes Nodes => peers.Nodes!;

    private NodeId LowestNode => new(Settings.Nodes.Min(n => n.Node.Value));

    /// <summary>True for an empty node that knows of no cluster and has waited long enough to be contacted by one.</summary>
    private bool MayBootstrap => Settings.Join.Count == 0
        && Nodes is { CurrentMembers: null, ClusterWithoutThisNode: null }
        && Volatile.Read(ref _ticks) >= Settings.BootstrapWaitTicks;

    /// <summary>Called when a peer connects. A node without a cluster queries the peer immediately.</summary>
    public void LinkUp(PeerIdentity peer)
    {
        if (cluster.MetadataIfBootstrapped is null)
        {
            peers.Send(peer.Node, new BootstrapQuery());
        }
    }

    /// <summary>Responds to a peer's message or starts the work it calls for. Thread-safe.</summary>
    public void Received(PeerIdentity from, PeerMessage message)
    {
        MetaFile meta = directory.Meta;
        switch (message)
        {
            case BootstrapQuery when Nodes.CurrentMembers is { HasDynamicMembership: true } members:
                peers.Send(from.Node, new MemberListUpdate(members));
                break;
            case BootstrapQuery when meta.IsBootstrapped:
                peers.Send(from.Node, new ClusterOffered(meta.ClusterId, meta.BootstrapVoters));
                break;
            case BootstrapQuery when MayBootstrap:
                peers.Send(from.Node, new BootstrapReport(IsEmpty: true, null));
                break;
            case BootstrapReport { IsEmpty: true } when MayBootstrap && LowestNode == self.Id:
                threads.Start(() => OnPeerEmpty(from));
                break;
            case ClusterOffered offer when !meta.IsBootstrapped:
                threads.Start(() => Join(offer));
                break;
            case ClusterOffered offer when offer.Cluster != meta.ClusterId:
                ControlLog.ForeignCluster(self.Log, offer.Cluster.ToString(), from.Node.Value, meta.ClusterId.ToString());
                break;
            case NodeRegistration registration when registration.Node.Node == from.Node:
                threads.Start(() => Register(registration));
                break;
        }
    }

    /// <summary>Drives bootstrap, joining and registration. Runs on the tick thread.</summary>
    public void Tick()
    {
        _ticks++;
        _discovery.Tick();
        if (cluster.MetadataIfBootstrapped is not null)
        {
            _memberListSync.Tick();
            if (_ticks % RegisterTicks == 1)
            {
                SendRegistration(cluster.Controller);
            }
        }
        else if (cluster.QuarantinedMetadata is not null)
        {
            _memberListSync.Tick(); // its peers may say that it is fenced or removed
        }
        else if (Nodes.CurrentMembers is null)
        {
            QueryEmptyPeers();
        }
        else if (!directory.Meta.IsBootstrapped)
        {
            threads.Start(JoinByMemberList);
        }
    }

    private void QueryEmptyPeers()
    {
        bool isWaitOver = _ticks == Settings.BootstrapWaitTicks;
        if (_ticks % QueryTicks != 1 && !isWaitOver)
        {
            return;
        }

        foreach (ClusterNode node in Nodes.Peers.Others)
        {
            peers.Send(node.Node, new BootstrapQuery());
        }

        if (MayBootstrap && Settings.Nodes.Count == 1)
        {
            threads.Start(() => OnPeerEmpty(null)); // there are no peers to wait for
        }
        else if (MayBootstrap && isWaitOver && LowestNode != self.Id)
        {
            peers.Send(LowestNode, new BootstrapReport(IsEmpty: true, null)); // this node ignored its earlier queries
        }
    }

    /// <summary>Sends this node's registration to the controller as long as the metadata differs from it.</summary>
    private void SendRegistration(NodeId controllerNode)
    {
        ClusterSettings settings = Settings;
        string clients = settings.ClientAddress();
        string peerAddress = Nodes.Peers.OwnAddress;
        if (clients.Length == 0 || peerAddress.Length == 0 || controllerNode == NodeId.None)
        {
            return;
        }

        // New partitions name their voters by the registered id, so it must follow when the directory proves to be an old copy.
        var record = new NodeRecord(
            self.Id,
            self.ReplicaDirectory,
            clients,
            peerAddress,
            settings.Rack,
            NodeRecord.Describe(settings.Version, self.Settings.KafkaAddress(), settings.SupportedFeatures)
                + self.Settings.Listeners().Words);
        record = record.WithSettingDigests(settings.SettingDigests).WithGroupsClaimDigest(settings.GroupsClaimDigest);
        if (cluster.Nodes.Contains(record) && !defaults.IsReportDue)
        {
            return;
        }

        var registration = new NodeRegistration(record) { Defaults = defaults.Own };
        if (controllerNode == self.Id)
        {
            threads.Start(() => Register(registration));
        }
        else if (Array.Find(cluster.Nodes, node => node.Node == controllerNode)?.Accepts(record) != false)
        {
            peers.Send(controllerNode, registration);
        }
    }

    private async Task Register(NodeRegistration registration)
    {
        NodeRecord record = registration.Node;
        if (Interlocked.Exchange(ref _isRegistering, 1) != 0)
        {
            return; // the node will retry
        }

        try
        {
            _ = await controller.Run<bool>(CancellationToken.None, async () =>
            {
                cluster.PublishNodes();
                bool isMember = cluster.MemberList.Has(record.Node)
                    && !cluster.Removed.Contains(new RemovedDirectory(record.Node, record.Directory));
                if (!isMember)
                {
                    return true;
                }

                BrokerError? error = await Commit(record) ?? await defaults.Store(registration);
                return error is null ? true : error;
            });
        }
        finally
        {
            Volatile.Write(ref _isRegistering, 0);
        }
    }

    private async Task<BrokerError?> Commit(NodeRecord record)
    {
        MetadataState state = cluster.Metadata.State;
        NodeRecord? earlier = state.Node(record.Node);
        if (earlier == record)
        {
            return null;
        }

        List<MetadataRecord> records = [new MetadataRecord.NodeRegistered(record)];
        if (earlier?.Supports(ClusterFeature.Defaults) == false && state.Defaults.Stored is { } stored)
        {
            records.Add(new MetadataRecord.DefaultsChanged(stored)); // that node may have written a snapshot without them
        }

        BrokerError? error = await controller.Commit(records);
        cluster.PublishNodes();
        return error;
    }

    /// <summary>Bootstraps on the lowest node once all configured peers have recently reported an empty directory (R27).</summary>
    /// <param name="peer">The peer that has just reported; null in a single-node cluster.</param>
    private Task OnPeerEmpty(PeerIdentity? peer) => changes.Run(async () =>
    {
        ClusterSettings settings = Settings;
        if (directory.Meta.IsBootstrapped || (peer is not null && settings.Nodes.All(n => n.Node != peer.Node)))
        {
            return;
        }

        if (peer is not null)
        {
            _emptyPeers[peer.Node] = (peer.Directory, _ticks);
        }

        bool isComplete = settings.Nodes.All(n => n.Node == self.Id
            || (_emptyPeers.TryGetValue(n.Node, out (DirectoryId, long Tick) empty) && _ticks - empty.Tick <= ResponseTicksMax));
        if (!isComplete)
        {
            return;
        }

        BootstrapVoter[] voters =
        [
            .. settings.Nodes.OrderBy(n => n.Node.Value)
                .Select(n => new BootstrapVoter(n.Node, n.Node == self.Id ? self.Directory : _emptyPeers[n.Node].Directory)),
        ];
        var offer = new ClusterOffered(new ClusterId(self.Settings.NewId()), voters);
        if (!Nodes.TrySetBootstrapMembers(KnownNodes.OfBootstrap(offer.Cluster, voters)))
        {
            return;
        }

        await PersistMembership();
        ControlLog.Bootstrapped(self.Log, offer.Cluster.ToString(), string.Join(", ", voters.Select(v => v.Node)));
        foreach (BootstrapVoter voter in voters.Where(v => v.Node != self.Id))
        {
            peers.Send(voter.Node, offer);
        }
    });

    /// <summary>Joins a peer's cluster if it consists of the nodes that are configured here.</summary>
    private Task Join(ClusterOffered offer) => changes.Run(async () =>
    {
        NodeId[] configured = [.. Settings.Nodes.Select(n => n.Node).Order(ById)];
        bool matchesConfiguration = offer.BootstrapVoters.Select(v => v.Node).Order(ById).SequenceEqual(configured);
        if (Nodes is not { CurrentMembers: null, ClusterWithoutThisNode: null })
        {
            return;
        }

        if (!matchesConfiguration)
        {
            ControlLog.OtherNodes(
                self.Log, offer.Cluster.ToString(), string.Join(", ", offer.BootstrapVoters.Select(v => v.Node)),
                string.Join(", ", configured));
            return;
        }

        if (Nodes.TrySetBootstrapMembers(KnownNodes.OfBootstrap(offer.Cluster, offer.BootstrapVoters)))
        {
            LogJoined(await PersistMembership());
        }
    });

    /// <summary>Joins the cluster whose member list includes this node.</summary>
    private Task JoinByMemberList() => changes.Run(async () =>
    {
        if (!directory.Meta.IsBootstrapped)
        {
            LogJoined(await PersistMembership());
        }
    });

    private void LogJoined(ClusterMembers members)
    {
        ControlLog.Joined(self.Log, members.Cluster.ToString(), string.Join(", ", members.Members.Select(m => m.Node)));
        if (members.BootstrapVoters.Any(v => v.Node == self.Id && v.Directory != self.ReplicaDirectory))
        {
            ControlLog.JoinedWiped(self.Log, members.Cluster.ToString());
        }
    }

    private static readonly Comparer<NodeId> ById = Comparer<NodeId>.Create((a, b) => a.Value.CompareTo(b.Value));

    /// <summary>
    /// Persists this node's membership before it hosts any of the cluster's data. The member list is stored first, so that a new
    /// member always has the addresses of all earlier members.
    /// </summary>
    private async Task<ClusterMembers> PersistMembership()
    {
        ClusterMembers members = Nodes.CurrentMembers!;
        try
        {
            _memberListSync.Store(members);
            directory.Join(members.Cluster, members.BootstrapVoters);
        }
        catch (DiskException e)
        {
            logs.Fatal.Fail("joining the cluster", e);
            throw;
        }

        peers.Joined(members.Cluster);
        if (await openMetadata() is { } error)
        {
            ControlLog.MetadataUnreadable(self.Log, error.Message);
        }

        return members;
    }
}
