using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// A replica's pending produce acknowledgements. They are sent in arrival order, each once its requested acks level is reached (R19), so
/// one that waits delays all later ones. Used only from the partition's loop. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class PendingAcks(ReplicaContext replica)
{
    private readonly Queue<PendingAck> _pending = new();
    private Offset _memoryUntil = Offset.None;

    /// <summary>Number of pending acknowledgements. Any thread; may be slightly stale.</summary>
    public int Count => _pending.Count;

    public void Add(in PendingAck ack) => _pending.Enqueue(ack);

    /// <summary>Called when the topic changes from durability=memory to fsync: the records so far may be committed without fsync.</summary>
    public void MarkMemoryUntilNow() => _memoryUntil = replica.Core.End;

    /// <summary>Completes acknowledgements from the head of the queue until one must still wait.</summary>
    public void CompleteReady()
    {
        long nowMs = -1;
        while (_pending.TryPeek(out PendingAck ack))
        {
            ReachedDurability? reached = ack.Error is null ? DurabilityReachedFor(ack) : null;
            if (ack.Error is null ? reached is null : !IsConfirmed(ack))
            {
                if (nowMs < 0)
                {
                    nowMs = replica.Self.MonotonicMs;
                }

                bool isStopped = replica.Lifecycle == ReplicaLifecycle.Stopped;
                bool lacksReplicas = ack is { Error: null, Acks: RequiredAcks.Quorum } && !MinInSyncReplicas.AreAvailable(replica);
                if (nowMs < ack.DeadlineMs && !isStopped && !lacksReplicas)
                {
                    break;
                }

                string why = (isStopped, lacksReplicas) switch
                {
                    (true, _) => "the node stopped",
                    (_, true) => "too few replicas are available for min.insync.replicas",
                    _ => "not acknowledged in time",
                };
                ack.Error = ack.Error is null ? PartitionErrors.OutcomeUnknown(replica.Name, why) : LeadershipNotConfirmedError();
            }

            _pending.Dequeue();
            Complete(ack, reached);
        }
    }

    /// <summary>Completes all acknowledgements, because this leader will not advance the high watermark any more (R18).</summary>
    public void FailAll(string why)
    {
        while (_pending.TryDequeue(out PendingAck ack))
        {
            ReachedDurability? reached = ack.Error is null ? DurabilityReachedFor(ack) : null;
            if (ack.Error is null && reached is null)
            {
                ack.Error = PartitionErrors.OutcomeUnknown(replica.Name, why);
            }
            else if (ack.Error is not null && !IsConfirmed(ack))
            {
                ack.Error = LeadershipNotConfirmedError();
            }

            Complete(ack, reached);
        }
    }

    private void Complete(in PendingAck ack, ReachedDurability? reached)
    {
        if (ack.Error is not null)
        {
            replica.Env.Metrics.ProduceRefusals.Add(1, new KeyValuePair<string, object?>("reason", ack.Error.Code));
        }

        if (ack is { Error: not null, KafkaProducer: { } producer })
        {
            // The batch may be truncated, and its producer's state with it.
            replica.Env.Refusals.Add(ack.Callback, replica.Name, producer);
        }

        bool hasOffset = ack.Error is null && reached != ReachedDurability.None;
        var outcome = new ProduceOutcome(
            ack.Error,
            hasOffset ? ack.BaseOffset : Offset.None,
            ack.LeaderEpoch,
            reached ?? ReachedDurability.None,
            ack.IsDuplicate,
            hasOffset ? ack.AppendTimeMs : -1)
        {
            NextLeader = replica.NextLeader,
        };
        if (ack.Relay is { } relay)
        {
            relay.Complete(ack.Callback, ack.CorrelationId, outcome);
        }
        else
        {
            ack.Callback.Completed(ack.CorrelationId, outcome);
        }
    }

    /// <summary>The durability reached, or null if it does not satisfy the requested acks yet.</summary>
    private ReachedDurability? DurabilityReachedFor(in PendingAck ack)
    {
        bool isDurable = replica.Core.Durable.Offset >= ack.NextOffset;
        switch (ack.Acks)
        {
            case RequiredAcks.None:
                return ReachedDurability.None;
            case RequiredAcks.Leader when isDurable:
                return ReachedDurability.LeaderFsync;
            case RequiredAcks.Leader when replica.Core.CommitsBeforeFsync:
                return ReachedDurability.LeaderMemory;
            case RequiredAcks.Leader:
                return null;
            default:
                if (replica.Core.HighWatermark < ack.NextOffset || !MinInSyncReplicas.HaveReached(replica, ack.NextOffset))
                {
                    return null;
                }

                // The topic decides, not the core: that waits for fsyncs during a transaction's batch, but has not for the earlier ones.
                bool isMemory = replica.Topic.Config.Durability == TopicDurability.Memory || ack.NextOffset <= _memoryUntil;
                // Local durability implies majority durability only if there is no other voter.
                return isMemory && !(isDurable && replica.Voters.Count == 1)
                    ? ReachedDurability.QuorumMemory
                    : ReachedDurability.QuorumFsync;
        }
    }

    /// <summary>
    /// True if the error may be sent. A deposed leader may lack the latest batches, so an error that depends on them, such as a sequence
    /// error, waits for a leadership check that started after the batch was validated (R22).
    /// </summary>
    private bool IsConfirmed(in PendingAck ack) => ack.LeadershipCheck == 0 || replica.Core.ConfirmedCheck >= ack.LeadershipCheck;

    private BrokerError LeadershipNotConfirmedError() => PartitionErrors.NotLeader(
        replica.Name, replica.View with { Detail = "its leader could not confirm its leadership; nothing was written" });
}
