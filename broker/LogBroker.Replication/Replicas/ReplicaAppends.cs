using System.Buffers;
using System.Runtime.InteropServices;
using LogBroker.Protocol;
using LogBroker.Storage;

namespace LogBroker.Replication;

/// <summary>
/// The produce path of one replica. Batches arrive on any thread and are queued. The partition's loop takes a group at a time, validates
/// each batch, appends the accepted ones in one write, and queues an acknowledgement for each, in order. Nothing is allocated per batch:
/// lists and buffers are reused between polls. Rules: docs/internals/replication.md.
/// </summary>
internal sealed class ReplicaAppends(
    ReplicaContext replica, ReplicaProducers producers, ReplicaReads reads, PendingAcks acks, ReplicaOutbox outbox)
{
    private readonly ProduceQueue _queue = new(
        replica.Self.Settings.ProduceQueueBytesMax, replica.Self.Settings.ProduceQueueBatchesMax, replica.Env.Budget);

    // The group that is being appended, used only from the loop.
    private readonly List<ProduceEntry> _dequeued = [];
    private readonly List<PendingAck> _group = [];
    private long _groupLeadershipCheck; // leadership check for this group's rejections, 0 for none
    private Memory<byte>[] _batches = new Memory<byte>[16];

    /// <summary>Validates a batch in place and queues it. Any thread; the result goes to the callback.</summary>
    public ValueTask Produce(in ProduceCommand command, BatchBuffer batch, IProduceCallback callback, bool isInternal)
    {
        TopicInfo topic = replica.LatestTopic;
        ProduceEntry entry = EntryOf(command, callback);
        BatchRules rules = RulesOf(topic, command);
        entry.Error = ReserveAndValidate(batch, rules, isInternal, out BatchFacts facts);
        if (entry.Error is { Code: ErrorCode.CorruptBatch } && rules.IsFromKafka && BatchMender.Rebuild(batch.Span) is { } rebuilt)
        {
            batch.Return();
            batch = BatchBuffer.CopyOf(new ReadOnlySequence<byte>(rebuilt));
            entry.Error = ReserveAndValidate(batch, rules, isInternal, out facts);
        }

        if (entry.Error is { Code: ErrorCode.InvalidRecord } && command.CheckAgain is { } checkAgain)
        {
            return checkAgain(command, batch, callback);
        }

        entry.Error ??= Recompress(topic, ref batch);
        if (entry.Error is null)
        {
            entry.Buffer = batch;
            entry.RecordsCount = facts.RecordsCount;
            entry.Producer = command.IsFromKafka ? ProducerBatch.Of(facts).BySequenceOnly() : ProducerBatch.Of(facts);
        }
        else
        {
            // A rejection keeps its place in the order. The producer is read from the header, if there is one.
            entry.Producer = ProducerBatch.OfHeader(batch.Span);
            batch.Return();
        }

        entry.IsFromKafkaClient = command.IsFromKafka && !entry.Producer.Id.IsForDeadLetters;
        replica.Scheduler.OnBytesWaiting(_queue.Bytes);
        _queue.Put(entry);
        replica.Scheduler.ScheduleSubmitted();
        return _queue.WhenCapacity();
    }

    /// <summary>Queues batches that <see cref="BatchImport"/> has converted. Any thread; the result goes to the callback.</summary>
    public void Import(in ProduceCommand command, BatchBuffer batches, int records, IProduceCallback callback)
    {
        ProduceEntry entry = EntryOf(command, callback);
        if (_queue.TryReserve(batches.Length))
        {
            entry.Buffer = batches;
            entry.RecordsCount = records;
        }
        else
        {
            entry.Error = PartitionErrors.Busy(replica.Name, batches.Length);
            batches.Return();
        }

        replica.Scheduler.OnBytesWaiting(_queue.Bytes);
        _queue.Put(entry);
        replica.Scheduler.ScheduleSubmitted();
    }

    /// <summary>Appends the queued batches in groups, one write per group. On the loop.</summary>
    public void AppendWaiting()
    {
        while (true)
        {
            _dequeued.Clear();
            replica.Hooks.Gate?.TakeReady(_dequeued);
            if (_dequeued.Count == 0)
            {
                _queue.DequeueGroup(_dequeued, replica.Self.Settings.GroupAppendBytesMax);
            }

            if (_dequeued.Count == 0)
            {
                return;
            }

            RemoveHeld();
            AppendGroup();
            if (_queue.Bytes > ClusterSettings.SmallEntriesBytesMax && replica.Lifecycle == ReplicaLifecycle.Running)
            {
                replica.Scheduler.ScheduleSubmitted(); // the rest is for the loop of bulk appends, after the other replicas' turns
                return;
            }
        }
    }

    private ProduceEntry EntryOf(in ProduceCommand command, IProduceCallback callback) => new()
    {
        Callback = callback,
        CorrelationId = command.CorrelationId,
        Acks = command.Acks,
        LeaderEpoch = command.LeaderEpoch,
        ExpectedOffset = command.ExpectedOffset,
        ExpectedKeyVersion = command.ExpectedKeyVersion,
        DeadlineMs = replica.Self.MonotonicMs + command.TimeoutMs,
        Producer = ProducerBatch.None,
        MayStartAtAnySequence = command.MayStartAtAnySequence,
        Transactional = command.Transactional,
        Import = command.Import,
    };

    /// <summary>Removes from the group the transactional batches that <see cref="IAppendGate"/> holds back.</summary>
    private void RemoveHeld()
    {
        Span<ProduceEntry> entries = CollectionsMarshal.AsSpan(_dequeued);
        int kept = 0;
        foreach (ref ProduceEntry entry in entries)
        {
            if (entry.Transactional is null || !replica.Hooks.Gate!.TryHold(ref entry))
            {
                entries[kept++] = entry;
            }
        }

        _dequeued.RemoveRange(kept, entries.Length - kept);
    }

    /// <summary>Reserves queue capacity before validating, so that an overloaded broker spends no CPU on the batch.</summary>
    private BrokerError? ReserveAndValidate(BatchBuffer batch, in BatchRules rules, bool isInternal, out BatchFacts facts)
    {
        facts = default;
        bool needsCapacity = batch.Length <= rules.BatchBytesMax;
        if (needsCapacity && !_queue.TryReserve(batch.Length))
        {
            return PartitionErrors.Busy(replica.Name, batch.Length);
        }

        BrokerError? error = rules.IsFromKafka
            ? BatchMender.Check(batch.Span, rules, out facts)
            : BatchValidator.Check(batch.Span, rules, out facts);
        Invariant.Require(error is null ? needsCapacity : !isInternal);
        if (error is not null && needsCapacity)
        {
            _queue.CancelReservation(batch.Length);
        }

        return error;
    }

    /// <summary>Converts an admitted batch to the topic's codec, on the caller's thread, and reserves its new size in the queue.</summary>
    private BrokerError? Recompress(TopicInfo topic, ref BatchBuffer batch)
    {
        int reserved = batch.Length;
        if (!Recompression.TryApply(topic, ref batch))
        {
            return null;
        }

        _queue.CancelReservation(reserved);
        return _queue.TryReserve(batch.Length) ? null : PartitionErrors.Busy(replica.Name, batch.Length);
    }

    private BatchRules RulesOf(TopicInfo topic, in ProduceCommand command) => new(
        topic.Config.AppendBytesMax,
        topic.Config.TimestampType == TopicTimestampType.LogAppendTime ? TimestampType.LogAppendTime : TimestampType.CreateTime,
        TimestampMsMin(topic.Config),
        TimestampMsMax(topic.Config),
        RequiresKeys: topic.Config.IsCompacted)
    {
        IsFromKafka = command.IsFromKafka,
        RecordCheck = command.RecordCheck,
    };

    private long TimestampMsMin(TopicConfig config) => config.TimestampBehindMsMax == long.MaxValue
        ? long.MinValue
        : replica.Self.PossibleTimes.FromMs - config.TimestampBehindMsMax;

    private long TimestampMsMax(TopicConfig config)
    {
        long nowMs = replica.Self.PossibleTimes.ToMs;
        return nowMs + Math.Min(config.TimestampAheadMsMax, long.MaxValue - nowMs);
    }

    private void AppendGroup()
    {
        _group.Clear();
        _groupLeadershipCheck = 0;
        int batches = 0;
        int bytes = 0;
        long records = 0;
        Offset next = replica.Core.End;
        long nowMs = replica.Self.MonotonicMs;
        long wallClockMs = replica.Self.WallClockMs;
        foreach (ref ProduceEntry entry in CollectionsMarshal.AsSpan(_dequeued))
        {
            PendingAck ack = Validate(entry, next, nowMs, wallClockMs);
            _group.Add(ack);
            if (ack.Error is not null || ack.IsDuplicate)
            {
                continue;
            }

            Span<byte> batch = entry.Buffer.Span;
            if (ack.AppendTimeMs >= 0)
            {
                BatchHeader.StampAppendTime(batch, ack.AppendTimeMs);
            }

            batches = AddBatches(entry.Buffer.Memory, batches);
            next = ack.NextOffset;
            bytes += entry.Buffer.Length;
            records += entry.RecordsCount;
        }

        if (batches > 0)
        {
            Write(batches, bytes, records);
        }

        foreach (ref ProduceEntry entry in CollectionsMarshal.AsSpan(_dequeued))
        {
            entry.Buffer.Return();
        }

        foreach (PendingAck ack in _group)
        {
            acks.Add(ack);
        }
    }

    /// <summary>Adds the batches of one entry to those that the group writes, and returns their new count.</summary>
    private int AddBatches(Memory<byte> batches, int count)
    {
        while (!batches.IsEmpty)
        {
            if (count == _batches.Length)
            {
                Array.Resize(ref _batches, 2 * count);
            }

            int bytes = (int)BatchHeader.ReadTotalBytes(batches.Span);
            _batches[count++] = batches[..bytes];
            batches = batches[bytes..];
        }

        return count;
    }

    /// <summary>Decides on one batch: refused, duplicate, or next in the log at <paramref name="next"/>.</summary>
    private PendingAck Validate(in ProduceEntry entry, Offset next, long nowMs, long wallClockMs)
    {
        var ack = new PendingAck
        {
            Callback = entry.Callback,
            CorrelationId = entry.CorrelationId,
            Acks = entry.Acks,
            DeadlineMs = entry.DeadlineMs,
            LeaderEpoch = replica.Core.Epoch,
            AppendTimeMs = -1,
            Relay = entry.Relay,
            Error = entry.IsRefusedForRecords ? CheckReplicaState(entry, nowMs) : entry.Error ?? CheckReplicaState(entry, nowMs),
        };
        bool hasProducer = entry.Producer.Id.IsSome;
        if (ack.Error is null && hasProducer)
        {
            CheckSequence(entry, ref ack);
        }

        if (entry.IsRefusedForRecords)
        {
            RefuseForRecords(entry, hasProducer, ref ack);
        }
        else if (ack.Error is null && !ack.IsDuplicate)
        {
            CheckConditions(entry, next, ref ack);
        }

        ack.ValidatedAt = ack.Error is not null && !ReferenceEquals(ack.Error, entry.Error) ? next : default;
        if (hasProducer && ack.Error is { Code: not ErrorCode.ProducerFenced })
        {
            replica.Env.Refusals.Add(entry.Callback, replica.Name, entry.Producer);
        }

        if (ack.Error is not null || ack.IsDuplicate)
        {
            return ack;
        }

        ack.BaseOffset = next;
        ack.NextOffset = entry.Import?.End ?? (next + new RecordBatch(entry.Buffer.Span).LastOffsetDelta + 1);
        bool stampsTime = entry.Import is null && replica.Topic.Config.TimestampType == TopicTimestampType.LogAppendTime;
        ack.AppendTimeMs = stampsTime ? wallClockMs : -1;
        foreach (IAppendCheck check in replica.Hooks.Checks)
        {
            check.OnAccepted(entry, ack);
        }

        if (hasProducer)
        {
            producers.Table.Append(entry.Producer, ack.BaseOffset, ack.NextOffset, ack.LeaderEpoch, ack.AppendTimeMs, nowMs);
            replica.Env.Refusals.Clear(entry.Callback, replica.Name, entry.Producer);
            ack.KafkaProducer = entry.IsFromKafkaClient ? entry.Producer : null;
        }

        return ack;
    }

    private BrokerError? CheckReplicaState(in ProduceEntry entry, long nowMs)
    {
        if (replica.Lifecycle != ReplicaLifecycle.Running)
        {
            return replica.IsTopicDeleted
                ? PartitionErrors.Unknown(replica.Name, isTopicKnown: false)
                : PartitionErrors.ShuttingDown(replica.Name);
        }

        if (replica.Log.CloseReason is not null)
        {
            return replica.Quarantined();
        }

        if (!replica.View.Serves || !replica.Core.MayServe)
        {
            return replica.NotLeader(replica.View);
        }

        if (entry.Acks == RequiredAcks.Quorum && !MinInSyncReplicas.AreAvailable(replica))
        {
            return PartitionErrors.NotEnoughReplicas(replica.Name, replica.Topic.Config.InSyncReplicasMin);
        }

        return PartitionErrors.CheckEpoch(replica.Name, entry.LeaderEpoch, replica.View)
            ?? (nowMs >= entry.DeadlineMs ? PartitionErrors.TimedOut(replica.Name) : null);
    }

    private void CheckSequence(in ProduceEntry entry, ref PendingAck ack)
    {
        SequenceVerdict verdict = producers.Table.Check(entry.Producer, mayHaveSkipped: entry.IsFromKafkaClient);
        if (verdict.Error?.Code == ErrorCode.UnknownProducer && MayStartWith(entry))
        {
            return;
        }

        if (verdict.Error is not null
            && producers.Table.Check(entry.Producer.BySequenceOnly()) is { IsDuplicate: true } stored
            && Recompression.ExplainsMismatch(replica, entry.Buffer, stored))
        {
            verdict = stored;
        }

        if (verdict.IsDuplicate)
        {
            ack.IsDuplicate = true;
            ack.BaseOffset = verdict.BaseOffset;
            ack.NextOffset = verdict.NextOffset;
            ack.LeaderEpoch = verdict.LeaderEpoch;
            ack.AppendTimeMs = verdict.AppendTimeMs;
            replica.Env.Metrics.ProduceDuplicates.Add(1);
            return;
        }

        bool isGap = verdict.Error?.Code is ErrorCode.OutOfOrderSequence or ErrorCode.UnknownProducer;
        ack.Error = isGap && replica.Env.Refusals.TryFind(entry.Callback, replica.Name, entry.Producer, out int refused)
            ? SequenceErrors.EarlierFailed(entry.Producer, refused)
            : verdict.Error;
        if (ack.Error is not null)
        {
            // A deposed leader may lack the producer's latest batches, so confirm leadership before failing the producer.
            RequireLeadershipCheck(ref ack);
        }
    }

    /// <summary>Whether a producer without state may start with this batch: not if it would overtake one that is to be resent.</summary>
    private bool MayStartWith(in ProduceEntry entry) => entry.MayStartAtAnySequence
        && !replica.Env.Refusals.MayOvertake(entry.Callback, replica.Name, replica.Topic.Id, entry.Producer);

    /// <summary>
    /// Handles a batch with records that the topic rejects. An earlier attempt may have been written under another topic configuration or
    /// clock; then the producer gets that result. Otherwise the rejection, confirmed by a leadership check, guarantees that no attempt was
    /// written, so the producer may resend the other records with new sequences.
    /// </summary>
    private void RefuseForRecords(in ProduceEntry entry, bool hasProducer, ref PendingAck ack)
    {
        if (ack.IsDuplicate || ack.Error is { Code: not ErrorCode.EarlierBatchFailed })
        {
            return;
        }

        ack.Error = entry.Error;
        if (hasProducer)
        {
            RequireLeadershipCheck(ref ack);
        }
    }

    private void CheckConditions(in ProduceEntry entry, Offset next, ref PendingAck ack)
    {
        ack.Error = entry.ExpectedOffset is { } expected && expected != next.Value
            ? PartitionErrors.OffsetMismatch(replica.Name, expected, next)
            : null;
        foreach (IAppendCheck check in replica.Hooks.Checks)
        {
            ack.Error ??= check.Validate(entry, next);
        }

        if (ack.Error is { Code: ErrorCode.OffsetMismatch or ErrorCode.KeyVersionMismatch })
        {
            RequireLeadershipCheck(ref ack);
        }
    }

    /// <summary>Delays the error until a majority has confirmed this replica's leadership, after the validation (R22).</summary>
    private void RequireLeadershipCheck(ref PendingAck ack)
    {
        if (replica.Voters.Count > 1)
        {
            if (_groupLeadershipCheck <= 0)
            {
                _groupLeadershipCheck = replica.Core.BeginLeadershipCheck();
            }

            ack.LeadershipCheck = _groupLeadershipCheck;
        }
    }

    /// <summary>Writes the group. Batches that the log rejects fail, as do their duplicates and batches validated against them.</summary>
    private void Write(int batches, int bytes, long records)
    {
        AppendOutcome outcome = replica.Log.Append(_batches.AsSpan(0, batches), replica.Core.Epoch, replica.Self.AppendTime);
        if (outcome.Error is null)
        {
            outbox.OnAppended(replica.Core.AppendedPosition, replica.Log.Bounds.End, _batches.AsSpan(0, batches), bytes);
        }

        Array.Clear(_batches, 0, batches);
        if (outcome.Error is not null)
        {
            replica.Hooks.EachCheck(static check => check.Forget()); // they may include batches that the log rejected
        }

        Offset end = replica.Log.Bounds.End;
        producers.Table.Commit(ReconcileGroup(end, outcome.Error is { } error ? replica.ClientErrorOf(error) : null));
        if (outcome.Count == 0)
        {
            return;
        }

        if (outcome.Error is null)
        {
            replica.Env.Metrics.ProducedBytes.Add(bytes, replica.TopicTag);
            replica.Env.Metrics.ProducedRecords.Add(records, replica.TopicTag);
        }

        producers.OnAppended(bytes);
        replica.AppendedBytes += bytes;
        replica.AppendedRecords += records;
        replica.Core.Appended(end);
        if (!replica.Core.CommitsBeforeFsync)
        {
            replica.RequestFlush();
        }
    }

    /// <summary>Reconciles the group with the actual log end; returns the number of idempotent batches that were written.</summary>
    private int ReconcileGroup(Offset end, BrokerError? error)
    {
        int producersInLog = 0;
        for (int i = 0; i < _group.Count; i++)
        {
            PendingAck ack = _group[i];
            bool isRefused = ack.Error is not null;
            if (isRefused && ack.ValidatedAt <= end)
            {
                continue;
            }

            if (!isRefused && ack.NextOffset <= end)
            {
                if (!ack.IsDuplicate && _dequeued[i].Producer.Id.IsSome)
                {
                    producersInLog++;
                }

                if (!ack.IsDuplicate)
                {
                    reads.OnAppended(ack.NextOffset, _dequeued[i].Buffer.Length);
                }

                continue;
            }

            ack.Error = error;
            ack.IsDuplicate = false;
            _group[i] = ack;
            if (_dequeued[i].Producer.Id.IsSome)
            {
                replica.Env.Refusals.Add(ack.Callback, replica.Name, _dequeued[i].Producer);
            }
        }

        return producersInLog;
    }
}
