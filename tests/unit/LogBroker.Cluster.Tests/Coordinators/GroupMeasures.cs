using System.Diagnostics.Metrics;

namespace LogBroker.Cluster.Tests;

/// <summary>Reads what a broker measures of a group, as a scrape does.</summary>
internal static class GroupMeasures
{
    /// <summary>The sum of the series of a group; null when there is none.</summary>
    public static long? Measure(this Broker broker, string name, string group)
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
            foreach (KeyValuePair<string, object?> tag in tags)
            {
                value = tag.Key == "group" && group.Equals(tag.Value) ? (value ?? 0) + measured : value;
            }
        });
        listener.Start();
        listener.RecordObservableInstruments();
        return value;
    }
}
