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
    private readonly ProducerBatch _refused;
    private readonly RecordRejection _refusal;
    private readonly Dictionary<string, string> _details;
    private readonly int _bytesMax;
    private int _listener;

    public BatchSplit(ProducerCore core, ProducerBatch refused)
    {
        _core = core;
        _refused = refused;
        _refusal = refused.Refusal!;
        _details = _refusal.Error.Details.Where(d => !DetailsOfTheBatch.Contains(d.Key)).ToDictionary();
        _bytesMax = Math.Min(refused.BytesMax, _refusal.BytesMax);
        Begin(_bytesMax);
        Divide();
        Settle();
    }

    /// <summary>The new batches, in order: at least one, which is already completed if no record is left.</summary>
    public List<ProducerBatch> Parts { get; } = [];

    private void Divide()
    {
        int failed = 0;
        int silent = 0;
        LogBrokerException? firstFailure = null;
        BuiltRecordCursor record = _refused.Builder.Records();
        for (int i = 0; record.MoveNext(); i++)
        {
            PassOnFailed();
            bool hasListener = _listener < _refused.Deliveries.Length && _refused.Deliveries[_listener].Index == i;
            if (!_refusal.Refuses(i, record))
            {
                Append(record);
                if (hasListener)
                {
                    Parts[^1].TakeDelivery(_refused.Deliveries[_listener++]);
                }

                continue;
            }

            failed++;
            silent += hasListener ? 0 : 1;
            LogBrokerException? failure = hasListener || firstFailure is null ? FailureOf(record.TimestampMs) : null;
            firstFailure ??= failure;
            if (hasListener)
            {
                Parts[^1].TakeFailed(_refused.Deliveries[_listener++], failure!);
            }
        }

        PassOnFailed();
        if (firstFailure is not null)
        {
            _core.Reports.OnRecordsRefused(_refused, failed, silent, firstFailure);
        }
    }

    /// <summary>Moves memory, counts and waiting callers to the new batches.</summary>
    private void Settle()
    {
        Parts[0].HeldBytes = _refused.HeldBytes;
        foreach (ProducerBatch part in Parts.Skip(1))
        {
            part.HeldBytes = part.Builder.Bytes;
            _core.Memory.Take(part.HeldBytes);
            _core.Reports.OnFirstSent();
        }

        foreach (ProducerBatch empty in Parts.Where(static p => p.Records == 0))
        {
            empty.End(default(ProduceAckView)); // it only has failures to report
        }

        Parts[^1].TakeWaiters(_refused);
        _refused.ForgetDeliveries();
    }

    /// <summary>Carries over the failures of records that were removed earlier, keeping their notification order.</summary>
    private void PassOnFailed()
    {
        while (_listener < _refused.Deliveries.Length && _refused.FailureOf(_refused.Deliveries[_listener]) is { } failure)
        {
            Parts[^1].TakeFailed(_refused.Deliveries[_listener++], failure);
        }
    }

    private void Append(in BuiltRecordCursor record)
    {
        ProducerBatch part = Parts[^1];
        if (part.Records < _refusal.RecordsMax && part.Builder.Bytes <= _bytesMax && part.Builder.TryAppend(record))
        {
            return;
        }

        // A record that is too large on its own may still fit when compressed: the broker decides.
        Begin(Math.Max(_bytesMax, record.BytesAlone));
        bool isAppended = Parts[^1].Builder.TryAppend(record);
        Invariant.Require(isAppended);
    }

    private void Begin(int bytesMax)
    {
        ProducerBatch part = _core.Batches.Rent(bytesMax);
        part.Continue(_refused);
        Parts.Add(part);
    }

    private LogBrokerException FailureOf(long timestampMs) => new(_refusal.Error.Reason, _refusal.Describe(timestampMs), _refusal.Error)
    {
        Topic = _refused.Owner.Topic,
        Partition = _refused.Owner.Partition,
        Endpoint = _refusal.Error.Endpoint,
        Attempts = _refused.Attempts,
        Elapsed = _core.Elapsed(_refused.HandedAt),
        Details = _details,
    };
}
