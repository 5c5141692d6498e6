using System.Diagnostics;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Logging;

namespace LogBroker.Client;

/// <summary>
/// The client's spans and instruments, by OpenTelemetry's semantic conventions for messaging. Names are stable; switch them on with
/// <c>AddSource("LogBroker.Client")</c> and <c>AddMeter("LogBroker.Client")</c>. Own instruments begin with <c>logbroker.client</c>.
/// </summary>
internal static class SdkTelemetry
{
    public const string Name = "LogBroker.Client";

    public static readonly ActivitySource Source = new(Name, typeof(SdkTelemetry).Assembly.GetName().Version?.ToString(3));

    private static readonly Meter Meter = new(Name, typeof(SdkTelemetry).Assembly.GetName().Version?.ToString(3));

    public static readonly Counter<long> SentMessages = Meter.CreateCounter<long>(
        "messaging.client.sent.messages", "{message}", "Records that were acknowledged or failed.");

    public static readonly Counter<long> ConsumedMessages = Meter.CreateCounter<long>(
        "messaging.client.consumed.messages", "{message}", "Records that were handed to a reader.");

    private static readonly InstrumentAdvice<double> SecondsBuckets = new()
    {
        HistogramBucketBoundaries = [.005, .01, .025, .05, .075, .1, .25, .5, .75, 1, 2.5, 5, 7.5, 10],
    };

    public static readonly Histogram<double> OperationSeconds = Meter.CreateHistogram(
        "messaging.client.operation.duration",
        "s",
        "Time from sending a batch to its acknowledgement, and of a fetch.",
        advice: SecondsBuckets);

    public static readonly Histogram<double> ProcessSeconds = Meter.CreateHistogram(
        "messaging.process.duration", "s", "Time of one attempt of a handler at a record.", advice: SecondsBuckets);

    public static readonly Counter<long> DeadLetters = Meter.CreateCounter<long>(
        "logbroker.client.dead_letters", "{message}", "Records that a handler gave up on and wrote to a dead-letter topic.");

    public static readonly Counter<long> BatchesResent = Meter.CreateCounter<long>(
        "logbroker.client.batches.resent", "{batch}", "Batches that were sent once more.");

    public static readonly UpDownCounter<long> BufferedBytes = Meter.CreateUpDownCounter<long>(
        "logbroker.client.buffer.usage", "By", "Memory of batches that are not yet acknowledged.");

    public static readonly Counter<long> Rebalances = Meter.CreateCounter<long>(
        "logbroker.client.group.rebalances", "{rebalance}", "Times that partitions of a member of a group came or went.");

    /// <summary>Reports a measurement or a span. An exception from a listener is logged and does not stop the measured work.</summary>
    public static void Report<T>(ILogger log, T state, Action<T> report)
    {
        try
        {
            report(state);
        }
        catch (Exception e)
        {
            LogEvents.ListenerThrew(log, e);
        }
    }

    /// <summary>The attributes of measurements and spans: at most eight, which fit inline in a <see cref="TagList"/>.</summary>
    public static TagList Tags(
        string operation, string operationType, string topic, int partition, string? server, string? error = null)
    {
        var tags = new TagList
        {
            { "messaging.system", "logbroker" },
            { "messaging.operation.name", operation },
            { "messaging.operation.type", operationType },
            { "messaging.destination.name", topic },
            { "messaging.destination.partition.id", PartitionText(partition) },
        };
        if (server is not null)
        {
            ServerAddress address = ServerAddress.Of(server);
            tags.Add("server.address", address.Address);
            if (address.Port is not null)
            {
                tags.Add("server.port", address.Port);
            }
        }

        if (error is not null)
        {
            tags.Add("error.type", error);
        }

        return tags;
    }

    /// <summary>The <see cref="Tags"/> plus the consumer group.</summary>
    public static TagList GroupTags(
        string operation, string operationType, string group, string topic, int partition, string? server, string? error = null)
    {
        TagList tags = Tags(operation, operationType, topic, partition, server, error);
        tags.Add("messaging.consumer.group.name", group);
        return tags;
    }

    /// <summary>The attributes of a group-wide operation.</summary>
    public static TagList GroupTags(string operation, string operationType, string group, string? error = null)
    {
        var tags = new TagList
        {
            { "messaging.system", "logbroker" },
            { "messaging.operation.name", operation },
            { "messaging.operation.type", operationType },
            { "messaging.consumer.group.name", group },
        };
        if (error is not null)
        {
            tags.Add("error.type", error);
        }

        return tags;
    }

    private static readonly string[] SmallNumbers =
        [.. Enumerable.Range(0, 256).Select(i => i.ToString(System.Globalization.CultureInfo.InvariantCulture))];

    private static string PartitionText(int partition) =>
        (uint)partition < (uint)SmallNumbers.Length
            ? SmallNumbers[partition]
            : partition.ToString(System.Globalization.CultureInfo.InvariantCulture);
}
