using System.Diagnostics.Metrics;

namespace LogBroker.Cluster.Tests;

/// <summary>Reads a broker's metrics, as a scrape does.</summary>
internal static class BrokerMeasures
{
    /// <summary>The sum of all series, or of those of a group; null when there is none.</summary>
    public static long? Measure(this Broker broker, string name, string? group = null)
    {
        long? value = null;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, l) =>
        {
            if (instrument.Name == name && instrument.Meter == broker.Meter)
            {
                l.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, measured, tags, _) =>
        {
            if (group is null || tags.ToArray().Contains(new KeyValuePair<string, object?>("group", group)))
            {
                value = (value ?? 0) + measured;
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return value;
    }
}
