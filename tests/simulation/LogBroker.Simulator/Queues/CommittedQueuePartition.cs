using Google.Protobuf;
using LogBroker.Protocol;
using LogBroker.Protocol.Peer.V1;
using LogBroker.TestKit;

namespace LogBroker.Simulator;

/// <summary>One partition of the queue as the committed records of the state topic describe it. Checks each write.</summary>
internal sealed class CommittedQueuePartition(QueueMix mix, SimPartition log, Func<TopicPartition, Offset> trimmedUpto)
{
    private readonly SortedDictionary<long, (QueueEntry Entry, Holder Holder)> _entries = [];
    private readonly SortedList<long, Job> _jobs = [];
    private readonly HashSet<ulong> _writers = [];
    private int _batchesRead;

    public SimPartition Log => log;

    public QueueHead Head { get; private set; } = new();

    /// <summary>The number of leaders that have taken the state over.</summary>
    public int Takeovers => _writers.Count;

    /// <summary>False once a power cut may have replaced records. The partition then only has to drain.</summary>
    public bool IsChecked
    {
        get
        {
            if (log.IsDurable || !(log.HasLostInMemory || log.MayHaveLost))
            {
                return true;
            }

            log.AllowLoss(SimLossRule.MemoryDurability, "the queue's jobs may be lost or replaced");
            return false;
        }
    }

    public bool IsDrained => Head.Cursor == log.CommittedEnd.Value && _entries.Count + Head.ParkedKeys.Count == 0;

    public SortedList<long, Job> Jobs
    {
        get
        {
            for (; _batchesRead < log.Batches.Count && log.Batches[_batchesRead] is var batch; _batchesRead++)
            {
                foreach (LogRecord record in batch.Commits is null ? QueueRecords.Of(log.BytesOf(batch)) : [])
                {
                    _jobs[record.Offset.Value] = new Job(log.Name, record, batch.Body, mix.Config);
                }
            }

            return _jobs;
        }
    }

    public bool IsAborted(Job job) => mix.Config.ReadsCommitted && log.Commits(job.Body) == false;

    public bool MayBeTrimmed(Job job) => job.Offset < trimmedUpto(log.Name).Value;

    /// <summary>True if the queue has a reason not to deliver the record again.</summary>
    public bool MayBeFinished(Job job) => job.WasAcceptSent || job.IsCancelled || job.Deaths > 0 || MayBeRemovedFromLog(job);

    public void ApplyPage(long number, ByteString page)
    {
        Dictionary<int, (QueueEntry Entry, Holder Holder)> written =
            PageCodec.Read(page).ToDictionary(read => (int)read.Entry.Slot, read => (read.Entry, read.Holder));
        for (int slot = 0; slot < 1 << mix.Settings.PageBits; slot++)
        {
            long offset = (number << mix.Settings.PageBits) + slot;
            _entries.Remove(offset, out (QueueEntry Entry, Holder Holder) before);
            if (written.TryGetValue(slot, out (QueueEntry Entry, Holder Holder) after))
            {
                _entries[offset] = after;
            }

            if (before.Entry.State == 0 && after.Entry.State == 0)
            {
                continue;
            }

            if (IsChecked)
            {
                Require(Jobs.ContainsKey(offset), "NeverEarly", $"offset {offset} has an entry, and is no committed record");
                CheckChange(Jobs[offset], before.Entry, after.Entry);
            }

            // The risk of a loss may pass, and the checks then resume.
            if (Jobs.TryGetValue(offset, out Job? job))
            {
                RecordChange(job, before.Entry, after.Entry, after.Holder);
            }
        }
    }

    public void ApplyCancelled(QueueStateItem bitmap)
    {
        var offsets = new CancelledOffsets(mix.Settings.PageBits, keyBytes: 0);
        offsets.Load(bitmap);
        foreach (long offset in offsets.From(0))
        {
            Job? job = Jobs.GetValueOrDefault(offset);
            Require(!IsChecked || job?.WasCancelSent == true, "NothingIsLost", $"offset {offset} is cancelled without a request");
            job?.IsCancelled = true;
        }
    }

