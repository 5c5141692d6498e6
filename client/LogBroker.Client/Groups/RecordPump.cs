using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Returns fetched records to the caller, one by one, and drops those of partitions that are no longer assigned. One caller at a time. It
/// lives as long as its consumer, so an enumeration continues where the last one stopped.
/// </summary>
internal sealed class RecordPump(ConsumerCore core)
{
    private readonly Stack<CompletedFetch> _unused = new();
    private CompletedFetch _iterator = new(core.Options.Read.InflatedBytesMax);

    /// <summary>True when the current record was put back and is returned next.</summary>
    private bool _isPutBack;

    /// <summary>A failure that was taken from the queue and waits for the next poll.</summary>
    private PrefetchedItem? _deferredFailure;

    /// <summary>Deleted records that were taken from the queue. No record is returned until <see cref="WaitAsync"/> reports them.</summary>
    private PrefetchedItem? _unreportedGap;

    /// <summary>Reports deleted records, and moves the cursor to the given log start. Set before the first poll.</summary>
    public Func<PartitionCursor, long, CancellationToken, Task> ReportGapAsync { get; set; } = new ConsumerGaps(core).CommitAndThrowAsync;

    public ConsumedRecord Current => _iterator.Current;

    public int CurrentLeaderEpoch => _iterator.LeaderEpoch;

    /// <summary>Null returns the parts whole, in the order of their arrival. Set before the first poll.</summary>
    public InterleavedParts? Interleaved { get; set; }

    /// <summary>The partition of <see cref="Current"/>.</summary>
    public HeldPartition CurrentPartition => _iterator.Cursor.Held!;

    /// <summary>True while it iterates over a part: one partition's batches from a fetch response.</summary>
    public bool HasPart => _iterator.Part is not null;

    /// <summary>True when the last attempt hit a failure that is deferred until the records read so far are returned.</summary>
    public bool EndsBatch { get; private set; }

    /// <inheritdoc cref="CompletedFetch.ReusesBuffers"/>
    public void SetReuse(bool reusesBuffers) => _iterator.ReusesBuffers = reusesBuffers;

    /// <inheritdoc cref="CompletedFetch.KeepBuffers"/>
    public void KeepBuffers() => _iterator.KeepBuffers();

    /// <summary>The next record, without waiting; false when there is none now. It is valid until the next call.</summary>
    /// <param name="forBatch">True adds it to the result of this poll; false delivers it and marks the previous one as processed.</param>
    /// <exception cref="LogBrokerException">Reading, or the membership, failed, and there is no batch to return first.</exception>
    public bool TryNext(bool forBatch)
    {
        EndsBatch = false;
        ThrowFault(forBatch);
        if (Interleaved is not null && HasPart && Interleaved.TrySuspend(_iterator))
        {
            _iterator = _unused.TryPop(out CompletedFetch? unused) ? unused : new(core.Options.Read.InflatedBytesMax);
        }

        while (!EndsBatch && (HasPart || TryTakePart(forBatch)))
        {
            if (TryNextInPart(forBatch))
            {
                return true;
            }
        }

        if (_unreportedGap is not null)
        {
            TryDeferFailure(forBatch);
        }

        return false;
    }

    /// <summary>Waits until another attempt may succeed.</summary>
    /// <exception cref="RecordsDeletedException">The last attempt has come to deleted records.</exception>
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        if (_unreportedGap is { Cursor: { } cursor, Offset: var logStart })
        {
            _unreportedGap = null;
            if (cursor.Held!.Cursor == cursor)
            {
                await ReportGapAsync(cursor, logStart, cancellation).ConfigureAwait(false);
            }

            return;
        }

