using LogBroker.Protocol;
using LogBroker.Storage;
using Microsoft.Extensions.Logging;

namespace LogBroker.Metadata;

/// <summary>
/// Keeps the member list current: follows the metadata log, stores each change, sends it to the peers, and stops the node if it was
/// removed. Ticks run on the tick thread, everything else under <see cref="ChangeLock"/>.
/// A list is used before it is stored. After a crash the node has an older one, which any peer brings up to date.
/// </summary>
internal sealed class RosterKeeper(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes,
    ClusterView cluster)
{
    private const int RetryTicks = 20;

    // Written while _isBusy is set, and read by the ticks while it is not.
    private (object? Members, object? Removed, bool IsInUse) _followed;
    private Roster? _seen;
    private Roster? _sent = peers.Nodes?.Roster;
    private bool _isUnstored;
    private bool _hasEnded;
    private volatile bool _isBusy;
    private long _ticks;

    private KnownNodes Nodes => peers.Nodes!;

    private bool IsInUse => cluster.FeaturesInUse.Contains(ClusterFeature.Membership);

    private bool HasMetadataChanged => !ReferenceEquals(cluster.Members, _followed.Members)
        || !ReferenceEquals(cluster.Removed, _followed.Removed)
        || IsInUse != _followed.IsInUse;

    /// <summary>Loads the member list at startup (null without a cluster). Returns an error if this node was removed.</summary>
    public static BrokerError? Load(IDisk disk, DataDirectory directory, ILogger log, out Roster? roster)
    {
        MetaFile meta = directory.Meta;
        roster = null;
        if (!meta.IsFormed)
        {
            return null;
        }

        roster = RosterFile.Read(disk, directory, out bool isDamaged) ?? KnownNodes.OfBootstrap(meta.ClusterId, meta.FormedWith);
        if (isDamaged)
        {
            MembershipLog.RosterDamaged(log, RosterFile.PathOf(directory));
        }

        return roster.IsRemoved(meta.NodeId, meta.DirectoryId)
            ? new BrokerError(ErrorCode.InvalidConfig, $"{directory.Path}: {roster.RefusalOf(meta.NodeId, meta.DirectoryId)}")
            : null;
    }

    /// <summary>Checks for pending work. Runs on the tick thread, once the node has its metadata log.</summary>
    public void Tick()
    {
        _ticks++;
        if (!_isBusy && (HasMetadataChanged || !ReferenceEquals(Nodes.Roster, _seen) || (_isUnstored && _ticks % RetryTicks == 0)))
        {
            _isBusy = true;
            threads.Start(() => changes.Run(Keep));
        }
    }

    /// <summary>Stores a member list, unless it adds nothing to the configuration. Call under the lock.</summary>
    /// <exception cref="DiskException">The file system refused.</exception>
    public void Store(Roster roster)
    {
        if (roster.IsChangeable || roster.Restores > 0 || roster.FencedAt != Epoch.None || self.Settings.Cluster!.Join.Count > 0)
        {
            RosterFile.Write(logs.Disk, directory, roster);
        }

        if (roster.Recovery != RecoveryMark.Load(logs.State, RecoveryMark.NodeKey))
        {
            logs.StoreState(new StateBatch().Put(RecoveryMark.NodeKey, roster.Recovery.ToValue()), "last recovery of the cluster");
        }
    }

    private Task Keep()
    {
        if (HasMetadataChanged)
        {
            FollowMetadata();
        }

        Roster roster = _seen = Nodes.Roster!;
        bool isChanged = _sent is null || !roster.HasSameNodes(_sent);
        if (isChanged || _isUnstored)
        {
            TryStore(roster);
        }

        _sent = roster;
        if (isChanged && roster.IsChangeable && !Nodes.IsRemoved)
        {
            Broadcast(roster);
        }

        if (Nodes.IsRemoved && ReferenceEquals(Nodes.Roster, roster) && !_hasEnded)
        {
            _hasEnded = true;
            string why = Nodes.WhyRemoved!;
            MembershipLog.Removed(self.Log, why);
            self.Settings.Cluster!.Removed(why);
        }

        _isBusy = false;
        return Task.CompletedTask;
    }

    private void FollowMetadata()
    {
        cluster.PublishNodes(); // so that the members are those of the offset
        _followed = (cluster.Members, cluster.Removed, IsInUse);
        Nodes.Applied(new Roster(
            directory.Meta.ClusterId,
            directory.Meta.FormedWith,
            cluster.Members,
            [.. cluster.Removed.TakeLast(Roster.NodesMax)],
            IsInUse ? cluster.Metadata.Applied.Value : 0));
    }

    private void TryStore(Roster roster)
    {
        try
        {
            Store(roster);
            _isUnstored = false;
        }
        catch (DiskException e) when (e is DiskFullException or DiskBusyException)
        {
            _isUnstored = true;
        }
        catch (DiskException e)
        {
            logs.Fatal.Fail("the list of the cluster's nodes", e);
            throw;
        }
    }

    /// <summary>Most peers also read it from the metadata log, but not one that is waiting for its directory to be confirmed.</summary>
    private void Broadcast(Roster roster)
    {
        MembershipLog.Members(self.Log, string.Join(", ", roster.Members.Select(m => $"{m.Node} at {m.PeerAddress}")));
        peers.Require(ClusterFeature.Membership);
        foreach (ClusterNode peer in Nodes.Peers.Others)
        {
            peers.Send(peer.Node, new RosterTold(roster));
        }
    }
}
