using System.Diagnostics;
using LogBroker.Client;

namespace LogBroker.Bench.Load;

/// <summary>Writes round-robin at a low fixed rate until stopped, so that a partition's new owner soon receives a record.</summary>
internal sealed class SteadyFlow : IAsyncDisposable
{
    private static readonly TimeSpan Longest = TimeSpan.FromMinutes(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly PacedProducer _producer;
    private readonly Task _running;

    private SteadyFlow(LoadTarget target, CancellationToken cancellationToken)
    {
        long start = Stopwatch.GetTimestamp();
        _producer = new PacedProducer(target, new Schedule(start, target.Scenario.RecordsPerSecond, 0, 1), 0)
        {
            PublishDelay = new LatencyRecorder(start, Longest),
            Ack = new LatencyRecorder(start, Longest),
            Span = new MeasuredSpan(target.Scenario with { Duration = Longest }, start),
            MeasuredFromTicks = start,
            OnAcknowledged = static _ => { },
        };
        _running = _producer.RunAsync(_stop.Token, cancellationToken);
    }

    /// <summary>Starts writing.</summary>
    public static SteadyFlow Start(LoadTarget target, CancellationToken cancellationToken) => new(target, cancellationToken);

    /// <summary>Stops; returns the records that were acknowledged, and the sum of their hashes.</summary>
    /// <exception cref="LogBrokerException">A record was not acknowledged.</exception>
    public async Task<(long Records, ulong Checksum)> StopAsync()
    {
        await _stop.CancelAsync();
        await _running;
        return (_producer.Records, _producer.Checksum);
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        try
        {
            await _running;
        }
        catch (Exception e) when (e is OperationCanceledException or LogBrokerException)
        {
            // StopAsync reports the error to its caller.
        }

        _stop.Dispose();
    }
}
