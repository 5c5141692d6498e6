using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>
/// Keeps the member list current: follows the metadata log, stores each change, sends it to the peers, and stops the node if it was
/// removed. Ticks run on the tick thread, everything else under <see cref="ChangeLock"/>.
/// A list is used before it is stored. After a crash the node has an older one, which any peer brings up to date.
/// </summary>
public sealed class MemberListSync(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes,
    ClusterView cluster)
{
    private const int RetryTicks = 20;

    // Written while _isBusy is set, and read by the ticks while it is not.
    private (object? Members, object? Removed, bool IsInUse) _followed;
    private ClusterMembers? _seen;
    private ClusterMembers? _sent = peers.Nodes?.CurrentMembers;
    private bool _needsStore;
    private bool _hasReportedRemoval;
    private volatile bool _isBusy;
    private long _ticks;

    private KnownNodes Nodes => peers.Nodes!;

    private bool IsInUse => cluster.FeaturesInUse.Contains(ClusterFeature.Membership);

    private bool HasMetadataChanged => cluster.MetadataIfBootstrapped is not null
        && (!ReferenceEquals(cluster.Members, _followed.Members)
            || !ReferenceEquals(cluster.Removed, _followed.Removed)
            || IsInUse != _followed.IsInUse);

    /// <summary>Loads the member list at startup (null without a cluster). Returns an error if this node was removed.</summary>
    public static BrokerError? Load(IDisk disk, DataDirectory directory, ILogger log, out ClusterMembers? members)
    {
        MetaFile meta = directory.Meta;
        members = null;
        if (!meta.IsBootstrapped)
        {
            return null;
        }

        members = MembersFile.Read(disk, directory, out bool isDamaged) ?? KnownNodes.OfBootstrap(meta.ClusterId, meta.BootstrapVoters);
        if (isDamaged)
        {
            MembershipLog.MembersFileDamaged(log, MembersFile.PathOf(directory));
        }

        return members.IsRemoved(meta.NodeId, meta.DirectoryId)
            ? new BrokerError(ErrorCode.InvalidConfig, $"{directory.Path}: {members.RefusalOf(meta.NodeId, meta.DirectoryId)}")
            : null;
    }

    /// <summary>Checks for pending work. Runs on the tick thread, once the node has its metadata log.</summary>
    internal void Tick()
    {
        _ticks++;
        if (!_isBusy && (HasMetadataChanged || !ReferenceEquals(Nodes.CurrentMembers, _seen) || (_needsStore && _ticks % RetryTicks == 0)))
        {
            _isBusy = true;
            threads.Start(() => changes.Run(Update));
        }
    }

    /// <summary>Stores a member list, unless it adds nothing to the configuration. Call under the lock.</summary>
    /// <exception cref="DiskException">The file system refused.</exception>
    internal void Store(ClusterMembers members)
    {
        if (members.HasDynamicMembership || members.Restores > 0 || members.FencedAt != Epoch.None || self.Settings.Cluster!.Join.Count > 0)
        {
            MembersFile.Write(logs.Disk, directory, members);
        }

        if (members.Recovery != RecoveryMark.Load(logs.State, RecoveryMark.NodeKey))
        {
            logs.StoreState(new StateBatch().Put(RecoveryMark.NodeKey, members.Recovery.ToValue()), "last recovery of the cluster");
        }
    }

    private Task Update()
    {
        if (HasMetadataChanged)
        {
            FollowMetadata();
        }

        ClusterMembers members = _seen = Nodes.CurrentMembers!;
        bool isChanged = _sent is null || !members.HasSameNodes(_sent);
        if (isChanged || _needsStore)
        {
            TryStore(members);
        }

        _sent = members;
        if (isChanged && members.HasDynamicMembership && !Nodes.IsRemoved)
        {
            Broadcast(members);
        }

        if (Nodes.IsRemoved && ReferenceEquals(Nodes.CurrentMembers, members) && !_hasReportedRemoval)
        {
            _hasReportedRemoval = true;
            string why = Nodes.WhyRemoved!;
            MembershipLog.Removed(self.Log, why);
            self.Settings.Cluster!.Removed(why);
        }

        _isBusy = false;
        return Task.CompletedTask;
    }

    private void FollowMetadata()
    {
        cluster.PublishNodes(); // so that the member list matches the applied offset used below
        _followed = (cluster.Members, cluster.Removed, IsInUse);
        Nodes.Applied(new ClusterMembers(
            directory.Meta.ClusterId,
            directory.Meta.BootstrapVoters,
            cluster.Members,
            [.. cluster.Removed.TakeLast(ClusterMembers.NodesMax)],
            IsInUse ? cluster.Metadata.Applied.Value : 0));
    }

    private void TryStore(ClusterMembers members)
    {
        try
        {
            Store(members);
            _needsStore = false;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            _needsStore = true;
        }
        catch (DiskException e)
        {
            logs.Fatal.Fail("the list of the cluster's nodes", e);
            throw;
        }
    }

    /// <summary>
    /// Sends the list to all peers. A peer whose data directory is not confirmed yet cannot read it from the metadata log.
    /// </summary>
    private void Broadcast(ClusterMembers members)
    {
        MembershipLog.Members(self.Log, string.Join(", ", members.Members.Select(m => $"{m.Node} at {m.PeerAddress}")));
        peers.Require(ClusterFeature.Membership);
        foreach (ClusterNode peer in Nodes.Peers.Others)
        {
            peers.Send(peer.Node, new MemberListUpdate(members));
        }
    }
}
