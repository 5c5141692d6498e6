using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// Updates the stored identity of a running replica when it is granted voting rights (R24, R37) or a later reassignment includes it (R39).
/// The core is notified only once the change is durable. Used only from the partition's loop, except where noted.
/// Rule numbers refer to docs/internals/replication.md.
/// </summary>
internal sealed class ReplicaVote(ReplicaContext replica, ReplicaProducers producers, ProducerSnapshotTransfer snapshotTransfer)
{
    private ReplicaIdentity _written = replica.Identity;
    private long _durableReassignmentId = replica.Identity.ReassignmentId; // _written may already hold a newer one
    private bool _isDoubtStored = StoredDoubt.Load(replica.Env.Logs.State, replica.Id) != Epoch.None;

    /// <summary>
    /// Stores the voting rights that the leader granted, together with any producer state that the local log cannot provide.
    /// </summary>
    public void StoreVotingRights()
    {
        var batch = new StateBatch();
        _written = _written with { HasVotingRights = true };
        ReplicaIdentityStore.Put(batch, replica.Id, _written);
        StaleLogs.Remove(batch, replica.Id);
        if (producers.LacksDeletedRecords(producers.Stored) && snapshotTransfer.TakeReceived(replica.Core.LogStart) is { } sent)
        {
            producers.Replace(sent, batch);
        }

        replica.WriteState(batch, sync: true);
        replica.Core.VotingRightsStored();
        ReplicationLog.VotingRightsRegained(replica.Self.Log, replica.Name.ToString());
    }

    /// <summary>Deletes a stored doubt that has ended (R68). Unsynced, because the log shows its end again after a crash.</summary>
    public void DeleteEndedDoubt()
    {
        if (_isDoubtStored && !replica.Core.IsInDoubt)
        {
            _isDoubtStored = false;
            replica.WriteState(StoredDoubt.Delete(new StateBatch(), replica.Id), sync: false);
            ReplicationLog.DoubtEnded(replica.Self.Log, replica.Name.ToString());
        }
    }

    /// <summary>
    /// Stores a higher reassignment id. One reassignment may cover thousands of replicas, so they share an fsync. Completes when it is
    /// durable, or immediately if the replica has stopped. Any thread.
    /// </summary>
    public Task StoreReassignmentId(long reassignmentId)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Scheduler.Post(() =>
        {
            if (replica.Lifecycle == ReplicaLifecycle.Stopped || reassignmentId <= _durableReassignmentId)
            {
                done.SetResult();
                return;
            }

            Write(Math.Max(reassignmentId, _written.ReassignmentId));
            replica.Env.Threads.HardStates.RequestSync(() => replica.Scheduler.Post(() =>
            {
                _durableReassignmentId = Math.Max(reassignmentId, _durableReassignmentId);
                replica.Core.OnKeptByReassignment(_durableReassignmentId);
                done.SetResult();
            }));
        });
        return done.Task;
    }

    private void Write(long reassignmentId)
    {
        var batch = new StateBatch();
        _written = _written with { ReassignmentId = reassignmentId };
        ReplicaIdentityStore.Put(batch, replica.Id, _written);
        replica.WriteState(batch, sync: false);
    }
}
