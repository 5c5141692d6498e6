using System.Diagnostics;
using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>The result of appending a record to a partition.</summary>
internal enum BatchAppendOutcome
{
    Done,
    NoMemory,
    TooLarge,

    /// <summary>The partition accepts no more records, because it or the producer is gone.</summary>
    Closed,
}

/// <summary>
/// The batches of a partition that were never sent: the open one, which takes records, and the sealed ones before it. Guarded by the lock
/// of <see cref="PartitionQueue"/>.
/// </summary>
internal sealed class UnsentBatches(ProducerCore core, TopicQueue topic, PartitionQueue owner, BatchNotifier notifier)
{
    /// <summary>Memory that a batch takes when it is opened; it takes more as it grows.</summary>
    private const int InitialBytes = 16 * 1024;

    private readonly Queue<OutgoingBatch> _sealed = new();
    private OutgoingBatch? _open;

    /// <summary>True when there is an open batch, which may wait for more records.</summary>
    public bool HasOpen => _open is not null;

    /// <summary>True when there is a sealed batch, which is ready to send.</summary>
    public bool HasSealed => _sealed.Count > 0;

    /// <summary>True when the open batch should wait no longer for more records.</summary>
    public bool IsOpenDue(long now) =>
        core.LingerTicks == 0 || now - _open!.OpenedAt >= core.LingerTicks || core.Memory.HasWaiters;

    /// <summary>As <see cref="PartitionQueue.Append"/>; memory that it uses is taken out of <paramref name="grantedBytes"/>.</summary>
    public BatchAppendOutcome Append(
        in ProducerRecord record,
        long timestampMs,
        in Delivery delivery,
        long submittedAt,
        ref long grantedBytes,
        out long neededBytes)
    {
        ReadOnlySpan<RecordHeader> headers = HeadersOf(record.Headers);
        neededBytes = 0;
        bool isStandalone = record.IsConditional;
        if (_open is not null && (isStandalone || !_open.Builder.TryAppend(timestampMs, record.Key, record.Value, headers)))
        {
            Seal();
        }

        if (_open is null)
        {
            int bytesMax = Math.Min(core.Options.BatchBytes, topic.MessageBytesMax);
            BatchAppendOutcome outcome = OpenBatch(bytesMax, ref grantedBytes, out neededBytes);
            if (outcome == BatchAppendOutcome.Done && !TryAppendFirst(record, timestampMs, headers, ref grantedBytes))
            {
                outcome = OpenForLarge(record, headers, ref grantedBytes, out neededBytes);
                bool isAppended = outcome == BatchAppendOutcome.Done
                    && _open!.Builder.TryAppend(timestampMs, record.Key, record.Value, headers);
                Invariant.Require(isAppended || outcome != BatchAppendOutcome.Done);
            }

            if (outcome != BatchAppendOutcome.Done)
            {
                return outcome;
            }
        }

        _open!.UpdateSubmittedAt(submittedAt);
        if (delivery.HasListener)
        {
            _open!.AddDelivery(delivery, timestampMs);
        }

        if (SdkTelemetry.Source.HasListeners() && Activity.Current is { } caller)
        {
            _open!.AddLink(caller);
        }

        if (isStandalone)
        {
            _open!.SetConditions(record);
        }

        Grow(_open!);
        if (isStandalone)
        {
            SealOpen();
        }

        return BatchAppendOutcome.Done;
    }

    /// <summary>Seals the open batch, if there is one.</summary>
    public void SealOpen()
    {
        if (_open is not null)
        {
            Seal();
        }
    }

    /// <summary>Takes out the batch to be sent next; there must be one.</summary>
    public OutgoingBatch Take()
    {
        if (!_sealed.TryDequeue(out OutgoingBatch? batch))
        {
            batch = _open!;
            topic.AdvanceSticky(owner.Partition, core.Reports.IsAnythingInFlight ? batch.Builder.Bytes : int.MaxValue);
            _open = null;
        }

        return batch;
    }

    /// <summary>Removes an expired batch. All earlier ones were already removed.</summary>
    public void Remove(OutgoingBatch batch)
    {
        if (_sealed.TryPeek(out OutgoingBatch? head) && head == batch)
        {
            _sealed.Dequeue();
        }

        if (_open == batch)
        {
            _open = null;
        }
    }

