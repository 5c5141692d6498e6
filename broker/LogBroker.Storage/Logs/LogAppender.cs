using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Storage;

/// <summary>The result of appending a group of batches.</summary>
/// <param name="Count">
/// How many batches were appended, from the first of the group on. The others were not written and never will be.
/// </param>
/// <param name="BaseOffset">Offset of the first record of the group.</param>
/// <param name="Error">Why some batches were not appended, or null.</param>
public readonly record struct AppendOutcome(int Count, Offset BaseOffset, BrokerError? Error);

/// <summary>Appends to the end of a log, and refuses appends when the disk is full. Used only by the log's single writer.</summary>
internal sealed class LogAppender(
    PublishedLog log, TailWriter tailWriter, SegmentRoller roller, LogCheckpoint checkpoint, AppendTimes appendTimes)
{
    private bool _isRefusing;

    public AppendOutcome Append(ReadOnlySpan<Memory<byte>> batches, Epoch epoch, AppendTime now)
    {
        log.RequireUsable();
        Invariant.Require(epoch == log.Epochs.Last && epoch > Epoch.None);
        Offset first = log.Bounds.End;
        if (log.CloseReason is { } damage)
        {
            return new AppendOutcome(0, first, LogErrors.Quarantined(damage));
        }

        long started = log.Env.Time.GetTimestamp();
        long totalBytes = 0;
        Offset next = first;
        foreach (Memory<byte> batch in batches)
        {
            Span<byte> bytes = batch.Span;
            BatchHeader.StampBaseOffset(bytes, next);
            BatchHeader.StampLeaderEpoch(bytes, epoch);
            next = new RecordBatch(bytes).NextOffset;
            totalBytes += bytes.Length;
        }

        AppendOutcome outcome = AppendStamped(batches, totalBytes, now, now.Ms, isBacklog: false, isUncommittedCopy: false);
        log.Env.Metrics.AppendSeconds.Record(log.Env.Time.GetElapsedTime(started).TotalSeconds);
        return outcome;
    }

    public BrokerError? AppendMarker(Epoch epoch, VoterSets? voterSets)
    {
        log.RequireUsable();
        Invariant.Require(epoch > log.Epochs.Last);
        if (log.CloseReason is { } reason)
        {
            return LogErrors.Quarantined(reason);
        }

        var marker = new EpochMarker(epoch, log.Bounds.End) { VoterSets = voterSets };
        Invariant.Require(!log.Epochs.LacksVoters(marker));
        var bytes = new byte[marker.Length];
        marker.WriteTo(bytes);
        return AppendMarker(marker, bytes);
    }

    /// <summary>Appends an epoch marker unchanged.</summary>
    public BrokerError? AppendMarker(EpochMarker marker, ReadOnlySpan<byte> bytes)
    {
        if (!tailWriter.TryEraseLeftover())
        {
            return RefuseDiskFull();
        }

        Segment tail;
        try
        {
            tail = log.Map.Tail switch
            {
                null => roller.StartSegment(),
                { IsClosed: true } => roller.Roll(),
                { } active => active,
            };
            tailWriter.Write(tail, bytes);
        }
        catch (DiskFullException)
        {
            return RefuseDiskFull();
        }
        catch (DiskBusyException e)
        {
            return LogErrors.OutOfResources(e);
        }

        tail.EndsWithRecord = false;
        tail.OnAppended(tail.Bytes + bytes.Length, marker.Start);
        log.Publish(log.Epochs.Add(marker));
        log.PublishAppended(tail, marker.Start);
        return null;
    }

    /// <summary>
    /// Appends batches that already have offsets and epoch. sinceMs is when the leader appended the first of them. isUncommittedCopy is
    /// true on a follower if the leader has committed none of them.
    /// </summary>
    public AppendOutcome AppendStamped(
        ReadOnlySpan<Memory<byte>> batches, long totalBytes, AppendTime now, long sinceMs, bool isBacklog, bool isUncommittedCopy)
    {
        Offset first = log.Bounds.End;
        if (!HasSpaceFor(batches, totalBytes, isUncommittedCopy) || !tailWriter.TryEraseLeftover())
        {
            return new AppendOutcome(0, first, RefuseDiskFull());
        }

        int done = 0;
        try
        {
            while (done < batches.Length)
            {
                Segment tail = SegmentFor(batches[done].Span, now.Ms);
                int count = CountBatchesThatFit(tail, batches[done..]);
                tailWriter.Write(tail, AsReadOnly(batches.Slice(done, count)));
                OnAppended(tail, batches.Slice(done, count), now);
                done += count;
                if (isBacklog)
                {
                    tail.File.EvictAfterSync(tail.Bytes);
                }
            }
        }
        catch (DiskFullException)
        {
            BrokerError refusal = RefuseDiskFull();
            return new AppendOutcome(
                done, first, tailWriter.HasLeftover && !log.MayUseHeadroom ? LogErrors.RollbackFailed(log.Directory) : refusal);
        }
        catch (DiskBusyException e)
        {
            return new AppendOutcome(done, first, LogErrors.OutOfResources(e));
        }
        finally
        {
            if (done > 0)
            {
                appendTimes.OnAppended(first, sinceMs, now.Ms);
                log.PublishAppended(log.Map.Tail!, log.Map.Tail!.NextOffset);
            }
        }

        _isRefusing = false;
        log.Env.Metrics.AppendedBytes.Add(totalBytes);
        return new AppendOutcome(done, first, null);
    }

    /// <summary>The segment for a batch: the active one, or a new one after a roll.</summary>
    private Segment SegmentFor(ReadOnlySpan<byte> batch, long nowMs)
    {
        if (log.Map.Tail is not { } tail)
        {
            return roller.StartSegment();
        }

        if (tail.IsClosed)
        {
            return roller.Roll();
        }

        bool mayRoll = tail.EndsWithRecord;
        bool mustRoll = tail.Bytes + batch.Length > log.SegmentBytesLimit
            || tail.Index.IsFull
            || new RecordBatch(batch).LastOffset - tail.Base > int.MaxValue
            || (tail.Times.FirstMs >= 0 && nowMs - tail.Times.FirstMs >= log.Config.RollMsMax);
        return mayRoll && mustRoll ? roller.Roll() : tail;
    }

    /// <summary>How many batches go into the segment in one write; at least one.</summary>
    private int CountBatchesThatFit(Segment tail, ReadOnlySpan<Memory<byte>> batches)
    {
        long bytes = tail.Bytes + batches[0].Length;
        int count = 1;
        while (count < batches.Length
            && bytes + batches[count].Length <= log.SegmentBytesLimit
            && new RecordBatch(batches[count].Span).LastOffset - tail.Base <= int.MaxValue)
        {
            bytes += batches[count].Length;
            count++;
        }

        return count;
    }

    private void OnAppended(Segment tail, ReadOnlySpan<Memory<byte>> batches, AppendTime now)
    {
        long position = tail.Bytes;
        Offset next = tail.NextOffset;
        foreach (Memory<byte> bytes in batches)
        {
            var batch = new RecordBatch(bytes.Span);
            Invariant.Require(batch.BaseOffset == next);
            tail.Index.Add(batch, position, log.Config.IndexIntervalBytes);
            position += bytes.Length;
            next = batch.NextOffset;
        }

        SegmentTimes before = tail.Times;
        tail.Times = before.AppendedBy(now);
        if (tail.Times.IsFinal != before.IsFinal)
        {
            checkpoint.OnSegmentsChanged();
        }

        tail.EndsWithRecord = true;
        tail.OnAppended(position, next);
    }

    private BrokerError RefuseDiskFull()
    {
        if (!_isRefusing)
        {
            _isRefusing = true;
            StorageLog.DiskFull(log.Env.Log, log.Directory);
        }

        log.Env.Space.OnFull();
        log.Env.Metrics.DiskFullRefusals.Add(1);
        return LogErrors.DiskFull(log.Directory);
    }

    private static ReadOnlySpan<ReadOnlyMemory<byte>> AsReadOnly(ReadOnlySpan<Memory<byte>> batches) =>
        MemoryMarshal.CreateReadOnlySpan(
            ref Unsafe.As<Memory<byte>, ReadOnlyMemory<byte>>(ref MemoryMarshal.GetReference(batches)),
            batches.Length);

    /// <summary>
    /// Transaction markers and dead letters may use the disk's headroom, because retention, which frees space, waits for them (T12 in
    /// docs/internals/transactions.md, Q23 in docs/internals/queues.md). They commit only after the batches before them, so a follower
    /// also takes those, unless other replicas have committed them.
    /// </summary>
    private bool HasSpaceFor(ReadOnlySpan<Memory<byte>> batches, long totalBytes, bool isUncommittedCopy)
    {
        if (log.MayUseHeadroom || log.Env.Space.TryReserve(totalBytes))
        {
            return true;
        }

        int markers = 0;
        int deadLetters = 0;
        foreach (Memory<byte> bytes in batches)
        {
            var batch = new RecordBatch(bytes.Span);
            if (TransactionMarker.Is(batch))
            {
                markers++;
            }
            else if (batch.ProducerId.IsForDeadLetters)
            {
                deadLetters++;
            }
        }

        if (markers == batches.Length)
        {
            return true;
        }

        int awaited = markers + deadLetters;
        bool freesSpace = awaited == batches.Length || (awaited > 0 && isUncommittedCopy);
        return freesSpace && log.Env.Space.FitsInHeadroom(totalBytes);
    }
}
