using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// Changes the metadata of the cluster, on the one node that leads the metadata log; on any other it says where to go. Owns nothing.
/// A change is judged and committed under <see cref="ChangeLock"/>: nothing else can change between the look and the record.
/// </summary>
internal sealed class Controller(ReplicaEnvironment env, ChangeLock changes, ClusterView cluster, TopicHosting hosting)
{
    /// <summary>Runs a change when it is its turn: it looks at the metadata, and commits what follows.</summary>
    public Task<Result<T>> Run<T>(CancellationToken cancellation, Func<Task<Result<T>>> change) =>
        changes.Run(cancellation, async () => Refusal() is { } elsewhere ? elsewhere : await change());

    /// <summary>As the other, for a change that is judged by <see cref="ClusterView"/>: that shows every record by then.</summary>
    public Task<Result<T>> RunOnView<T>(CancellationToken cancellation, Func<Task<Result<T>>> change) => Run(cancellation, async () =>
    {
        if (cluster.HostedUpTo < cluster.Metadata.Applied)
        {
            await hosting.Reconcile();
        }

        return await change();
    });

    /// <summary>Commits records that belong together, and applies them. Within <see cref="Run{T}"/>.</summary>
    public Task<BrokerError?> Commit(params IReadOnlyList<MetadataRecord> records) => cluster.Metadata.Change(records, env.WallClockMs);

    /// <summary>As the other, for records that change what is hosted: that is done when it returns.</summary>
    public async Task<BrokerError?> CommitAndHost(params IReadOnlyList<MetadataRecord> records)
    {
        if (await Commit(records) is { } error)
        {
            return error;
        }

        await hosting.Reconcile();
        return null;
    }

    /// <summary>Null when this node leads the metadata log and has applied all of it; else where to go.</summary>
    private BrokerError? Refusal()
    {
        if (cluster.MetadataIfFormed is not { } metadata)
        {
            return cluster.NotReady;
        }

        ReplicaView view = metadata.Replica.AdvertisedView;
        if (!view.Serves)
        {
            return PartitionErrors.NotLeader(
                metadata.Replica.Name,
                view with { Detail = "changes are made by the leader of the metadata log" },
                cluster.ClientAddressOf(view.Leader));
        }

        // A change that was appended and not acknowledged in time may still be committed: the next one is judged when it is applied.
        return metadata.CatchUp() ?? (metadata.Applied < metadata.Replica.Log.Bounds.End
            ? new BrokerError(ErrorCode.Busy, "an earlier change of the metadata is not committed yet; nothing was changed")
            : null);
    }
}
