using System.Diagnostics.Metrics;
using System.Globalization;
using LogBroker.Storage;

namespace LogBroker.Server.Registry;

/// <summary>Metrics of the schema registry's REST API, by route. Calls over gRPC count with the other gRPC methods. Thread-safe.</summary>
internal sealed class RegistryMetrics
{
    private readonly Histogram<double> _requestSeconds;
    private readonly Counter<long> _errors;

    public RegistryMetrics(Meter meter)
    {
        _requestSeconds = meter.CreateHistogram(
            "logbroker_registry_request_duration_seconds", "s", "Requests to the schema registry's REST API.",
            tags: null, SecondsBuckets.LatencyToHours);
        _errors = meter.CreateCounter<long>("logbroker_registry_errors_total", null, "Error codes in the schema registry's responses.");
    }

    /// <summary>A request has ended, with an error code or without.</summary>
    public void Served(string route, TimeSpan duration, int? errorCode)
    {
        var tag = new KeyValuePair<string, object?>("route", route);
        _requestSeconds.Record(duration.TotalSeconds, tag);
        if (errorCode is { } code)
        {
            _errors.Add(1, tag, new KeyValuePair<string, object?>("code", code.ToString(CultureInfo.InvariantCulture)));
        }
    }
}
