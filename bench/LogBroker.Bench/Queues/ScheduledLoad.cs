using System.Diagnostics;
using LogBroker.Bench.Load;
using LogBroker.Bench.Systems;
using LogBroker.Client;
using static LogBroker.Bench.Load.FigureLine;

namespace LogBroker.Bench.Queues;

/// <summary>Many scheduled records, one of which falls due each millisecond: their memory, and the lateness of the first 10,000.</summary>
internal static class ScheduledLoad
{
    private const int MeasuredMax = 10_000;

    /// <summary>The first record is due when all are written and scanned, if that runs at least at this rate.</summary>
    private const int PreparedPerSecondMin = 50_000;

    public static async Task RunAsync(SdkQueueClient sdk, int records, BrokerProbe broker, CancellationToken cancellation)
    {
        TimeSpan lead = TimeSpan.FromSeconds(5 + (records / PreparedPerSecondMin));
        var schedule = new Schedule(Stopwatch.GetTimestamp() + MeasuredSpan.TicksOf(lead), JobsLoad.PacedJobsPerSecond, 0, 1);
        await ProduceAsync(sdk, records, schedule, DateTimeOffset.UtcNow + lead, cancellation);

        double megabytesBefore = broker.AnonymousMegabytes;
        int measured = Math.Min(records, MeasuredMax);
        var lateness = new LatencyRecorder(schedule.StartTicks, TimeSpan.FromMilliseconds(measured));
        long early = 0;
        void Handle(ReadOnlySpan<byte> job)
        {
            (long due, long now) = (ValueSource.IntendedTicks(job), Stopwatch.GetTimestamp());
            early += Stopwatch.GetElapsedTime(now, due).TotalMilliseconds > 1 ? 1 : 0; // the header has whole milliseconds
            lateness.Record(due, now);
        }

        await using var workers = new WorkerPool(cancellation);
        var scan = Stopwatch.StartNew();
        workers.Start(stop => sdk.WorkAsync(Handle, stop));
        await workers.UntilAsync(
            async () => (await sdk.Client.Queues.DescribeAsync(SdkQueueClient.Name, cancellation)).Partitions[0].Cursor == records,
            "the queue had scanned all records");
        Print($"{records} records, scan s", scan.Elapsed.TotalSeconds);
        TimeSpan left = Stopwatch.GetElapsedTime(Stopwatch.GetTimestamp(), schedule.StartTicks);
        if (left < TimeSpan.Zero)
        {
            throw new BenchException($"writing and scanning {records} records took more than {lead.TotalSeconds} s");
        }

        await Task.Delay(left / 2, cancellation);
        Print($"{records} records, queue memory MB", await broker.QueueMegabytesAsync(cancellation));
        Print($"{records} records, process before the scan MB", megabytesBefore);
        Print($"{records} records, process after the scan MB", broker.AnonymousMegabytes);
        await workers.UntilAsync(
            () => Task.FromResult(Stopwatch.GetTimestamp() > lateness.EndTicks && lateness.ToLatency()?.Count >= measured),
            "the due records were handled");
        Print($"{records} records, late by", lateness.ToLatency()!);
        Print($"{records} records, early", early);
    }

    /// <summary>Shuffles the due times, so that each delivery reads another part of the log.</summary>
    private static async Task ProduceAsync(
        SdkQueueClient sdk, int records, Schedule schedule, DateTimeOffset firstDue, CancellationToken cancellation)
    {
        int[] dueMs = [.. Enumerable.Range(0, records)];
        new Random(1).Shuffle(dueMs);
        var values = new ValueSource(JobsLoad.JobBytes, producer: 0);
        foreach (int ms in dueMs)
        {
            var record = new ProducerRecord(values.Next(schedule.DueTicks(ms))) { DeliverAt = firstDue.AddMilliseconds(ms) };
            await sdk.Producer.EnqueueAsync(SdkQueueClient.Name, record, cancellationToken: cancellation);
        }

        await sdk.FlushAsync();
    }
}
