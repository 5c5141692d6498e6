using LogBroker.Storage;

namespace LogBroker.Cluster;

/// <summary>
/// Changes the stored identity of a replica while it runs: it gets its vote (R24, R37), or a later wish keeps it (R39). The core hears of
/// either only when it is durable. Owned by the partition's loop; what other threads may use says so.
/// </summary>
internal sealed class ReplicaVote(ReplicaContext replica, ReplicaProducers producers, SentProducers sentProducers)
{
    private ReplicaIdentity _written = replica.Identity;
    private long _madeFor = replica.Identity.MadeFor; // as far as it is durable

    /// <summary>The leader gave this replica its vote, and with it what its log cannot say of producers.</summary>
    public void StoreReadmission()
    {
        var batch = new StateBatch();
        _written = _written with { IsReadmitted = true };
        ReplicaIdentityStore.Put(batch, replica.Id, _written);
        if (producers.IsLacking(producers.Stored) && sentProducers.Take(replica.Core.LogStart) is { } sent)
        {
            producers.Replace(sent, batch);
        }

        replica.WriteState(batch, sync: true);
        replica.Core.ReadmissionStored();
        BrokerLog.Readmitted(replica.Env.Log, replica.Name.ToString());
    }

    /// <summary>
    /// Stores a greater change number. One wish may name thousands of replicas, so they share a sync. Completes when it is durable, or at
    /// once on a replica that has stopped. Any thread.
    /// </summary>
    public Task KeepFor(long change)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        replica.Turns.Post(() =>
        {
            if (replica.Life == ReplicaLife.Stopped || change <= _madeFor)
            {
                done.SetResult();
                return;
            }

            Write(Math.Max(change, _written.MadeFor));
            replica.Env.HardStates.RequestSync(() => replica.Turns.Post(() =>
            {
                _madeFor = Math.Max(change, _madeFor);
                replica.Core.KeptFor(_madeFor);
                done.SetResult();
            }));
        });
        return done.Task;
    }

    private void Write(long madeFor)
    {
        if (replica.Env.Logs.RaiseFormat is { } raise)
        {
            replica.Env.Logs.Space.Insist(raise); // R44
        }

        var batch = new StateBatch();
        _written = _written with { MadeFor = madeFor };
        ReplicaIdentityStore.Put(batch, replica.Id, _written);
        replica.WriteState(batch, sync: false);
    }
}
