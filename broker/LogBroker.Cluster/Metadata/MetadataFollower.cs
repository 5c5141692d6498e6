using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Follows the metadata log: opens the replica of this node, and applies what is committed in it, on voters and learners alike (R43). Runs
/// under <see cref="ChangeLock"/>, or during the start; only the news that the high watermark has moved comes on the log's loop.
/// </summary>
internal sealed class MetadataFollower(
    ReplicaEnvironment env,
    IBrokerThreads threads,
    DataDirectory directory,
    ChangeLock changes,
    ClusterView cluster,
    PartitionOpener opener,
    TopicHosting hosting)
{
    private int _applyDue;

    /// <summary>Opens the metadata log and what it is known to name; a node alone waits until all of it serves.</summary>
    public async Task<BrokerError?> Begin(IProgress<RecoveryProgress>? progress, CancellationToken cancellation)
    {
        TopicInfo topic = MetadataLog.TopicWith(
            env.Settings.MetadataSegmentBytes, env.IsAlone ? [new FormedVoter(env.Node, env.Directory)] : directory.Meta.FormedWith);
        HostedPartition partition = opener.Open(topic, 0, out _);
        if (partition.Replica is not { } replica)
        {
            return partition.IsMissing
                ? new BrokerError(ErrorCode.DiskFull, partition.Detail)
                : partition.Refusal(new TopicPartition(MetadataLog.TopicName, 0));
        }

        var metadata = new MetadataLog(replica, threads, env.Settings);
        await opener.Lead([replica]);
        if (env.IsAlone && !replica.View.Serves)
        {
            return new BrokerError(
                env.Logs.Space.IsFull ? ErrorCode.DiskFull : ErrorCode.Internal,
                $"{MetadataLog.TopicName} does not serve: {replica.View.Detail}");
        }

        if (metadata.CatchUp() is { } error)
        {
            return error;
        }

        cluster.Metadata = metadata;
        cluster.Hosted = new HostedTopics([new HostedTopic(topic, [partition])]);
        hosting.RemoveLeftovers();
        await hosting.Begin(progress, cancellation);
        if (!env.IsAlone)
        {
            Follow(replica);
        }

        return null;
    }

    /// <summary>
    /// Reads on from a replica that was opened anew. What was applied stays applied: the log that is fetched again is the same.
    /// </summary>
    public void GoOnWith(PartitionReplica replica)
    {
        cluster.Metadata = cluster.Metadata.With(replica);
        Follow(replica);
    }

    private void Follow(PartitionReplica replica)
    {
        replica.Table.AskForWhole(); // the node is ready once a leader has confirmed its high watermark
        replica.HighWatermarkMoved = Moved;
        Moved();
    }

    /// <summary>The high watermark of the metadata log has moved; on its loop, which must not wait.</summary>
    private void Moved()
    {
        if (Interlocked.Exchange(ref _applyDue, 1) == 0)
        {
            threads.Start(Apply);
        }
    }

    private Task Apply() => changes.Run(async () =>
    {
        Volatile.Write(ref _applyDue, 0);
        if (cluster.Metadata.CatchUp() is { } error)
        {
            BrokerLog.MetadataUnreadable(env.Log, error.Message);
            return;
        }

        await hosting.Reconcile();
        cluster.Metadata.Replica.StoreHighWatermark();
    });
}
