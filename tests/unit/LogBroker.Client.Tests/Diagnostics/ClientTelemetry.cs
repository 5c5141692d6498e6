using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace LogBroker.Client.Tests;

/// <summary>Receives a measurement on the thread that recorded it.</summary>
internal delegate void MeasurementTaken(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags);

/// <summary>Collects the client's finished spans and its measurements until it is disposed of.</summary>
internal sealed class ClientTelemetry : IDisposable
{
    private const string Name = "LogBroker.Client";

    private readonly ActivityListener _activities;
    private readonly MeterListener _meters = new();

    public ClientTelemetry(MeasurementTaken measured, Action<Activity>? ended = null)
    {
        _activities = new ActivityListener
        {
            ShouldListenTo = source => source.Name == Name,
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span =>
            {
                Spans.Enqueue(span);
                ended?.Invoke(span);
            },
        };
        ActivitySource.AddActivityListener(_activities);
        _meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == Name)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        _meters.SetMeasurementEventCallback<long>((instrument, value, tags, _) => measured(instrument, value, tags));
        _meters.SetMeasurementEventCallback<double>((instrument, value, tags, _) => measured(instrument, value, tags));
        _meters.Start();
    }

    public ConcurrentQueue<Activity> Spans { get; } = new();

    public void Dispose()
    {
        _meters.Dispose();
        _activities.Dispose();
    }
}
