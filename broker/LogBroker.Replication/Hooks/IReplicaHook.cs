using LogBroker.Protocol;

namespace LogBroker.Replication;

/// <summary>
/// Observes a replica's log and leadership, as a coordinator or a materialized view does. The partition's loop calls it, so it needs no
/// lock and must not block. Rules: docs/internals/replication.md.
/// </summary>
public interface IReplicaHook
{
    /// <summary>The offset that the hook has applied, if it must see every tombstone. Compaction keeps the tombstones after it.</summary>
    Offset? Applied => null;

    /// <summary>True if it reads committed records on a follower, which must then learn of each new high watermark promptly.</summary>
    bool ReadsCommittedRecords => false;

    /// <summary>
    /// Called in every poll (one pass of the loop over the replica) after posted commands, and before batches are appended.
    /// </summary>
    void OnPoll() { }

    /// <summary>Called when more records are known to be committed.</summary>
    void OnCommitted() { }

    /// <summary>Called when the last stable offset has advanced for a reason other than a rise of the high watermark.</summary>
    void OnStable() { }

    /// <summary>Called when the replica is known to have all committed records (see <see cref="ReplicaConsistency"/>).</summary>
    void OnCaughtUp() { }

    /// <summary>
    /// Called before committed records from <paramref name="end"/> on are removed. That happens only after a power loss with
    /// durability=memory, and with <see cref="Offset.None"/> when the log is reset to its leader's start (R26).
    /// </summary>
    void BeforeTruncate(Offset end) { }

    /// <summary>Called once those records are removed. Not called if that fails: the replica is then damaged, and is reopened.</summary>
    void AfterTruncate(Offset end) { }

    /// <summary>Called when the replica has published a change of leader, epoch or serving state.</summary>
    void OnLeaderChanged() { }

    /// <summary>Called when the topic's configuration may have changed.</summary>
    void OnConfigured() { }

    /// <summary>Called on the leader before retention advances the log start. Returns how far it may go.</summary>
    /// <param name="wanted">The start that the limits on time and size call for.</param>
    /// <param name="bySize">The start that the limit on size alone calls for, at most <paramref name="wanted"/>.</param>
    Offset LimitRetention(Offset wanted, Offset bySize) => wanted;

    /// <summary>Called on a leader that stays, until it returns true, before a change that only removes replicas begins (R38).</summary>
    bool MayRemoveReplicas(long reassignmentId) => true;

    /// <summary>Called at the interval of retention checks.</summary>
    void Maintain() { }

    /// <summary>Called at a clean shutdown, once the log is durable and closed.</summary>
    void OnClosed() { }
}

/// <summary>Validates batches on the leader, in queue order and after the producer's sequence. Called by the partition's loop.</summary>
public interface IAppendCheck
{
    /// <summary>Called when the leader starts serving.</summary>
    void Begin();

    /// <summary>Returns an error if the batch may not be appended at this offset, else null.</summary>
    BrokerError? Validate(in ProduceEntry entry, Offset next);

    /// <summary>Called for each accepted batch before it is written, so that the next validation sees it.</summary>
    void OnAccepted(in ProduceEntry entry, in PendingAck ack);

    /// <summary>Called when accepted batches may not stay in the log: the write failed, or leadership was lost.</summary>
    void Forget();
}
