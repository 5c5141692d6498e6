using System.Diagnostics;
using LogBroker.Client;

namespace LogBroker.Load;

/// <summary>
/// Readers at the tail of a topic. They share its partitions; they count what they get and, on request, record
/// the time from the intended time to the receipt.
/// </summary>
internal sealed class TailReaders : IAsyncDisposable
{
    private static readonly TimeSpan DrainPeriod = TimeSpan.FromMilliseconds(2);

    private readonly LoadPlan _plan;
    private readonly Position _from;
    private readonly CancellationTokenSource _stop;
    private readonly Reader[] _readers;
    private readonly Task[] _tasks;
    private readonly TaskCompletionSource _attached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Observation? _observation;
    private int _partitionsPending;

    private TailReaders(LoadPlan plan, Position from, CancellationToken cancellationToken)
    {
        _plan = plan;
        _from = from;
        _stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        _partitionsPending = plan.Partitions;
        _readers = [.. Enumerable.Range(0, plan.Readers).Select(_ => new Reader())];
        _tasks = [.. _readers.Select((r, i) => Task.Run(() => ReadAsync(r, plan.PartitionsOf(i)), CancellationToken.None))];
    }

    /// <summary>The longest time from the send of a record in the measured part to its receipt.</summary>
    public double LagSecondsMax => _readers.Max(r => r.LagTicksMax) / (double)Stopwatch.Frequency;

    private long Records => _readers.Sum(r => Volatile.Read(ref r.Records));

    /// <summary>Starts the readers and waits until they reach the end of every partition.</summary>
    /// <exception cref="TimeoutException">That took longer than <paramref name="timeout"/>.</exception>
    public static async Task<TailReaders> StartAsync(
        LoadPlan plan, Position from, CancellationToken cancellationToken, TimeSpan? timeout = null)
    {
        var readers = new TailReaders(plan, from, cancellationToken);
        try
        {
            Task first = await Task.WhenAny([readers._attached.Task, .. readers._tasks])
                .WaitAsync(timeout ?? Timeout.InfiniteTimeSpan, cancellationToken);
            await first;
            return readers;
        }
        catch
        {
            await readers.DisposeAsync();
            throw;
        }
    }

    /// <summary>Sets the measured span and the latency recorders.</summary>
    /// <param name="span">The measured part.</param>
    /// <param name="endToEnd">Where latencies go, or null.</param>
    public void Observe(MeasuredSpan span, LatencyRecorder? endToEnd) =>
        _observation = new Observation(span, endToEnd);

    /// <summary>
    /// Waits until the readers have received this many records. Returns a remark if some are missing, and throws if a
    /// reader failed.
    /// </summary>
    public async Task<string?> WaitForAsync(long records, CancellationToken cancellationToken)
    {
        long begin = Stopwatch.GetTimestamp();
        while (Records < records)
        {
            if (_tasks.FirstOrDefault(t => t.IsCompleted) is { } ended)
            {
                await ended;
            }

            if (Stopwatch.GetElapsedTime(begin) > _plan.ReadTimeout)
            {
                return FormattableString.Invariant(
                    $"{records - Records} records were not received within {_plan.ReadTimeout.TotalSeconds} s of the end");
            }

            await Task.Delay(DrainPeriod, cancellationToken);
        }

        return null;
    }

    /// <summary>The throughput from the start of the measured part to the last receipt.</summary>
    public (long Records, double Seconds) Measured()
    {
        long records = _readers.Sum(r => r.RecordsBefore < 0 ? 0 : Volatile.Read(ref r.Records) - r.RecordsBefore);
        double seconds = _observation!.Span.SecondsUntil(_readers.Max(r => Volatile.Read(ref r.LastTicks)));
        return (records, seconds);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await Task.WhenAll(_tasks);
        }
        catch (Exception e) when (e is OperationCanceledException or LogBrokerException)
        {
            // Cancelled on purpose. WaitForAsync has already thrown any real error.
        }

        _stop.Dispose();
    }

    private async Task ReadAsync(Reader reader, int[] partitions)
    {
        var pending = partitions.ToHashSet();
        await using LogBrokerClient client = _plan.Connect();
        await foreach (ReadEvent happened in client.ReadEventsAsync(
            [_plan.Topic], _from, until: null, partitions, new ReadOptions { ReuseBuffers = true }, _stop.Token))
        {
            if (happened.Kind == ReadEventKind.Record)
            {
                Take(reader, happened.Record.Value!.Value.Span);
            }
            else if (happened.Kind == ReadEventKind.CaughtUp
                && pending.Remove(happened.Partition)
                && Interlocked.Decrement(ref _partitionsPending) == 0)
            {
                _attached.TrySetResult();
            }
        }
    }

    private void Take(Reader reader, ReadOnlySpan<byte> value)
    {
        long now = Stopwatch.GetTimestamp();
        if (_observation is { Span.HasStarted: true } observation)
        {
            if (reader.RecordsBefore < 0)
            {
                reader.RecordsBefore = reader.Records;
            }

            long intended = ValueSource.IntendedTicks(value);
            observation.EndToEnd?.Record(intended, now);
            if (intended >= observation.Span.StartTicks)
            {
                reader.LagTicksMax = Math.Max(reader.LagTicksMax, now - intended);
            }
        }

        Volatile.Write(ref reader.LastTicks, now);
        Volatile.Write(ref reader.Records, reader.Records + 1);
    }

    private sealed class Reader
    {
        public long Records;
        public long RecordsBefore = -1;
        public long LastTicks;
        public long LagTicksMax;
    }

    private sealed record Observation(MeasuredSpan Span, LatencyRecorder? EndToEnd);
}
