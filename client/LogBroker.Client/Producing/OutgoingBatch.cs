using System.Diagnostics;
using System.Runtime.InteropServices;
using LogBroker.Protocol;

namespace LogBroker.Client;

/// <summary>
/// A batch of records of one partition. Its <see cref="PartitionQueue"/> owns the fields and guards them with its lock, except for the
/// reference count, which keeps the bytes alive while a stream copies them.
/// </summary>
internal sealed partial class OutgoingBatch
{
    private const int LinksMax = 128;

    private readonly List<IndexedDelivery> _deliveries = [];
    private readonly Lock _finishing = new();
    private TaskCompletionSource? _completed;
    private int _references = 1;

    public OutgoingBatch(int bytesMax, ProducerOptions options)
    {
        BytesMax = bytesMax;
        Builder = new BatchBuilder(bytesMax, (CompressionCodec)options.Compression, options.CompressionLevel);
    }

    public int BytesMax { get; }

    public BatchBuilder Builder { get; }

    public PartitionQueue Owner { get; private set; } = null!;

    /// <summary>The bytes reserved for it in the <see cref="BufferMemoryLimiter"/>.</summary>
    public long HeldBytes { get; set; }

    /// <summary>The monotonic time at which its first record was appended.</summary>
    public long OpenedAt { get; private set; }

    /// <summary>The monotonic time at which its oldest record was submitted, which is earlier if that record had to wait.</summary>
    public long SubmittedAt { get; private set; }

    /// <summary>The monotonic time at which it was last sent.</summary>
    public long SentAt { get; set; }

    /// <summary>The broker it was sent to last; null until then.</summary>
    public string? Server { get; set; }

    public ProducerIdentity Identity { get; private set; }

    /// <summary>Sequence of its first record; -1 until it is first sent.</summary>
    public int Sequence { get; private set; } = -1;

    /// <summary>The serialized batch with its current producer id, epoch and sequence.</summary>
    public ReadOnlyMemory<byte> Bytes { get; private set; }

    /// <summary>Its send order within its partition, from 1; 0 until it is first sent.</summary>
    public long SendOrder { get; set; }

    /// <summary>For a conditional write, which is alone in its batch: the offset that it must get. Else null.</summary>
    public long? ExpectedOffset { get; private set; }

    /// <summary>For a conditional write: the offset that the key's latest record must have. Else null.</summary>
    public long? ExpectedKeyVersion { get; private set; }

    /// <summary>The number of times it was sent. It distinguishes the latest attempt's response from earlier ones.</summary>
    public int Attempts { get; set; }

    /// <summary>True when an attempt ended without a definite response.</summary>
    public bool MayBeWritten { get; set; }

    /// <summary>Why the last attempt failed.</summary>
    public LogBrokerException? LastError { get; set; }

    /// <summary>True once it was acknowledged or has failed.</summary>
    public bool IsCompleted { get; private set; }

    public ProduceAckView Ack { get; private set; }

    public LogBrokerException? Failure { get; private set; }

    /// <summary>The spans in which records were submitted, at most <see cref="LinksMax"/>; null without tracing.</summary>
    public List<ActivityLink>? Links { get; private set; }

    public int Records => Builder.RecordsCount;

    /// <summary>The number of records without a listener. Only the producer's flush reports their failure.</summary>
    public int UnobservedRecords => Builder.RecordsCount - (_deliveries.Count - _failures.Count);

    /// <summary>Initializes a new or pooled batch for a partition.</summary>
    public void Open(PartitionQueue owner, long now)
    {
        Owner = owner;
        OpenedAt = now;
        SubmittedAt = now;
        SentAt = 0;
        Server = null;
        Identity = ProducerIdentity.None;
        Sequence = -1;
        Bytes = default;
        SendOrder = 0;
        ExpectedOffset = null;
        ExpectedKeyVersion = null;
        Attempts = 0;
        MayBeWritten = false;
        LastError = null;
        IsCompleted = false;
        Ack = default;
        Failure = null;
        HeldBytes = 0;
        Links = null;
        Rejection = null;
        _failures.Clear();
        _completed = null;
        _references = 1;
    }

    /// <summary>Starts the batch's delivery timeout at its oldest record.</summary>
    public void UpdateSubmittedAt(long submittedAt) => SubmittedAt = Math.Min(SubmittedAt, submittedAt);