    public void Clear()
    {
        _sealed.Clear();
        _open = null;
    }

    /// <summary>Appends to the batch that was just opened, and discards it on an exception: an empty batch must not be sent.</summary>
    private bool TryAppendFirst(in ProducerRecord record, long timestampMs, ReadOnlySpan<RecordHeader> headers, ref long grantedBytes)
    {
        try
        {
            return _open!.Builder.TryAppend(timestampMs, record.Key, record.Value, headers);
        }
        catch
        {
            DiscardOpened(ref grantedBytes);
            throw;
        }
    }

    private BatchAppendOutcome OpenBatch(int bytesMax, ref long grantedBytes, out long neededBytes)
    {
        neededBytes = Math.Min(InitialBytes, bytesMax);
        if (grantedBytes >= neededBytes)
        {
            neededBytes = grantedBytes;
            grantedBytes = 0;
        }
        else if (!core.Memory.TryReserve(neededBytes))
        {
            return BatchAppendOutcome.NoMemory;
        }

        Open(core.Batches.Rent(bytesMax), neededBytes);
        core.Sweeper.Arm();
        return BatchAppendOutcome.Done;
    }

    /// <summary>Puts a record that does not fit an empty batch into a batch of its own, if the topic accepts it.</summary>
    private BatchAppendOutcome OpenForLarge(
        in ProducerRecord record, ReadOnlySpan<RecordHeader> headers, ref long grantedBytes, out long neededBytes)
    {
        DiscardOpened(ref grantedBytes);
        neededBytes = BatchBuilder.BytesOfSingle(record.Key, record.Value, headers);
        int limit = topic.MessageBytesMax;
        ProducerOptions? options =
            neededBytes <= limit ? core.Options : OversizedRecords.OptionsThatFit(core.Options, record, headers, limit);
        if (options is null)
        {
            return BatchAppendOutcome.TooLarge;
        }

        int bytesMax = (int)neededBytes;
        if (grantedBytes < neededBytes)
        {
            if (!core.Memory.TryReserve(neededBytes))
            {
                return BatchAppendOutcome.NoMemory;
            }

            grantedBytes += neededBytes;
        }

        Open(new OutgoingBatch(bytesMax, options), bytesMax);
        grantedBytes -= bytesMax;
        return BatchAppendOutcome.Done;
    }

    private void Open(OutgoingBatch batch, long heldBytes)
    {
        _open = batch;
        batch.Open(owner, core.Now());
        batch.HeldBytes = heldBytes;
        notifier.Add(batch);
    }

    private void DiscardOpened(ref long grantedBytes)
    {
        OutgoingBatch opened = _open!;
        Invariant.Require(opened.Records == 0);
        notifier.RemoveNewest(opened);
        _open = null;
        grantedBytes += opened.HeldBytes;
        core.Batches.Return(opened);
    }

    /// <summary>Reserves the memory by which a batch has grown. When there is none left, the batch is sent as it is.</summary>
    private void Grow(OutgoingBatch batch)
    {
        int bytes = batch.Builder.Bytes;
        if (bytes > batch.HeldBytes)
        {
            long more = Math.Max(bytes, Math.Min(4 * batch.HeldBytes, batch.BytesMax)) - batch.HeldBytes;
            bool isReserved = core.Memory.TryReserve(more);
            if (!isReserved)
            {
                more = bytes - batch.HeldBytes;
                core.Memory.ForceReserve(more);
            }

            batch.HeldBytes += more;
            if (!isReserved)
            {
                Seal();
                return;
            }
        }

        if (bytes >= core.Options.BatchBytes)
        {
            Seal();
        }
    }

    private void Seal()
    {
        _sealed.Enqueue(_open!);
        topic.AdvanceSticky(owner.Partition, _open!.Builder.Bytes);
        _open = null;
    }

    private static ReadOnlySpan<RecordHeader> HeadersOf(IReadOnlyList<RecordHeader>? headers) => headers switch
    {
        null => default,
        RecordHeader[] array => array,
        List<RecordHeader> list => CollectionsMarshal.AsSpan(list),
        _ => headers.ToArray(),
    };
}
