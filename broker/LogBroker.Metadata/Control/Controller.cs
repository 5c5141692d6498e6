using LogBroker.Protocol;

namespace LogBroker.Metadata;

/// <summary>
/// Changes the cluster metadata on the leader of the metadata log; other nodes redirect to that leader. Stateless.
/// A change is validated and committed under <see cref="ChangeLock"/>, so nothing can change between the check and the commit.
/// </summary>
public sealed class Controller(LocalNode self, ChangeLock changes, ClusterView cluster, ITopicHosting hosting)
{
    /// <summary>Runs a change under the lock. The change reads the metadata and commits the resulting records.</summary>
    public Task<Result<T>> Run<T>(CancellationToken cancellation, Func<Task<Result<T>>> change) =>
        changes.Run(cancellation, async () => Refusal() is { } redirect ? redirect : await change());

    /// <summary>Like <see cref="Run{T}"/>, but first brings <see cref="ClusterView"/> up to date with all applied records.</summary>
    public Task<Result<T>> RunReconciled<T>(CancellationToken cancellation, Func<Task<Result<T>>> change) => Run(cancellation, async () =>
    {
        if (cluster.AppliedOffset < cluster.Metadata.Applied)
        {
            await hosting.Reconcile();
        }

        return await change();
    });

    /// <summary>Commits records atomically and applies them. Call within <see cref="Run{T}"/>.</summary>
    public Task<BrokerError?> Commit(params IReadOnlyList<MetadataRecord> records) => cluster.Metadata.Change(records, self.WallClockMs);

    /// <summary>Commits records, then updates the hosted replicas before it returns.</summary>
    public async Task<BrokerError?> CommitAndHost(params IReadOnlyList<MetadataRecord> records)
    {
        if (await Commit(records) is { } error)
        {
            return error;
        }

        await hosting.Reconcile();
        return null;
    }

    /// <summary>Null if this node leads the metadata log and has applied all of it; otherwise a redirect or an error.</summary>
    private BrokerError? Refusal()
    {
        if (cluster.MetadataIfBootstrapped is not { } metadata)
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

        // A change that timed out may still commit, so the next one cannot be validated until it has been applied.
        return metadata.CatchUp() ?? (metadata.Applied < metadata.Replica.Log.Bounds.End
            ? new BrokerError(ErrorCode.Busy, "an earlier metadata change is not committed yet; nothing was changed")
            : null);
    }
}
