using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using LogBroker.Kafka;
using LogBroker.Storage;

namespace LogBroker.Server.Kafka;

/// <summary>Metrics of Kafka requests, by API. Thread-safe; no allocation per request once a label has been seen.</summary>
public sealed class KafkaMetrics
{
    /// <summary>The label for clients that report no software name.</summary>
    internal const string NoSoftware = "unknown";

    /// <summary>Clients choose their own names, so the number of series is capped.</summary>
    private const int SoftwareMax = 100;
    private const int SoftwareCharsMax = 64;

    private readonly Histogram<double> _requestSeconds;
    private readonly Counter<long> _received;
    private readonly Counter<long> _sent;
    private readonly Counter<long> _errors;
    private readonly UpDownCounter<long> _connections;
    private readonly ConcurrentDictionary<short, string> _apis = [];
    private readonly ConcurrentDictionary<short, string> _codes = [];
    private readonly ConcurrentDictionary<string, string> _software = new(StringComparer.Ordinal);

    public KafkaMetrics(Meter meter)
    {
        _requestSeconds = meter.CreateHistogram(
            "logbroker_kafka_request_duration_seconds", "s", "Requests of Kafka clients, from their last byte to that of the response.",
            tags: null, SecondsBuckets.LatencyToHours);
        _received = meter.CreateCounter<long>("logbroker_kafka_received_bytes_total", "By", "Bytes of the requests of Kafka clients.");
        _sent = meter.CreateCounter<long>("logbroker_kafka_sent_bytes_total", "By", "Bytes of the responses to Kafka clients.");
        _errors = meter.CreateCounter<long>("logbroker_kafka_errors_total", null, "Error codes in the responses to Kafka clients.");
        _connections = meter.CreateUpDownCounter<long>("logbroker_kafka_connections", null, "Connections of Kafka clients.");
    }

    internal void Served(short api, TimeSpan duration, int bytes)
    {
        var tag = TagOf(api);
        _requestSeconds.Record(duration.TotalSeconds, tag);
        _received.Add(bytes, tag);
    }

    /// <summary>A response is about to be sent.</summary>
    internal void Responded(short api, long bytes, List<short> errors)
    {
        var tag = TagOf(api);
        _sent.Add(bytes, tag);
        foreach (short error in errors)
        {
            string name = _codes.GetOrAdd(error, static code => ((KafkaError)code).ToString());
            _errors.Add(1, tag, new KeyValuePair<string, object?>("error", name));
        }
    }

    /// <summary>A client with this software has connected.</summary>
    internal void Connected(string software) => _connections.Add(1, new KeyValuePair<string, object?>("software", software));

    /// <summary>A client with this software has disconnected.</summary>
    internal void Disconnected(string software) => _connections.Add(-1, new KeyValuePair<string, object?>("software", software));

    /// <summary>Moves a connection to the label of the software name that its client reported, if any. Returns the label.</summary>
    internal string RelabelConnection(string before, KafkaClient client)
    {
        string name = LabelOf(client.Software);
        if (name != before)
        {
            Disconnected(before);
            Connected(name);
        }

        return name;
    }

    private KeyValuePair<string, object?> TagOf(short api) =>
        new("api", _apis.GetOrAdd(api, static key => ((KafkaApi)key).ToString()));

    private string LabelOf(string reported)
    {
        if (reported.Length == 0)
        {
            return NoSoftware;
        }

        if (_software.TryGetValue(reported, out string? known))
        {
            return known;
        }

        if (_software.Count < SoftwareMax && reported.Length <= SoftwareCharsMax)
        {
            return _software.GetOrAdd(reported, reported);
        }

        return "other";
    }
}
