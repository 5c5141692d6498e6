using System.Diagnostics;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Returns fetched records to the caller, one by one, and drops those of partitions that are no longer held. One caller at a time. It lives
/// as long as its consumer, so an enumeration continues where the last one stopped.
/// </summary>
internal sealed class RecordPump(ConsumerCore core)
{
    private readonly PartIterator _walk = new(core.Options.Read.InflatedBytesMax);
    private long _handedOver;

    /// <summary>True when the current record was put back and is returned next.</summary>
    private bool _isPutBack;

    /// <summary>A failure that was taken from the queue and waits for the next request.</summary>
    private FetchedItem? _kept;

    public ConsumedRecord Current => _walk.Current;

    /// <summary>The partition of <see cref="Current"/>.</summary>
    public HeldPartition CurrentPartition => _walk.Cursor.Held!;

    /// <summary>True while it iterates over fetched bytes.</summary>
    public bool HasPart => _walk.Part is not null;

    /// <summary>True when the last attempt hit a failure that ends the collected batch. The next request throws it.</summary>
    public bool EndsBatch { get; private set; }

    /// <summary>The next record, without waiting; false when there is none now. It is valid until the next call.</summary>
    /// <param name="gathers">True adds it to the collected batch; false returns it to the caller and proves the previous one.</param>
    /// <exception cref="LogBrokerException">Reading, or the membership, failed, and there is no batch to return first.</exception>
    public bool TryNext(bool gathers)
    {
        EndsBatch = false;
        ThrowFault(gathers);
        while (!EndsBatch && (HasPart || TryTakePart(gathers)))
        {
            if (TryNextInPart(gathers))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Waits until another attempt may succeed.</summary>
    public async ValueTask WaitAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        bool isOpen = await core.Fetcher.Items.WaitToReadAsync(cancellation).ConfigureAwait(false);
        ObjectDisposedException.ThrowIf(!isOpen, typeof(Consumer));
    }

    /// <summary>Rewinds the unproven records for redelivery, because the enumeration has stopped.</summary>
    public void Abandon()
    {
        if (core.Partitions.Current.Abandon())
        {
            FinishReplacedPart();
        }
    }

    /// <summary>Removes the current record from the collected batch, so that the next request returns it first.</summary>
    public void PutBack()
    {
        _handedOver--;
        _isPutBack = true;
        core.Partitions.Current.PutBack(_walk.Cursor, _walk.Offset);
        FinishReplacedPart();
    }

    /// <summary>Rewinds the collected records for redelivery, because their batch failed before it was complete.</summary>
    public void Ungather()
    {
        if (!core.Stopping.IsCancellationRequested && core.Partitions.Current.Ungather())
        {
            FinishReplacedPart();
        }
    }

    /// <summary>Releases the buffers when the consumer is disposed of.</summary>
    public void Close()
    {
        if (HasPart)
        {
            FinishPart();
        }
    }

    /// <summary>Ends a part of a cursor that was just replaced; its remaining records are fetched again.</summary>
    private void FinishReplacedPart()
    {
        if (HasPart && _walk.Cursor.Held!.Cursor != _walk.Cursor)
        {
            FinishPart();
        }
    }

    private bool TryNextInPart(bool gathers)
    {
        try
        {
            if (_isPutBack || _walk.MoveNext())
            {
                _isPutBack = false;
                bool isHanded = gathers
                    ? core.Partitions.Current.TryGather(_walk.Cursor, _walk.Offset + 1, _walk.LeaderEpoch)
                    : core.Partitions.Current.TryDeliver(_walk.Cursor, _walk.Offset + 1, _walk.LeaderEpoch);
                if (isHanded)
                {
                    _handedOver++;
                    return true;
                }
            }
        }
        catch (LogBrokerException) when (_walk.Cursor.Held!.Cursor != _walk.Cursor)
        {
            // The cursor was stopped or replaced, so its error is irrelevant.
        }
        catch (LogBrokerException) when (IsForNextPoll(gathers))
        {
            // The iterator stays before the unreadable data.
            return false;
        }
        catch (LogBrokerException)
        {
            CountAsPoll(gathers);
            core.Partitions.Stall(_walk.Cursor.Held!);
            FinishPart();
            throw;
        }

        FinishPart();
        return false;
    }

    /// <summary>True when a failure has to wait, because the collected batch has records, which are returned first.</summary>
    private bool IsForNextPoll(bool gathers) => EndsBatch = gathers && core.Partitions.Current.HasGathered;

    private void ThrowFault(bool gathers)
    {
        if (core.IsFaulted && !IsForNextPoll(gathers))
        {
            CountAsPoll(gathers);
            core.ThrowIfFaulted();
        }
    }

    /// <summary>
    /// Treats a failed request like any other: it proves the previous record and restarts the poll interval. A batch request already did
    /// that when it began.
    /// </summary>
    private void CountAsPoll(bool gathers)
    {
        if (!gathers)
        {
            core.Partitions.Current.Prove();
            core.OnPollEnded();
        }
    }

    private bool TryTakePart(bool gathers)
    {
        while (!EndsBatch && TryTakeItem(out FetchedItem item))
        {
            if (item.Cursor is null)
            {
                ThrowFault(gathers);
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
                if (isFatal && IsForNextPoll(gathers))
                {
                    _kept = item;
                    return false;
                }

                core.Partitions.Stall(held);
                if (isFatal)
                {
                    CountAsPoll(gathers);
                    if (FetchedPartHandler.ContinuationOf(item.Failure) is { } firstNew)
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
                _walk.Begin(item.Cursor, item.Part);
                return true;
            }
            else if (item.Kind == ReadEventKind.CaughtUp)
            {
                core.Partitions.SetHighWatermark(held, item.Offset);
            }
            else if (item.Kind == ReadEventKind.Truncated)
            {
                core.Partitions.SkipTo(item.Cursor, item.Offset);
            }
        }

        return false;
    }

    private bool TryTakeItem(out FetchedItem item)
    {
        if (_kept is { } kept)
        {
            _kept = null;
            item = kept;
            return true;
        }

        return core.Fetcher.Items.TryRead(out item);
    }

    private void FinishPart()
    {
        PartitionCursor cursor = _walk.Cursor;
        _isPutBack = false;
        FetchedPart part = _walk.End();
        if (_handedOver > 0)
        {
            if (Telemetry.ConsumedMessages.Enabled)
            {
                TagList tags = Telemetry.GroupTags(
                    "receive", "receive", core.Options.GroupId, cursor.Topic, cursor.Partition, part.Server);
                Telemetry.Report(
                    core.Calls.Log, (Count: _handedOver, Tags: tags), static s => Telemetry.ConsumedMessages.Add(s.Count, s.Tags));
            }

            _handedOver = 0;
        }

        Discard(part);
    }

    private void Discard(FetchedPart? part)
    {
        if (part is not null)
        {
            core.Fetcher.Finish(part);
        }
    }
}
