using System.Diagnostics;
using LogBroker.Bench.Load;
using LogBroker.Bench.Systems;
using static LogBroker.Bench.Load.FigureLine;

namespace LogBroker.Bench.Queues;

/// <summary>
/// One producer and a growing number of workers: jobs per second at full speed, and the time from produce to handler at a fixed rate.
/// <c>Queues.java</c> does the same with Kafka's Java client.
/// </summary>
internal sealed class JobsLoad(IQueueClient client, WorkerPool workers, CancellationToken cancellation)
{
    public const int JobBytes = 1_024;
    public const int PacedJobsPerSecond = 1_000;

    /// <summary>The producer pauses at this backlog, so that it leaves the CPU to the workers when they are the slower side.</summary>
    private const int BacklogMax = 20_000;

    private static readonly TimeSpan FirstWarmup = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan Warmup = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Measured = TimeSpan.FromSeconds(4);

    private readonly ValueSource _values = new(JobBytes, producer: 0);
    private volatile LatencyRecorder? _latencies;
    private long _sent;
    private long _handled;

    /// <summary>The sum of the timestamps that were sent, less those that were handled: 0 when each job was handled once.</summary>
    private long _checksum;

    private long Handled => Interlocked.Read(ref _handled);

    public async Task RunAsync()
    {
        await client.CreateAsync();
        await MeasureRateAsync(1, FirstWarmup);
        await MeasureRateAsync(8, Warmup);
        await Task.Factory.StartNew(SendPaced, cancellation, TaskCreationOptions.LongRunning, TaskScheduler.Default);
        await DrainAsync();
        Print("produce to handler", _latencies!.ToLatency()!);
        _latencies = null;
        await MeasureRateAsync(64, Warmup);
    }

    private async Task MeasureRateAsync(int workerCount, TimeSpan warmup)
    {
        while (workers.Count < workerCount)
        {
            workers.Start(stop => client.WorkAsync(Handle, stop));
        }

        await SendUnthrottledAsync(warmup);
        double rate = await SendUnthrottledAsync(Measured);
        await DrainAsync();
        Print($"jobs/s, workers: {workerCount}", rate);
    }

    /// <summary>Returns the jobs per second that were handled meanwhile.</summary>
    private async Task<double> SendUnthrottledAsync(TimeSpan duration)
    {
        (long start, long before) = (Stopwatch.GetTimestamp(), Handled);
        for (long now = start; Stopwatch.GetElapsedTime(start, now) < duration; now = Stopwatch.GetTimestamp())
        {
            await (_sent - Handled < BacklogMax ? SendAsync(now) : new ValueTask(Task.Delay(1, cancellation)));
        }

        return (Handled - before) / Stopwatch.GetElapsedTime(start).TotalSeconds;
    }

    private void SendPaced()
    {
        PreciseSleep.Sharpen();
        var schedule = new Schedule(Stopwatch.GetTimestamp(), PacedJobsPerSecond, Producer: 0, Producers: 1);
        _latencies = new LatencyRecorder(schedule.StartTicks + MeasuredSpan.TicksOf(Warmup), Measured);
        for (long job = 0; schedule.DueTicks(job) < _latencies.EndTicks; job++)
        {
            PreciseSleep.Until(schedule.DueTicks(job));
            SendAsync(schedule.DueTicks(job)).AsTask().Wait(cancellation);
        }
    }

    private ValueTask SendAsync(long intendedTicks)
    {
        _sent++;
        Interlocked.Add(ref _checksum, intendedTicks);
        return client.SendAsync(_values.Next(intendedTicks));
    }

    private void Handle(ReadOnlySpan<byte> job)
    {
        long intendedTicks = ValueSource.IntendedTicks(job);
        _latencies?.Record(intendedTicks, Stopwatch.GetTimestamp());
        Interlocked.Add(ref _checksum, -intendedTicks);
        Interlocked.Increment(ref _handled);
    }

    private async Task DrainAsync()
    {
        await client.FlushAsync();
        await workers.UntilAsync(() => Task.FromResult(Handled >= _sent), $"all {_sent} jobs were handled");
        if (Interlocked.Read(ref _checksum) != 0)
        {
            throw new BenchException($"the {Handled} jobs that were handled are not the {_sent} that were sent");
        }
    }
}
