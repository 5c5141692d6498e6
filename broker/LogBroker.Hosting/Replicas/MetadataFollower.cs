using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Hosting;

/// <summary>
/// Opens this node's replica of the metadata log and applies committed records, on voters and learners alike (rule R43 in
/// docs/internals/replication.md). Runs under <see cref="ChangeLock"/> or during startup; only <see cref="OnCommitted"/> runs on the log's
/// loop.
/// </summary>
public sealed class MetadataFollower(
    LocalNode self, LogEnvironment logs, PeerRouter peers, IBrokerThreads threads, DataDirectory directory, ChangeLock changes,
    ClusterView cluster, PartitionOpener opener, TopicHosting hosting) : IReplicaHook
{
    private int _applyDue;

    public bool ReadsCommittedRecords => true;

    /// <summary>With peers, a damaged log does not stop the start, because they may repair it.</summary>
    private bool HasPeers => peers.Nodes?.Peers.Others.Count > 0;

    /// <summary>Opens the metadata log and the partitions it lists. A single-node cluster waits until all are serving.</summary>
    public async Task<BrokerError?> Start(IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        TopicInfo topic = MetadataPartition.TopicWith(
            self.Settings.MetadataSegmentBytes,
            self.IsStandalone ? [new BootstrapVoter(self.Id, self.Directory)] : directory.Meta.BootstrapVoters);
        HostedPartition partition = opener.Open(topic, 0, out _);
        if (partition is HostedPartition.Quarantined && HasPeers)
        {
            cluster.QuarantinedMetadata = new HostedTopics([new HostedTopic(topic, [partition])]); // its repair calls this again
            return null;
        }

        if (partition.Replica is not { } replica)
        {
            return partition is HostedPartition.Quarantined quarantined
                ? WithWayOut(PartitionErrors.Quarantined(new TopicPartition(MetadataPartition.TopicName, 0), quarantined.Damage))
                : new BrokerError(ErrorCode.DiskFull, $"{partition.CloseReason}");
        }

        cluster.QuarantinedMetadata = null;
        var metadata = new MetadataLog(replica, threads, self.Settings);
        await opener.StartElections([replica]);
        if (self.IsStandalone && !replica.View.Serves)
        {
            return new BrokerError(
                logs.Space.IsFull ? ErrorCode.DiskFull : ErrorCode.Internal,
                $"{MetadataPartition.TopicName} is not available: {replica.View.Detail}");
        }

        if (metadata.CatchUp() is { } error && (replica.Log.CloseReason is null || !HasPeers))
        {
            return replica.Log.CloseReason is LogDamage ? WithWayOut(error) : error;
        }

        if (self.IsStandalone && metadata.Applied < replica.Log.Bounds.HighWatermark)
        {
            return new BrokerError(
                ErrorCode.CorruptBatch,
                $"{replica.Log.Directory} lacks the records from offset {metadata.Applied} on, and has no whole snapshot after them: "
                    + "put its missing files back, or restore the data directory from a backup");
        }

        if (self.IsStandalone && !logs.Space.IsFull)
        {
            // After a refusal, DefaultsCommands.Tick repeats it.
            _ = await DefaultsReports.Store(self, metadata.State, null, records => metadata.Change(records, self.WallClockMs));
        }

        cluster.Metadata = metadata;
        cluster.Hosted = new HostedTopics([new HostedTopic(topic, [partition])]);
        hosting.RemoveLeftovers();
        await hosting.Start(progress, cancellation);
        if (!self.IsStandalone)
        {
            Follow(replica);
        }

        return null;
    }

    /// <summary>
    /// Reopens any replica, as <see cref="TopicHosting.Reopen"/> does. If it is the metadata's, applied records stay applied, because the
    /// refetched log is identical.
    /// </summary>
    public async Task Reopen(PartitionInfo partition, string why, CloseReason? known)
    {
        if (cluster.QuarantinedMetadata is not null)
        {
            if (await Start(progress: null, CancellationToken.None) is { } error)
            {
                ControlLog.MetadataUnreadable(self.Log, error.Message);
            }
        }
        else if (await hosting.Reopen(partition, why, known) is { Replica: { } replica } && partition.IsMetadata)
        {
            cluster.Metadata = cluster.Metadata.With(replica);
            Follow(replica);
        }
    }

    private BrokerError WithWayOut(BrokerError damage) => !self.IsStandalone ? damage : damage with
    {
        Message = $"{damage.Message}. Restore a backup, or see: logbroker storage cut {directory.Path} {MetadataPartition.TopicName}/0",
    };

    private void Follow(PartitionReplica replica)
    {
        replica.Consistency.RequestWatermark(); // the node is ready once a leader has confirmed its high watermark
        replica.Hooks.Add(this);
        OnCommitted();
    }

    public void OnCommitted()
    {
        if (Interlocked.Exchange(ref _applyDue, 1) == 0)
        {
            threads.Start(Apply);
        }
    }

    private Task Apply() => changes.Run(async () =>
    {
        Volatile.Write(ref _applyDue, 0);
        MetadataState before = cluster.Metadata.State;
        if (cluster.Metadata.CatchUp() is { } error)
        {
            ControlLog.MetadataUnreadable(self.Log, error.Message);
            return;
        }

        await hosting.Reconcile();
        if (cluster.Metadata.State != before)
        {
            // A node that started without its metadata has not hosted the topics that the snapshot calls deleted.
            _ = hosting.TryRemoveLeftovers();
        }

        cluster.Metadata.Replica.StoreHighWatermark();
    });
}