    /// <summary>Copies the conditions of a conditional write.</summary>
    public void SetConditions(in ProducerRecord record)
    {
        ExpectedOffset = record.ExpectedOffset;
        ExpectedKeyVersion = record.ExpectedKeyVersion;
    }

    public void AddDelivery(in Delivery delivery, long timestampMs)
    {
        delivery.Call?.AddPending();
        _deliveries.Add(new IndexedDelivery(delivery, Builder.RecordsCount - 1, timestampMs));
    }

    /// <summary>Remembers the caller's span.</summary>
    public void AddLink(Activity caller)
    {
        Links ??= [];
        if (Links.Count < LinksMax && (Links.Count == 0 || Links[^1].Context != caller.Context))
        {
            Links.Add(new ActivityLink(caller.Context));
        }
    }

    /// <summary>Sets its producer id, epoch and base sequence.</summary>
    public void Stamp(ProducerIdentity identity, int sequence)
    {
        if (Sequence != sequence || Identity != identity || Bytes.IsEmpty)
        {
            Identity = identity;
            Sequence = sequence;
            Bytes = default;
        }
    }

    /// <summary>
    /// Returns the bytes to send. Called without the partition's lock: the sender holds a reference, and a batch in flight is never
    /// modified. Two senders may call it concurrently: one still blocked on the old leader, and the one for the new leader.
    /// </summary>
    public ReadOnlyMemory<byte> Finish()
    {
        lock (_finishing)
        {
            if (Bytes.IsEmpty)
            {
                Bytes = Builder.Finish(Identity.Id, Identity.Epoch, Sequence);
            }

            return Bytes;
        }
    }

    public void Complete(in ProduceAckView ack)
    {
        IsCompleted = true;
        Ack = ack;
    }

    public void Complete(LogBrokerException failure)
    {
        IsCompleted = true;
        Failure = failure;
    }

    /// <summary>A task that completes after all delivery callbacks of the batch have run. Called under the partition's lock.</summary>
    public Task CompletedAsync() => (_completed ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Notifies all listeners. Called once, by the thread that takes the completed batch from the queue.</summary>
    public void NotifyListeners(ProducerCore core)
    {
        foreach (ref readonly IndexedDelivery indexed in CollectionsMarshal.AsSpan(_deliveries))
        {
            NotifyListeners(core, indexed);
            indexed.Delivery.Call?.RemovePending();
        }

        _deliveries.Clear();
        _failures.Clear();
    }

    /// <summary>Completes the flushes that wait for it.</summary>
    public void NotifyFlushWaiters() => _completed?.TrySetResult();

    public void AddReference() => Interlocked.Increment(ref _references);

    /// <summary>Returns true for the last reference, after which the bytes are unused.</summary>
    public bool DropReference() => Interlocked.Decrement(ref _references) == 0;

    private void NotifyListeners(ProducerCore core, in IndexedDelivery indexed)
    {
        LogBrokerException? failure = indexed.Index < 0 ? _failures[~indexed.Index] : Failure;
        switch (indexed.Delivery.Target)
        {
            case FlushScope or null when failure is not null:
                core.FlushFailures.AddOwned(failure, indexed.Delivery.Target as FlushScope, indexed.Delivery.Call);
                break;
            case ReceiptSource source when failure is null:
                source.Succeed(ReceiptOf(indexed));
                break;
            case ReceiptSource source:
                source.Fail(failure);
                break;
            case DeliveryCallback callback:
                try
                {
                    callback(indexed.Delivery.State, failure is null ? ReceiptOf(indexed) : default, failure);
                }
                catch (Exception e)
                {
                    LogEvents.CallbackThrew(core.Log, e);
                }

                break;
        }
    }

    private ProduceReceipt ReceiptOf(in IndexedDelivery indexed)
    {
        long timestampMs = Ack.AppendTimeMs >= 0 ? Ack.AppendTimeMs : indexed.TimestampMs;
        return new ProduceReceipt(
            Owner.Topic,
            Owner.Partition,
            Ack.BaseOffset >= 0 ? Ack.BaseOffset + indexed.Index : -1,
            RecordTime.Of(timestampMs),
            Ack.LeaderEpoch,
            (Durability)Ack.Durability,
            Ack.IsDuplicate);
    }
}
