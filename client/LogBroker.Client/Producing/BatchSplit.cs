using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// Splits a batch that was rejected because of some of its records. Those records fail, and the others go into new batches in the same
/// order. The rejected batch itself is not modified, because a stream may still be reading it.
/// </summary>
internal sealed class BatchSplit
{
    /// <summary>Error details that describe the batch and mean nothing to the sender of one record.</summary>
    private static readonly string[] DetailsOfTheBatch = [RefusedRecords.MetadataKey, "record", "field", "timestampMs"];

    private readonly ProducerCore _core;
    private readonly OutgoingBatch _rejected;
    private readonly RecordRejection _rejection;
    private readonly Dictionary<string, string> _details;
    private readonly int _bytesMax;
    private int _deliveryIndex;

    public BatchSplit(ProducerCore core, OutgoingBatch rejected)
    {
        _core = core;
        _rejected = rejected;
        _rejection = rejected.Rejection!;
        _details = _rejection.Error.Details.Where(d => !IsOfTheBatch(d.Key)).ToDictionary();
        _bytesMax = Math.Min(rejected.BytesMax, _rejection.BytesMax);
        AddPart(_bytesMax);
        SplitRecords();
        TransferState();
    }

    /// <summary>The new batches, in order: at least one, which is already completed if no record is left.</summary>
    public List<OutgoingBatch> Parts { get; } = [];

    private static bool IsOfTheBatch(string detail) =>
        DetailsOfTheBatch.Contains(detail) || detail.StartsWith(RefusedRecords.ReasonKeyPrefix, StringComparison.Ordinal);

    private void SplitRecords()
    {
        int failed = 0;
        int unobserved = 0;
        LogBrokerException? firstFailure = null;
        BuiltRecordCursor record = _rejected.Builder.Records();
        for (int i = 0; record.MoveNext(); i++)
        {
            CarryOverFailures();
            bool hasListener = _deliveryIndex < _rejected.Deliveries.Length && _rejected.Deliveries[_deliveryIndex].Index == i;
            if (!_rejection.Rejects(i))
            {
                Append(record);
                if (hasListener)
                {
                    Parts[^1].AddMovedDelivery(_rejected.Deliveries[_deliveryIndex++]);
                }

                continue;
            }

            failed++;
            if (!hasListener)
            {
                unobserved++;
            }

            LogBrokerException? failure = hasListener || firstFailure is null ? FailureOf(record.TimestampMs) : null;
            firstFailure ??= failure;
            if (hasListener)
            {
                Parts[^1].AddFailedDelivery(_rejected.Deliveries[_deliveryIndex++], failure!);
            }
        }

        CarryOverFailures();
        if (firstFailure is not null)
        {
            _core.Reports.OnRecordsRejected(_rejected, failed, unobserved, firstFailure);
        }
    }

    /// <summary>Moves memory, counts and waiting callers to the new batches.</summary>
    private void TransferState()
    {
        Parts[0].HeldBytes = _rejected.HeldBytes;
        foreach (OutgoingBatch part in Parts.Skip(1))
        {
            part.HeldBytes = part.Builder.Bytes;
            _core.Memory.ForceReserve(part.HeldBytes);
            _core.Reports.OnFirstSent();
        }

        foreach (OutgoingBatch empty in Parts.Where(static p => p.Records == 0))
        {
            empty.Complete(default(ProduceAckView)); // it only has failures to report
        }

        Parts[^1].MoveWaitersFrom(_rejected);
        _rejected.ClearDeliveries();
    }

    /// <summary>Carries over the failures of records that were removed earlier, keeping their notification order.</summary>
    private void CarryOverFailures()
    {
        while (_deliveryIndex < _rejected.Deliveries.Length && _rejected.FailureOf(_rejected.Deliveries[_deliveryIndex]) is { } failure)
        {
            Parts[^1].AddFailedDelivery(_rejected.Deliveries[_deliveryIndex++], failure);
        }
    }

    private void Append(in BuiltRecordCursor record)
    {
        OutgoingBatch part = Parts[^1];
        if (part.Records < _rejection.RecordsMax && part.Builder.Bytes <= _bytesMax && part.Builder.TryAppend(record))
        {
            return;
        }

        // A record that is too large on its own may still fit when compressed: the broker decides.
        AddPart(Math.Max(_bytesMax, record.BytesAlone));
        bool isAppended = Parts[^1].Builder.TryAppend(record);
        Invariant.Require(isAppended);
    }

    private void AddPart(int bytesMax)
    {
        OutgoingBatch part = _core.Batches.Rent(bytesMax);
        part.InheritFrom(_rejected);
        Parts.Add(part);
    }

    private LogBrokerException FailureOf(long timestampMs) =>
        new(_rejection.Error.Reason, _rejection.Describe(timestampMs), _rejection.Error)
        {
            Topic = _rejected.Owner.Topic,
            Partition = _rejected.Owner.Partition,
            Endpoint = _rejection.Error.Endpoint,
            Attempts = _rejected.Attempts,
            Elapsed = _core.Elapsed(_rejected.SubmittedAt),
            Details = _details,
        };
}
