using LogBroker.Protocol;

namespace LogBroker.Cluster;

/// <summary>
/// The answers that one replica owes its producers. They are given in the order in which the batches came, each when what its producer
/// asked for has been reached (R19): so one that waits holds up those behind it. Owned by the partition's loop.
/// </summary>
internal sealed class ReplicaAnswers(ReplicaContext replica)
{
    private readonly Queue<PendingAck> _pending = new();
    private Offset _memoryUntil = Offset.None;

    /// <summary>Answers that wait. Any thread, as of a moment ago.</summary>
    public int Count => _pending.Count;

    /// <summary>Takes on an answer, behind all others.</summary>
    public void Add(in PendingAck ack) => _pending.Enqueue(ack);

    /// <summary>
    /// What the log has now may have been counted in memory only; that stays so when the topic asks for more from here on.
    /// </summary>
    public void NoteMemoryUntilNow() => _memoryUntil = replica.Core.End;

    /// <summary>Answers from the front of the queue for as long as answers are known.</summary>
    public void Answer()
    {
        long nowMs = -1;
        while (_pending.TryPeek(out PendingAck ack))
        {
            ReachedDurability? reached = ack.Error is null ? ReachedFor(ack) : null;
            if (ack.Error is null ? reached is null : !IsLeadersWord(ack))
            {
                nowMs = nowMs < 0 ? replica.Env.RunningMs : nowMs;
                bool isStopped = replica.Life == ReplicaLife.Stopped;
                bool lacksReplicas = ack is { Error: null, Acks: RequiredAcks.Quorum } && !MinInSyncReplicas.AreAvailable(replica);
                if (nowMs < ack.DeadlineMs && !isStopped && !lacksReplicas)
                {
                    break;
                }

                string why = isStopped ? "the node stopped"
                    : lacksReplicas ? "too few replicas are available for min.insync.replicas"
                    : "not acknowledged in time";
                ack.Error = ack.Error is null ? PartitionErrors.OutcomeUnknown(replica.Name, why) : NotALeadersWord();
            }

            _pending.Dequeue();
            Complete(ack, reached);
        }
    }

    /// <summary>Answers everybody who waits for a high watermark that this leader will not bring any more (R18).</summary>
    public void FailAll(string why)
    {
        while (_pending.TryDequeue(out PendingAck ack))
        {
            ReachedDurability? reached = ack.Error is null ? ReachedFor(ack) : null;
            if (ack.Error is null && reached is null)
            {
                ack.Error = PartitionErrors.OutcomeUnknown(replica.Name, why);
            }
            else if (ack.Error is not null && !IsLeadersWord(ack))
            {
                ack.Error = NotALeadersWord();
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

        bool hasOffset = ack.Error is null && reached != ReachedDurability.None;
        ack.Sink.Completed(ack.CorrelationId, new ProduceOutcome(
            ack.Error,
            hasOffset ? ack.BaseOffset : Offset.None,
            ack.LeaderEpoch,
            reached ?? ReachedDurability.None,
            ack.IsDuplicate,
            hasOffset ? ack.AppendTimeMs : -1)
        {
            NextLeader = replica.NextLeader,
        });
    }

    /// <summary>What has been reached, if it is what the producer asked for; else null.</summary>
    private ReachedDurability? ReachedFor(in PendingAck ack)
    {
        bool isDurable = replica.Core.Durable.Offset >= ack.NextOffset;
        switch (ack.Acks)
        {
            case RequiredAcks.None:
                return ReachedDurability.None;
            case RequiredAcks.Leader when isDurable:
                return ReachedDurability.LeaderFsync;
            case RequiredAcks.Leader when replica.Core.CountsAppended:
                return ReachedDurability.LeaderMemory;
            case RequiredAcks.Leader:
                return null;
            default:
                if (replica.Core.HighWatermark < ack.NextOffset || !MinInSyncReplicas.Have(replica, ack.NextOffset))
                {
                    return null;
                }

                // What was counted while the topic was a memory topic is no more than that.
                bool isMemory = replica.Core.CountsAppended || ack.NextOffset <= _memoryUntil;
                // What is durable here alone is durable on a majority only where there is no other voter.
                return isMemory && !(isDurable && replica.Voters.Count == 1)
                    ? ReachedDurability.QuorumMemory
                    : ReachedDurability.QuorumFsync;
        }
    }

    /// <summary>
    /// True for an error that may be given: one that says that a producer's sequence is wrong is a leader's word only when it still led
    /// after it had judged (R22).
    /// </summary>
    private bool IsLeadersWord(in PendingAck ack) => ack.Round == 0 || replica.Core.ConfirmedRound >= ack.Round;

    private BrokerError NotALeadersWord() => PartitionErrors.NotLeader(
        replica.Name, replica.View with { Detail = "its leader could not show that it still leads; nothing was written" });
}