    public void ApplyHead(QueueHead head)
    {
        bool continues = head.WriteNumber == Head.WriteNumber + 1 && (_writers.Add(head.Writer) || head.Writer == Head.Writer);
        Require(continues, "StateIsItsRecords", $"write {head.WriteNumber} of {head.Writer} follows {Head.WriteNumber} of {Head.Writer}");
        Require(!IsChecked || head.Cursor >= Head.Cursor, "FinishedStaysFinished", $"the cursor fell from {Head.Cursor} to {head.Cursor}");
        Require(log.Name.Topic != QueueMix.Jobs || head.Expired == 0, "RetentionWaits", $"{head.Expired} records expired");
        int held = _entries.Values.Count(pair => pair.Entry.State == QueueEntryState.Held && !pair.Holder.IsKafka);
        Require(held <= mix.Config.LocksMax && head.ParkedKeys.Count <= mix.Settings.ParkedKeysMax, "Bounded", $"{held} locks, {head}");
        Head = head;
    }

    /// <summary>Compares a leader's memory with the records, if it has written all its changes.</summary>
    public void Compare(QueuePartition leader)
    {
        if (leader is { Machine.State: { NeedsWrite: false } state, Coordinator.IsBusy: false }
            && leader.Coordinator.Version == (Head.Writer, Head.WriteNumber))
        {
            IEnumerable<object> inMemory = state.Entries.OffsetsFrom(0)
                .Select(at => Stored(at, state.Entries[at], state.Locks.TryGet(at, out RecordLock held) ? held.Holder : default));
            bool isSame = inMemory.SequenceEqual(_entries.Select(e => Stored(e.Key, e.Value.Entry, e.Value.Holder)))
                && state.Head.Cursor == Head.Cursor && state.Parked.Values.ToHashSet().SetEquals(Head.ParkedKeys);
            Require(isSame, "StateIsItsRecords", $"the leader's state differs from write {Head.WriteNumber}");
        }
    }

    public override string ToString() => $"{log.Name} ends at {log.CommittedEnd}; its queue has {Head}, and entries "
        + string.Join(", ", _entries.Take(10).Select(e => $"{e.Key} {e.Value.Entry.State}"));

    public void Require(bool holds, string invariant, FormattableString what)
    {
        if (!holds)
        {
            throw new SimViolation(invariant, $"{log.Name}: {what}");
        }
    }

    /// <summary>Leaves out what changes without a write: the end of a wait, the order of a key, and Kafka's locks at a takeover.</summary>
    private static object Stored(long offset, QueueEntry entry, Holder holder) =>
        (offset, entry.State == QueueEntryState.DeadLettering, entry.Failures, entry.Key, entry.IsSuspect,
            holder.IsKafka ? default : holder);

    private static void RecordChange(Job job, QueueEntry before, QueueEntry after, Holder holder)
    {
        if (after.State == 0)
        {
            job.WasRemoved = true;
            return;
        }

        if (after.State == QueueEntryState.DeadLettering && before.State != after.State)
        {
            job.Deaths++;
        }

        job.Locks.Add((holder, after.Failures + 1));
    }

    private bool MayBeRemovedFromLog(Job job)
    {
        bool isCompacted = log.Compaction is not null;
        if (IsAborted(job) || (isCompacted && log.Commits(job.Body) == false))
        {
            log.AllowLoss(SimLossRule.Deletion, "the queue may skip an aborted job");
            return true;
        }

        if (isCompacted && (job.Record.IsTombstone || log.Fold.Newest(job.Record.Key!.Value.Span)?.Offset > job.Record.Offset))
        {
            log.AllowLoss(SimLossRule.Retention, "compaction may remove an unfinished job");
            return true;
        }

        return MayBeTrimmed(job);
    }

    private void CheckChange(Job job, QueueEntry before, QueueEntry after)
    {
        if (after.State == 0)
        {
            Require(MayBeFinished(job), "NothingIsLost", $"the entry of {job} was removed in state {before.State}");
            return;
        }

        bool isDying = after.State == QueueEntryState.DeadLettering;
        bool isCounted = after.Failures == before.Failures
            || (after.Failures == before.Failures + 1 && before.State == QueueEntryState.Held)
            || (after.Failures == 0 && job.MayBeRedriven);
        bool isWithinLimit = mix.Config.AttemptsMax < 0 || after.Failures < mix.Config.AttemptsMax + (isDying ? 1 : 0);
        Require(isCounted && isWithinLimit, "AttemptsAreCounted", $"{job}: {before.Failures} failures, then {after.Failures}");
        Require(!job.IsCancelled, "CancelledStaysCancelled", $"{job} is cancelled, and has an entry in state {after.State}");
        bool diesUntried = isDying && before.State != after.State && after.Failures == before.Failures;
        Require(!diesUntried || job.IsInvalid || job.ExpiresMs is not null, "NothingIsLost", $"{job} dies without a reason");
        Require(!job.WasRemoved || job.MayBeRedriven, "FinishedStaysFinished", $"{job} has an entry again");
    }
}
