using System.Diagnostics;
using LogBroker.Client;
using LogBroker.Load;

namespace LogBroker.Cli;

/// <summary>The warm-up or the measurement of <c>perf</c>. Its clock starts when it is created. Any thread may read its figures.</summary>
internal sealed class PerfPhase
{
    /// <summary>How long after the end a producer may still send the records that were due before it.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(250);

    private readonly long _startTicks = Stopwatch.GetTimestamp();
    private readonly int? _rate;
    private readonly long _recordsMax;
    private readonly PacedProducer[] _senders;

    public PerfPhase(LoadPlan plan, PerfSettings settings, TimeSpan duration, long recordsMax)
    {
        _rate = settings.RecordsPerSecond;
        Duration = duration;
        _recordsMax = recordsMax;
        Span = new MeasuredSpan(TimeSpan.Zero, duration, long.MaxValue, _startTicks);
        Span.Begin(_startTicks);
        Ack = new LatencyRecorder(_startTicks, duration, keepsSeconds: false);
        EndToEnd = new LatencyRecorder(_startTicks, duration, keepsSeconds: false);
        _senders = new PacedProducer[settings.Producers];
        for (int i = 0; i < _senders.Length; i++)
        {
            Schedule? schedule = _rate is { } rate ? new Schedule(_startTicks, rate, i, _senders.Length) : null;
            _senders[i] = new PacedProducer(plan, schedule, i)
            {
                Ack = Ack,
                Span = Span,
                MeasuredFromTicks = _startTicks,
                RecordsMax = (recordsMax + _senders.Length - 1 - i) / _senders.Length,
            };
        }
    }

    public TimeSpan Duration { get; }

    public MeasuredSpan Span { get; }

    public LatencyRecorder Ack { get; }

    public LatencyRecorder EndToEnd { get; }

    /// <summary>Records acknowledged.</summary>
    public long Records => _senders.Sum(sender => sender.Records);

    public bool HasReachedSize => Records == _recordsMax;

    public TimeSpan Elapsed => Stopwatch.GetElapsedTime(_startTicks);

    /// <summary>The progress towards the nearer of the two limits.</summary>
    public double Share => Math.Max(Elapsed / Duration, (double)Records / _recordsMax);

    /// <summary>Sends until a limit is reached, and waits for the acknowledgements.</summary>
    /// <exception cref="LogBrokerException">A record was not acknowledged.</exception>
    public async Task WriteAsync(IReadOnlyList<Producer> producers, CancellationToken ct)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(ct);
        stop.CancelAfter(Duration + Grace);
        await Task.WhenAll(_senders.Select((sender, i) => sender.RunAsync(producers[i], stop.Token, ct)));
        ct.ThrowIfCancellationRequested();
    }

    /// <summary>The throughput up to the last record. At a rate, each record takes its whole interval, so one record is no burst.</summary>
    public PerfThroughput ThroughputOf(LatencyRecorder recorder, int recordBytes)
    {
        long records = recorder.Count;
        double scheduledSeconds = _rate is { } rate ? (double)records / rate : 0;
        return new PerfThroughput(records, records * recordBytes, Math.Max(scheduledSeconds, Span.SecondsUntil(recorder.LastTicks)));
    }
}
