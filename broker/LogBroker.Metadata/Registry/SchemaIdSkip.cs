using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.Storage;

namespace LogBroker.Metadata;

/// <summary>
/// Skips the schema ids that a lost end of the metadata log may have given, as after a restore from a copy (G1 in
/// docs/internals/registry.md). The skip is due until the log has one from an epoch after the loss, so a crash cannot forget it, and the
/// nodes of a cluster do not repeat it.
/// </summary>
public sealed class SchemaIdSkip(LocalNode self, IStateStore state, IBrokerThreads threads, ClusterView cluster, Controller controller)
{
    /// <summary>Only the clock tells two restores of one copy apart. The second begins one id later for each such interval.</summary>
    private const int MsPerId = 100;

    /// <summary>Bounds the clock's share of a skip, because ids have 31 bits.</summary>
    private const int ClockIds = 10_000_000;

    private const int RetryMs = 1_000;

    private long _retryAtMs; // tick thread only
    private volatile bool _isCommitting;

    /// <summary>The last epoch in which this node, as the controller, has left no skip due.</summary>
    private volatile int _checkedEpoch;

    /// <summary>Call it on the controller, under its lock.</summary>
    internal bool IsDue
    {
        get
        {
            LostEnd lost = LostEnd.Load(state, MetadataPartition.PartitionId);
            Epoch skipped = cluster.Metadata.State.Schemas.SkippedInEpoch;
            return skipped < lost.PossibleBefore || skipped < lost.AssumedBefore;
        }
    }

    /// <summary>Returns the last id to skip: at least a recovery's gap after the highest, and congruent to the clock.</summary>
    internal static int LastSkipped(int highestId, long nowMs)
    {
        long least = (long)highestId + RegistryLimits.RecoveryIdGap;
        long toClock = ((nowMs / MsPerId) - least) % ClockIds;
        return int.CreateSaturating(least + ((toClock + ClockIds) % ClockIds));
    }

    /// <summary>Retires only the last id, so that a lost schema can be imported with its own. Needs the controller's lock.</summary>
    internal Task<BrokerError?> Commit()
    {
        int last = LastSkipped(cluster.Metadata.State.Schemas.HighestGivenId, self.WallClockMs);
        var retired = new RegistryChange.Types.IdsRetired
        {
            Bounds = { last, last },
            SkippedInEpoch = cluster.Metadata.Replica.View.Epoch.Value,
        };
        return controller.Commit(new MetadataRecord.RegistryChanged(new RegistryChange { Retired = retired }));
    }

    /// <summary>A cluster does not wait for a registration, because a node that joins later does not know of the loss.</summary>
    internal void Tick()
    {
        if (_isCommitting || self.MonotonicMs < _retryAtMs
            || cluster.MetadataIfBootstrapped?.Replica.View is not { Serves: true } view || view.Epoch.Value == _checkedEpoch)
        {
            return;
        }

        _retryAtMs = self.MonotonicMs + RetryMs;
        _isCommitting = true;
        threads.Start(() => CommitIfDue(view.Epoch));
    }

    private async Task CommitIfDue(Epoch epoch)
    {
        Result<bool> done = await controller.Run<bool>(
            CancellationToken.None, async () => IsDue && await Commit() is { } error ? error : true);
        if (done.IsOk)
        {
            _checkedEpoch = epoch.Value;
        }

        _isCommitting = false;
    }
}
