using System.Buffers;
using Google.Protobuf.Collections;
using LogBroker.Protocol;
using LogBroker.Protocol.V1;

namespace LogBroker.Client;

/// <summary>One acquired record.</summary>
internal struct LockedRecord
{
    public long Offset;
    public int Attempt;

    /// <summary>The default value if its batch cannot be read.</summary>
    public ConsumedRecord Record;

    /// <summary>True once its settlement is queued.</summary>
    public bool IsFinished;

    /// <summary>True once its call has run for the attempt timeout. Its lock is then left to expire.</summary>
    public bool IsTimedOut;
}

/// <summary>
/// The records of one delivery, whose locks are renewed together. They point into the response's buffer, which goes back to the pool when
/// the last one is finished. Guarded by the lock of <see cref="WorkerState"/>.
/// </summary>
internal sealed class LockedRecords
{
    private readonly WorkMessage _message;
    private readonly TimeSpan _lockDuration;
    private readonly RepeatedField<long> _expiresInMs;

    /// <summary>At or before the time of the delivery, so that no record seems to expire later than it does.</summary>
    private readonly long _deliveredAtMs;
    private LockedRecord[] _records;
    private int _unfinished;

    public LockedRecords(WorkerPartition partition, WorkMessage message)
    {
        WorkDelivery delivery = message.Response.Delivery;
        Partition = partition;
        _message = message;
        Generation = delivery.Generation;
        _lockDuration = TimeSpan.FromMilliseconds(delivery.LockMs);
        LockedAt = TimeSpan.FromMilliseconds(delivery.LockedAtMs);
        _deliveredAtMs = delivery.LockedAtMs;
        _expiresInMs = delivery.ExpiresInMs;
        _records = ArrayPool<LockedRecord>.Shared.Rent(checked((int)delivery.Ranges.Sum(static r => r.Last - r.First + 1)));
        foreach (WorkDelivery.Types.Range range in delivery.Ranges)
        {
            for (long offset = range.First; offset <= range.Last; offset++)
            {
                _records[Count++] = new LockedRecord { Offset = offset, Attempt = range.Attempt };
            }
        }

        _unfinished = Count;
        Bytes = Math.Max(Decode(), WireBytes);
    }

    public WorkerPartition Partition { get; }

    public long Generation { get; }

    /// <summary>Rises with each delivery of the partition.</summary>
    public long Number { get; set; }

    /// <summary>The number of records, without those at the end that were given back.</summary>
    public int Count { get; set; }

    /// <summary>The number of records at the start that were passed to the handler.</summary>
    public int Started { get; set; }

    public int WireBytes => _message.Batches.Length;

    /// <summary>The memory that the records take after decompression.</summary>
    public long Bytes { get; }

    /// <summary>Why some records cannot be read, or null.</summary>
    public BrokerError? Damage { get; private set; }

    public TimeSpan ArrivedAt { get; set; }

    /// <summary>A time at or before the start of the present locks.</summary>
    public TimeSpan LockedAt { get; set; }

    public TimeSpan RenewAt => LockedAt + (_lockDuration / 3);

    /// <summary>From then on the locks count as lost. The margin covers the interval of the checks, and the broker's own delays.</summary>
    public TimeSpan ValidUntil => LockedAt + (_lockDuration * 0.85) - WorkerState.TickInterval;

    public bool IsRenewing { get; set; }

    public bool IsLost { get; set; }

    public ref LockedRecord this[int index] => ref _records[index];

    /// <summary>Compares durations only, so the worker's wall clock may differ from the broker's.</summary>
    public bool HasExpired(int index, TimeSpan now) =>
        index < _expiresInMs.Count && _expiresInMs[index] != 0 && now.TotalMilliseconds - _deliveredAtMs >= _expiresInMs[index];

    /// <summary>Marks a record as finished. Returns true if it was the last, after which none may be accessed.</summary>
    public bool Finish(int index)
    {
        _records[index].IsFinished = true;
        if (--_unfinished == 0)
        {
            ArrayPool<LockedRecord>.Shared.Return(_records, clearArray: true);
            _records = [];
            _message.ReturnBuffer();
        }

        return _unfinished == 0;
    }

    /// <summary>Finds the acquired records in the batches. Returns the bytes of their keys and values.</summary>
    private long Decode()
    {
        long bytes = 0;
        int next = 0;
        for (ReadOnlyMemory<byte> rest = _message.Batches; !rest.IsEmpty && next < Count;)
        {
            if (RecordReader.TryOpen(rest, InflationBounds.BytesMax, out RecordReader reader) is { } damage)
            {
                Damage = damage;
                bool hasLength = RecordBatch.TryParse(rest.Span, int.MaxValue, out RecordBatch batch) == BatchFault.None;
                rest = hasLength && batch.IsWhole ? rest[batch.TotalBytes..] : default;
                continue;
            }

            while (next < Count && reader.MoveNext())
            {
                while (next < Count - 1 && _records[next].Offset < reader.CurrentOffset.Value)
                {
                    next++;
                }

                if (_records[next].Offset == reader.CurrentOffset.Value)
                {
                    LogRecord record = reader.Current;
                    bytes += (record.Key?.Length ?? 0) + (record.Value?.Length ?? 0);
                    _records[next++].Record = new ConsumedRecord(Partition.Id.Topic, Partition.Id.Partition, record);
                }
            }

            Damage ??= reader.Error;
            rest = rest[reader.TotalBytes..];
        }

        return bytes;
    }
}