        bool isOpen = await core.Fetcher.Items.WaitToReadAsync(cancellation).ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(!isOpen, typeof(Consumer));
    }

    /// <summary>Rewinds the unprocessed records for redelivery, because the enumeration has stopped.</summary>
    public void Abandon()
    {
        if (core.Partitions.Current.Abandon())
        {
            FinishReplacedPart();
        }
    }

    /// <summary>Removes the current record from the result of this poll, so that the next poll returns it first.</summary>
    public void PutBack()
    {
        _iterator.Delivered--;
        _isPutBack = true;
        core.Partitions.Current.PutBack(_iterator.Cursor, _iterator.Offset);
        FinishReplacedPart();
    }

    /// <summary>Rewinds the records read so far for redelivery, because their poll failed.</summary>
    public void DiscardCollected()
    {
        if (!core.Stopping.IsCancellationRequested && core.Partitions.Current.DiscardCollected())
        {
            FinishReplacedPart();
        }
    }

    /// <summary>Releases the buffers when the consumer is disposed of.</summary>
    public void Close()
    {
        Interleaved?.Close();
        if (HasPart)
        {
            FinishPart();
        }
    }

    /// <summary>Counts the records that were returned from a part, and releases it.</summary>
    public void Finish(CompletedFetch iterator)
    {
        PartitionCursor cursor = iterator.Cursor;
        FetchedPart part = iterator.End();
        if (iterator.Delivered > 0 && SdkTelemetry.ConsumedMessages.Enabled)
        {
            TagList tags = SdkTelemetry.GroupTags("receive", "receive", core.Options.GroupId, cursor.Topic, cursor.Partition, part.Server);
            SdkTelemetry.Report(
                core.Calls.Log, (Count: iterator.Delivered, Tags: tags), static s => SdkTelemetry.ConsumedMessages.Add(s.Count, s.Tags));
        }

        iterator.Delivered = 0;
        Discard(part);
    }

    /// <summary>Drops the buffered records after the fetch position was reset; they are fetched again.</summary>
    private void FinishReplacedPart()
    {
        if (HasPart && _iterator.Cursor.Held!.Cursor != _iterator.Cursor)
        {
            FinishPart();
        }
    }

    private bool TryNextInPart(bool forBatch)
    {
        try
        {
            if (_isPutBack || MoveToUnfinished())
            {
                _isPutBack = false;
                CurrentRecords current = core.Partitions.Current;
                bool isDelivered = forBatch
                    ? current.TryCollect(_iterator.Cursor, _iterator.Offset + 1, _iterator.LeaderEpoch, _iterator.TimestampMs)
                    : current.TryDeliver(_iterator.Cursor, _iterator.Offset + 1, _iterator.LeaderEpoch, _iterator.TimestampMs);
                if (isDelivered)
                {
                    _iterator.Delivered++;

                    // The record's commit includes them. Otherwise the group would seem to have missed them once they are deleted.
                    if (_iterator.IsAtEndOfBatch && _iterator.FindMarkersAfterBatch() is (long next, int leaderEpoch))
                    {
                        current.MovePast(_iterator.Cursor, next, leaderEpoch);
                    }

                    return true;
                }
            }
            else
            {
                core.Partitions.Current.MovePast(_iterator.Cursor, _iterator.NextOffset, _iterator.LeaderEpoch);
            }
        }
        catch (LogBrokerException) when (_iterator.Cursor.Held!.Cursor != _iterator.Cursor)
        {
            // The cursor was stopped or replaced, so its error is irrelevant.
        }
        catch (LogBrokerException) when (TryDeferFailure(forBatch))
        {
            // The iterator stays before the unreadable data.
            return false;
        }
        catch (LogBrokerException)
        {
            CountAsPoll(forBatch);
            core.Partitions.Stall(_iterator.Cursor.Held!);
            FinishPart();
            throw;
        }

        FinishPart();
        return false;
    }

    /// <summary>Moves to the next record of the part that was not marked as done before.</summary>
    private bool MoveToUnfinished()
    {
        while (_iterator.MoveNext())
        {
            if (_iterator.Cursor.Held is not { Unfinished: not null, FinishedBefore.Ranges.Length: > 0 }
                || !core.Partitions.Current.TryPassFinished(_iterator.Cursor, _iterator.Offset, _iterator.LeaderEpoch))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>True when a failure has to wait, because the collected batch has records, which are returned first.</summary>
    private bool TryDeferFailure(bool forBatch) => EndsBatch = forBatch && core.Partitions.Current.HasCollected;

    private void ThrowFault(bool forBatch)
    {
        if (core.IsFaulted && !TryDeferFailure(forBatch))
        {
            CountAsPoll(forBatch);
            core.ThrowIfFaulted();
        }
    }

    /// <summary>
    /// Treats a failed poll like a successful one: marks the previous record as processed and restarts the poll interval. A batch poll
    /// already did that when it began.
    /// </summary>
    private void CountAsPoll(bool forBatch)
    {
        if (!forBatch)
        {
            core.Partitions.Current.MarkProcessed();
            core.OnPollEnded();
        }
    }

    private bool TryTakePart(bool forBatch)
    {
        while (!EndsBatch && _unreportedGap is null && TryTakeItem(out PrefetchedItem item, out CompletedFetch? suspended))
        {
            if (suspended is not null)
            {
                _unused.Push(_iterator);
                _iterator = suspended;
                return true;
            }

            if (item.Cursor is null)
            {
                ThrowFault(forBatch);
                continue;
            }

            HeldPartition held = item.Cursor.Held!;
            if (held.Cursor != item.Cursor)
            {
                Discard(item.Part);
            }
            else if (item.Failure is not null)
            {
                bool isFatal = item.Failure.Reason != ErrorCode.UnknownTopicOrPartition;
                if (isFatal && TryDeferFailure(forBatch))
                {
                    _deferredFailure = item;
                    return false;
                }

                core.Partitions.Stall(held);
                if (isFatal)
                {
                    CountAsPoll(forBatch);
                    if (FetchedPartHandler.ResumeOffsetOf(item.Failure) is { } firstNew)
                    {
                        core.Partitions.Seek(held, firstNew);
                    }

                    throw item.Failure;
                }

                // Either the topic was deleted and its partitions are about to be revoked, or it is new and will be found shortly.
                core.RestartLater(item.Failure);
            }
            else if (item.Part is not null)
            {
                core.Partitions.SetHighWatermark(held, item.Part.HighWatermark);
                _iterator.Begin(item.Cursor, item.Part);
                return true;
            }
            else if (item.Kind == ReadEventKind.CaughtUp)
            {
                core.Partitions.SetHighWatermark(held, item.Offset);
            }
            else if (item.Kind is ReadEventKind.Truncated or ReadEventKind.Gap)
            {
                OnLogStartAhead(item.Cursor, item);
            }
        }

        return false;
    }

    private void OnLogStartAhead(PartitionCursor cursor, in PrefetchedItem item)
    {
        bool missesRecords = item.Kind == ReadEventKind.Truncated && !cursor.Held!.IsAtLookedUpStart;
        if (missesRecords && !core.Fetcher.Options.AllowGaps)
        {
            _unreportedGap = item;
            return;
        }

        if (missesRecords)
        {
            LogEvents.ReadTruncated(core.Calls.Log, cursor.Topic, cursor.Partition, cursor.Next, item.Offset);
        }

        core.Partitions.Current.MovePast(cursor, item.Offset, leaderEpoch: -1);
    }

    private bool TryTakeItem(out PrefetchedItem item, out CompletedFetch? suspended)
    {
        suspended = null;
        if (_deferredFailure is { } kept)
        {
            _deferredFailure = null;
            item = kept;
            return true;
        }

        return Interleaved is null ? core.Fetcher.Items.TryRead(out item) : Interleaved.TryTake(out item, out suspended);
    }

    private void FinishPart()
    {
        _isPutBack = false;
        Finish(_iterator);
    }

    private void Discard(FetchedPart? part)
    {
        if (part is not null)
        {
            core.Fetcher.Release(part);
        }
    }
}
