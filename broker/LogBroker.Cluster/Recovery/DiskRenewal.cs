using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Reopens all replicas under a new directory id, without a restart, when a peer reports the data directory as stale (restored from an old
/// copy). Ticks run on the tick thread, everything else under <see cref="ChangeLock"/>. Invariant: such a replica has lost votes and
/// acknowledged records, so it neither votes nor counts until its leader readmits it, that is, restores its voting rights (R23, R24).
/// Rules: docs/internals/replication.md.
/// </summary>
internal sealed class DiskRenewal(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes,
    ClusterView cluster, MetadataFollower metadata, LogScans scans)
{
    /// <summary>Tick thread only.</summary>
    private bool _isRenewing;

    /// <summary>Checks the peers' responses about the data directory, and advances its generation. Runs on the tick thread.</summary>
    public void Tick()
    {
        if (peers.Nodes!.IsRemoved)
        {
            return; // a removed node has no peers, and must not mistake that for all peers having confirmed its directory
        }

        OwnDisk disk = peers.Disks!.Own;
        if (disk.StaleReporter != NodeId.None)
        {
            if (!_isRenewing)
            {
                _isRenewing = true;
                threads.Start(Renew);
            }

            return;
        }

        _isRenewing = false;
        var confirmers = new ConfirmingPeers(self.Id, peers.Nodes!.Peers.Others, [], NodeId.None);
        if (!disk.MayParticipate && cluster.MetadataIfBootstrapped?.Replica is { } log)
        {
            // A log from before a recovery names voters that may never respond, and the next controller may need this node's vote.
            IReadOnlyList<NodeId> voters = log.Log.Epochs.Last < peers.Nodes!.CurrentMembers!.Recovery.Epoch
                ? [self.Id] : log.VoterConfig.Voters;
            confirmers = confirmers with { Voters = voters, Controller = peers.Liveness!.LeaderOf(log.Id).Node };
        }

        switch (disk.Tick(threads.Flushes.FlushCount + threads.HardStates.Written, mayStore: !logs.Space.IsFull, confirmers))
        {
            case DiskTickResult.Confirmed:
                peers.StartParticipating();
                break;
            case DiskTickResult.WaitsForAll:
                RecoveryLog.CopiedDirectory(self.Log);
                break;
        }
    }

    /// <summary>
    /// Reopens all replicas under a new directory id. They keep their records, which their leaders check by position, and cannot vote
    /// until they are readmitted (R23, R24). Peer connections keep the old directory id until the next start.
    /// </summary>
    private Task Renew() => changes.Run(async () =>
    {
        OwnDisk disk = peers.Disks!.Own;
        RecoveryLog.StaleDirectory(self.Log, disk.StaleReporter.Value);
        await scans.EndAll(); // a repair stores its replica's directory id
        logs.StoreState(StaleLogs.MarkAll(logs.State), "logs of a stale data directory");
        directory.ReplaceDirectoryId(logs.State);
        self.ReplicaDirectory = directory.Meta.DirectoryId;
        foreach (PartitionReplica replica in cluster.Hosted.Replicas.ToArray())
        {
            HostedTopic topic = cluster.Hosted.Find(replica.Topic.Name)!;
            await metadata.Reopen(new PartitionInfo(topic.Info, replica.Index), "the data directory is stale", replica.Log.CloseReason);
        }

        disk.Renew(self.ReplicaDirectory);
    });
}
