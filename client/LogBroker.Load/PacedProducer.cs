using System.Collections.Concurrent;
using System.Diagnostics;
using LogBroker.Client;

namespace LogBroker.Load;

/// <summary>
/// Sends records on schedule from a dedicated thread. After a late wake-up or SDK backpressure, it sends all overdue records immediately.
/// That delay counts, because latencies are measured from the intended time. Without a schedule it runs at full speed: each record is due
/// when the SDK has accepted the one before.
/// </summary>
/// <remarks>
/// It sleeps until the next record is due, but at least <see cref="GrainMicroseconds"/>: above 10,000 records a second several are
/// sent per wake-up, which keeps the pacing below a tenth of a core. The partition is left to the SDK's own choice for records
/// without a key, as with other clients.
/// </remarks>
internal sealed class PacedProducer(LoadPlan plan, Schedule? schedule, int index)
{
    private const long GrainMicroseconds = 100;

    private static readonly DeliveryCallback OnDelivered = static (object? state, in ProduceReceipt receipt, LogBrokerException? error) =>
    {
        var record = (PendingRecord)state!;
        record.Owner.End(record, error);
    };

    private readonly ConcurrentQueue<PendingRecord> _free = new();
    private long _acknowledged;
    private long _measured;
    private ulong _checksum;
    private LogBrokerException? _failure;

    /// <summary>Records acknowledged.</summary>
    public long Records => Interlocked.Read(ref _acknowledged);

    /// <summary>Those of them that were due in the measured part.</summary>
    public long RecordsMeasured => Interlocked.Read(ref _measured);

    /// <summary>Sum of the hashes of what was acknowledged.</summary>
    public ulong Checksum => Interlocked.Read(ref _checksum);

    /// <summary>When the last acknowledgement had come.</summary>
    public long EndTicks { get; private set; }

    /// <summary>Records the delay from the intended time to the send call.</summary>
    public LatencyRecorder? PublishDelay { get; init; }

    public required LatencyRecorder Ack { get; init; }

    public required MeasuredSpan Span { get; init; }

    public required long MeasuredFromTicks { get; init; }

    public long RecordsMax { get; init; } = long.MaxValue;

    /// <summary>Runs with a client of its own until the end of the measured part, and flushes.</summary>
    /// <exception cref="LogBrokerException">A record was not acknowledged.</exception>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await using LogBrokerClient client = plan.Connect();
        await using Producer producer = client.CreateProducer(plan.ProducerOptions);
        await RunAsync(producer, cancellationToken, cancellationToken);
    }

    /// <summary>Runs until the end of the measured part, <see cref="RecordsMax"/> or <paramref name="stop"/>, and flushes.</summary>
    /// <exception cref="LogBrokerException">A record was not acknowledged. The first such record ends the run.</exception>
    public async Task RunAsync(Producer producer, CancellationToken stop, CancellationToken cancellationToken)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var thread = new Thread(() => Run(producer, ended, stop)) { IsBackground = true, Name = "pace" };
        thread.Start();
        await ended.Task;
        await producer.FlushAsync(cancellationToken);
        EndTicks = Stopwatch.GetTimestamp();
        ThrowIfFailed();
    }

    private void ThrowIfFailed()
    {
        if (Volatile.Read(ref _failure) is { } failure)
        {
            throw failure;
        }
    }

    private void Run(Producer producer, TaskCompletionSource ended, CancellationToken cancellationToken)
    {
        try
        {
            PreciseSleep.Sharpen();
            Pace(producer, cancellationToken);
            ended.SetResult();
        }
        catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
        {
            // Stopped while a record waited for buffer space; it was not sent.
            ended.SetResult();
        }
        catch (Exception e)
        {
            ended.SetException(e);
        }
    }

    private void Pace(Producer producer, CancellationToken cancellationToken)
    {
        var values = new ValueSource(plan.ValueBytes, index);
        long grainTicks = GrainMicroseconds * Stopwatch.Frequency / 1_000_000;
        long now = Stopwatch.GetTimestamp();
        for (long record = 0; record < RecordsMax && !cancellationToken.IsCancellationRequested; record++)
        {
            ThrowIfFailed();
            long due = schedule?.DueTicks(record) ?? Stopwatch.GetTimestamp();
            if (due >= Ack.EndTicks)
            {
                return;
            }

            if (schedule is not null && due > now)
            {
                PreciseSleep.Until(Math.Max(due, now + grainTicks));
                now = Stopwatch.GetTimestamp();
            }

            if (due >= MeasuredFromTicks && !Span.HasStarted)
            {
                Span.Begin(MeasuredFromTicks);
            }

            now = HandOver(producer, values, due, cancellationToken);
        }
    }

    /// <summary>Sends one record and returns the time of the send.</summary>
    private long HandOver(Producer producer, ValueSource values, long dueTicks, CancellationToken cancellationToken)
    {
        byte[] value = values.Next(dueTicks);
        PendingRecord pending = _free.TryDequeue(out PendingRecord? free) ? free : new PendingRecord(this);
        pending.IntendedTicks = dueTicks;
        pending.Hash = values.LastHash;
        long now = Stopwatch.GetTimestamp();
        PublishDelay?.Record(dueTicks, now);
        var record = new ProducerRecord(value);
        ValueTask taken = producer.EnqueueAsync(plan.Topic, record, OnDelivered, pending, cancellationToken);
        if (!taken.IsCompletedSuccessfully)
        {
            taken.AsTask().GetAwaiter().GetResult();
        }

        return now;
    }

    private void End(PendingRecord record, LogBrokerException? error)
    {
        if (error is not null)
        {
            Interlocked.CompareExchange(ref _failure, error, null);
            return;
        }

        long now = Stopwatch.GetTimestamp();
        Ack.Record(record.IntendedTicks, now);
        Interlocked.Add(ref _checksum, record.Hash);
        Interlocked.Increment(ref _acknowledged);
        if (record.IntendedTicks >= MeasuredFromTicks)
        {
            Interlocked.Increment(ref _measured);
        }

        _free.Enqueue(record);
    }

    private sealed class PendingRecord(PacedProducer owner)
    {
        public PacedProducer Owner { get; } = owner;

        public long IntendedTicks { get; set; }

        public ulong Hash { get; set; }
    }
}
